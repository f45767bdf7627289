// What is wrong with a Service, in the words of the reference server. The order of the checks is the order of the causes
// that a client sees; service-addresses.ts checks its cluster addresses. Source: the Kubernetes API reference, ServiceSpec.
import { speaks } from '../../base/releases.ts'
import { has, listIn, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import { dns1035Label, dnsLabel, dnsSubdomain, portName, portNumber, qualifiedName } from '../../objects/names.ts'
import { sourceRangesAnnotation } from '../../objects/services/load-balancer.ts'
import { ipErrors, validateCidr, validateIp } from '../address-checks.ts'
import { specialRange } from '../addresses.ts'
import { checkIfSet, checkWord, repetitions } from '../field-checks.ts'
import { validateLabels } from '../metadata.ts'
import { protocols, validateBalancerHostname, validatePortName } from './endpoint-checks.ts'
import { validateAddressChanges, validateAddresses } from './service-addresses.ts'
import { isBalanced, isExternal, isHeadless, needsHealthPort, olderTopologyAnnotation, topologyAnnotation, typeOf } from './service-types.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { Service, ServiceSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

type Spec = JsonOf<ServiceSpec>

const types: readonly string[] = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']
const policies: readonly string[] = ['Cluster', 'Local']
const distributions: readonly string[] = ['PreferClose', 'PreferSameZone', 'PreferSameNode']
const daySeconds = 86400
const onlyBalanced = "may only be used when `type` is 'LoadBalancer'"

/** Checks a Service after its defaults. */
export function validateService(errors: FieldErrors, service: JsonOf<Service>, old: JsonOf<Service> | undefined, context: StrategyContext): void {
  if (context.subresource === 'status') return validateStatus(errors, service, old)
  const spec = objectIn(service, 'spec')
  const before = objectIn(old, 'spec')
  // The reference gives out addresses first, and says no more if it cannot.
  const found = errors.count()
  validateAddresses(errors, spec, before)
  if (errors.count() > found) return
  if (old !== undefined) validateChanges(errors, spec, before)
  const annotations = objectIn(service, 'metadata', 'annotations')
  validateTopologyAnnotations(errors, annotations)
  validateByType(errors, spec)
  validatePorts(errors, spec)
  validateLabels(errors, objectIn(spec, 'selector'), 'spec.selector')
  validateAffinity(errors, spec)
  validateExternalAddresses(errors, spec, before)
  errors.oneOf('spec.type', typeOf(spec), types)
  validateUniquePorts(errors, spec, old === undefined)
  validateSources(errors, spec, before, annotations)
  validateBalancerFields(errors, spec)
  validatePolicies(errors, spec)
  checkWord(errors, 'spec.trafficDistribution', spec.trafficDistribution, distributions)
  if (!speaks(context, '1.36')) validateAsEarlier(errors, service)
}

/** While versions are mixed, what the earlier release would refuse is refused. */
function validateAsEarlier(errors: FieldErrors, service: JsonOf<Service>): void {
  const name = stringIn(service, 'metadata', 'name')
  if (dnsLabel(name).length === 0) errors.each('metadata.name', name, dns1035Label(name))
  const distribution = stringIn(service, 'spec', 'trafficDistribution')
  if (distributions.includes(distribution)) checkWord(errors, 'spec.trafficDistribution', distribution, ['PreferClose'])
}

function validateTopologyAnnotations(errors: FieldErrors, annotations: JsonObject): void {
  const mode = annotations[topologyAnnotation]
  const older = annotations[olderTopologyAnnotation]
  if (mode === undefined || older === undefined || mode === older) return
  errors.invalid(`metadata.annotations[${topologyAnnotation}]`, mode, `must match annotations[${olderTopologyAnnotation}] when both are specified`)
}

function validateByType(errors: FieldErrors, spec: Spec): void {
  const type = typeOf(spec)
  if (listIn(spec, 'ports').length === 0 && !isHeadless(spec) && type !== 'ExternalName') errors.required('spec.ports')
  if ((type === 'NodePort' || type === 'LoadBalancer') && isHeadless(spec)) errors.invalid('spec.clusterIPs[0]', 'None', `may not be set to 'None' for ${type} services`)
  if (type !== 'ExternalName') return
  for (const field of ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const) {
    if (has(spec, field)) errors.forbidden(`spec.${field}`, 'may not be set for ExternalName services')
  }
  const name = stringIn(spec, 'externalName').replace(/\.$/, '')
  if (name === '') errors.required('spec.externalName')
  else errors.each('spec.externalName', name, dnsSubdomain(name))
}

function validatePorts(errors: FieldErrors, spec: Spec): void {
  const ports = objectsIn(spec, 'ports')
  const isRepeated = repetitions()
  for (const [at, port] of ports.entries()) {
    const path = `spec.ports[${at}]`
    const name = stringIn(port, 'name')
    validatePortName(errors, `${path}.name`, name, ports.length > 1)
    if (name !== '' && isRepeated(name)) errors.duplicate(`${path}.name`, name)
    const number = numberIn(port, 'port') ?? 0
    errors.each(`${path}.port`, number, portNumber(number))
    errors.oneOf(`${path}.protocol`, stringIn(port, 'protocol'), protocols)
    const target = valueIn(port, 'targetPort')
    if (typeof target === 'number') errors.each(`${path}.targetPort`, target, portNumber(target))
    checkIfSet(errors, `${path}.targetPort`, target, portName)
    checkIfSet(errors, `${path}.appProtocol`, port.appProtocol, qualifiedName)
  }
}

/** Different ports of a new Service that ask for one node port are refused when it is given out. */
function validateUniquePorts(errors: FieldErrors, spec: Spec, isNew: boolean): void {
  const ports = objectsIn(spec, 'ports')
  const isNodePortRepeated = repetitions()
  for (const [at, port] of ports.entries()) {
    const nodePort = numberIn(port, 'nodePort') ?? 0
    if (nodePort === 0) continue
    if (typeOf(spec) === 'ClusterIP') errors.forbidden(`spec.ports[${at}].nodePort`, "may not be used when `type` is 'ClusterIP'")
    if (isNodePortRepeated(`${stringIn(port, 'protocol')} ${nodePort} ${isNew ? numberIn(port, 'port') : ''}`)) errors.duplicate(`spec.ports[${at}].nodePort`, nodePort)
  }
  const isRepeated = repetitions()
  for (const [at, port] of ports.entries()) {
    const shown = { Name: '', Protocol: stringIn(port, 'protocol'), AppProtocol: null, Port: numberIn(port, 'port') ?? 0, TargetPort: 0, NodePort: 0 }
    if (isRepeated(`${shown.Protocol} ${shown.Port}`)) errors.duplicate(`spec.ports[${at}]`, shown)
  }
}

function validateAffinity(errors: FieldErrors, spec: Spec): void {
  errors.oneOf('spec.sessionAffinity', stringIn(spec, 'sessionAffinity'), ['ClientIP', 'None'])
  if (stringIn(spec, 'sessionAffinity') !== 'ClientIP') return
  const seconds = numberIn(spec, 'sessionAffinityConfig', 'clientIP', 'timeoutSeconds')
  if (seconds !== undefined && (seconds <= 0 || seconds > daySeconds)) {
    errors.invalid('spec.sessionAffinityConfig.clientIP.timeoutSeconds', seconds, `must be greater than 0 and less than ${daySeconds}`)
  }
}

function validateExternalAddresses(errors: FieldErrors, spec: Spec, before: Spec): void {
  const known = stringsIn(before, 'externalIPs')
  for (const [at, address] of stringsIn(spec, 'externalIPs').entries()) {
    const path = `spec.externalIPs[${at}]`
    validateIp(errors, path, address, known)
    const special = ipErrors(address).length === 0 ? specialRange(address) : undefined
    if (special !== undefined) errors.invalid(path, address, special)
  }
}

/** Who may connect: the field says it, or else the annotation that came before it. */
function validateSources(errors: FieldErrors, spec: Spec, before: Spec, annotations: JsonObject): void {
  const listed = (of: Spec): readonly string[] => stringsIn(of, 'loadBalancerSourceRanges').map((text) => text.trim())
  if (listed(spec).length > 0) {
    // The reference spells this field with a capital letter in its messages.
    const path = 'spec.LoadBalancerSourceRanges'
    const known = listed(before)
    if (!isBalanced(spec)) errors.forbidden(path, onlyBalanced)
    for (const [at, range] of listed(spec).entries()) validateCidr(errors, `${path}[${at}]`, range, known)
  } else if (has(annotations, sourceRangesAnnotation)) {
    const path = `metadata.annotations[${sourceRangesAnnotation}]`
    const text = stringIn(annotations, sourceRangesAnnotation).trim()
    if (!isBalanced(spec)) errors.forbidden(path, onlyBalanced)
    for (const range of text === '' ? [] : text.split(',')) validateCidr(errors, path, range.trim())
  }
}

function validateBalancerFields(errors: FieldErrors, spec: Spec): void {
  if (isBalanced(spec)) return checkIfSet(errors, 'spec.loadBalancerClass', spec.loadBalancerClass, qualifiedName)
  for (const field of ['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const) if (has(spec, field)) errors.forbidden(`spec.${field}`, onlyBalanced)
}

function validatePolicies(errors: FieldErrors, spec: Spec): void {
  const outside = stringIn(spec, 'externalTrafficPolicy')
  if (isExternal(spec)) errors.oneOf('spec.externalTrafficPolicy', outside, policies)
  else if (outside !== '') errors.invalid('spec.externalTrafficPolicy', outside, 'may only be set for externally-accessible services')
  const health = numberIn(spec, 'healthCheckNodePort') ?? 0
  if (health !== 0 && !needsHealthPort(spec)) {
    errors.invalid('spec.healthCheckNodePort', health, "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'")
  }
  checkWord(errors, 'spec.internalTrafficPolicy', spec.internalTrafficPolicy, policies)
}

function validateChanges(errors: FieldErrors, spec: Spec, before: Spec): void {
  validateAddressChanges(errors, spec, before)
  if (isBalanced(spec) && isBalanced(before) && spec.loadBalancerClass !== before.loadBalancerClass) {
    errors.invalid('spec.loadBalancerClass', spec.loadBalancerClass, 'may not change once set')
  }
  if (needsHealthPort(spec) && needsHealthPort(before) && spec.healthCheckNodePort !== before.healthCheckNodePort) {
    errors.forbidden('spec.healthCheckNodePort', 'field is immutable')
  }
}

function validateStatus(errors: FieldErrors, service: JsonOf<Service>, old: JsonOf<Service> | undefined): void {
  const path = 'status.loadBalancer.ingress'
  const entries = objectsIn(service, 'status', 'loadBalancer', 'ingress')
  if (entries.length > 0 && !isBalanced(objectIn(service, 'spec'))) return errors.forbidden(path, "may only be used when `spec.type` is 'LoadBalancer'")
  const known = objectsIn(old, 'status', 'loadBalancer', 'ingress').map((entry) => stringIn(entry, 'ip'))
  for (const [at, entry] of entries.entries()) {
    const ip = stringIn(entry, 'ip')
    if (ip !== '') validateIp(errors, `${path}[${at}].ip`, ip, known)
    if (ip === '' && has(entry, 'ipMode')) errors.forbidden(`${path}[${at}].ipMode`, 'may not be specified when `ip` is not set')
    else checkWord(errors, `${path}[${at}].ipMode`, entry.ipMode, ['Proxy', 'VIP'])
    validateBalancerHostname(errors, `${path}[${at}].hostname`, stringIn(entry, 'hostname'))
  }
}
