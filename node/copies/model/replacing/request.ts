// The request for another volume, as it stands on a claim: command, dashboard and kubectl all write the same
// annotations, so the right to change the claim is all that it takes. Pure.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'
import { isBound } from '../../../objects/volumes/matching.ts'
import {
  replaceBecause,
  replaceOn,
  replaceProgress,
  replaceVolume,
  replaceWith,
} from '../../../objects/volumes/replacement.ts'

/** As `source`: the newest copy. */
export const newest = 'newest'
/** As `source`: the data as it is when the Pods have stopped. That is a move. */
export const current = 'current'

export interface Request {
  /** The claim's volume. */
  readonly volume: string
  /** `newest`, `current`, the id of a copy, or the name of a volume that is set aside. */
  readonly source: string
  readonly peer?: string | undefined
  /** Undefined if a person asked. */
  readonly because?: 'drain' | 'peer-loss' | undefined
}

/** Annotations as a merge patch has them: null takes one away. */
export type AnnotationPatch = { readonly [name: string]: string | null }

/** The claim's request, unless it is about a volume that the claim does not have. */
export function requestOf({ metadata, spec }: PersistentVolumeClaim): Request | undefined {
  const { annotations = {} } = metadata
  const volume = annotations[replaceVolume]
  if (volume === undefined || volume !== spec?.volumeName) return undefined
  const because = annotations[replaceBecause]
  return {
    volume,
    source: annotations[replaceWith] ?? newest,
    peer: annotations[replaceOn],
    because: because === 'drain' || because === 'peer-loss' ? because : undefined,
  }
}

/**
 * Whether the controller takes up a request for another volume in place of this one. Whoever waited for any other would
 * wait for ever.
 */
export function isReplaceable(claim: PersistentVolumeClaim, volume: PersistentVolume): boolean {
  const isIts = claim.spec?.volumeName === volume.metadata.name && volume.spec?.claimRef?.uid === claim.metadata.uid
  return isIts && isBound(claim) && claim.metadata.deletionTimestamp === undefined
}

/** The annotations that make a request. What an earlier one came to goes with them. */
export function asking({ volume, source, peer, because }: Request): AnnotationPatch {
  return {
    [replaceVolume]: volume,
    [replaceWith]: source,
    [replaceOn]: peer ?? null,
    [replaceBecause]: because ?? null,
    [replaceProgress]: null,
  }
}

/** The annotations that end a request. */
export const notAsking: AnnotationPatch = {
  [replaceVolume]: null,
  [replaceWith]: null,
  [replaceOn]: null,
  [replaceBecause]: null,
}

/** The merge patch of a claim that asks for another volume in place of the one that it has now. */
export function requestPatch(
  claim: PersistentVolumeClaim,
  source: string,
  peer?: string,
): { readonly metadata: { readonly uid: string | undefined; readonly annotations: AnnotationPatch } } {
  const annotations = asking({ volume: claim.spec?.volumeName ?? '', source, peer })
  return { metadata: { uid: claim.metadata.uid, annotations } }
}
