// What objects use of a namespace's quotas. Pure, for those who refuse what is too much and for those who say how much there is.
// Source: Kubernetes documentation, "Resource Quotas".
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from './access.ts'
import type { JsonObject } from './json.ts'
import { sharedFootprintLength, sharedFootprints } from './limits.ts'
import { podTotal } from './pods/totals.ts'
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

/** All that quotas want to know of an object. Objects that are alike in this share one, so a thousand replicas are counted as one, times 1,000. */
export interface Footprint {
  readonly usage: Usage
  /** Of a Pod, the fields that scopes ask about. No scope leaves out an object of another kind. */
  readonly pod: JsonObject | undefined
}

/** Whether objects of the kind use more than their place in the count. */
export const hasAmounts = (group: string, resource: string): boolean => group === '' && ['pods', 'services', 'persistentvolumeclaims'].includes(resource)

const shared = new Map<string, Footprint>()

/** The footprint of an object. */
function footprintOf(group: string, resource: string, object: JsonObject): Footprint {
  const outline = hasAmounts(group, resource) ? outlineOf(resource, object) : {}
  const text = `${countName(group, resource)} ${JSON.stringify(outline)}`
  const known = shared.get(text)
  if (known !== undefined) return known
  const footprint = { usage: usageOf(group, resource, outline), pod: group === '' && resource === 'pods' ? outline : undefined }
  if (shared.size >= sharedFootprints) shared.clear()
  if (text.length <= sharedFootprintLength) shared.set(text, footprint)
  return footprint
}

/** The object without the fields that no quota looks at. */
function outlineOf(resource: string, object: JsonObject): JsonObject {
  const only = (from: JsonObject, ...names: readonly string[]): JsonObject => withFields({}, Object.fromEntries(names.map((name) => [name, from[name]])))
  const [spec, status] = [objectIn(object, 'spec'), objectIn(object, 'status')]
  if (resource === 'services') return { spec: { ...only(spec, 'type', 'allocateLoadBalancerNodePorts'), ports: objectsIn(spec, 'ports').map(() => ({})) } }
  if (resource === 'persistentvolumeclaims') return { spec: only(spec, 'resources', 'storageClassName'), status: only(status, 'allocatedResources') }
  const listed = (list: string): JsonObject[] => objectsIn(spec, list).map((container) => only(container, 'resources', 'restartPolicy'))
  return {
    spec: {
      ...only(spec, 'overhead', 'activeDeadlineSeconds', 'priorityClassName'), containers: listed('containers'), initContainers: listed('initContainers'),
      affinity: only(objectIn(spec, 'affinity'), 'podAffinity', 'podAntiAffinity'),
    },
    status: only(status, 'phase'),
  }
}

/** What objects use of a quota together, from how many of them have each footprint. */
export function usedOf(quota: JsonObject, counts: Iterable<readonly [Footprint, number]>): Usage {
  const sum = new Map<string, Quantity>()
  for (const [{ usage, pod }, count] of counts) {
    if (pod !== undefined && !isCounted(quota, pod)) continue
    for (const [name, { nanos, format }] of usage) {
      const known = sum.get(name)
      sum.set(name, { nanos: (known?.nanos ?? 0n) + nanos * BigInt(count), format: known?.format ?? format })
    }
  }
  return sum
}

/** Remembers footprints for as long as their objects live. `Form` is what the caller has of an object; it must never change. */
export class Footprints<Form extends object> {
  readonly #known = new WeakMap<Form, Footprint>()

  /** The footprint of one. `read` is called only if the object is new here. */
  of(group: string, resource: string, form: Form, read: (form: Form) => JsonObject): Footprint {
    const known = this.#known.get(form)
    if (known !== undefined) return known
    const footprint = footprintOf(group, resource, read(form))
    this.#known.set(form, footprint)
    return footprint
  }

  /** How many of these objects of one kind have each footprint. */
  count(group: string, resource: string, all: readonly Form[], read: (form: Form) => JsonObject): Map<Footprint, number> {
    if (!hasAmounts(group, resource)) return countsWithoutAmounts(group, resource, all.length)
    const counts = new Map<Footprint, number>()
    for (const form of all) addCount(counts, this.of(group, resource, form, read), 1)
    return counts
  }
}

/** The counts of so many objects of a kind that has no amounts. */
export const countsWithoutAmounts = (group: string, resource: string, count: number): Map<Footprint, number> => new Map([[footprintOf(group, resource, {}), count]])

/** Counts one object more or less. */
export function addCount(counts: Map<Footprint, number>, footprint: Footprint, change: 1 | -1): void {
  const count = (counts.get(footprint) ?? 0) + change
  if (count === 0) counts.delete(footprint)
  else counts.set(footprint, count)
}

/** What one object uses. */
export function usageOf(group: string, resource: string, object: JsonObject): Usage {
  const usage = new Map<string, Quantity>([[countName(group, resource), one]])
  if (group !== '') return usage
  if (resource !== 'pods') usage.set(resource, one)
  else if (!['Succeeded', 'Failed'].includes(stringIn(object, 'status', 'phase'))) for (const [name, amount] of podUsage(object)) usage.set(name, amount)
  if (resource === 'services') for (const [name, amount] of serviceUsage(object)) usage.set(name, amount)
  if (resource === 'persistentvolumeclaims') for (const [name, amount] of claimUsage(object)) usage.set(name, amount)
  return usage
}

function* podUsage(pod: JsonObject): Iterable<readonly [string, Quantity]> {
  yield ['pods', one]
  for (const [resource, text] of Object.entries(podTotal(pod, 'requests'))) {
    yield [`requests.${resource}`, quantity(text)]
    if (computed.includes(resource) || resource.startsWith('hugepages-')) yield [resource, quantity(text)]
  }
  for (const [resource, text] of Object.entries(podTotal(pod, 'limits'))) yield [`limits.${resource}`, quantity(text)]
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
export function isCounted(quota: JsonObject, pod: JsonObject): boolean {
  const plain = stringsIn(quota, 'spec', 'scopes').map((scopeName): JsonObject => ({ scopeName, operator: 'Exists' }))
  return [...plain, ...objectsIn(quota, 'spec', 'scopeSelector', 'matchExpressions')].every((scope) => isInScope(scope, pod))
}

function isInScope(scope: JsonObject, pod: JsonObject): boolean {
  const containers = [...objectsIn(pod, 'spec', 'containers'), ...objectsIn(pod, 'spec', 'initContainers')]
  const isBestEffort = containers.every((container) => ['requests', 'limits'].every((field) => ['cpu', 'memory'].every((resource) => !has(container, 'resources', field, resource))))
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
  const containers = [...objectsIn(pod, 'spec', 'containers'), ...objectsIn(pod, 'spec', 'initContainers')]
  for (const name of Object.keys(objectIn(quota, 'spec', 'hard')).sort()) {
    const [, field = 'requests', resource = ''] = /^(?:(requests|limits)\.)?(.+)$/.exec(name) ?? []
    if (!stated.includes(resource)) continue
    const silent = containers.filter((container) => !has(container, 'resources', field, resource)).map((container) => stringIn(container, 'name'))
    if (silent.length > 0) missing.set(name, silent.sort())
  }
  return missing
}
