// Makes sure that a disk has a file system before it is mounted: an empty one gets it, any other is left as it is, and
// checked if it says that it has errors. What cannot be read is never taken for empty.
import { runCommand } from '../../platform/processes.ts'
import { unstartedStatus } from '../../platform/standing-shells.ts'
import { volumeFailed } from '../errors.ts'

const nothingFound = 2
const uncorrected = 4

/** A disk, and how it is going to be mounted. */
export interface WantedDisk {
  readonly device: string
  /** Of its file system. */
  readonly type: string
  readonly isReadOnly: boolean
  /** Whether other machines can reach it too. */
  readonly isShared: boolean
}

/** Whether the text can name a file system, and so the programs that format and mount it. */
export const isFileSystemName = (type: string): boolean => /^[a-z][a-z0-9_]*$/.test(type)

/** Makes the disk ready to be mounted. Throws volumeFailed. The signal ends what may take long. */
export async function ensureFileSystem(
  volume: string,
  { device, type, isReadOnly, isShared }: WantedDisk,
  signal: AbortSignal,
): Promise<void> {
  const refuse = (reason: string): Error => volumeFailed.make({ volume, reason: `${device}: ${reason}` })
  const run = (file: string, ...args: readonly string[]): ReturnType<typeof runCommand> =>
    runCommand(file, args, { signal })
  if (!isFileSystemName(type)) throw refuse(`${JSON.stringify(type)} is not a file system type, such as ext4 or xfs`)
  const read = await run('dd', `if=${device}`, 'of=/dev/null', 'bs=64K', 'count=16')
  if (read.status !== 0) throw refuse(`it cannot be read: ${read.stderr.split('\n')[0] ?? ''}`)
  const found = await run('blkid', '-p', '-u', 'filesystem,raid,crypto', '-o', 'export', device)
  if (found.status === 0) {
    const present = /^TYPE=(.*)$/m.exec(found.stdout)?.[1]
    if (present !== type)
      throw refuse(
        `it contains ${present ?? 'partitions'}, but the volume requests ${type}; only empty devices are formatted`,
      )
    // What a journal can mend the kernel mends when it mounts. A check would take ten seconds of everybody's time.
    const state = /^Filesystem state: *(.*)$/m.exec((await run('dumpe2fs', '-h', device)).stdout)?.[1] ?? 'clean'
    if (isReadOnly || state === 'clean') return
    const checked = await run('fsck', '-a', device)
    if ((checked.status & uncorrected) !== 0)
      throw refuse(`its file system needs manual repair (fsck ${device}): ${checked.stdout.trim().slice(-300)}`)
    return
  }
  // Any other signature counts as data too: a partition table, swap, bcache or a Ceph OSD.
  const anything = await run('blkid', '-p', device)
  if (found.status !== nothingFound || anything.status !== nothingFound)
    throw refuse('it is not empty, and has no known file system')
  if (isReadOnly) throw refuse('it is empty, and the volume is read-only')
  // No machine can mount what another one has, and one that was cut off writes no more when it returns (multiple mount
  // protection). For that each mount takes some ten seconds.
  const protection = isShared && type === 'ext4' ? ['-O', 'mmp'] : []
  const options = type === 'ext4' || type === 'ext3' ? ['-F', '-m0', ...protection] : []
  const made = await run(`mkfs.${type}`, ...options, device)
  const debianPackage = type === 'xfs' ? 'xfsprogs' : type === 'btrfs' ? 'btrfs-progs' : 'e2fsprogs'
  if (made.status === unstartedStatus)
    throw refuse(`this node has no mkfs.${type}: install it there (apt install ${debianPackage})`)
  if (made.status !== 0) throw refuse(`mkfs.${type} failed: ${made.stderr.trim().slice(-300)}`)
}
