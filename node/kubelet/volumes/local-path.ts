// Volumes of the class `local-path`: folders that Shoal itself makes for a claim when the first Pod comes. They outlive
// the Pods; reclaimer.ts removes them with their PersistentVolume.
import { chmod } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import type { Node, PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { replacedBy, whyClosed } from '../../objects/volumes/replacement.ts'
import { copyOf, isToBeCopied } from '../../objects/volumes/snapshots.ts'
import { syncFolder } from '../../platform/files/sync.ts'
import { failedTo, volumeFailed } from '../errors.ts'
import { GroupOwnership } from './group-ownership.ts'
import { makeVolumeFolder } from './instant/subvolumes.ts'
import { hasFolder, takeBack } from './kept/notes.ts'
import { isFolderLost, recordFolder, recordMount, whyUnmounted } from './kept/presence.ts'
import { isMountPoint } from './mount-table.ts'
import type { CopyWithData, VolumeKind, VolumeKindDeps } from './types.ts'

/** The folder of a volume that Shoal made. Its name is the volume's: a DNS name, and so never a path. */
export const ownFolder = (volumesDirectory: string, volume: PersistentVolume): string =>
  join(volumesDirectory, volume.metadata.name ?? '')

/** Makes the kind of volumes that Shoal provides. */
export function localPathKind({ folders, contents, recorder, node, copyWithData }: VolumeKindDeps): VolumeKind {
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
      const failed = failedTo(volume.name, 'create its folder')
      const refusal =
        whyClosedTo(pod, own) ??
        (await whyLost(own, folders.volumesDirectory, node?.(), copyWithData).catch(failed)) ??
        (await takeBack(folders.volumesDirectory, own).catch(failed))
      if (refusal !== undefined) throw volumeFailed.make({ volume: volume.name, reason: refusal })
      await makeFolder(folder).catch(failed)
      await recordFolder(folders.volumesDirectory, own.metadata.name ?? '').catch(failed)
      if (await isMountPoint(folder)) await recordMount(folders.volumesDirectory, folder)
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

/** A volume whose disk is new or not mounted must not begin empty: its next copies would push out the good ones. */
async function whyLost(
  volume: PersistentVolume,
  directory: string,
  node: Node | undefined,
  copyWithData: CopyWithData,
): Promise<string | undefined> {
  const { name = '' } = volume.metadata
  if (await hasFolder(directory, name)) return whyUnmounted(directory, ownFolder(directory, volume))
  const unmounted = await whyUnmounted(directory)
  if (unmounted !== undefined) return unmounted
  const gone = `its folder ${ownFolder(directory, volume)} is gone`
  const claim = `${volume.spec?.claimRef?.namespace}/${volume.spec?.claimRef?.name}`
  const mount = 'If its disk is not mounted, mount it'
  const copy = copyWithData(volume)
  if (copy !== undefined)
    return `${gone}. To recover from the copy of ${copy.at}: shoal volume recover ${claim}. ${mount} instead`
  if (!(await isFolderLost(directory, name, node))) return undefined
  return `${gone}. ${mount}. If the data is lost, start with an empty volume: run \`shoal volume abandon ${claim} --force\`, then delete this Pod`
}

/** Every user may write into a new folder, as into an emptyDir; later its owners decide. */
export async function makeFolder(folder: string): Promise<void> {
  if (!(await makeVolumeFolder(folder))) return
  await chmod(folder, 0o777)
  await syncFolder(folder)
  await syncFolder(dirname(folder))
}
