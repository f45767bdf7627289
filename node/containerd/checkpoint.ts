// The checkpoint lists the images and unpacked layers that are known to be on disk. containerd syncs its database but
// not the files that it unpacks, so after a power cut only the listed layers can be trusted. The checkpoint is also the
// second copy of the image names. Only a containerd that Shoal starts has one.
import { readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import { parseIfIntact } from '../platform/files/damaged.ts'
import { syncFileSystem, syncFolder } from '../platform/files/sync.ts'
import { readBolt } from './bolt.ts'
import { imageSyncFailed } from './errors.ts'
import { pathIn } from './folders.ts'
import { type ImageRecord, imagesIn, isLayer, snapshotsIn } from './records.ts'

/** The content of the file. */
export interface Checkpoint {
  /** The last boot after which the files were checked. */
  readonly boot: string
  readonly images: readonly ImageRecord[]
  /** Snapshot keys. */
  readonly layers: readonly string[]
}

/** Forces all of containerd's files to disk. Throws imageSyncFailed. */
export const syncRoot = (root: string): Promise<void> =>
  syncFileSystem(root, (reason) => imageSyncFailed.make({ reason }))

/** Undefined if the file is missing or damaged. */
export async function readCheckpoint(root: string): Promise<Checkpoint | undefined> {
  return parseIfIntact(await readFile(pathIn(root, 'checkpoint'), 'utf8').catch(ifMissing('')))
}

/** Syncs and records what containerd has now. Calls must not overlap. Throws databaseDamaged, and errors of the disk. */
export async function writeCheckpoint(root: string, boot: string, previous: Checkpoint | undefined): Promise<void> {
  // Read before the sync: a layer that is finished during the sync may be only partly on disk.
  const next = readBolt(pathIn(root, 'database'), (database) => ({
    boot,
    images: imagesIn(database),
    layers: snapshotsIn(database, isLayer).map(({ key }) => key),
  }))
  if (isDeepStrictEqual(next, previous)) return
  const hasNewFiles = next.images.length + next.layers.length > 0 && !isDeepStrictEqual(next, { ...previous, boot })
  if (hasNewFiles) await syncRoot(root)
  await writeFileAtomic(pathIn(root, 'checkpoint'), JSON.stringify(next), { mode: 0o600, flush: true })
  await syncFolder(root)
}
