// API services: groups and versions of the API that another server answers, which runs behind a Service of the cluster. The API server
// passes their requests on (apiserver/aggregation.ts). Source: Kubernetes API reference, APIService v1.
import { timestamp } from '../base/clock.ts'
import { has, isTrue, mapField, numberIn, objectIn, objectsIn, stringIn, withDefaults, withFields } from '../objects/access.ts'
import type { APIService, APIServiceSpec } from '../objects/generated/apiregistration-v1.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import { dns1035Label, dnsSubdomain, pathSegment, portNumber } from '../objects/names.ts'
import { age, name } from './cells.ts'
import { checkUnlessEmpty, checkWord, decodedLength, requireFields } from './field-checks.ts'
import type { FieldErrors } from './field-errors.ts'
import { defineKind } from './kind.ts'
import type { StrategyContext } from './types.ts'

/** One without a Service is available from its first moment. */
function prepare(object: JsonOf<APIService>, old: JsonOf<APIService> | undefined, { nowMs }: StrategyContext): JsonOf<APIService> {
  if (old !== undefined || has(object, 'spec', 'service')) return object
  const available = { type: 'Available', status: 'True', lastTransitionTime: timestamp(nowMs), reason: 'Local', message: 'Local APIServices are always available' }
  return withFields(object, { status: { conditions: [available] } })
}

/** Where the server is, and how it is known; one without a Service is this one. */
function validateServer(errors: FieldErrors, spec: JsonOf<APIServiceSpec>): void {
  const authorityBytes = decodedLength(stringIn(spec, 'caBundle'))
  const isUnchecked = isTrue(spec, 'insecureSkipTLSVerify')
  if (!has(spec, 'service')) {
    if (authorityBytes > 0) errors.invalid('spec.caBundle', `${authorityBytes} bytes`, 'local APIServices may not have a caBundle')
    if (isUnchecked) errors.invalid('spec.insecureSkipTLSVerify', true, 'local APIServices may not have insecureSkipTLSVerify')
    return
  }
  requireFields(errors, 'spec.service', objectIn(spec, 'service'), 'namespace', 'name')
  const port = numberIn(spec, 'service', 'port') ?? 443
  for (const problem of portNumber(port)) errors.invalid('spec.service.port', port, `port is not valid: ${problem}`)
  if (isUnchecked && authorityBytes > 0) errors.invalid('spec.insecureSkipTLSVerify', true, 'may not be true if caBundle is present')
}

function validateStatus(errors: FieldErrors, object: JsonOf<APIService>): void {
  for (const [at, condition] of objectsIn(object, 'status', 'conditions').entries()) {
    checkWord(errors, `status.conditions[${at}].status`, stringIn(condition, 'status'), ['True', 'False', 'Unknown'])
  }
}

function validate(errors: FieldErrors, object: JsonOf<APIService>, _old: JsonOf<APIService> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateStatus(errors, object)
  const spec = objectIn(object, 'spec')
  const [group, version] = [stringIn(spec, 'group'), stringIn(spec, 'version')]
  const fixedName = `${version}.${group}`
  for (const field of ['generateName', 'name'] as const) {
    const given = stringIn(object, 'metadata', field)
    const isOther = given !== '' && given !== fixedName && pathSegment(given).length === 0
    if (isOther) errors.invalid(`metadata.${field}`, given, `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(fixedName)}`)
  }
  if (group === '' && version !== 'v1') errors.required('spec.group', 'only v1 may have an empty group and it better be legacy kube')
  checkUnlessEmpty(errors, 'spec.group', group, dnsSubdomain)
  errors.each('spec.version', version, dns1035Label(version))
  for (const [field, most] of [['groupPriorityMinimum', 20_000], ['versionPriority', 1_000]] as const) {
    const value = numberIn(spec, field) ?? 0
    if (value <= 0 || value > most) errors.invalid(`spec.${field}`, value, `must be positive and less than ${most}`)
  }
  validateServer(errors, spec)
}

function availableCell(object: JsonOf<APIService>): string {
  const condition = objectsIn(object, 'status', 'conditions').find(({ type }) => type === 'Available')
  const status = condition === undefined ? 'Unknown' : stringIn(condition, 'status')
  return status === 'True' || condition === undefined ? status : `${status} (${stringIn(condition, 'reason')})`
}

export const apiServices = defineKind({
  key: 'apiregistration.k8s.io/v1/apiservices',
  definition: 'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIService',
  subresources: ['status'],
  nameRule: pathSegment,
  defaults: (object) => mapField(object, 'spec', (spec) => mapField(spec, 'service', (service) => withDefaults(service, { port: 443 }))),
  prepare,
  validate,
  cells: (object, nowMs) => [name(object), has(object, 'spec', 'service') ? `${stringIn(object, 'spec', 'service', 'namespace')}/${stringIn(object, 'spec', 'service', 'name')}` : 'Local', availableCell(object), age(object, nowMs)],
})
