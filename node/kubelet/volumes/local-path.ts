// Volumes of the class `local-path`: folders that Shoal itself makes for a claim when the first Pod comes. They outlive
// the Pods; reclaimer.ts removes them with their PersistentVolume.
import { chmod, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import type { PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { copyWithData, replacedBy, whyClosed } from '../../copies/api.ts'
import { copyOf, isToBeCopied } from '../../objects/volumes/snapshots.ts'
import { ifMissing } from '../../platform/failures.ts'
import { failedTo, volumeFailed } from '../errors.ts'
import { GroupOwnership } from './group-ownership.ts'
import { makeVolumeFolder } from './instant/subvolumes.ts'
import { takeBack } from './kept/notes.ts'
import type { VolumeKind, VolumeKindDeps } from './types.ts'

/** The folder of a volume that Shoal made. Its name is the volume's: a DNS name, and so never a path. */
export const ownFolder = (volumesDirectory: string, volume: PersistentVolume): string =>
  join(volumesDirectory, volume.metadata.name ?? '')

/** Makes the kind of volumes that Shoal provides. */
export function localPathKind({ folders, contents, recorder }: VolumeKindDeps): VolumeKind {
  const ownership = new GroupOwnership(recorder)
  return {
    isReadOnly: false,
    isApart: true,
    serves: ({ persistent }) => persistent !== undefined && isOwnVolume(persistent),
    setUp: async ({ pod, volume, persistent }) => {
      const own = required(persistent, 'the volume behind the claim')
      const folder = ownFolder(folders.volumesDirectory, own)
      if (contents.isReplacing(own.metadata.name ?? ''))
        throw volumeFailed.make({ volume: volume.name, reason: 'its content is being restored from an archive' })
      if (isToBeCopied(own))
        throw volumeFailed.make({
          volume: volume.name,
          reason: `its content is still being copied from ${own.metadata.annotations?.[copyOf]}`,
        })
      const failed = failedTo(volume.name, 'make its folder')
      const refusal =
        whyClosedTo(pod, own) ??
        (await whyLost(own, folder).catch(failed)) ??
        (await takeBack(folders.volumesDirectory, own).catch(failed))
      if (refusal !== undefined) throw volumeFailed.make({ volume: volume.name, reason: refusal })
      await makeFolder(folder).catch(failed)
      await ownership.give(pod, volume.name, folder)
      return folder
    },
    tearDown: async (podUid) => ownership.forget(podUid),
  }
}

/** A Pod that runs keeps a volume that is about to be replaced, until it is ended. */
function whyClosedTo(pod: Pod, volume: PersistentVolume): string | undefined {
  const closed = whyClosed(volume)
  const keepsIt =
    volume.metadata.annotations?.[replacedBy] !== undefined && (pod.status?.phase ?? 'Pending') !== 'Pending'
  return closed === undefined || keepsIt ? undefined : `${volume.metadata.name} ${closed}`
}

/**
 * A machine with a new disk and its old name must not begin empty: its next copies would push out those that have the
 * data.
 */
async function whyLost(volume: PersistentVolume, folder: string): Promise<string | undefined> {
  const copy = copyWithData(volume)
  if (copy === undefined || (await stat(folder).then(() => true, ifMissing(false)))) return undefined
  const { namespace, name } = volume.spec?.claimRef ?? {}
  return `its folder ${folder} is gone. To go on from the copy of ${copy.at}: shoal volume recover ${namespace}/${name}`
}

/** Every user may write into a new folder, as into an emptyDir; later its owners decide. */
export async function makeFolder(folder: string): Promise<void> {
  if (await makeVolumeFolder(folder)) await chmod(folder, 0o777)
}
