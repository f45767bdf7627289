// Tells from its managed fields whether a definition came with Shoal, and whether somebody has applied another over it.
// Shoal's own snapshots and Gateways need these kinds, so they outlive the chart or manifest that replaced them. Pure.
import { has, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import type { Kept } from '../types.ts'

/**
 * It owns nothing but that there are annotations: whoever applies other definitions, in whatever way, meets no
 * conflict. Without any entry all fields would count as owned by whoever came before.
 */
export const nextToNothing = (manager: string): JsonObject => ({
  manager,
  operation: 'Update',
  apiVersion: 'apiextensions.k8s.io/v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:metadata': { 'f:annotations': {} } },
})

/** Whether an entry of managed fields is one that `nextToNothing` made. */
export const isMark = (entry: JsonObject): boolean =>
  stringIn(entry, 'manager').startsWith('shoal-') && sameJson(entry['fieldsV1'], nextToNothing('')['fieldsV1'])

/**
 * `replaced`: it came with Shoal, and somebody else has written more than its status since. Who applies the `spec` that
 * it has already may own no more than an annotation.
 */
export function originOf(definition: JsonObject): 'built in' | 'replaced' | 'other' {
  const entries = objectsIn(definition, 'metadata', 'managedFields')
  if (!entries.some(isMark) || has(definition, 'metadata', 'deletionTimestamp')) return 'other'
  return entries.every((entry) => isMark(entry) || entry['subresource'] === 'status') ? 'built in' : 'replaced'
}

/**
 * Deleting a replaced definition removes only the signs of who installed it. Its schema stays, because stored objects
 * may have fields and versions that Shoal's own lacks. For the same reason, upgrades of Shoal leave it alone.
 */
export function keptDefinition(definition: JsonObject): Kept | undefined {
  if (originOf(definition) !== 'replaced') return undefined
  const group = stringIn(definition, 'spec', 'group')
  const isOfKind = ([key]: readonly [string, unknown]): boolean =>
    key === 'api-approved.kubernetes.io' || key.startsWith(`${group}/`)
  const ofKind = (field: string): JsonObject | undefined => {
    const entries = Object.entries(objectIn(definition, 'metadata', field)).filter(isOfKind)
    return entries.length === 0 ? undefined : Object.fromEntries(entries)
  }
  const metadata = withFields(metadataOf(definition), {
    labels: ofKind('labels'),
    annotations: ofKind('annotations'),
    ownerReferences: undefined,
    managedFields: [nextToNothing('shoal-kept-definitions')],
  })
  const name = stringIn(definition, 'metadata', 'name')
  return {
    object: withFields(definition, { metadata }),
    warning: `${name} and its objects were kept, because Shoal has this kind built in. To remove them, delete it again`,
  }
}
