// A claim that comes back from a backup, or by an undo after its folder is gone, gets its volume as a new claim does,
// where its Pod can run, and that volume is filled from a copy. Until then a placeholder says which copy. It is a
// PersistentVolume, since whoever may write a claim must not choose whose data it gets. Pure.
import type { PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { type Copy, fillingFrom, sourcesOf } from './copies.ts'

/** On a claim: the name of its placeholder. The claim gets no volume without it. */
export const restoringFrom = 'shoal.dev/restoring-from'
/**
 * On a volume that comes back to the machine that it had: a folder that is still there is newer than any copy, and
 * stays.
 */
export const fillIfMissing = 'shoal.dev/fill-if-missing'
/** In front of the names of placeholders. */
export const placeholderPrefix = 'restore-'
/**
 * What a claim that is created through the API waits for at first: its placeholder is named after a uid that it does
 * not have yet.
 */
export const unnamedPlaceholder = `${placeholderPrefix}pending`
/** On a placeholder: the reclaim policy that the claim's volume had. */
const formerPolicy = 'shoal.dev/former-reclaim-policy'
/** No such driver runs, and no claim has this uid: so a placeholder is neither mounted nor bound. */
const driver = 'restore.shoal.dev'
const nobody = 'restoring'

/** Whether the volume is filled only if its peer has no folder of it. */
export const isFilledOnlyIfMissing = ({ metadata }: PersistentVolume): boolean =>
  metadata.annotations?.[fillIfMissing] !== undefined

/** Whether the volume is a placeholder. */
export const isPlaceholder = ({ spec }: PersistentVolume): boolean => spec?.csi?.driver === driver

/**
 * The name of the placeholder that the claim waits for. A claim that was made from another one's text has that one's,
 * which does not count.
 */
export function awaitedBy({ metadata }: PersistentVolumeClaim): string | undefined {
  const name = metadata.annotations?.[restoringFrom]
  return name === unnamedPlaceholder || name?.startsWith(`${placeholderPrefix}${metadata.uid}-`) === true
    ? name
    : undefined
}

/** The placeholder of a claim. `attempt` tells it, and the volume after it, from those of earlier restores. */
export function placeholderFor(
  claim: PersistentVolumeClaim,
  copies: readonly Copy[],
  attempt: string,
  policy: string | undefined,
): PersistentVolume {
  const name = `${placeholderPrefix}${claim.metadata.uid}-${attempt}`
  return {
    metadata: {
      name,
      annotations: { ...fillingFrom(copies), ...(policy === undefined ? {} : { [formerPolicy]: policy }) },
    },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '1' },
      accessModes: claim.spec?.accessModes,
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: 'Retain',
      csi: { driver, volumeHandle: name },
      claimRef: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        namespace: claim.metadata.namespace,
        name: claim.metadata.name,
        uid: nobody,
      },
    },
    status: { phase: 'Released' },
  }
}

/** The name of the volume that takes a placeholder's place. */
export const restoredName = (placeholder: string): string => `pvc-${placeholder.slice(placeholderPrefix.length)}`

/** A new volume of the claim, as one that is filled with what the placeholder names. */
export function inPlaceOf(placeholder: PersistentVolume, volume: PersistentVolume): PersistentVolume {
  const { metadata, spec } = volume
  const policy = placeholder.metadata.annotations?.[formerPolicy] ?? spec?.persistentVolumeReclaimPolicy
  return {
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...fillingFrom(sourcesOf(placeholder)) } },
    spec: { ...spec, persistentVolumeReclaimPolicy: policy },
  }
}
