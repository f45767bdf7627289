// What becomes of one object of a backup: it is made, set back to what it was, or left as it is. Objects keep the uids
// that they had, so what names an owner or a claim by its uid goes on to hold. Pure; who writes it also gives Services
// their addresses.
import { earlierNetwork, type ObjectRanges } from '../../base/cluster-network.ts'
import { isEqual, mapField, numberIn, stringIn, valueIn, withFields } from '../../objects/access.ts'
import { isObject, metadataOf } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { asNew, withOwners } from '../../objects/returning/as-new.ts'
import { withPresentRehearsal } from '../../objects/returning/rehearsal.ts'
import { planNode } from './nodes.ts'
import type { Candidate } from './order.ts'
import { fitService } from './services.ts'
import { controllerOf } from './staying.ts'
import type { Outcome } from './types.ts'
import { planClaim, planVolume, type VolumeView } from './volumes.ts'

/** What a plan may know. All by key. */
export interface RestoreView extends VolumeView {
  /** An object as it is now. */
  readonly now: (key: string) => JsonObject | undefined
  /** The present uid of an owner by the one that it had; undefined if it neither is there nor comes back. */
  readonly uidNow: (uid: string) => string | undefined
  /** The cluster's; `earlierNetwork` when absent. */
  readonly ranges?: ObjectRanges | undefined
}

/** Of these the present one counts: something runs on it, or nobody may change it. */
const kept = new Set([
  'core/pods',
  'core/persistentvolumes',
  'core/persistentvolumeclaims',
  'batch/jobs',
  'apps/controllerrevisions',
])

const serviceResource = 'core/services'
/** One that is there keeps its finalizer, which belongs to its allocation; its spec cannot have changed. */
const deviceClaimResource = 'resource.k8s.io/resourceclaims'

/** Plans one object. */
export function planObject({ key, place, object }: Candidate, view: RestoreView): Outcome {
  const now = view.now(key)
  if (place.resource === 'core/nodes')
    return now === undefined ? { kind: 'keep' } : planNode(key, object, now, view.isSameCluster)
  if (place.resource === serviceResource)
    return planService(key, withOwners(object, view.uidNow), now, view.ranges ?? earlierNetwork)
  if (now !== undefined) return planPresent(key, place.resource, withOwners(object, view.uidNow), now)
  if (place.resource === 'core/pods')
    return { kind: 'create', object: asNew({ apiVersion: 'v1', kind: 'Pod', ...object }) }
  if (place.resource === 'core/persistentvolumeclaims') return planClaim(key, withOwners(object, view.uidNow), view)
  if (place.resource === 'core/persistentvolumes') return planVolume(key, object, view)
  // Its devices were for Pods that are gone, and others may have them by now.
  if (place.resource === deviceClaimResource)
    return { kind: 'make', puts: [{ key, object: withFields(withOwners(object, view.uidNow), { status: {} }) }] }
  return { kind: 'make', puts: [{ key, object: returned(withOwners(object, view.uidNow), place.resource, view) }] }
}

function planService(key: string, before: JsonObject, now: JsonObject | undefined, ranges: ObjectRanges): Outcome {
  const { object, lost } = fitService(before, now, ranges)
  if (now !== undefined) return planPresent(key, serviceResource, object, now)
  const puts = [{ key, object }]
  if (lost.length === 0) return { kind: 'make', puts }
  return {
    kind: 'make',
    puts,
    note: `had ${lost.join(', ')} outside the ranges of this cluster, and gets what is free within them`,
  }
}

/** A token names the cluster that signed it; the controller fills in another. */
function returned(object: JsonObject, resource: string, { isSameCluster }: RestoreView): JsonObject {
  if (resource !== 'core/secrets' || isSameCluster) return object
  const { uid, creationTimestamp } = metadataOf(object)
  return mapField(asNew({ apiVersion: 'v1', kind: 'Secret', ...object }), 'metadata', (metadata) =>
    withFields(metadata, { uid, creationTimestamp }),
  )
}

function planPresent(key: string, resource: string, before: JsonObject, now: JsonObject): Outcome {
  const isManaged = controllerOf(now) !== undefined || stringIn(now, 'type') === 'kubernetes.io/service-account-token'
  if (
    kept.has(resource) ||
    resource === deviceClaimResource ||
    isManaged ||
    valueIn(now, 'metadata', 'deletionTimestamp') !== undefined
  )
    return { kind: 'keep' }
  const object = setBack(withPresentRehearsal(before, now), now)
  const fields = differing(content(object), content(now))
  return fields.length === 0 ? { kind: 'keep' } : { kind: 'change', puts: [{ key, object }], fields }
}

/** What the object said, with the identity and the state of the one that is there. */
function setBack(before: JsonObject, now: JsonObject): JsonObject {
  const { uid, creationTimestamp } = metadataOf(now)
  const generation = numberIn(now, 'metadata', 'generation')
  const metadata = withFields(metadataOf(before), {
    uid,
    creationTimestamp,
    generation: generation === undefined ? undefined : generation + 1,
  })
  const back = withFields(before, { metadata, status: now['status'] })
  const address = { clusterIP: valueIn(now, 'spec', 'clusterIP'), clusterIPs: valueIn(now, 'spec', 'clusterIPs') }
  return address.clusterIP === undefined ? back : mapField(back, 'spec', (spec) => withFields(spec, address))
}

/** What people say with an object. */
function content(object: JsonObject): JsonObject {
  const { labels, annotations, ownerReferences, finalizers } = metadataOf(object)
  return withFields(object, {
    status: undefined,
    metadata: withFields({}, { labels, annotations, ownerReferences, finalizers }),
  })
}

const fieldsMost = 5

/** Paths of the fields that differ, the first few. */
export function differing(before: Json | undefined, now: Json | undefined, path = ''): readonly string[] {
  if (isEqual(before, now)) return []
  if (!isObject(before) || !isObject(now)) return [path]
  const names = [...new Set([...Object.keys(before), ...Object.keys(now)])]
  return names
    .flatMap((name) => differing(before[name], now[name], path === '' ? name : `${path}.${name}`))
    .slice(0, fieldsMost)
}
