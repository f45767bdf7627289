// The part of an eviction that has the volumes of a drained Node moved: it asks for their moves, and holds the eviction
// back as a disruption budget does, so that `kubectl drain` tries again. What is decided stands in
// copies/model/replacing/draining.ts.
import { objectIn, withFields } from '../../objects/access.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { lastingClaimKeysOf } from '../../objects/volumes/claims.ts'
import { asking, type BoundClaim, current, planDraining } from '../api.ts'
import { persistentVolumeClaims } from '../../resources/storage/persistent-volume-claim.ts'
import type { Call } from '../../apiserver/call.ts'
import { findObject, type Rest, withMetadata } from '../../apiserver/rest.ts'
import { failure } from '../../apiserver/status.ts'
import { changeObject } from '../../apiserver/verbs/changing.ts'
import type { WriteOptions } from '../../apiserver/verbs/write-options.ts'

/** Answers warnings for the client once the Pod may go; throws 429 until then. */
export async function moveVolumesFirst(
  rest: Rest,
  call: Call,
  evicted: JsonObject,
  options: WriteOptions,
): Promise<readonly string[]> {
  const pod: Pod = typed(evicted)
  const node = findObject(rest, '', 'nodes', '', pod.spec?.nodeName ?? '')
  if (node === undefined) return []
  const claims = lastingClaimKeysOf(pod).flatMap((key) => boundClaim(rest, key) ?? [])
  const plan = planDraining(typed<Node>(node), claims, rest.clock.wallMs())
  if (plan.kind === 'evict') return plan.warnings
  for (const { claim, volume } of plan.unasked) {
    const { name = '', namespace = '' } = claim.metadata
    const request = Object.entries(asking({ volume: volume.metadata.name ?? '', source: current, because: 'drain' }))
    const changes = Object.fromEntries(request.map(([key, value]) => [key, value ?? undefined]))
    const make = (old: JsonObject) => ({
      object: withMetadata(old, {
        annotations: withFields(objectIn(old, 'metadata', 'annotations'), changes),
        resourceVersion: undefined,
      }),
    })
    await changeObject(rest, call, {
      definition: persistentVolumeClaims,
      namespace,
      name,
      subresource: '',
      options,
      make,
    })
  }
  throw failure(429, 'TooManyRequests', plan.message, { causes: [{ reason: 'VolumeMoving', message: plan.message }] })
}

/** A stored object has been checked against its kind. */
const typed = <T>(object: JsonObject): T => JSON.parse(JSON.stringify(object))

function boundClaim(rest: Rest, key: string): BoundClaim | undefined {
  const [namespace = '', name = ''] = key.split('/')
  const stored = findObject(rest, '', 'persistentvolumeclaims', namespace, name)
  const claim = stored === undefined ? undefined : typed<PersistentVolumeClaim>(stored)
  const volume = findObject(rest, '', 'persistentvolumes', '', claim?.spec?.volumeName ?? '')
  return claim === undefined || volume === undefined ? undefined : { claim, volume: typed<PersistentVolume>(volume) }
}
