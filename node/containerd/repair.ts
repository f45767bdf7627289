// Checks and repairs the files of Shoal's own containerd before each of its starts. Whatever starts that containerd
// runs this; the daemon never does, so a runtime that belongs to somebody else is never changed.
import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../base/errors.ts'
import { runCommand } from '../platform/processes.ts'
import { type Bucket, bucketAt, readBolt } from './bolt.ts'
import { type Checkpoint, readCheckpoint, writeCheckpoint } from './checkpoint.ts'
import { entriesOf, hasLiveContainers } from './containers.ts'
import { contentOf } from './content.ts'
import { databaseDamaged, rebuildFailed, repairFailed } from './errors.ts'
import { blobPath, blobsIn, type ContainerdFolders, pathIn } from './folders.ts'
import { mustRun, withContainerd } from './maintenance.ts'
import { incompleteImages, unsyncedSnapshots } from './plan.ts'
import { importSaved, releaseSaved, reset } from './rebuild.ts'
import { digestsIn, imagesIn, isLayer, snapshotsIn } from './records.ts'

type Report = (line: string) => void

/** Why a database cannot be used, if it cannot. containerd itself would take an emptied file for a new one. */
function damageOf(file: string, isComplete: (database: Bucket) => boolean): string | undefined {
  try {
    if (readBolt(file, isComplete, { verify: true })) return undefined
    return databaseDamaged.make({ file, reason: 'records are missing' }).message
  } catch (error) {
    if (databaseDamaged.is(error)) return error.message
    throw error
  }
}

async function resetIfDamaged(
  folders: ContainerdFolders,
  checkpoint: Checkpoint | undefined,
  report: Report,
): Promise<void> {
  const { root } = folders
  const file = pathIn(root, 'database')
  const hasBlobs = (await entriesOf(blobsIn(pathIn(root, 'content')))).length > 0
  // The snapshotter records a layer before the main database does, and forgets it later.
  const hasAllLayers = (snapshotter: Bucket): boolean => {
    const { buckets } = bucketAt(snapshotter, 'v1', 'snapshots')
    return readBolt(file, (database) => snapshotsIn(database, isLayer)).every(({ key }) => buckets.has(key))
  }
  const mainDamage = damageOf(file, ({ buckets }) => buckets.size > 0 || !hasBlobs)
  const damage = mainDamage ?? damageOf(pathIn(root, 'snapshotDatabase'), hasAllLayers)
  if (damage === undefined) return
  report(`${damage}; rebuilding it`)
  const images = mainDamage === undefined ? readBolt(file, imagesIn) : checkpoint?.images
  if (images === undefined) report(`the image names are lost; the layers are kept in ${pathIn(root, 'unnamed')}`)
  await reset(folders, images).catch((error: unknown) => {
    throw rebuildFailed.make({ reason: messageOf(error) }, error)
  })
}

/** The snapshotter creates a folder before it commits its number. If only the folder is left, no snapshot can follow. */
async function removeUncommittedFolder(root: string): Promise<void> {
  const last = readBolt(pathIn(root, 'snapshotDatabase'), (database) => bucketAt(database, 'v1', 'snapshots').sequence)
  await rm(join(pathIn(root, 'snapshots'), String(last + 1)), { recursive: true, force: true })
}

async function removeUnsynced(folders: ContainerdFolders, checkpoint: Checkpoint, report: Report): Promise<void> {
  const content = pathIn(folders.root, 'content')
  // containerd would resume a download from files that were never synced.
  await rm(pathIn(folders.root, 'downloads'), { recursive: true, force: true })
  const records = readBolt(pathIn(folders.root, 'database'), (database) => ({
    images: imagesIn(database),
    snapshots: snapshotsIn(database, () => true),
    digests: digestsIn(database),
  }))
  const lostBlobs = records.digests.filter((digest) => !existsSync(join(content, blobPath(digest))))
  const removals = Object.entries({
    snapshots: unsyncedSnapshots(records.snapshots, checkpoint),
    images: incompleteImages(records.images, checkpoint, lostBlobs, (image) => contentOf(content, image)),
    content: lostBlobs,
  }).flatMap(([kind, names]) => names.map((name) => ({ kind, name })))
  if (removals.length === 0) return
  await withContainerd(folders, async (ctrFlags) => {
    for (const { kind, name } of removals) {
      await mustRun('ctr', ...ctrFlags, kind, 'rm', name).catch((error: unknown) => {
        // The garbage collector may be faster.
        if (!repairFailed.is(error) || !error.details.reason.includes('not found')) throw error
      })
      report(`removed ${name} from containerd's ${kind}: it was not synced before the node stopped`)
    }
  })
}

/**
 * Leaves the files in a state from which containerd can run Pods. `boot` identifies this boot of the machine.
 * Throws rebuildFailed if containerd must not start, and otherwise repairFailed or errors of the disk.
 */
export async function repairContainerd(folders: ContainerdFolders, boot: string, report: Report): Promise<void> {
  const { root, state } = folders
  const database = pathIn(root, 'database')
  if (existsSync(database) && (await runCommand('flock', ['--nonblock', database, 'true'])).status === 1)
    throw repairFailed.make({ step: `locking ${database}`, reason: 'containerd is running' })
  // containerd removes the task folders that a power cut has left on disk only if it finds their namespace here.
  await mkdir(pathIn(state, 'tasks'), { recursive: true, mode: 0o711 })
  await mkdir(root, { recursive: true, mode: 0o711 })
  const checkpoint = await readCheckpoint(root)
  await resetIfDamaged(folders, checkpoint, report)
  await removeUncommittedFolder(root)
  // With live containers, an earlier version has started containerd in this boot, and their layers are in use.
  if (checkpoint !== undefined && checkpoint.boot !== boot && !(await hasLiveContainers(folders)))
    await removeUnsynced(folders, checkpoint, report)
  const failed = await importSaved(folders, report)
  await writeCheckpoint(root, boot, checkpoint)
  await releaseSaved(root, failed)
}
