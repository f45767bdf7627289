// Whether the data of a claim that was deleted can come back, and as which volume. Its peer keeps the folder of a
// deleted volume, and a volume that is made again under the same name has it again. Where that is gone, a new volume is
// filled from the newest copy. Pure.
import { mapField, stringIn, withFields } from '../objects/access.ts'
import type { Node, PersistentVolume, Secret } from '../objects/generated/core-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import { isUnreachable } from '../objects/pods/tolerations.ts'
import { asNew } from '../objects/returning/as-new.ts'
import { released } from '../objects/returning/volumes.ts'
import { folderFinalizer, volumeProtection } from '../objects/volumes/annotations.ts'
import { isOwnVolume } from '../objects/volumes/classes.ts'
import {
  copiesOf,
  type Copy,
  instantOf,
  keyOfRepository,
  keySecretName,
  newestCopy,
  placeSecretOf,
  stateOfUnused,
} from '../copies/api.ts'
import { folderReportOf, keptOn, notKeptAnnotation, undeletedAnnotation } from '../objects/volumes/deleted.ts'
import { homeOf } from '../objects/volumes/matching.ts'

/** What is known of volumes and their peers. */
export interface VolumeWorld {
  readonly volume: (name: string) => JsonObject | undefined
  /** A volume as it was when it was deleted last. */
  readonly deletedVolume: (name: string) => JsonObject | undefined
  readonly node: (name: string) => JsonObject | undefined
  /** The Secret of a key of copies, or of a folder or bucket. */
  readonly secret: (name: string) => JsonObject | undefined
  readonly nowMs: number
}

/** Data that comes back. */
export interface KeptData {
  readonly kind: 'kept'
  /** As it is to be created, but for the uid of its claim. */
  readonly volume: JsonObject
  /** The deleted volume, if it is still there because its peer is away. It has to go first. */
  readonly waiting: JsonObject | undefined
  /** For people. */
  readonly note: string
}

/** Data that comes back from a copy. */
export interface CopiedData {
  readonly kind: 'copied'
  /** All of one instant. */
  readonly copies: readonly Copy[]
  /** For people. */
  readonly note: string
}

export type ClaimData =
  | KeptData
  | CopiedData
  /** Its volume is about to be deleted; only then it is known whether the folder was kept. */
  | { readonly kind: 'going'; readonly volume: JsonObject }
  | { readonly kind: 'lost'; readonly note: string }
  /** It had no volume, or one that is not deleted with it, or not by Shoal. */
  | { readonly kind: 'other' }

/** The API has checked every stored object against its kind. */
export const typed = <T>(object: JsonObject): T => JSON.parse(JSON.stringify(object))

function toCreate(volume: JsonObject, hasFolder: boolean): JsonObject {
  const marked = (annotations: JsonObject): JsonObject =>
    withFields(annotations, { [undeletedAnnotation]: hasFolder ? 'true' : undefined })
  const guarded = (metadata: JsonObject): JsonObject =>
    withFields(metadata, { finalizers: [volumeProtection, folderFinalizer] })
  return mapField(released(asNew(volume)), 'metadata', (metadata) => mapField(guarded(metadata), 'annotations', marked))
}

/** Whether a copy of a deleted volume is whole, and still there with its holder and its key. */
function isLeft({ holder, repository, damage }: Copy, world: VolumeWorld): boolean {
  const place = placeSecretOf(holder)
  const isHeld = (place === undefined ? world.node(holder) : world.secret(place)) !== undefined
  const key = world.secret(keySecretName(keyOfRepository(repository)))
  return (
    damage === undefined && isHeld && key !== undefined && stateOfUnused(typed<Secret>(key), world.nowMs) !== 'expired'
  )
}

/** The data of a volume whose folder is gone; `why` says how. */
function withoutFolder(volume: PersistentVolume, world: VolumeWorld, why: string): ClaimData {
  const isWanted = volume.metadata.annotations?.[notKeptAnnotation] === undefined
  const left = isWanted ? copiesOf(volume).filter((copy) => isLeft(copy, world)) : []
  const [newest] = left
  if (newest === undefined) return { kind: 'lost', note: `${why}: it begins empty` }
  return {
    kind: 'copied',
    copies: left.filter((copy) => instantOf(copy) === instantOf(newest)),
    note: `${why}: it is filled from the copy of ${newest.at}`,
  }
}

/** What becomes of the data of this claim, as it was before it was deleted. */
export function dataOf(claim: JsonObject, world: VolumeWorld): ClaimData {
  const name = stringIn(claim, 'spec', 'volumeName')
  const present = name === '' ? undefined : world.volume(name)
  const stored = present ?? world.deletedVolume(name)
  if (stored === undefined) return { kind: 'other' }
  const volume = typed<PersistentVolume>(stored)
  const isItsOwn =
    isOwnVolume(volume) &&
    volume.spec?.claimRef?.name === stringIn(claim, 'metadata', 'name') &&
    volume.spec.claimRef.namespace === stringIn(claim, 'metadata', 'namespace')
  if (!isItsOwn || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return { kind: 'other' }
  const peer = homeOf(volume) ?? ''
  const found = world.node(peer)
  const node = found === undefined ? undefined : typed<Node>(found)
  const isAway = node !== undefined && isUnreachable(node)
  const orCopy = newestCopy(volume) === undefined ? '' : ', or until `shoal volume recover` starts them from a copy'
  const note = isAway
    ? `with its data, which is on ${peer}: its Pods wait until that is back${orCopy}`
    : `with its data, which ${peer} has kept`
  const report = folderReportOf(node)
  if (present !== undefined) {
    // One that waits for a claim of this name is not deleted.
    if ((volume.spec.claimRef?.uid ?? '') === '') return { kind: 'other' }
    // A peer that reports nothing may be of a version that removes the folder as soon as it is back.
    const isWaiting = isAway && report !== undefined && volume.metadata.deletionTimestamp !== undefined
    if (!isWaiting) return { kind: 'going', volume: present }
    return { kind: 'kept', volume: toCreate(present, report.sizes.has(name)), waiting: present, note }
  }
  if (keptOn(node).some((one) => one.volume === name))
    return { kind: 'kept', volume: toCreate(stored, true), waiting: undefined, note }
  const why =
    node === undefined ? `its data was on ${peer}, which has left the cluster` : `${peer} has not kept its data`
  return withoutFolder(volume, world, why)
}
