// Moves all volumes off a peer that is about to go. It only asks, as people do, and looks how far the controllers are;
// so whoever waits for it may be interrupted, and ask again.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import type { Client } from '../../client/client.ts'
import { keyOf } from '../../client/object-cache.ts'
import {
  nodes as nodeType,
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
} from '../../client/resource-types.ts'
import type { PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { current, isReplaceable, type MovesReport, progressOf, requestOf, requestPatch } from '../../copies/api.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isLastPeer } from '../../peer/joining/removal.ts'
import { readPeers } from '../../peer/records.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'

export interface MovingParts {
  readonly client: Client
  readonly store: StateReader
}

/** The claims whose volumes Shoal has made on the peer, but for those that go with their Pod. */
export async function movableAt(client: Client, peer: string): Promise<readonly PersistentVolumeClaim[]> {
  const [claims, volumes] = await Promise.all([client.resource(claimType).list(), client.resource(volumeType).list()])
  const here = volumes.items.filter((volume) => isOwnVolume(volume) && homeOf(volume) === peer)
  const lasting = claims.items.filter(({ metadata }) => controllerOf(metadata)?.kind !== 'Pod')
  return lasting.filter((claim) => here.some((volume) => isReplaceable(claim, volume)))
}

/**
 * How far the moves are; with `begins` it asks for them first. Nothing moves off a peer that is gone, nor off the last
 * one.
 */
export async function moveOff({ client, store }: MovingParts, peer: string, begins: boolean): Promise<MovesReport> {
  const nothing = { moving: [], failed: [] }
  if (agreedLevel(store) < copiesLevel || isLastPeer(readPeers(store), peer)) return nothing
  const node = (await client.resource(nodeType).list()).items.find(({ metadata }) => metadata.name === peer)
  if (node === undefined || isUnreachable(node)) return nothing
  const ask = (claim: PersistentVolumeClaim): Promise<PersistentVolumeClaim> =>
    client.resource(claimType).patch(claim.metadata.name ?? '', claim.metadata.namespace, requestPatch(claim, current))
  const claims = await Promise.all(
    (await movableAt(client, peer)).map(async (claim) =>
      begins && requestOf(claim) === undefined ? ask(claim) : claim,
    ),
  )
  const isMoving = (claim: PersistentVolumeClaim): boolean => requestOf(claim) !== undefined
  const line = (claim: PersistentVolumeClaim, otherwise: string): string =>
    `${keyOf(claim)}: ${progressOf(claim)?.message ?? otherwise}`
  return {
    moving: claims.filter(isMoving).map((claim) => line(claim, 'moving its volume to another node')),
    failed: claims.filter((claim) => !isMoving(claim)).map((claim) => line(claim, 'its volume was made meanwhile')),
  }
}
