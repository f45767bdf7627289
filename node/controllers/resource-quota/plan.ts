// What a quota says of itself: its limits, and how much of each is used. Pure. What is too much is refused with each write, by the API;
// this is for people to see. Source: Kubernetes API reference, ResourceQuotaStatus.
import { objectIn, stringIn } from '../../objects/access.ts'
import { deviceClaimKind, isClassLimit, mayLimitClaims, withClaimedDevices } from '../../objects/devices/quota.ts'
import type { JsonObject } from '../../objects/json.ts'
import { formatQuantity } from '../../objects/quantity.ts'
import { type Footprint, usedOf } from '../../objects/footprints.ts'

/** A kind as quotas name it. */
export interface CountedKind {
  readonly group: string
  readonly resource: string
}

const coreKinds: readonly (readonly [prefix: string, resource: string])[] = [
  ['services', 'services'], ['persistentvolumeclaims', 'persistentvolumeclaims'], ['requests.storage', 'persistentvolumeclaims'], ['configmaps', 'configmaps'], ['secrets', 'secrets'],
  ['replicationcontrollers', 'replicationcontrollers'], ['resourcequotas', 'resourcequotas'],
]

/** The kind whose objects use up that limit. */
export function kindOf(name: string): CountedKind {
  if (name.startsWith('count/')) {
    const [resource = '', ...group] = name.slice('count/'.length).split('.')
    return { group: group.join('.'), resource }
  }
  if (isClassLimit(name)) return deviceClaimKind
  if (name.includes('.storageclass.storage.k8s.io/')) return { group: '', resource: 'persistentvolumeclaims' }
  return { group: '', resource: coreKinds.find(([prefix]) => name === prefix || name.startsWith(`${prefix}.`))?.[1] ?? 'pods' }
}

/** The kinds whose objects use up a quota, each once. */
export function kindsOf(quota: JsonObject): readonly CountedKind[] {
  const kinds = [...Object.keys(objectIn(quota, 'spec', 'hard')).map(kindOf), ...(mayLimitClaims(quota) ? [deviceClaimKind] : [])]
  return [...new Map(kinds.map((kind) => [`${kind.group}/${kind.resource}`, kind])).values()]
}

/** The status, from the footprints of the objects of these kinds in the quota's namespace, and the classes of devices. */
export function planUsage(quota: JsonObject, counts: Iterable<readonly [Footprint, number]>, classes: readonly JsonObject[] = []): { readonly hard: JsonObject; readonly used: JsonObject } {
  const hard = objectIn(quota, 'spec', 'hard')
  const all = withClaimedDevices(usedOf(quota, counts), classes)
  const used = Object.keys(hard).sort().map((name) => {
    const amount = all.get(name)
    return [name, amount === undefined ? '0' : formatQuantity(amount)] as const
  })
  return { hard, used: Object.fromEntries(used) }
}

/** Whether two statuses say the same. */
export const isSameUse = (before: JsonObject, after: { readonly hard: JsonObject; readonly used: JsonObject }): boolean =>
  (['hard', 'used'] as const).every((field) => {
    const [old, next] = [objectIn(before, field), after[field]]
    return Object.keys(old).length === Object.keys(next).length && Object.keys(next).every((name) => stringIn(old, name) === stringIn(next, name))
  })
