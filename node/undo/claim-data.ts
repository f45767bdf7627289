// Whether the data of a claim that was deleted can come back, and as which volume. Its peer keeps the folder of a deleted volume, and a
// volume that is made again under the same name has it again. Pure.
import { mapField, stringIn, withFields } from '../objects/access.ts'
import type { Node, PersistentVolume } from '../objects/generated/core-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import { isUnreachable } from '../objects/pods/tolerations.ts'
import { asNew } from '../objects/returning/as-new.ts'
import { released } from '../objects/returning/volumes.ts'
import { folderFinalizer, volumeProtection } from '../objects/volumes/annotations.ts'
import { isOwnVolume } from '../objects/volumes/classes.ts'
import { folderReportOf, keptOn, undeletedAnnotation } from '../objects/volumes/deleted.ts'
import { homeOf } from '../objects/volumes/matching.ts'

/** What is known of volumes and their peers. */
export interface VolumeWorld {
  readonly volume: (name: string) => JsonObject | undefined
  /** A volume as it was when it was deleted last. */
  readonly deletedVolume: (name: string) => JsonObject | undefined
  readonly node: (name: string) => JsonObject | undefined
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

export type ClaimData =
  | KeptData
  /** Its volume is about to be deleted; only then it is known whether the folder was kept. */
  | { readonly kind: 'going'; readonly volume: JsonObject }
  | { readonly kind: 'lost'; readonly note: string }
  /** It had no volume, or one that is not deleted with it, or not by Shoal. */
  | { readonly kind: 'other' }

/** The API has checked every stored object against its kind. */
const typed = <T>(object: JsonObject): T => JSON.parse(JSON.stringify(object))

function toCreate(volume: JsonObject, hasFolder: boolean): JsonObject {
  const marked = (annotations: JsonObject): JsonObject => withFields(annotations, { [undeletedAnnotation]: hasFolder ? 'true' : undefined })
  const guarded = (metadata: JsonObject): JsonObject => withFields(metadata, { finalizers: [volumeProtection, folderFinalizer] })
  return mapField(released(asNew(volume)), 'metadata', (metadata) => mapField(guarded(metadata), 'annotations', marked))
}

/** What becomes of the data of this claim, as it was before it was deleted. */
export function dataOf(claim: JsonObject, world: VolumeWorld): ClaimData {
  const name = stringIn(claim, 'spec', 'volumeName')
  const present = name === '' ? undefined : world.volume(name)
  const stored = present ?? world.deletedVolume(name)
  if (stored === undefined) return { kind: 'other' }
  const volume = typed<PersistentVolume>(stored)
  const isItsOwn = isOwnVolume(volume) && volume.spec?.claimRef?.name === stringIn(claim, 'metadata', 'name')
    && volume.spec.claimRef.namespace === stringIn(claim, 'metadata', 'namespace')
  if (!isItsOwn || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return { kind: 'other' }
  const peer = homeOf(volume) ?? ''
  const found = world.node(peer)
  const node = found === undefined ? undefined : typed<Node>(found)
  const isAway = node !== undefined && isUnreachable(node)
  const note = isAway ? `with its data, which is on ${peer}: its Pods wait until that is back` : `with its data, which ${peer} has kept`
  const report = folderReportOf(node)
  if (present !== undefined) {
    // One that waits for a claim of this name is not deleted.
    if ((volume.spec.claimRef?.uid ?? '') === '') return { kind: 'other' }
    // A peer that reports nothing may be of a version that removes the folder as soon as it is back.
    const isWaiting = isAway && report !== undefined && volume.metadata.deletionTimestamp !== undefined
    if (!isWaiting) return { kind: 'going', volume: present }
    return { kind: 'kept', volume: toCreate(present, report.sizes.has(name)), waiting: present, note }
  }
  if (keptOn(node).some((one) => one.volume === name)) return { kind: 'kept', volume: toCreate(stored, true), waiting: undefined, note }
  const why = node === undefined ? `its data was on ${peer}, which has left the cluster` : `${peer} has not kept its data`
  return { kind: 'lost', note: `${why}: it begins empty` }
}
