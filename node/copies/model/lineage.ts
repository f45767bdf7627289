// Tells which keys have encrypted earlier data of a volume. A claim that is moved, recovered or restored gets a new
// PersistentVolume with a new key, although most of its data is the same. Pure.
import type { PersistentVolume, Secret } from '../../objects/generated/core-v1.ts'
import { sourcesOf } from './copies.ts'
import { keyOfRepository, keySecretName } from './names.ts'

/** On a key's Secret: the volume that it was made for. */
export const keyVolumeAnnotation = 'shoal.dev/volume'
/** On a key's Secret: the uid of that volume's claim, if an undo has made it differ from the one in the volume's name. */
export const keyClaimAnnotation = 'shoal.dev/claim-uid'

/** The uid of the claim whose data a key encrypts; undefined if that is not known. */
export function claimOfKey({ metadata: { annotations = {} } }: Secret): string | undefined {
  return annotations[keyClaimAnnotation] ?? /^pvc-([\da-f-]{36})/.exec(annotations[keyVolumeAnnotation] ?? '')?.[1]
}

/** Whether the key was made for a volume of the same claim. */
export const isOfSameClaim = (key: Secret, { spec }: PersistentVolume): boolean =>
  claimOfKey(key) !== undefined && claimOfKey(key) === spec?.claimRef?.uid

/** Whether the key is that of this volume, of another volume of its claim, or of a copy that it was filled from. */
export function isInLineage(key: Secret, volume: PersistentVolume): boolean {
  return (
    isOfSameClaim(key, volume) ||
    key.metadata.annotations?.[keyVolumeAnnotation] === volume.metadata.name ||
    sourcesOf(volume).some(({ repository }) => keySecretName(keyOfRepository(repository)) === key.metadata.name)
  )
}
