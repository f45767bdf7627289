// Records which volumes have had a folder on this node, and on which mounts data lies. That tells a new volume from one
// whose disk is not mounted. The records lie beside the volumes directory, so they are there when its disk is not.
import { createHash } from 'node:crypto'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Node } from '../../../objects/generated/core-v1.ts'
import { folderReportOf } from '../../../objects/volumes/deleted.ts'
import { expecting, ifMissing } from '../../../platform/failures.ts'
import { mountPoints } from '../../../platform/files/mount-points.ts'
import { InOrder } from '../../in-order.ts'
import { keep, readKept } from '../../kept-file.ts'
import { hasContent, realPathOf } from '../guarded-paths.ts'
import { hasFolder } from './notes.ts'

const folderRecords = (volumesDirectory: string): string => join(`${volumesDirectory}-seen`, 'folders')
const mountRecord = (volumesDirectory: string, path: string): string =>
  join(`${volumesDirectory}-seen`, 'mounts', createHash('sha256').update(path).digest('hex').slice(0, 16))

/** Pods that share a volume start at the same time. */
const writes = new InOrder()

/** A full disk must not keep a Pod from data that is there. The record is written again while it is missing. */
const write = (file: string, fields: object): Promise<void> =>
  writes.run(file, () => keep(file, { version: 1, ...fields })).catch(expecting(['ENOSPC', 'EDQUOT'], undefined))

const isRecorded = (volumesDirectory: string, volume: string): Promise<boolean> =>
  hasFolder(folderRecords(volumesDirectory), volume)

/** Records that the volume has a folder, which must be on disk already. */
export async function recordFolder(volumesDirectory: string, volume: string): Promise<void> {
  if (!(await isRecorded(volumesDirectory, volume))) await write(join(folderRecords(volumesDirectory), volume), {})
}

/** Records the folders of the node's volumes, and forgets those of deleted volumes, whose names may be used again. */
export async function recordFolders(volumesDirectory: string, volumes: readonly string[]): Promise<void> {
  const recorded = new Set(await readdir(folderRecords(volumesDirectory)).catch(ifMissing([])))
  for (const volume of recorded.symmetricDifference(new Set(volumes))) {
    const file = join(folderRecords(volumesDirectory), volume)
    if (await hasFolder(volumesDirectory, volume)) await recordFolder(volumesDirectory, volume)
    // The temporary file of a record that is being written stays.
    else if (recorded.has(volume) && !volume.endsWith('.new')) await rm(file, { force: true })
  }
}

/** Whether the volume had a folder and has none now. Older versions kept no records, but reported sizes on the Node. */
export async function isFolderLost(volumesDirectory: string, volume: string, node: Node | undefined): Promise<boolean> {
  const hadFolder = folderReportOf(node)?.sizes.has(volume) === true || (await isRecorded(volumesDirectory, volume))
  return hadFolder && !(await hasFolder(volumesDirectory, volume))
}

const importRecords = (volumesDirectory: string): string => join(`${volumesDirectory}-seen`, 'imported')

/** Whether a Pod has had the imported volume with this uid. */
export const isImportRecorded = (volumesDirectory: string, uid: string): Promise<boolean> =>
  hasFolder(importRecords(volumesDirectory), uid)

/** Records that. */
export const recordImport = (volumesDirectory: string, uid: string): Promise<void> =>
  write(join(importRecords(volumesDirectory), uid), {})

async function recordedMount(file: string): Promise<string> {
  return (await readKept<{ readonly mount: string }>(file))?.mount ?? '/'
}

/** Why nothing may be written to the path: the mount that had it is gone, and nobody has put the data in its place. */
export async function whyUnmounted(volumesDirectory: string, path = volumesDirectory): Promise<string | undefined> {
  const file = mountRecord(volumesDirectory, path)
  const mount = await recordedMount(file)
  if (mount === '/' || (await mountPoints()).includes(mount) || (await hasContent(path))) return undefined
  return `the disk that holds ${path} is not mounted at ${mount}. Mount it. If it is gone for good, run on its node: rm ${file}`
}

/** Records the mount that has the path now, unless the recorded one is awaited. */
export async function recordMount(volumesDirectory: string, path = volumesDirectory): Promise<void> {
  if ((await whyUnmounted(volumesDirectory, path)) !== undefined) return
  const real = await realPathOf(path)
  const above = (await mountPoints()).filter((point) => `${real}/`.startsWith(`${point}/`))
  const mount = above.sort().at(-1) ?? '/'
  const file = mountRecord(volumesDirectory, path)
  if (mount !== (await recordedMount(file))) await write(file, { path, mount })
}
