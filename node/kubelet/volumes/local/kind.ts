// Local volumes: a folder or a disk of this machine that somebody prepared for a PersistentVolume (Kubernetes
// documentation, local). It must be there already; nothing is made in its place.
import { join } from 'node:path'
import { createClient } from '../../../client/client.ts'
import { claimOf } from '../../../objects/volumes/claims.ts'
import { volumeFailed } from '../../errors.ts'
import { identityOf } from '../../view.ts'
import { expandIfPending } from '../csi/expansion.ts'
import { GroupOwnership } from '../group-ownership.ts'
import { typeOfPath } from '../guarded-paths.ts'
import type { PodVolume, VolumeKind, VolumeKindDeps } from '../types.ts'
import { disksFolder, growDisk, LocalDisks } from './disks.ts'

const pathOf = ({ persistent }: PodVolume): string => persistent?.spec?.local?.path ?? ''

/** Makes the kind `local`. */
export function localKind(deps: VolumeKindDeps): VolumeKind {
  const ownership = new GroupOwnership(deps.recorder)
  const disks = new LocalDisks()
  const expansion = { ...deps, client: createClient(deps.transport) }

  /** Mounts the disk in the Pod's folder, with which it is unmounted. */
  const mountDisk = async (wanted: PodVolume, signal: AbortSignal): Promise<string> => {
    const { pod, volume } = wanted
    const folder = join(deps.podDirectory(identityOf(pod).uid), disksFolder, volume.name)
    await disks.mount(wanted, folder, signal)
    if (claimOf(pod, volume)?.readOnly !== true) await ownership.give(pod, volume.name, folder)
    return folder
  }

  return {
    isReadOnly: false,
    hasDevices: true,
    isApartAt: (wanted, path) => path !== pathOf(wanted),
    serves: ({ persistent }) => persistent?.spec?.local !== undefined,
    setUp: async (wanted, context) => {
      const { pod, volume, persistent } = wanted
      const path = pathOf(wanted)
      const refuse = (reason: string): Error =>
        volumeFailed.make({ volume: volume.name, reason: `path "${path}" ${reason}` })
      const found = await typeOfPath(path)
      if (found === undefined) throw refuse('does not exist')
      if (persistent?.spec?.volumeMode === 'Block') {
        if (found !== 'block device') throw refuse("is not a block device, and the volume's volumeMode is Block")
      } else if (found === 'block device') {
        const folder = await mountDisk(wanted, context.signal)
        await expandIfPending(expansion, wanted, context, () => growDisk(path, folder, context.signal))
        return folder
      } else {
        if (found !== 'folder') throw refuse('is neither a folder nor a block device')
        await ownership.give(pod, volume.name, path)
      }
      // A folder or a raw device has the size that its administrator gave it: only the claim is updated.
      await expandIfPending(expansion, wanted, context, () => Promise.resolve())
      return path
    },
    tearDown: async (podUid) => ownership.forget(podUid),
  }
}
