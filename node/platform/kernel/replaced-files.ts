// Finds the code that a process still runs although its file has been replaced or removed, as by a package manager.
// The kernel marks such a file as deleted; see proc_pid_maps(5) and proc_pid_exe(5).
import { readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { expecting } from '../failures.ts'

/** The process has ended, or its id now belongs to somebody else's. */
const notOurs = ['ENOENT', 'ESRCH', 'EACCES', 'EPERM']

function readOrEmpty(read: () => string): string {
  try {
    return read()
  } catch (error) {
    return expecting(notOurs, '')(error)
  }
}

/** The process's name; empty if it has ended. */
export const processName = (pid: number): string => readOrEmpty(() => readFileSync(`/proc/${pid}/comm`, 'utf8')).trim()

/** Whether the process is in this one's network namespace. */
export const sharesNetwork = (pid: number): boolean =>
  readOrEmpty(() => readlinkSync(`/proc/${pid}/ns/net`)) === readlinkSync('/proc/self/ns/net')

/** Whether the program itself is no longer the one on disk. */
export const isProgramReplaced = (pid: number): boolean =>
  readOrEmpty(() => readlinkSync(`/proc/${pid}/exe`)).endsWith(' (deleted)')

/** The file names of the shared libraries that are no longer the ones on disk. */
export function replacedLibraries(pid: number): readonly string[] {
  const maps = readOrEmpty(() => readFileSync(`/proc/${pid}/maps`, 'utf8'))
  const found = maps.matchAll(/^\S+ ..x. \S+ \S+ \d+ +(\/(?!memfd:).*\.so(?:\.[\w.-]+)?) \(deleted\)$/gm)
  return [...new Set([...found].map(([, path = '']) => basename(path)))]
}
