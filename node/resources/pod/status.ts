// The status of a Pod as the API server takes it from kubelet and scheduler: what it carries over from the stored one,
// and what is wrong with one. Source: the Kubernetes API reference, PodStatus; KEP-5067 (observed generations).
import {
  has,
  listIn,
  mapItems,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
  withFields,
  withNumbers,
  withTexts,
} from '../../objects/access.ts'
import { dnsLabel, dnsSubdomain, qualifiedName } from '../../objects/names.ts'
import { ipWarnings, lenientAddress, validateIp } from '../address-checks.ts'
import { checkWord, requireText } from '../field-checks.ts'
import { validateAnnotationChanges } from './annotations.ts'
import { everyContainer } from './every-container.ts'
import { healthMessageMostBytes } from './limits.ts'
import { validateId } from './security.ts'
import type {
  Container,
  ContainerStatus,
  Pod,
  PodSpec,
  PodStatus,
  ResourceStatus,
} from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const reportLists = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const
const addressLists = ['podIPs', 'hostIPs'] as const
const negative = 'must be a non-negative integer'

/** The status with what its writer may not know of: the Pod's class, and the generations that were observed. */
export function completedStatus(status: JsonOf<PodStatus>, before: JsonOf<PodStatus>): JsonOf<PodStatus> {
  const observed = new Map(
    objectsIn(before, 'conditions').map(({ type, observedGeneration }) => [type, observedGeneration]),
  )
  const kept = withNumbers(withTexts(status, { qosClass: before.qosClass }), {
    observedGeneration: before.observedGeneration,
  })
  return mapItems(kept, 'conditions', (condition) =>
    withNumbers(condition, { observedGeneration: observed.get(condition.type) }),
  )
}

/** `podIP` and the first of `podIPs` are one thing; where they differ, the older field counts. */
export function withBothAddresses(status: JsonOf<PodStatus>): JsonOf<PodStatus> {
  const [single, first] = [stringIn(status, 'podIP'), objectsIn(status, 'podIPs')[0]]
  if (single !== '') return single === first?.ip ? status : withFields(status, { podIPs: [{ ip: single }] })
  return first === undefined || first.ip === '' ? status : withFields(status, { podIP: first.ip })
}

/** Checks an update through `status`. */
export function validateStatus(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod>): void {
  const [spec, status, before] = [objectIn(old, 'spec'), objectIn(pod, 'status'), objectIn(old, 'status')]
  validateAnnotationChanges(errors, pod, old)
  for (const [at, condition] of objectsIn(status, 'conditions').entries()) {
    const [type, generation] = [stringIn(condition, 'type'), numberIn(condition, 'observedGeneration') ?? 0]
    if (generation < 0) errors.invalid(`status.conditions[${at}].observedGeneration`, generation, negative)
    errors.each(`status.conditions[${at}].Type`, type, qualifiedName(type))
  }
  const nominated = stringIn(status, 'nominatedNodeName')
  if (nominated !== '' && nominated !== before.nominatedNodeName) {
    errors.each('status.nominatedNodeName', nominated, dnsSubdomain(nominated))
    if (stringIn(spec, 'nodeName') !== '')
      errors.forbidden('status.nominatedNodeName', 'may not be set on pods that are already bound to a node')
  }
  const generation = numberIn(status, 'observedGeneration') ?? 0
  if (generation < 0) errors.invalid('status.observedGeneration', generation, negative)
  errors.immutable('status.qosClass', status.qosClass, before.qosClass)
  validateEndedStay(errors, spec, status, before)
  validateClaimStatuses(errors, spec, status)
  if (has(status, 'extendedResourceClaimStatus')) validateExtendedClaim(errors, spec, status)
  for (const list of addressLists) validateAddresses(errors, status, before, list)
  validateReports(errors, spec, status)
}

/** Whether a container that has ended with this code is started again. */
function restarts(container: JsonOf<Container>, spec: JsonOf<PodSpec>, exitCode: number): boolean {
  const hasRule = objectsIn(container, 'restartPolicyRules').some(
    (rule) =>
      listIn(rule, 'exitCodes', 'values').includes(exitCode) === (stringIn(rule, 'exitCodes', 'operator') === 'In'),
  )
  const policy = container.restartPolicy ?? spec.restartPolicy
  return hasRule || policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0)
}

