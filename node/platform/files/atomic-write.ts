// Replaces a file atomically: the content goes to a temporary file, which is then renamed, so that readers see the old
// file or the new one. If that fails, the old file stays and the temporary one is removed. Calls that use the same
// temporary file must not overlap. A caller that needs the rename to survive a power cut syncs the folder afterwards.
import { renameSync, unlinkSync, writeFileSync } from 'node:fs'
import { rename, unlink, writeFile } from 'node:fs/promises'

/** How a file is written. */
export interface AtomicWriteOptions {
  /** Permissions, less the umask. Those of the old file are not kept. */
  readonly mode?: number
  /** Syncs the content before the rename. Without it, a power cut may leave an empty file. */
  readonly flush?: boolean
  /** The path of the temporary file, on the same file system. By default the file's own with `.new` added. */
  readonly temporary?: string
}

/** One of several files that are replaced together. */
export interface AtomicFile extends AtomicWriteOptions {
  readonly path: string
  readonly data: string | Uint8Array
}

/** Replaces `path` with the file that `create` makes at `temporary`, and returns the result of `create`. */
export async function replaceFile<T>(
  path: string,
  temporary: string,
  create: (temporary: string) => Promise<T>,
): Promise<T> {
  try {
    const result = await create(temporary)
    await rename(temporary, path)
    return result
  } catch (error) {
    // The caller needs the first error, not that of cleaning up.
    await unlink(temporary).catch(() => undefined)
    throw error
  }
}

/** Like `replaceFile`, but blocks. */
export function replaceFileSync(path: string, temporary: string, create: (temporary: string) => void): void {
  try {
    create(temporary)
    renameSync(temporary, path)
  } catch (error) {
    try {
      unlinkSync(temporary)
    } catch {
      // The caller needs the first error, not that of cleaning up.
    }
    throw error
  }
}

/** Replaces or creates the file with this content. Its folder must exist. */
export function writeFileAtomic(
  path: string,
  data: string | Uint8Array,
  options: AtomicWriteOptions = {},
): Promise<void> {
  const { temporary = `${path}.new`, ...writeOptions } = options
  return replaceFile(path, temporary, () => writeFile(temporary, data, writeOptions))
}

/** Like `writeFileAtomic`, but blocks. */
export function writeFileAtomicSync(path: string, data: string | Uint8Array, options: AtomicWriteOptions = {}): void {
  writeFilesAtomicSync([{ path, data, ...options }])
}

/** Writes all files before it renames any, so that a full disk replaces none. They are renamed in the given order. */
export function writeFilesAtomicSync(files: readonly AtomicFile[]): void {
  const last = files.at(-1)
  if (last === undefined) return
  const { path, data, temporary = `${path}.new`, ...writeOptions } = last
  replaceFileSync(path, temporary, () => {
    writeFileSync(temporary, data, writeOptions)
    writeFilesAtomicSync(files.slice(0, -1))
  })
}
