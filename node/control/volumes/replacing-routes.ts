// What the control socket answers about volumes that come back or move. It writes the request on the claim, as the
// dashboard and kubectl do; the controllers do the rest, so that it goes on whoever dies meanwhile.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import type { Clock } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { keyOf } from '../../client/object-cache.ts'
import {
  nodes as nodeType,
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  pods as podType,
} from '../../client/resource-types.ts'
import type { PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { claimKeysOf, lastingClaimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { type ClaimReport, discarding, notAsking, requestOf, requestPatch } from '../../copies/api.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import type { Peer } from '../../peer/peer.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { ControlRoutes } from '../control-server.ts'
import { handling, type Requests } from '../handlers.ts'
import { peerState } from './volume-routes.ts'
import { noOwnVolume, noSuchClaim } from '../errors.ts'
import { noSuchPlace, notSetAside, volumeChanged, volumesNeedUpgrade } from './errors.ts'
import { movableAt, moveOff, type MovingParts } from './moving-off.ts'

export interface ReplacingParts extends MovingParts {
  readonly clock: Clock
  readonly peer: Pick<Peer, 'removed'>
  /** This peer's. */
  readonly name: string
}

/** Throws noSuchClaim. */
async function claimOf(client: Client, key: string): Promise<PersistentVolumeClaim> {
  const [namespace = '', name = ''] = key.split('/')
  const claim =
    name === '' ? undefined : await client.resource(claimType).get(name, namespace).catch(ifNotFound(undefined))
  if (claim === undefined) throw noSuchClaim.make({ claim: key })
  return claim
}

/** Throws noSuchClaim or noOwnVolume. */
async function reportOf({ client, clock }: ReplacingParts, key: string): Promise<ClaimReport> {
  // Volumes first: one that the claim gets in between is there already, and one that it gives up still is.
  const all = (await client.resource(volumeType).list()).items
  const claim = await claimOf(client, key)
  const { namespace, uid } = claim.metadata
  const [nodes, pods, claims] = await Promise.all([
    client.resource(nodeType).list(),
    client.resource(podType).list({ namespace }),
    client.resource(claimType).list({ namespace }),
  ])
  const volumeOf = (one: PersistentVolumeClaim) =>
    all.find(({ metadata }) => isBound(one) && metadata.name === one.spec?.volumeName)
  const volume = volumeOf(claim)
  if (volume === undefined || !isOwnVolume(volume))
    throw noOwnVolume.make({ claim: key, isBound: volume !== undefined })
  const users = pods.items.filter((pod) => claimKeysOf(pod).includes(key))
  const together = new Set(users.flatMap(lastingClaimKeysOf))
  const isSibling = (other: PersistentVolumeClaim): boolean => {
    const its = volumeOf(other)
    return (
      together.has(keyOf(other)) &&
      other.metadata.uid !== uid &&
      its !== undefined &&
      isOwnVolume(its) &&
      homeOf(its) === homeOf(volume)
    )
  }
  return {
    claim,
    volume,
    volumes: all.filter(({ spec }) => spec?.claimRef?.uid === uid),
    peerState: peerState(homeOf(volume), nodes.items),
    pods: users
      .filter((pod) => !isPodTerminal(pod))
      .map(({ metadata }) => ({ name: metadata.name ?? '', isReplaced: controllerOf(metadata) !== undefined })),
    siblings: claims.items.filter(isSibling).map(keyOf),
    nowMs: clock.wallMs(),
  }
}

/** Returns what to tell the user. Throws SHOAL_SUCCESSOR_BLOCKED. */
async function check(parts: ReplacingParts, claims: readonly string[], peer?: string): Promise<readonly string[]> {
  return claims.length === 0 ? [] : (await import('./move-check.ts')).checkMove(parts, claims, peer)
}

/** Returns and throws what `check` does. Also throws noSuchClaim, noSuchPlace, volumeChanged or volumesNeedUpgrade. */
async function ask(parts: ReplacingParts, body: Requests['replaceVolume']['body']): Promise<readonly string[]> {
  const { client, store } = parts
  if (agreedLevel(store) < copiesLevel) throw volumesNeedUpgrade.make({})
  const claim = await claimOf(client, body.claim)
  if (claim.spec?.volumeName !== body.volume) throw volumeChanged.make({ claim: keyOf(claim) })
  const peer = body.peer || undefined
  const peers = (await client.resource(nodeType).list()).items.map(({ metadata }) => metadata.name ?? '')
  if (peer !== undefined && !peers.includes(peer)) throw noSuchPlace.make({ peer, peers })
  // Whoever runs a command again, after it was interrupted, wants to see it go on.
  const open = requestOf(claim)
  if (open?.source === body.source && open.peer === peer && open.because === undefined) return []
  const notes = await check(parts, body.check, peer)
  await client
    .resource(claimType)
    .patch(claim.metadata.name ?? '', claim.metadata.namespace, requestPatch(claim, body.source, peer))
  return notes
}

/** Answers whether there was a request. Throws noSuchClaim. */
async function cancel(client: Client, key: string): Promise<boolean> {
  const claim = await claimOf(client, key)
  const { name = '', namespace, uid } = claim.metadata
  if (requestOf(claim) === undefined) return false
  const after = await client.resource(claimType).patch(name, namespace, { metadata: { uid, annotations: notAsking } })
  return after.spec?.volumeName === claim.spec?.volumeName
}

/** Deletes a volume that is set aside, with its folder. Throws notSetAside. */
async function discard(client: Client, name: string): Promise<void> {
  const volumes = client.resource(volumeType)
  const volume = name === '' ? undefined : await volumes.get(name).catch(ifNotFound(undefined))
  if (volume === undefined || !isSetAside(volume)) throw notSetAside.make({ volume: name })
  const { namespace, name: claimName = '' } = volume.spec?.claimRef ?? {}
  const claim =
    claimName === ''
      ? undefined
      : await client.resource(claimType).get(claimName, namespace).catch(ifNotFound(undefined))
  if (claim !== undefined && [claim.spec?.volumeName, requestOf(claim)?.source].includes(name))
    throw notSetAside.make({ volume: name })
  const { uid, resourceVersion } = volume.metadata
  await volumes.patch(name, undefined, { ...discarding, metadata: { ...discarding.metadata, uid, resourceVersion } })
  await volumes.delete(name, undefined, { uid })
}

/** Routes of `shoal volume recover`, `move` and their like. */
export function replacingRoutes(parts: ReplacingParts): ControlRoutes {
  return handling({
    claim: ({ query }) => reportOf(parts, query.claim),
    replaceVolume: async ({ body }) => ({ notes: await ask(parts, body) }),
    cancelReplacement: async ({ body }) => ({
      isCancelled: await cancel(parts.client, body.claim),
    }),
    discardVolume: async ({ body }) => discard(parts.client, body.volume),
    moveVolumesOff: async ({ body }) => {
      const { begins } = body
      // A peer that was removed can ask nobody.
      if (parts.peer.removed()) return { moving: [], failed: [] }
      const claims = begins ? await movableAt(parts.client, parts.name) : []
      const notes = await check(parts, claims.filter((claim) => requestOf(claim) === undefined).map(keyOf))
      return { ...(await moveOff(parts, parts.name, begins)), notes }
    },
  })
}
