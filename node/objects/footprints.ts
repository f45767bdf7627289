// Sums of what many objects use of a quota: objects that are alike are counted together. Pure; what one object uses
// says quota.ts.
import { objectIn, objectsIn, withFields } from './access.ts'
import { deviceClaimOutline, isDeviceClaimKind } from './devices/quota.ts'
import type { JsonObject } from './json.ts'
import { sharedFootprintLength, sharedFootprints } from './limits.ts'
import { isRetainedJson } from './pods/retention.ts'
import type { Quantity } from './quantity.ts'
import { countName, isClaimCounted, isCounted, type Usage, usageOf } from './quota.ts'

/**
 * All that quotas want to know of an object. Objects that are alike in this share one, so a thousand replicas are
 * counted as one, times 1,000.
 */
export interface Footprint {
  readonly usage: Usage
  /**
   * Of a Pod, the fields that scopes ask about; and the same of a claim. No scope leaves out an object of another kind.
   */
  readonly pod: JsonObject | undefined
  readonly claim?: JsonObject | undefined
}

/** Whether objects of the kind use more than their place in the count. */
export const hasAmounts = (group: string, resource: string): boolean =>
  group === '' ? ['pods', 'services', 'persistentvolumeclaims'].includes(resource) : isDeviceClaimKind(group, resource)

const shared = new Map<string, Footprint>()
const noFootprint: Footprint = { usage: new Map(), pod: undefined }

/** The footprint of an object. */
function footprintOf(group: string, resource: string, object: JsonObject): Footprint {
  // A full quota would keep a retained Pod from ever being replaced.
  if (group === '' && resource === 'pods' && isRetainedJson(object)) return noFootprint
  const outline = hasAmounts(group, resource) ? outlineOf(resource, object) : {}
  const text = `${countName(group, resource)} ${JSON.stringify(outline)}`
  const known = shared.get(text)
  if (known !== undefined) return known
  const outlineIf = (kind: string): JsonObject | undefined => (group === '' && resource === kind ? outline : undefined)
  const footprint = {
    usage: usageOf(group, resource, outline),
    pod: outlineIf('pods'),
    claim: outlineIf('persistentvolumeclaims'),
  }
  if (shared.size >= sharedFootprints) shared.clear()
  if (text.length <= sharedFootprintLength) shared.set(text, footprint)
  return footprint
}

/** The object without the fields that no quota looks at. */
function outlineOf(resource: string, object: JsonObject): JsonObject {
  const only = (from: JsonObject, ...names: readonly string[]): JsonObject =>
    withFields({}, Object.fromEntries(names.map((name) => [name, from[name]])))
  const [spec, status] = [objectIn(object, 'spec'), objectIn(object, 'status')]
  if (resource === 'resourceclaims') return deviceClaimOutline(object)
  if (resource === 'services')
    return {
      spec: { ...only(spec, 'type', 'allocateLoadBalancerNodePorts'), ports: objectsIn(spec, 'ports').map(() => ({})) },
    }
  if (resource === 'persistentvolumeclaims') {
    return {
      spec: only(spec, 'resources', 'storageClassName', 'volumeAttributesClassName'),
      status: only(status, 'allocatedResources', 'currentVolumeAttributesClassName', 'modifyVolumeStatus'),
    }
  }
  const listed = (list: string): JsonObject[] =>
    objectsIn(spec, list).map((container) => only(container, 'name', 'resources', 'restartPolicy'))
  // In the middle of a resize a Pod holds what it has been granted too.
  const granted = (list: string): JsonObject[] =>
    objectsIn(status, list).map((container) => only(container, 'name', 'resources', 'allocatedResources'))
  const pending = objectsIn(status, 'conditions')
    .filter(({ type }) => type === 'PodResizePending')
    .map((condition) => only(condition, 'type', 'reason'))
  return {
    spec: {
      ...only(spec, 'resources', 'overhead', 'activeDeadlineSeconds', 'priorityClassName'),
      containers: listed('containers'),
      initContainers: listed('initContainers'),
      affinity: only(objectIn(spec, 'affinity'), 'podAffinity', 'podAntiAffinity'),
    },
    status: {
      ...only(status, 'phase', 'resources', 'allocatedResources'),
      conditions: pending,
      containerStatuses: granted('containerStatuses'),
      initContainerStatuses: granted('initContainerStatuses'),
    },
  }
}

/** What objects use of a quota together, from how many of them have each footprint. */
export function usedOf(quota: JsonObject, counts: Iterable<readonly [Footprint, number]>): Usage {
  const sum = new Map<string, Quantity>()
  for (const [{ usage, pod, claim }, count] of counts) {
    if (pod !== undefined && !isCounted(quota, pod)) continue
    if (claim !== undefined && !isClaimCounted(quota, claim)) continue
    for (const [name, { nanos, format }] of usage) {
      const known = sum.get(name)
      sum.set(name, { nanos: (known?.nanos ?? 0n) + nanos * BigInt(count), format: known?.format ?? format })
    }
  }
  return sum
}

/**
 * Remembers footprints for as long as their objects live. `Form` is what the caller has of an object; it must never
 * change.
 */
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
  count(
    group: string,
    resource: string,
    all: readonly Form[],
    read: (form: Form) => JsonObject,
  ): Map<Footprint, number> {
    if (!hasAmounts(group, resource)) return countsWithoutAmounts(group, resource, all.length)
    const counts = new Map<Footprint, number>()
    for (const form of all) addCount(counts, this.of(group, resource, form, read), 1)
    return counts
  }
}

/** The counts of so many objects of a kind that has no amounts. */
export const countsWithoutAmounts = (group: string, resource: string, count: number): Map<Footprint, number> =>
  new Map([[footprintOf(group, resource, {}), count]])

/** Counts one object more or less. */
export function addCount(counts: Map<Footprint, number>, footprint: Footprint, change: 1 | -1): void {
  const count = (counts.get(footprint) ?? 0) + change
  if (count === 0) counts.delete(footprint)
  else counts.set(footprint, count)
}
