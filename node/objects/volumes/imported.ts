// Imported volumes: PersistentVolumes of the local-path provisioner that k3s runs. Each is a folder on one node. Shoal
// mounts, backs up and restores that folder, but never creates, moves or deletes it, so the way back to k3s stays open.
// Pure.
import type { PersistentVolume } from '../generated/core-v1.ts'
import { provisionedBy } from './annotations.ts'
import { type HostFolder, hostFolderOf } from './host-folders.ts'
import { homeOf } from './matching.ts'

/** The `provisioner` of that storage class. */
export const rancherProvisioner = 'rancher.io/local-path'

/** On an imported volume: `true` lets its first Pod start although the folder has no files. */
export const allowEmptyAnnotation = 'shoal.dev/allow-empty'

/** The folder of an imported volume; undefined for all other volumes. */
export function importedFolderOf(volume: PersistentVolume): HostFolder | undefined {
  if (volume.metadata.annotations?.[provisionedBy] !== rancherProvisioner) return undefined
  const path = (volume.spec?.local ?? volume.spec?.hostPath)?.path
  const node = homeOf(volume)
  return path === undefined || node === undefined ? undefined : { node, path }
}

/** Whether it is an imported volume. */
export const isImportedVolume = (volume: PersistentVolume): boolean => importedFolderOf(volume) !== undefined

/** The folder that copies of the volume are read from and restored to, if that is not one of Shoal's own. */
export const outsideFolderOf = (volume: PersistentVolume): HostFolder | undefined =>
  hostFolderOf(volume) ?? importedFolderOf(volume)

/** What to do about an imported volume whose node is not in this cluster. Its node affinity cannot be changed. */
export const otherNodeRemedy = ({ node, path }: HostFolder): string =>
  `Join a node named ${node} that has ${path}. Or delete the claim and the volume, which keeps the folder, and apply ` +
  'them again with the name of the node that has the folder in spec.nodeAffinity'

/** What to do about an exported claim whose volume is not in this cluster. */
export const missingVolumeRemedy = (volume: string): string =>
  `If your manifests lack it, export it (kubectl get pv ${volume} -o yaml) and apply it. ` +
  'To start empty, create the claim without spec.volumeName'
