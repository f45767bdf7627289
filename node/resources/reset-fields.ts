// Which fields a door of a kind does not set, and so never owns: the main resource leaves the status alone, the status
// leaves the rest alone. Field management asks; kind.ts carries the same over when it prepares an update.
import type { JsonObject } from '../objects/json.ts'
import { conventionsOf } from './conventions.ts'
import type { ResourceDefinition } from './types.ts'

/** As much of a kind as says which doors it has. */
export type Doors = Pick<ResourceDefinition, 'group'> & Partial<Pick<ResourceDefinition, 'resource' | 'form' | 'subresources'>>

const [nothing, status, spec] = [{}, { 'f:status': {} }, { 'f:spec': {} }]

/** As FieldsV1: whole trees that writes through this door do not own. */
export function resetFields({ group, resource = '', form, subresources = [] }: Doors, subresource: string): JsonObject {
  if (subresource === 'resize' || subresource === 'ephemeralcontainers') return nothing
  if (subresource === 'approval') return { ...spec, 'f:status': { 'f:certificate': {} } }
  // A request for a certificate cannot be changed at all.
  if (resource === 'certificatesigningrequests' && form === undefined) return subresource === '' ? { ...spec, ...status } : { ...spec, 'f:status': { 'f:conditions': {} } }
  if (subresource !== 'status') return subresources.includes('status') ? status : nothing
  const { statusKeeps } = conventionsOf({ group, resource }, form !== undefined)
  if (statusKeeps.length === 0) return group === 'apiextensions.k8s.io' ? { ...spec, 'f:metadata': {} } : spec
  return { ...spec, 'f:metadata': Object.fromEntries(statusKeeps.map((name) => [`f:${name}`, {}])) }
}
