// What the volumes of a replacement need once it has ended, either way: the one that the claim has is opened to Pods,
// the one that it had is set aside or, after a move, deleted, and one that it never got is deleted. Pure; one write at
// a time.
import { timestamp } from '../../base/clock.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { claimToRemake } from '../../objects/volumes/annotations.ts'
import {
  type AnnotationPatch,
  copiesOf,
  type Copy,
  filling,
  fillingFrom,
  fillingOf,
  instantOf,
  moving,
  previousVolume,
  replacedBy,
  replaces,
  requestAnnotation,
  runningOf,
  sourcesOf,
  successorName,
} from '../api.ts'
import { isSetAside, setAside } from '../../objects/volumes/set-aside.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import { mover, moveRequestOf } from './move.ts'
import type { ReplacingPlan } from './types.ts'

export interface LeftVolumeView {
  readonly volume: PersistentVolume
  /** The claim of the name that the volume names. */
  readonly claim: PersistentVolumeClaim | undefined
  readonly nowMs: number
}

/** What an attempt writes on the volume that the claim has. */
const noMarks: AnnotationPatch = { [replacedBy]: null, [moving]: null, [requestAnnotation(mover)]: null }

/** The next write; undefined for a volume that has nothing to do with a replacement, or no longer. */
export function planLeftVolume(view: LeftVolumeView): ReplacingPlan | undefined {
  const { volume, claim: named, nowMs } = view
  const { name, annotations = {}, deletionTimestamp } = volume.metadata
  const claim = named?.metadata.uid === volume.spec?.claimRef?.uid ? named : undefined
  if (claim !== undefined && claim.spec?.volumeName === name) return planOwned(view, claim)
  if (deletionTimestamp !== undefined || isSetAside(volume)) return undefined
  if (annotations[replaces] !== undefined) {
    // A claim that is gone may have had it in its last moment. Then it goes as any other volume, and `shoal undo` finds
    // its folder.
    if (claim === undefined) return opening(view) ?? { step: { kind: 'discard', volume } }
    const progress = runningOf(claim)
    return progress !== undefined && successorName(claim, progress) === name
      ? {}
      : { step: { kind: 'discard', volume } }
  }
  const isMoved =
    annotations[moving] !== undefined && claim !== undefined && claim.spec?.volumeName === annotations[replacedBy]
  if (isMoved) return { step: { kind: 'discard', volume } }
  const aside = { ...noMarks, [setAside]: timestamp(nowMs) }
  const isReplaced = annotations[replacedBy] !== undefined && annotations[moving] === undefined
  if (isReplaced || claim?.metadata.annotations?.[previousVolume] === name)
    return { step: { kind: 'volume', volume, annotations: aside } }
  // The claim was made anew, empty. Its copies stay within its reach.
  const isAbandoned =
    annotations[claimToRemake] !== undefined &&
    named !== undefined &&
    claim === undefined &&
    copiesOf(volume).length > 0
  return isAbandoned
    ? {
        step: {
          kind: 'volume',
          volume,
          annotations: { ...aside, [claimToRemake]: null },
          claimUid: named.metadata.uid,
        },
      }
    : undefined
}

function planOwned(view: LeftVolumeView, claim: PersistentVolumeClaim): ReplacingPlan | undefined {
  const { volume } = view
  const writing = (annotations: AnnotationPatch): ReplacingPlan => ({ step: { kind: 'volume', volume, annotations } })
  if (isSetAside(volume)) return writing({ [setAside]: null })
  const isMarked = volume.metadata.annotations?.[replacedBy] !== undefined || moveRequestOf(volume) !== undefined
  return opening(view) ?? (isMarked && runningOf(claim) === undefined ? writing(noMarks) : undefined)
}

/** Opens a new volume to Pods; undefined unless it is one, and filled. */
function opening({ volume, nowMs }: LeftVolumeView): ReplacingPlan | undefined {
  const answer = volume.metadata.annotations?.[replaces] === undefined ? undefined : fillingOf(volume)
  if (answer?.state !== 'filled') return undefined
  const annotations = {
    ...fillingFrom(usefulSources(volume, answer.copy)),
    [replaces]: null,
    [filling]: null,
    [copiedAt]: timestamp(nowMs),
  }
  return { step: { kind: 'volume', volume, annotations } }
}

/** Neither newer ones, which could not be read, nor those that would be lost together with the volume. */
function usefulSources(volume: PersistentVolume, used: Copy): readonly Copy[] {
  const sources = sourcesOf(volume)
  const first = sources.findIndex((copy) => instantOf(copy) === instantOf(used))
  return sources.slice(first).filter(({ holder }) => holder !== homeOf(volume))
}