const restartsAll = (spec: JsonOf<PodSpec>): boolean =>
  everyContainer(spec, '').some(({ container }) =>
    objectsIn(container, 'restartPolicyRules').some(({ action }) => action === 'RestartAllContainers'),
  )

/** A container that has ended for good never runs or waits again. */
function validateEndedStay(
  errors: FieldErrors,
  spec: JsonOf<PodSpec>,
  status: JsonOf<PodStatus>,
  before: JsonOf<PodStatus>,
): void {
  for (const [reports, list] of reportLists) {
    for (const [at, old] of objectsIn(before, reports).entries()) {
      if (!has(old, 'state', 'terminated')) continue
      const now = objectsIn(status, reports).find(({ name }) => name === old.name)
      if (now === undefined || has(now, 'state', 'terminated')) continue
      const container = objectsIn(spec, list).find(({ name }) => name === old.name)
      const exitCode = numberIn(old, 'state', 'terminated', 'exitCode') ?? 0
      const mayRun =
        list !== 'ephemeralContainers' &&
        (restartsAll(spec) || (container !== undefined && restarts(container, spec, exitCode)))
      if (!mayRun) errors.forbidden(`status.${reports}[${at}].state`, 'may not be transitioned to non-terminated state')
    }
  }
}

function validateClaimStatuses(errors: FieldErrors, spec: JsonOf<PodSpec>, status: JsonOf<PodStatus>): void {
  const known = new Set(objectsIn(spec, 'resourceClaims').map((claim) => stringIn(claim, 'name')))
  const seen = new Set<string>()
  for (const [at, one] of objectsIn(status, 'resourceClaimStatuses').entries()) {
    const own = `status.resourceClaimStatuses[${at}]`
    const [name, claim] = [stringIn(one, 'name'), stringIn(one, 'resourceClaimName')]
    if (!known.has(name))
      errors.invalid(`${own}.name`, name, 'must match the name of an entry in `spec.resourceClaims`')
    if (seen.has(name)) errors.duplicate(`${own}.name`, name)
    seen.add(name)
    if (has(one, 'resourceClaimName')) errors.each(`${own}.name`, claim, dnsSubdomain(claim))
  }
}

/** The claim by which the scheduler has got devices for what containers ask for as extended resources. */
function validateExtendedClaim(errors: FieldErrors, spec: JsonOf<PodSpec>, status: JsonOf<PodStatus>): void {
  const path = 'status.extendedResourceClaimStatus'
  const mappings = objectsIn(status, 'extendedResourceClaimStatus', 'requestMappings')
  const containers = new Map(
    [...objectsIn(spec, 'initContainers'), ...objectsIn(spec, 'containers')].map((one) => [stringIn(one, 'name'), one]),
  )
  const fields = ['containerName', 'resourceName', 'requestName'] as const
  const seen = new Set<string>()
  if (mappings.length === 0) errors.required(`${path}.requestMappings`, 'at least one request mapping is required')
  for (const [at, mapping] of mappings.entries()) {
    const own = `${path}.requestMappings[${at}]`
    const [name = '', resource = '', request = ''] = fields.map((field) => stringIn(mapping, field))
    const container = containers.get(name)
    if (container === undefined)
      errors.invalid(
        `${own}.containerName`,
        name,
        'must match the name of an entry in spec.initContainers.name or spec.containers.name',
      )
    else if (!has(container, 'resources', 'requests', resource)) {
      const lists = 'spec.initContainers.resources.requests or spec.containers.resources.requests'
      errors.invalid(`${own}.resourceName`, resource, `must match the extended resource name of an entry in ${lists}`)
    }
    errors.each(`${path}.requestName`, request, dnsLabel(request))
    const key = JSON.stringify([name, resource, request])
    if (seen.has(key)) for (const field of fields) errors.duplicate(`${own}.${field}`, stringIn(mapping, field))
    seen.add(key)
  }
  requireText(
    errors,
    `${path}.resourceClaimName`,
    stringIn(status, 'extendedResourceClaimStatus', 'resourceClaimName'),
    dnsSubdomain,
  )
}

const addressesIn = (status: JsonOf<PodStatus>, list: (typeof addressLists)[number]): readonly string[] =>
  objectsIn(status, list).map((one) => stringIn(one, 'ip'))

