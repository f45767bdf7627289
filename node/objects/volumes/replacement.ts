// The annotations by which a claim gets another volume: one that is filled from a copy, its own data on another peer,
// or one that was set aside. People write the request on the claim; the rest is how controller, scheduler and kubelets
// meet. Pure.
import type { PersistentVolume } from '../generated/core-v1.ts'
import { notKeptAnnotation } from './deleted.ts'
import { isSetAside } from './set-aside.ts'
import { copiedAt } from './snapshots.ts'

/**
 * On a claim: the volume that is to be replaced. It names the volume, so a request that is applied again later does
 * nothing.
 */
export const replaceVolume = 'shoal.dev/replace-volume'
/**
 * On a claim: what takes its place: `newest`, the id of a copy, the name of a volume that is set aside, or `current`
 * for a move.
 */
export const replaceWith = 'shoal.dev/replace-with'
/** On a claim: the peer that is to have the new volume. Without it the scheduler chooses. */
export const replaceOn = 'shoal.dev/replace-on'
/** On a claim: `drain` or `peer-loss`, if it was not a person who asked. */
export const replaceBecause = 'shoal.dev/replace-because'
/** On a claim: how far the last request is, as JSON (progress.ts). */
export const replaceProgress = 'shoal.dev/replace-progress'
/** On a claim: the volume that it had before. Only the write that says so may change `spec.volumeName`. */
export const previousVolume = 'shoal.dev/previous-volume'

/**
 * On a new PersistentVolume: the copies that it is filled from. Its peer then writes `copiedAt`; no Pod gets it before.
 */
export const fillAnnotation = 'shoal.dev/fill-from'
/** On the same: the copy, which may be of a single file, becomes the entry `nestedEntry` in the volume. */
export const fillNested = 'shoal.dev/fill-nested'
/** See `fillNested`. */
export const nestedEntry = 'data'
/** On a new volume, until its claim has it: the volume whose place it is to take. */
export const replaces = 'shoal.dev/replaces'
/** On a volume that is filled from copies: how far its kubelet is, as JSON (filling.ts). */
export const filling = 'shoal.dev/filling'
/** On a claim's volume: the one that is about to take its place. No further Pod starts with it. */
export const replacedBy = 'shoal.dev/replaced-by'
/** On the same: that volume has the same data, so this one is deleted afterwards. */
export const moving = 'shoal.dev/moving'

/** On a Node: a drain moves no volumes, for the machine is back soon. */
export const keepVolumes = 'shoal.dev/keep-volumes'
/** Finalizer of a Pod that a drain has evicted: the drain waits for the Pod, and so until its volumes are elsewhere. */
export const moveFinalizer = 'shoal.dev/volume-move'

/** The patch after which a volume's deletion takes its folder away at once, whatever its reclaim policy was. */
export const discarding = {
  metadata: { annotations: { [notKeptAnnotation]: 'true' } },
  spec: { persistentVolumeReclaimPolicy: 'Delete' },
}

/** Whether the volume still waits to be filled from a copy. */
export const isToBeFilled = ({ metadata: { annotations } }: PersistentVolume): boolean =>
  annotations?.[fillAnnotation] !== undefined && annotations[copiedAt] === undefined

/** Why no Pod may start with the volume now, or undefined. */
export function whyClosed(volume: PersistentVolume): string | undefined {
  const { annotations = {} } = volume.metadata
  if (isToBeFilled(volume)) return 'is being filled from a copy'
  if (annotations[replacedBy] !== undefined) return `is being replaced by ${annotations[replacedBy]}`
  return isSetAside(volume) ? 'is set aside' : undefined
}
