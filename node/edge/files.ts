// The files by which edge processes are found, in a directory that only the daemon's user may enter. Each process
// listens on PID.sock, and the link `current` leads to the one that has the ports. No table or key is stored here.
import { readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { ifMissing } from '../platform/failures.ts'
import { replaceFileSync } from '../platform/files/atomic-write.ts'
import { hasEnded } from '../platform/process-table.ts'

/** The name of an edge process in `ps`. */
export const edgeTitle = 'shoal-edge'

/** The directory on every machine. */
export const edgeDirectory = '/run/shoal/edge'

/** Where a process listens for the daemon. */
export const socketOf = (directory: string, pid: number): string => join(directory, `${pid}.sock`)

/** The standard error of all edge processes. */
export const errorFileIn = (directory: string): string => join(directory, 'stderr')

/** The process that took the ports last. It may have ended since. */
export function currentPid(directory: string): number | undefined {
  try {
    return Number.parseInt(readlinkSync(join(directory, 'current')), 10)
  } catch (error) {
    return ifMissing(undefined)(error)
  }
}

/** Makes the calling process the current one in one step, and removes what killed ones have left. */
export function becomeCurrent(directory: string): void {
  const link = join(directory, `${process.pid}.link`)
  rmSync(link, { force: true })
  replaceFileSync(join(directory, 'current'), link, () => symlinkSync(socketOf('.', process.pid), link))
  for (const name of readdirSync(directory)) {
    const pid = Number.parseInt(name, 10)
    if (pid > 0 && hasEnded(pid)) rmSync(join(directory, name), { force: true })
  }
}
