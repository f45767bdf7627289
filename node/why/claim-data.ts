// The data of a claim as the dashboard shows it: where it lies, how large it is, how its copies stand, and what the
// claim can start from instead. The page only draws this, so it says what the commands say. Pure.
import type { VolumeStatus } from '../base/volume-status.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../objects/generated/core-v1.ts'
import { isUnreachable } from '../objects/pods/tolerations.ts'
import { isOwnVolume } from '../objects/volumes/classes.ts'
import { copyComplaint, volumeStatusOf } from './volumes/overview.ts'
import {
  ageWords,
  type Choice,
  choiceWords,
  claimInstants,
  current,
  holdersWords,
  notAsking,
  type Progress,
  progressOf,
  requestOf,
  requestPatch,
  setAsideAt,
  setAsideOf,
} from '../copies/api.ts'
import { kinds } from './kinds.ts'
import { ifThere } from './world.ts'
import type { World } from './world.ts'

/** Something that a claim can start from. */
export interface Start {
  /** The id of a copy, or the name of a volume. */
  readonly source: string
  /** When the copy was taken, or the volume was set aside. */
  readonly at: string
  readonly age: string
  readonly bytes: number | undefined
  /** Who has it. */
  readonly where: string
  readonly isDamaged: boolean
  /** It is a copy of a volume that the claim had before. */
  readonly isEarlier: boolean
  /** What to say before it is done. */
  readonly warning: string
  /** The merge patch of the claim that does it. */
  readonly patch: object
}

export interface ClaimData extends VolumeStatus {
  readonly isPeerGone: boolean
  /** The newest first. */
  readonly copies: readonly Start[]
  readonly setAside: readonly Start[]
  /** Of the last request for another volume. */
  readonly progress: Pick<Progress, 'state' | 'message' | 'at'> | undefined
  /** The merge patch that moves it to another peer. */
  readonly move: object
  /** The merge patch that ends the request; undefined if none is open. */
  readonly cancel: object | undefined
}

/** The claim's volume, if Shoal made it and the user may read it. */
export function ownVolumeOf({ spec, status }: PersistentVolumeClaim, world: World): PersistentVolume | undefined {
  const volume = status?.phase === 'Bound' ? ifThere(world.get(kinds.volumes, '', spec?.volumeName ?? '')) : undefined
  return volume !== undefined && isOwnVolume(volume) ? volume : undefined
}

const statusOf = (volume: PersistentVolume, world: World): VolumeStatus =>
  volumeStatusOf(volume, world.list(kinds.nodes) ?? [], world.nowMs)

/** A row of the list of claims. */
export interface VolumeRow extends VolumeStatus {
  /** What is wrong with its copies. */
  readonly complaint: string | undefined
}

/** The volumes of the claims that the world surveys, by `namespace/name`. */
export function volumeRows(world: World): ReadonlyMap<string, VolumeRow> {
  const statuses = world
    .surveyed(kinds.claims)
    .flatMap((claim) => ownVolumeOf(claim, world) ?? [])
    .map((volume) => statusOf(volume, world))
  return new Map(statuses.map((status) => [status.claim, { ...status, complaint: copyComplaint(status.copy) }]))
}

function startsOf(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  world: World,
  isPeerGone: boolean,
): Pick<ClaimData, 'copies' | 'setAside'> {
  const volumes = world.list(kinds.volumes) ?? [volume]
  const start = (
    choice: Choice,
    source: string,
    at: string,
  ): Pick<Start, 'source' | 'at' | 'age' | 'warning' | 'patch'> => ({
    source,
    at,
    age: ageWords(at, world.nowMs),
    warning: choiceWords(choice, volume, world.nowMs, isPeerGone).join(' '),
    patch: requestPatch(claim, source),
  })
  const copies = claimInstants(claim, volumes).map((instant) => ({
    ...start({ kind: 'copy', instant }, instant.id, instant.at),
    bytes: instant.bytes,
    where: holdersWords(instant),
    isDamaged: instant.isDamaged,
    isEarlier: instant.volume !== volume.metadata.name,
  }))
  const setAside = setAsideOf(claim, volumes).map((aside) => {
    const { volume: name, sizeBytes, peer } = statusOf(aside, world)
    return {
      ...start({ kind: 'set aside', volume: aside }, name, setAsideAt(aside)),
      bytes: sizeBytes,
      where: peer,
      isDamaged: false,
      isEarlier: false,
    }
  })
  return { copies, setAside }
}

/** Undefined for a claim that has no volume of Shoal; `hidden` if the user may not read its volume. */
export function claimDataOf(namespace: string, name: string, world: World): ClaimData | 'hidden' | undefined {
  const claim = ifThere(world.get(kinds.claims, namespace, name))
  if (claim?.status?.phase !== 'Bound') return undefined
  const volume = ownVolumeOf(claim, world)
  if (volume === undefined)
    return world.get(kinds.volumes, '', claim.spec?.volumeName ?? '') === 'hidden' ? 'hidden' : undefined
  const status = statusOf(volume, world)
  const node = world.get(kinds.nodes, '', status.peer)
  const isPeerGone = node === 'missing' || (node !== 'hidden' && isUnreachable(node))
  return {
    ...status,
    ...startsOf(claim, volume, world, isPeerGone),
    isPeerGone,
    progress: progressOf(claim),
    move: requestPatch(claim, current),
    cancel:
      requestOf(claim) === undefined ? undefined : { metadata: { uid: claim.metadata.uid, annotations: notAsking } },
  }
}
