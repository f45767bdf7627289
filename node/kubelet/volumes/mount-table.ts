// What is mounted on this machine, as far as volumes ask, and the removal of folders in which something may be mounted.
// What lies behind a mount belongs to somebody: a folder is removed only when the kernel's table names no mount in it
// any more. That rmdir refuses a mount point is no guard: a folder that is immutable, as people make those for disks,
// is refused for another reason, and then emptied.
import { realpath, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { failureCode, ifMissing } from '../../platform/failures.ts'
import { mountPoints } from '../../platform/files/mount-points.ts'
import { runCommand } from '../../platform/processes.ts'
import { folderInUse } from '../errors.ts'

/** It is gone from the table at once; after this long nobody waits for what the kernel still has to say to a server. */
const unmountTimeoutMs = 10_000

/**
 * The path as the kernel names it, unless the folder above it is missing. What is mounted at the path itself is not
 * touched: its server may be gone.
 */
async function placeOf(path: string): Promise<string | undefined> {
  const above = await realpath(dirname(path)).catch(ifMissing(undefined))
  return above === undefined ? undefined : join(above, basename(path))
}

/** Whether something is mounted at the path. */
export async function isMountPoint(path: string): Promise<boolean> {
  const place = await placeOf(path)
  return place !== undefined && (await mountPoints()).includes(place)
}

/** What is mounted at the folder and below, innermost first. The kernel names mounts by their real paths. */
export async function mountsIn(folder: string): Promise<readonly string[]> {
  const real = await placeOf(folder)
  if (real === undefined) return []
  // A mount whose place was removed in another mount namespace has no path any more, and so nothing is behind one.
  const found = (await mountPoints()).filter(
    (path) => (path === real || path.startsWith(`${real}/`)) && !path.endsWith('//deleted'),
  )
  return found.sort((a, b) => b.length - a.length)
}

/** Unmounts everything at the path and below. Rejects with folderInUse if something stays. */
export async function unmountAll(folder: string): Promise<void> {
  let before = Number.POSITIVE_INFINITY
  let reason = ''
  // One mount may hide another of the same path or below: it takes as many rounds as there are layers.
  for (let found = await mountsIn(folder); found.length > 0; found = await mountsIn(folder)) {
    if (found.length >= before) throw folderInUse.make({ folder, mount: found[0] ?? folder, reason })
    before = found.length
    for (const path of found) {
      // Neither this program nor one for the kind of file system asks a server first.
      const { status, stderr } = await runCommand('umount', ['--no-canonicalize', '--internal-only', '--lazy', path], {
        timeoutMs: unmountTimeoutMs,
      })
      if (status !== 0) reason = stderr.trim()
    }
  }
}

/** Removes a folder in which nothing is mounted; otherwise rejects with folderInUse and removes nothing. */
export async function removeUnmounted(folder: string): Promise<void> {
  const [mount] = await mountsIn(folder)
  if (mount !== undefined) throw folderInUse.make({ folder, mount, reason: 'the kubelet did not mount it' })
  // rm does not follow links; so it stays on our own ground.
  await rm(folder, { recursive: true, force: true }).catch(async (error: unknown) => {
    // A Pod can make paths that are longer than the kernel takes; only the program goes down step by step.
    if (
      failureCode(error) !== 'ENAMETOOLONG' ||
      (await runCommand('rm', ['-rf', '--one-file-system', '--', folder])).status !== 0
    )
      throw error
  })
}

/**
 * Unmounts what is mounted in the folder, and removes it. Rejects with folderInUse, and removes nothing, if a mount
 * stays.
 */
export async function removeFolder(folder: string): Promise<void> {
  await unmountAll(folder)
  await removeUnmounted(folder)
}
