// Formats, mounts and expands the block devices of local volumes whose volumeMode is Filesystem.
import { constants, mkdir, open, realpath } from 'node:fs/promises'
import { claimOf } from '../../../objects/volumes/claims.ts'
import { expecting } from '../../../platform/failures.ts'
import { runCommand } from '../../../platform/processes.ts'
import { pathFailed, volumeFailed } from '../../errors.ts'
import { InOrder } from '../../in-order.ts'
import { ensureFileSystem } from '../disk-format.ts'
import { isMountPoint } from '../mount-table.ts'
import { mountFor, mountOptionsOf } from '../mounting.ts'
import type { PodVolume } from '../types.ts'

/** Where disks are mounted, below a Pod's folder. */
export const disksFolder = 'volumes/kubernetes.io~local-volume'

/** The local disks of this machine. Each Pod gets a mount of its own. */
export class LocalDisks {
  /** Two Pods must not format one disk at the same time. */
  readonly #order = new InOrder()

  /** Mounts the volume's device on the folder, unless it is mounted there. Rejects with volumeFailed. */
  async mount({ pod, volume, persistent }: PodVolume, folder: string, signal: AbortSignal): Promise<void> {
    if (await isMountPoint(folder)) return
    const { path = '', fsType } = persistent?.spec?.local ?? {}
    const device = await realpath(path)
    await this.#order.run(device, async () => {
      const type = fsType || (await fileSystemOn(device, signal)) || 'ext4'
      if (!(await isMountedForPod(device))) {
        await checkUnused(volume.name, device)
        const isReadOnly = claimOf(pod, volume)?.readOnly === true
        await ensureFileSystem(volume.name, { device, type, isReadOnly, isShared: false }, signal)
      }
      await mkdir(folder, { recursive: true, mode: 0o750 })
      // Never `ro`, which would keep out Pods that write. A container's own mount is read-only if its claim is.
      await mountFor({ volume: volume.name, type, source: device, folder, options: mountOptionsOf(persistent) }, signal)
    })
  }
}

/** Expands the file system that is mounted on the folder to the size of its device. Rejects with pathFailed. */
export async function growDisk(device: string, folder: string, signal: AbortSignal): Promise<void> {
  const commands = new Map([
    ['xfs', ['xfs_growfs', folder]],
    ['btrfs', ['btrfs', 'filesystem', 'resize', 'max', folder]],
  ])
  const [program = '', ...args] = commands.get(await fileSystemOn(device, signal)) ?? ['resize2fs', device]
  const { status, stderr } = await runCommand(program, args, { signal })
  if (status !== 0) throw pathFailed.make({ path: device, reason: `${program} failed: ${stderr.trim()}` })
}

/** Empty if none is found. */
async function fileSystemOn(device: string, signal: AbortSignal): Promise<string> {
  const { stdout } = await runCommand('blkid', ['-p', '-s', 'TYPE', '-o', 'value', device], { signal })
  return stdout.trim()
}

async function isMountedForPod(device: string): Promise<boolean> {
  const { stdout } = await runCommand('findmnt', ['--raw', '--output', 'TARGET', '--source', device])
  return stdout.includes(`/${disksFolder}/`)
}

/** A disk that the machine itself uses may hold the node's keys. The kernel refuses to open such a disk exclusively. */
async function checkUnused(volume: string, device: string): Promise<void> {
  const handle = await open(device, constants.O_RDONLY | constants.O_EXCL).catch(expecting(['EBUSY'], undefined))
  if (handle === undefined)
    throw volumeFailed.make({
      volume,
      reason: `${device} is in use on the node: unmount it, or set the volume's path to the folder where it is mounted`,
    })
  await handle.close()
}
