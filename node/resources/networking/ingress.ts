// Ingresses: which host names and paths from outside lead to which Services. Defaults, validation and columns only; what
// answers requests is the proxy of every peer's network. Source: Kubernetes API reference, Ingress v1; messages as recorded.
import { has, listIn, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { HTTPIngressPath, Ingress, IngressBackend, IngressRule, IngressServiceBackend } from '../../objects/generated/networking-v1.ts'
import { laterHostsAnnotation, readLaterHosts } from '../../objects/services/later-hosts.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { dnsLabel, dnsSubdomain, portName, portNumber, wildcardSubdomain } from '../../objects/names.ts'
import { timestamp } from '../../base/clock.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { classAnnotation } from '../../objects/services/ingress-class.ts'
import { lenientAddress, validateIp } from '../address-checks.ts'
import { age, name, orNone } from '../cells.ts'
import { checkIfSet, checkUnlessEmpty, checkWord, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import type { StrategyContext } from '../types.ts'
import { balancerAddresses, balancerWarnings, shortList, validateBalancerHostname } from './endpoint-checks.ts'
import { validateReference } from './ingress-class.ts'

const pathTypes: readonly string[] = ['Exact', 'ImplementationSpecific', 'Prefix']
const refusedParts: readonly string[] = ['//', '/./', '/../', '%2f', '%2F']
const refusedEnds: readonly string[] = ['/..', '/.']

const hostErrors = (host: string): readonly string[] => (host.includes('*') ? wildcardSubdomain(host) : dnsSubdomain(host))

function validateBackend(errors: FieldErrors, field: string, backend: JsonOf<IngressBackend>): void {
  if (has(backend, 'resource') && has(backend, 'service')) errors.invalid(field, '', 'cannot set both resource and service backends')
  else if (has(backend, 'service')) validateServiceBackend(errors, field, objectIn(backend, 'service'))
  else if (has(backend, 'resource')) validateReference(errors, `${field}.resource`, objectIn(backend, 'resource'))
  else errors.invalid(field, '', 'resource or service backend is required')
}

function validateServiceBackend(errors: FieldErrors, field: string, service: JsonOf<IngressServiceBackend>): void {
  requireText(errors, `${field}.service.name`, stringIn(service, 'name'), dnsLabel)
  const port = stringIn(service, 'port', 'name')
  const number = numberIn(service, 'port', 'number') ?? 0
  if (port !== '' && number !== 0) errors.invalid(field, '', 'cannot set both port name & port number')
  else if (port !== '') errors.each(`${field}.service.port.name`, port, portName(port))
  else if (number !== 0) errors.each(`${field}.service.port.number`, number, portNumber(number))
  else errors.required(field, 'port name or number is required')
}

function pathErrors(text: string, type: string): readonly string[] {
  const relative = text.startsWith('/') ? [] : ['must be an absolute path']
  if (type === 'ImplementationSpecific') return text === '' ? [] : relative
  return [
    ...relative,
    ...refusedParts.filter((part) => text.includes(part)).map((part) => `must not contain '${part}'`),
    ...refusedEnds.filter((end) => text.endsWith(end)).map((end) => `cannot end with '${end}'`),
  ]
}

function validatePath(errors: FieldErrors, field: string, path: JsonOf<HTTPIngressPath>): void {
  if (!has(path, 'pathType')) return errors.required(`${field}.pathType`, 'pathType must be specified')
  const text = stringIn(path, 'path')
  const type = stringIn(path, 'pathType')
  checkWord(errors, `${field}.pathType`, type, pathTypes)
  if (pathTypes.includes(type)) errors.each(`${field}.path`, text, pathErrors(text, type))
  validateBackend(errors, `${field}.backend`, objectIn(path, 'backend'))
}

function validateRule(errors: FieldErrors, field: string, rule: JsonOf<IngressRule>): void {
  const host = stringIn(rule, 'host')
  if (lenientAddress(host) !== undefined) errors.invalid(`${field}.host`, host, 'must be a DNS name, not an IP address')
  checkUnlessEmpty(errors, `${field}.host`, host, hostErrors)
  const paths = objectsIn(rule, 'http', 'paths')
  if (has(rule, 'http') && paths.length === 0) errors.required(`${field}.http.paths`)
  for (const [at, path] of paths.entries()) validatePath(errors, `${field}.http.paths[${at}]`, path)
}

function validateStatus(errors: FieldErrors, ingress: JsonOf<Ingress>): void {
  for (const [at, entry] of objectsIn(ingress, 'status', 'loadBalancer', 'ingress').entries()) {
    const path = `status.loadBalancer.ingress[${at}]`
    if (stringIn(entry, 'ip') !== '') validateIp(errors, `${path}.ip`, stringIn(entry, 'ip'))
    validateBalancerHostname(errors, `${path}.hostname`, stringIn(entry, 'hostname'))
  }
}

function validate(errors: FieldErrors, ingress: JsonOf<Ingress>, old: JsonOf<Ingress> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateStatus(errors, ingress)
  const spec = objectIn(ingress, 'spec')
  const rules = objectsIn(spec, 'rules')
  if (has(spec, 'defaultBackend')) validateBackend(errors, 'spec.defaultBackend', objectIn(spec, 'defaultBackend'))
  else if (rules.length === 0) errors.invalid('spec', null, 'either `defaultBackend` or `rules` must be specified')
  for (const [at, rule] of rules.entries()) validateRule(errors, `spec.rules[${at}]`, rule)
  for (const [at, tls] of objectsIn(spec, 'tls').entries()) {
    for (const [index, host] of stringsIn(tls, 'hosts').entries()) errors.each(`spec.tls[${at}].hosts[${index}]`, host, hostErrors(host))
    checkUnlessEmpty(errors, `spec.tls[${at}].secretName`, stringIn(tls, 'secretName'), dnsSubdomain)
  }
  checkIfSet(errors, 'spec.ingressClassName', spec.ingressClassName, dnsSubdomain)
  const annotated = objectIn(ingress, 'metadata', 'annotations')[classAnnotation]
  if (old === undefined && annotated !== undefined && has(spec, 'ingressClassName') && annotated !== spec.ingressClassName) {
    errors.invalid(`annotations.${classAnnotation}`, annotated, 'must match `ingressClassName` when both are specified')
  }
}

function warnings(ingress: JsonOf<Ingress>, old: JsonOf<Ingress> | undefined): readonly string[] {
  const isAnnotated = has(ingress, 'metadata', 'annotations', classAnnotation) && !has(ingress, 'spec', 'ingressClassName')
  return old === undefined && isAnnotated ? [`annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`] : []
}

const hostsOf = (ingress: JsonOf<Ingress>): ReadonlySet<string> => new Set(objectsIn(ingress, 'spec', 'rules').map((rule) => stringIn(rule, 'host').toLowerCase()).filter((host) => host !== ''))

/**
 * Notes since when the Ingress has those of its hosts that it did not begin with. Otherwise an old Ingress could take the host of another
 * namespace, which counts as its own from the time when its Ingress was made.
 */
function withLaterHosts(ingress: JsonOf<Ingress>, old: JsonOf<Ingress> | undefined, nowMs: number): JsonOf<Ingress> {
  const annotations = objectIn(ingress, 'metadata', 'annotations')
  const known = old === undefined ? new Map<string, string>() : readLaterHosts(stringIn(objectIn(old, 'metadata', 'annotations'), laterHostsAnnotation))
  const before = old === undefined ? undefined : hostsOf(old)
  const later = [...hostsOf(ingress)].flatMap((host) => {
    const since = known.get(host) ?? (before === undefined || before.has(host) ? undefined : timestamp(nowMs))
    return since === undefined ? [] : [`${host}=${since}`]
  }).join(',')
  if (stringIn(annotations, laterHostsAnnotation) === later) return ingress
  const changed = withFields(annotations, { [laterHostsAnnotation]: later === '' ? undefined : later })
  return withFields(ingress, { metadata: withFields(metadataOf(ingress), { annotations: Object.keys(changed).length === 0 ? undefined : changed }) })
}

function hostsCell(ingress: JsonOf<Ingress>): string {
  const hosts = objectsIn(ingress, 'spec', 'rules').map((rule) => stringIn(rule, 'host')).filter((host) => host !== '')
  return hosts.length === 0 ? '*' : shortList(hosts)
}

export const ingresses = defineKind({
  key: 'networking.k8s.io/v1/ingresses',
  definition: 'io.k8s.api.networking.v1.Ingress',
  subresources: ['status'],
  hasGeneration: true,
  prepare: (ingress, old, { nowMs }) => withLaterHosts(ingress, old, nowMs),
  validate,
  warnings,
  statusWarnings: balancerWarnings,
  cells: (ingress, nowMs) => [
    name(ingress), orNone(stringIn(ingress, 'spec', 'ingressClassName') || stringIn(objectIn(ingress, 'metadata', 'annotations'), classAnnotation)), hostsCell(ingress),
    balancerAddresses(ingress).join(','),
    listIn(ingress, 'spec', 'tls').length > 0 ? '80, 443' : '80', age(ingress, nowMs),
  ],
})
