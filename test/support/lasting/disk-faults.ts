// What goes wrong with a disk: an ext4 file system on a loop device, as `Disks` makes it. Needs root.
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'

/** Ends a fault. */
export type Heal = () => Promise<void>

/** How often a slow disk completes the writes that wait. */
export const slowDiskSeconds = 4

const execute = promisify(execFile)

/** Resolves when the program has printed something, and rejects if it ends before that. */
export function firstOutput(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    child.stdout?.once('data', () => resolve())
    child.once('close', () => reject(new Error(`${child.spawnargs.join(' ')} failed`)))
  })
}

/** Blocks all writes to the disk, for good or for `seconds` at a time. */
export async function freeze(disk: string, seconds?: number): Promise<Heal> {
  const script = [join(import.meta.dirname, 'freeze.sh'), disk, ...(seconds === undefined ? [] : [String(seconds)])]
  // It must outlive whatever kills a run's processes, to thaw the disk: those that wait for it cannot be killed.
  const child = spawn('bash', ['-c', 'setsid "$@" <&3 &', 'bash', ...script], {
    env: { PATH: process.env['PATH'] },
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
  })
  const closed = once(child, 'close')
  await firstOutput(child)
  return async () => {
    child.stdio[3]?.destroy()
    await closed
  }
}

/** Reports an error to ext4, which then refuses all writes until it is mounted again. */
export async function makeReadOnly(disk: string): Promise<void> {
  const device = (await execute('findmnt', ['--noheadings', '--output', 'SOURCE', '--mountpoint', disk])).stdout.trim()
  if (!device.startsWith('/dev/loop')) throw new Error(`${disk} is not the mount point of a loop device`)
  await execute('mount', ['-o', 'remount,errors=remount-ro', disk])
  await writeFile(`/sys/fs/ext4/${basename(device)}/trigger_fs_error`, 'a test')
}

/** Creates empty files until there is no inode left, and goes on taking those that become free. */
export async function useUpInodes(disk: string): Promise<Heal> {
  const folder = join(disk, 'ballast')
  await mkdir(folder)
  // The last files fail, which is the purpose.
  const script = `seq ${(await statfs(disk)).ffree + 100} | xargs touch 2> /dev/null; true`
  await execute('sh', ['-c', script], { cwd: folder })
  const { ffree } = await statfs(disk)
  if (ffree > 100) throw new Error(`${disk} still has ${ffree} inodes`)
  const again = 'while sleep 1; do while mktemp -p . > /dev/null; do :; done; done'
  const taker = spawn('setpriv', ['--pdeathsig', 'KILL', 'sh', '-c', again], { cwd: folder, stdio: 'ignore' })
  const closed = once(taker, 'close')
  return async () => {
    taker.kill()
    await closed
    await rm(folder, { recursive: true, maxRetries: 3 })
  }
}
