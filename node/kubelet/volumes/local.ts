// Local volumes: a folder or a disk of this machine that somebody prepared for a PersistentVolume (Kubernetes
// documentation, local). It must be there already; nothing is made in its place.
import { volumeFailed } from '../errors.ts'
import { GroupOwnership } from './group-ownership.ts'
import { typeOfPath } from './guarded-paths.ts'
import type { VolumeKind, VolumeKindDeps } from './types.ts'

/** Makes the kind `local`. */
export function localKind({ recorder }: Pick<VolumeKindDeps, 'recorder'>): VolumeKind {
  const ownership = new GroupOwnership(recorder)
  return {
    isReadOnly: false,
    hasDevices: true,
    serves: ({ persistent }) => persistent?.spec?.local !== undefined,
    setUp: async ({ pod, volume, persistent }) => {
      const path = persistent?.spec?.local?.path ?? ''
      const found = await typeOfPath(path)
      if (found === undefined) throw volumeFailed.make({ volume: volume.name, reason: `path "${path}" does not exist` })
      if (persistent?.spec?.volumeMode === 'Block') {
        if (found !== 'block device')
          throw volumeFailed.make({
            volume: volume.name,
            reason: `path "${path}" is not a block device, and the volume's volumeMode is Block`,
          })
        return path
      }
      if (found !== 'folder')
        throw volumeFailed.make({
          volume: volume.name,
          reason: `path "${path}" is not a folder: mount the disk on the machine, and name the folder where it is mounted`,
        })
      await ownership.give(pod, volume.name, path)
      return path
    },
    tearDown: async (podUid) => ownership.forget(podUid),
  }
}
