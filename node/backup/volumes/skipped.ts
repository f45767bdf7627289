// Names the claims whose data a backup with volumes does not try to save, each with the reason. Pure.
import type { PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'

/** Why a claim that is no subject of backups has none. `volume` is the one that it names. */
export function whyNoSubject(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined): string {
  const { volumeName = '' } = claim.spec ?? {}
  if (claim.metadata.deletionTimestamp !== undefined) return 'it is being deleted'
  if (controllerOf(claim.metadata)?.kind === 'Pod') return 'it lasts only as long as its Pod'
  if (volumeName === '') return 'it has no volume yet'
  if (volume === undefined) return `its PersistentVolume ${volumeName} is not in this cluster`
  if (volume.spec?.claimRef?.uid !== claim.metadata.uid) return `it is not bound to ${volumeName}`
  if (isImportedVolume(volume)) return 'volumes from k3s are saved once all nodes are upgraded: see `shoal upgrade`'
  return `Shoal does not manage ${storageOf(volume)}: back it up with other tools`
}

function storageOf({ metadata, spec = {} }: PersistentVolume): string {
  const path = (spec.local ?? spec.hostPath)?.path
  if (path !== undefined) return `the path ${path}`
  if (spec.nfs !== undefined) return `the NFS share ${spec.nfs.server}:${spec.nfs.path}`
  return `the volume ${metadata.name}${spec.csi === undefined ? '' : ` of ${spec.csi.driver}`}`
}
