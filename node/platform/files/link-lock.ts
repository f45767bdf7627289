// An exclusive lock among the commands of one user on one machine, for systems without the program flock. The lock is a
// symbolic link to the process id of its holder, so one that a killed command has left is recognised and removed.
import { readlinkSync, rmSync, symlinkSync, unlinkSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileLockFailed } from '../errors.ts'
import { expecting, ifMissing } from '../failures.ts'

const retryMs = 100

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // With EPERM, the id now belongs to another user's process.
    return expecting(['ESRCH', 'EPERM'], false)(error)
  }
}

function removeIfAbandoned(path: string): void {
  try {
    if (!isRunning(Number(readlinkSync(path)))) unlinkSync(path)
  } catch (error) {
    ifMissing(undefined)(error)
  }
}

function tryLock(path: string): boolean {
  removeIfAbandoned(path)
  try {
    symlinkSync(String(process.pid), path)
    return true
  } catch (error) {
    return expecting(['EEXIST'], false)(error)
  }
}

/** Waits for the lock until the signal aborts, and holds it while `work` runs. Throws SHOAL_FILE_LOCK_FAILED. */
export async function withLinkLock<T>(path: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  while (!tryLock(path)) {
    if (signal.aborted)
      throw fileLockFailed.make({ path, reason: 'another command holds it; if none is running, delete it' })
    await sleep(retryMs)
  }
  try {
    return await work()
  } finally {
    rmSync(path, { force: true })
  }
}