function validateAddresses(
  errors: FieldErrors,
  status: JsonOf<PodStatus>,
  before: JsonOf<PodStatus>,
  list: (typeof addressLists)[number],
): void {
  const addresses = addressesIn(status, list)
  const [first] = addresses
  if (list === 'hostIPs' && first !== undefined && first !== stringIn(status, 'hostIP'))
    errors.invalid('status.hostIPs[0].ip', first, 'must be equal to `hostIP`')
  const known = addressesIn(before, list)
  for (const [at, address] of addresses.entries()) validateIp(errors, `status.${list}[${at}]`, address, known)
  if (addresses.length < 2) return
  const families = new Set(addresses.flatMap((address) => lenientAddress(address)?.includes(':') ?? []))
  const shown: Json = addresses.map((IP) => ({ IP }))
  if (addresses.length > families.size)
    errors.invalid(`status.${list}`, shown, 'may specify no more than one IP for each IP family')
}

/** What to tell of addresses that are not written in their usual form. */
export function statusWarnings(status: JsonOf<PodStatus>): readonly string[] {
  return addressLists.flatMap((list) =>
    addressesIn(status, list).flatMap((address, at) => ipWarnings(`status.${list}[${at}].ip`, address)),
  )
}

function validateReports(errors: FieldErrors, spec: JsonOf<PodSpec>, status: JsonOf<PodStatus>): void {
  for (const [reports, list] of reportLists) {
    for (const [at, report] of objectsIn(status, reports).entries()) {
      const own = `status.${reports}[${at}]`
      if (has(report, 'user', 'linux')) validateUser(errors, report, `${own}.user.linux`, stringIn(spec, 'os', 'name'))
      if (!has(report, 'allocatedResourcesStatus')) continue
      if (list === 'ephemeralContainers') {
        errors.forbidden(`${own}.allocatedResourcesStatus`, 'must not be specified in container status')
        continue
      }
      const container = objectsIn(spec, list).find(({ name }) => name === report.name)
      for (const [index, one] of objectsIn(report, 'allocatedResourcesStatus').entries()) {
        validateHealth(errors, one, container, `${own}.allocatedResourcesStatus[${index}]`)
      }
    }
  }
}

function validateUser(errors: FieldErrors, report: JsonOf<ContainerStatus>, path: string, system: string): void {
  if (system === 'windows') return errors.forbidden(path, 'cannot be set for a windows pod')
  const user = objectIn(report, 'user', 'linux')
  for (const field of ['uid', 'gid'] as const) validateId(errors, user[field], `${path}.${field}`)
  for (const [at, group] of listIn(user, 'supplementalGroups').entries())
    validateId(errors, group, `${path}.supplementalGroups[${at}]`)
}

function validateHealthName(errors: FieldErrors, name: string, container: JsonOf<Container>, path: string): void {
  if (!name.startsWith('claim:')) {
    if (!has(container, 'resources', 'requests', name))
      errors.invalid(path, name, "must match one of the container's resource requests")
    return
  }
  const claims = objectsIn(container, 'resources', 'claims').map((claim) =>
    [stringIn(claim, 'name'), stringIn(claim, 'request')].filter((part) => part !== ''),
  )
  if (claims.some((parts) => name === `claim:${parts.join('/')}`)) return
  errors.invalid(
    path,
    name,
    "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty",
  )
}

/** The health of the devices that a container has of one resource or claim. */
function validateHealth(
  errors: FieldErrors,
  status: JsonOf<ResourceStatus>,
  container: JsonOf<Container> | undefined,
  path: string,
): void {
  if (container !== undefined) validateHealthName(errors, stringIn(status, 'name'), container, `${path}.name`)
  const seen = new Set<string>()
  for (const [at, device] of objectsIn(status, 'resources').entries()) {
    const own = `${path}.resources[${at}]`
    const [id, message] = [stringIn(device, 'resourceID'), stringIn(device, 'message')]
    checkWord(errors, `${own}.health`, stringIn(device, 'health'), ['Healthy', 'Unhealthy', 'Unknown'])
    if (has(device, 'message') && message === '') errors.required(`${own}.message`, 'must be non-empty if specified')
    if (message.length > healthMessageMostBytes) errors.tooManyBytes(`${own}.message`, healthMessageMostBytes)
    if (seen.has(id)) errors.duplicate(`${own}.resourceID`, id)
    seen.add(id)
  }
}
