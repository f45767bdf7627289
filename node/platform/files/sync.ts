// Forces folders and whole trees to disk, so that what a command has reported survives a power cut.
import { open, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { expecting } from '../failures.ts'
import { runCommand } from '../processes.ts'

/**
 * Makes the creation, renaming and removal of the folder's entries durable. Some network shares cannot do that, and a
 * write-only folder cannot be opened for it.
 */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder).catch(expecting(['EACCES'], undefined))
  try {
    await handle?.sync().catch(expecting(['EINVAL', 'ENOTSUP'], undefined))
  } finally {
    await handle?.close()
  }
}

/** Syncs the file system of `path`, which is faster than syncing each file of a tree. `failed` makes the error. */
export async function syncFileSystem(path: string, failed: (reason: string) => Error): Promise<void> {
  const { status, stderr } = await runCommand('sync', ['--file-system', '--', path])
  if (status !== 0) throw failed(`it cannot be written to disk: ${stderr.trim()}`)
}

/** Renames a file or folder, and resolves when the new name is on disk. Its content must have been synced before. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to)
  for (const folder of new Set([dirname(to), dirname(from)])) await syncFolder(folder)
}
