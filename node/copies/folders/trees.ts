// Searches and moves the contents of a host folder, around the files that must stay and the mounts in it. Symbolic
// links are never followed. Paths are bytes, since names need not be UTF-8. A move that was interrupted can be repeated.
import type { Stats } from 'node:fs'
import { chmod, lchown, lstat, mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { expecting, ifMissing } from '../../platform/failures.ts'
import { copyExactly } from '../../platform/files/copy-exactly.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import { notCopied } from '../errors.ts'

/** Asked with a path relative to the host folder. */
export type PathTest = (path: string) => boolean

/** A file or folder and its destination. `at` is its path relative to the host folder. */
export interface Move {
  readonly from: Buffer
  readonly to: Buffer
  readonly at: string
}

const within = (folder: Buffer, name: Buffer): Buffer => Buffer.concat([folder, Buffer.from('/'), name])
const below = (at: string, name: Buffer): string => (at === '' ? name.toString() : `${at}/${name.toString()}`)
const statOf = (path: Buffer): Promise<Stats | undefined> => lstat(path).catch(ifMissing(undefined))

/** Forces the file system of the path to disk. Rejects with notCopied. */
export const sync = (path: string): Promise<void> => syncFileSystem(path, (reason) => notCopied.make({ reason }))

/** Whether there is more than empty folders and excluded files. A single file counts unless it is empty. */
export async function hasData(path: Buffer, isExcluded: PathTest, at = ''): Promise<boolean> {
  const found = await statOf(path)
  if (found === undefined) return false
  if (!found.isDirectory()) return at !== '' || found.size > 0
  for (const name of await readdir(path, 'buffer')) {
    if (!isExcluded(below(at, name)) && (await hasData(within(path, name), isExcluded, below(at, name)))) return true
  }
  return false
}

/** The unit of `blocks` in stat(2). */
const blockBytes = 512
/** More would keep the daemon's other file operations waiting. */
const statsAtOnce = 16
/** What has vanished or cannot be read counts as nothing. */
const uncounted = ['ENOENT', 'ENOTDIR', 'EACCES', 'ENAMETOOLONG']

/**
 * The bytes on disk of all that is not excluded; undefined once the signal aborts. `du --exclude` would match patterns
 * in other ways than backups do, and differently in GNU's coreutils and uutils.
 */
export async function diskUseOf(root: Buffer, isExcluded: PathTest, signal: AbortSignal): Promise<number | undefined> {
  const waiting = [{ path: root, at: '' }]
  const linked = new Set<string>()
  let bytes = 0
  async function count({ path, at }: { readonly path: Buffer; readonly at: string }): Promise<void> {
    const found = await lstat(path).catch(expecting(uncounted, undefined))
    if (found === undefined) return
    if (found.isDirectory()) {
      for (const name of await readdir(path, 'buffer').catch(expecting(uncounted, [])))
        if (!isExcluded(below(at, name))) waiting.push({ path: within(path, name), at: below(at, name) })
    } else if (found.nlink > 1) {
      const inode = `${found.dev} ${found.ino}`
      if (linked.has(inode)) return
      linked.add(inode)
    }
    bytes += found.blocks * blockBytes
  }
  while (waiting.length > 0) {
    if (signal.aborted) return undefined
    await Promise.all(waiting.splice(-statsAtOnce).map(count))
  }
  return bytes
}

async function entriesOf({ from, to, at }: Move): Promise<readonly Move[]> {
  const names = await readdir(from, 'buffer')
  return names.map((name) => ({ from: within(from, name), to: within(to, name), at: below(at, name) }))
}

async function moveWhole({ from, to }: Move): Promise<void> {
  if (await rename(from, to).then(() => true, expecting(['EXDEV'], false))) return
  const reason = await copyExactly(String(from), String(to))
  if (reason !== undefined) throw notCopied.make({ reason })
  await sync(dirname(String(to)))
  await rm(from, { recursive: true })
}

async function copyOwnership({ uid, gid, mode }: Stats, folder: Buffer): Promise<void> {
  const present = await lstat(folder)
  // Some shares refuse even a change to the same owner.
  if (present.uid !== uid || present.gid !== gid) await lchown(folder, uid, gid)
  if (present.mode !== mode) await chmod(folder, mode)
}

/** Moves out all but excluded files. The folder itself stays, and subfolders for which `isMixed` go entry by entry. */
export async function moveOut(move: Move, isExcluded: PathTest, isMixed: PathTest): Promise<void> {
  const isRoot = move.at === ''
  const found = await statOf(move.from)
  if (found === undefined || (!isRoot && isExcluded(move.at))) return
  if (!found.isDirectory() || !(isRoot || isMixed(move.at))) return moveWhole(move)
  await mkdir(move.to, { recursive: true })
  await copyOwnership(found, move.to)
  for (const entry of await entriesOf(move)) await moveOut(entry, isExcluded, isMixed)
  if (!isRoot) await rmdir(move.from).catch(expecting(['ENOTEMPTY', 'EBUSY'], undefined))
}

/** Moves a tree into a folder that has no data, merging it with the folders that are there. */
export async function moveIn(move: Move, isExcluded: PathTest): Promise<void> {
  const [found, present] = await Promise.all([statOf(move.from), statOf(move.to)])
  if (found === undefined || (present !== undefined && move.at !== '' && isExcluded(move.at))) return
  if (present?.isDirectory() !== true) return moveWhole(move)
  if (found.isDirectory()) {
    for (const entry of await entriesOf(move)) await moveIn(entry, isExcluded)
    return copyOwnership(found, move.to)
  }
  // A Pod that mounts a missing file leaves an empty folder. One that has the data of a nested folder replaces a link.
  const tolerated = found.isSymbolicLink() ? ['ENOTEMPTY'] : []
  if (await rmdir(move.to).then(() => true, expecting(tolerated, false))) await moveWhole(move)
}
