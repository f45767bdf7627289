// Volumes on btrfs are subvolumes, of which the file system makes a snapshot at once, however many files they have.
// Otherwise a subvolume is a folder like any other: since Linux 4.18 `rmdir` removes an empty one, also for an ordinary
// user.
import { lstat, mkdir, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ifMissing } from '../../../platform/failures.ts'
import { runCommand } from '../../../platform/processes.ts'
import { pathFailed } from '../../errors.ts'
import { mountsIn } from '../mount-table.ts'

/** BTRFS_SUPER_MAGIC of statfs(2). */
const btrfsType = 0x9123683e
/**
 * The inode of every subvolume's top, and of what a snapshot has in place of a subvolume that lay inside
 * (btrfs-subvolume(8)).
 */
const [topInode, stubInode] = [256, 2]

const isOnBtrfs = async (path: string): Promise<boolean> => (await statfs(path)).type === btrfsType

async function isSubvolume(folder: string): Promise<boolean> {
  const found = await lstat(folder).catch(ifMissing(undefined))
  return found?.ino === topInode && found.isDirectory() && (await isOnBtrfs(folder))
}

/**
 * Makes the folder of a volume, for root alone, unless it is there; answers whether it did. Without the program `btrfs`
 * it is a plain one.
 */
export async function makeVolumeFolder(folder: string): Promise<boolean> {
  if ((await lstat(folder).catch(ifMissing(undefined))) !== undefined) return false
  await mkdir(dirname(folder), { recursive: true })
  if (await isOnBtrfs(dirname(folder))) {
    const { status } = await runCommand('sh', ['-c', 'umask 077 && exec btrfs subvolume create -- "$0"', folder])
    if (status === 0) return true
  }
  return (await mkdir(folder, { recursive: true, mode: 0o700 })) !== undefined
}

/**
 * Whether a snapshot would hold all that is in the folder. It leaves out what is mounted there, and subvolumes that a
 * Pod has made.
 */
export async function canSnapshot(folder: string): Promise<boolean> {
  if (!(await isSubvolume(folder)) || (await mountsIn(folder)).length > 0) return false
  if ((await runCommand('btrfs', ['--version'])).status !== 0) return false
  // Files that vanish meanwhile make find fail. `lacksSubvolume` has the last word.
  return (await findInode(folder, topInode)).stdout === ''
}

const findInode = (folder: string, inode: number): ReturnType<typeof runCommand> =>
  runCommand('find', [folder, '-mindepth', '1', '-type', 'd', '-inum', String(inode), '-print', '-quit'])

/** Whether a snapshot lacks a subvolume that was made since `canSnapshot`. Rejects with pathFailed. */
export async function lacksSubvolume(snapshot: string): Promise<boolean> {
  const { status, stdout, stderr } = await findInode(snapshot, stubInode)
  if (status !== 0) throw pathFailed.make({ path: snapshot, reason: `it cannot be searched: ${stderr.trim()}` })
  return stdout !== ''
}

/**
 * Makes a snapshot. It is writable, so that it can become a volume, and an ordinary user can remove it. Rejects with
 * pathFailed.
 */
export async function makeSnapshot(folder: string, snapshot: string, signal: AbortSignal): Promise<void> {
  const { status, stderr } = await runCommand('btrfs', ['subvolume', 'snapshot', '--', folder, snapshot], { signal })
  if (status !== 0) throw pathFailed.make({ path: folder, reason: `the btrfs snapshot failed: ${stderr.trim()}` })
}

/** Removes a folder or a subvolume with all that is in it, if it is there. Rejects with pathFailed. */
export async function removeVolumeFolder(folder: string): Promise<void> {
  if ((await lstat(folder).catch(ifMissing(undefined))) === undefined) return
  // That is quick, but only the machine's root may do it.
  if ((await isSubvolume(folder)) && (await runCommand('btrfs', ['subvolume', 'delete', '--', folder])).status === 0)
    return
  const { status, stderr } = await runCommand('rm', ['-rf', '--', folder])
  if (status !== 0) throw pathFailed.make({ path: folder, reason: `it cannot be removed: ${stderr.trim()}` })
}
