// What objects use of a namespace's quotas. Pure, for those who refuse what is too much and for those who say how much there is.
// Source: Kubernetes documentation, "Resource Quotas".
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn } from './access.ts'
import { deviceClaimUsage, isDeviceClaimKind } from './devices/quota.ts'
import type { JsonObject } from './json.ts'
import { podOutline, specOutline } from './pods/outline.ts'
import { hasPodResources, qualityOfService } from './pods/quality.ts'
import { podTotals } from './pods/totals.ts'
import { compareQuantities, type Quantity, quantity } from './quantity.ts'

/** Amounts by the names that quotas have for them. */
export type Usage = ReadonlyMap<string, Quantity>

const one = quantity('1')
const computed = ['cpu', 'memory', 'ephemeral-storage']
/** Resources that every container must state where a quota counts them; what others leave out counts as nothing. */
const stated = ['cpu', 'memory']
const storageClassSuffix = '.storageclass.storage.k8s.io/'

/** The name under which objects of a kind are counted; core kinds have a short one as well. */
export const countName = (group: string, resource: string): string => `count/${resource}${group === '' ? '' : `.${group}`}`

/** What one object uses. A field that is read here or by a scope must be in the outline of footprints.ts. */
export function usageOf(group: string, resource: string, object: JsonObject): Usage {
  const usage = new Map<string, Quantity>([[countName(group, resource), one]])
  if (isDeviceClaimKind(group, resource)) return new Map([...usage, ...deviceClaimUsage(object)])
  if (group !== '') return usage
  if (resource !== 'pods') usage.set(resource, one)
  else if (!['Succeeded', 'Failed'].includes(stringIn(object, 'status', 'phase'))) for (const [name, amount] of podUsage(object)) usage.set(name, amount)
  if (resource === 'services') for (const [name, amount] of serviceUsage(object)) usage.set(name, amount)
  if (resource === 'persistentvolumeclaims') for (const [name, amount] of claimUsage(object)) usage.set(name, amount)
  return usage
}

function* podUsage(pod: JsonObject): Iterable<readonly [string, Quantity]> {
  yield ['pods', one]
  const outline = podOutline(pod)
  for (const [resource, amount] of podTotals(outline, 'requests')) {
    yield [`requests.${resource}`, amount]
    if (computed.includes(resource) || resource.startsWith('hugepages-')) yield [resource, amount]
  }
  for (const [resource, amount] of podTotals(outline, 'limits')) yield [`limits.${resource}`, amount]
}

function* serviceUsage(service: JsonObject): Iterable<readonly [string, Quantity]> {
  const type = stringIn(service, 'spec', 'type')
  const ports = quantity(String(objectsIn(service, 'spec', 'ports').length))
  if (type === 'LoadBalancer') yield ['services.loadbalancers', one]
  if (type === 'NodePort' || (type === 'LoadBalancer' && objectIn(service, 'spec').allocateLoadBalancerNodePorts !== false)) yield ['services.nodeports', ports]
}

function* claimUsage(claim: JsonObject): Iterable<readonly [string, Quantity]> {
  const wanted = quantity(stringIn(claim, 'spec', 'resources', 'requests', 'storage') || '0')
  // Who asks for less again, because a volume could not grow, may have got more already.
  const given = quantity(stringIn(claim, 'status', 'allocatedResources', 'storage') || '0')
  const storage = compareQuantities(given, wanted) > 0 ? given : wanted
  const storageClass = stringIn(claim, 'spec', 'storageClassName')
  yield ['requests.storage', storage]
  if (storageClass === '') return
  yield [`${storageClass}${storageClassSuffix}requests.storage`, storage]
  yield [`${storageClass}${storageClassSuffix}persistentvolumeclaims`, one]
}

/** Whether a quota counts the Pod: by its scopes, all of which must hold. */
export const isCounted = (quota: JsonObject, pod: JsonObject): boolean => scopesOf(quota).every((scope) => isInScope(scope, pod))

/** The same for a claim. While its volume is being changed from one VolumeAttributesClass to another, it counts for both. */
export function isClaimCounted(quota: JsonObject, claim: JsonObject): boolean {
  const named = [
    stringIn(claim, 'spec', 'volumeAttributesClassName'),
    stringIn(claim, 'status', 'currentVolumeAttributesClassName'),
    stringIn(claim, 'status', 'modifyVolumeStatus', 'targetVolumeAttributesClassName'),
  ].filter((name) => name !== '')
  const classes = named.length === 0 ? [''] : named
  return scopesOf(quota).every((scope) => scope['scopeName'] !== 'VolumeAttributesClass' || classes.some((name) => isChosen(scope, name)))
}

function scopesOf(quota: JsonObject): readonly JsonObject[] {
  const plain = stringsIn(quota, 'spec', 'scopes').map((scopeName): JsonObject => ({ scopeName, operator: 'Exists' }))
  return [...plain, ...objectsIn(quota, 'spec', 'scopeSelector', 'matchExpressions')]
}

function isInScope(scope: JsonObject, pod: JsonObject): boolean {
  const isBestEffort = qualityOfService(specOutline(objectIn(pod, 'spec'))) === 'BestEffort'
  const isTerminating = numberIn(pod, 'spec', 'activeDeadlineSeconds') !== undefined
  switch (stringIn(scope, 'scopeName')) {
    case 'BestEffort': return isBestEffort
    case 'NotBestEffort': return !isBestEffort
    case 'Terminating': return isTerminating
    case 'NotTerminating': return !isTerminating
    case 'PriorityClass': return isChosen(scope, stringIn(pod, 'spec', 'priorityClassName'))
    case 'CrossNamespacePodAffinity': return ['podAffinity', 'podAntiAffinity'].some((kind) => looksElsewhere(objectIn(pod, 'spec', 'affinity', kind)))
    default: return false
  }
}

function isChosen(scope: JsonObject, value: string): boolean {
  const values = stringsIn(scope, 'values')
  switch (stringIn(scope, 'operator')) {
    case 'In': return values.includes(value)
    case 'NotIn': return !values.includes(value)
    case 'DoesNotExist': return value === ''
    default: return value !== ''
  }
}

function looksElsewhere(affinity: JsonObject): boolean {
  const terms = [...objectsIn(affinity, 'requiredDuringSchedulingIgnoredDuringExecution'), ...objectsIn(affinity, 'preferredDuringSchedulingIgnoredDuringExecution').map((one) => objectIn(one, 'podAffinityTerm'))]
  return terms.some((term) => stringsIn(term, 'namespaces').length > 0 || has(term, 'namespaceSelector'))
}

/** Containers that do not say what the quota counts, init containers among them, by what they do not say. */
export function unstated(quota: JsonObject, pod: JsonObject): ReadonlyMap<string, readonly string[]> {
  const missing = new Map<string, readonly string[]>()
  // Such a Pod speaks for all its containers.
  if (hasPodResources(specOutline(objectIn(pod, 'spec')))) return missing
  const containers = [...objectsIn(pod, 'spec', 'containers'), ...objectsIn(pod, 'spec', 'initContainers')]
  for (const name of Object.keys(objectIn(quota, 'spec', 'hard')).sort()) {
    const [, field = 'requests', resource = ''] = /^(?:(requests|limits)\.)?(.+)$/.exec(name) ?? []
    if (!stated.includes(resource)) continue
    const silent = containers.filter((container) => !has(container, 'resources', field, resource)).map((container) => stringIn(container, 'name'))
    if (silent.length > 0) missing.set(name, silent.sort())
  }
  return missing
}
