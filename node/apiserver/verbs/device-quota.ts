// Limits of extended resources that Pods and claims of devices use up together, because a class of devices stands for
// the resource (objects/devices/quota.ts). All other limits are used by objects of one kind.
import { deviceClaimKind, isDeviceClaimKind, mayLimitClaims, withClaimedDevices } from '../../objects/devices/quota.ts'
import { type Footprint, usedOf } from '../../objects/footprints.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Usage } from '../../objects/quota.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { allObjects, type Rest } from '../rest.ts'
import { quotaCounts } from './quota-counts.ts'

/** What is used of a quota, and what a write adds to that. */
export interface Counted {
  readonly used: Usage
  readonly more: Usage
}

/**
 * Counts both kinds for the write of a Pod or a claim that adds `own`. Undefined if the quota has no limit that both
 * may use.
 */
export function countWithDevices(
  rest: Rest,
  { group, resource }: ResourceDefinition,
  namespace: string,
  quota: JsonObject,
  own: Usage,
): Counted | undefined {
  const isConcerned = (group === '' && resource === 'pods') || isDeviceClaimKind(group, resource)
  const classes =
    isConcerned && mayLimitClaims(quota) ? [...allObjects(rest, deviceClaimKind.group, 'deviceclasses')] : []
  if (classes.length === 0) return undefined
  const kinds = [rest.kinds.stored('', 'pods'), rest.kinds.stored(deviceClaimKind.group, deviceClaimKind.resource)]
  const counts = kinds.flatMap((kind) => (kind === undefined ? [] : [...quotaCounts(rest.storage, kind, namespace)]))
  const added: Footprint = { usage: own, pod: undefined }
  const used = withClaimedDevices(usedOf(quota, counts), classes)
  const after = withClaimedDevices(usedOf(quota, [...counts, [added, 1]]), classes)
  // A claim that its Pod has paid for adds nothing, and is still listed: two that meet must not both count on the same
  // Pod.
  const touched = [...withClaimedDevices(own, classes)].filter(([, { nanos }]) => nanos > 0n)
  const more = touched.map(
    ([name, { format }]) =>
      [name, { format, nanos: (after.get(name)?.nanos ?? 0n) - (used.get(name)?.nanos ?? 0n) }] as const,
  )
  return { used, more: new Map(more) }
}
