// Looks at paths behind which a server may be gone: a NAS that people mount in a hostPath, a Pod's NFS volume. The
// kernel lets whoever touches such a path hang until the server is back, and a process has few threads for that. So
// each look is a program of its own with a deadline, and the daemon itself touches nothing there. What is mounted where
// says the kernel's table (mount-table.ts), which never hangs.
import { posix } from 'node:path'
import { runCommand } from '../../platform/processes.ts'
import { killedStatus } from '../../platform/standing-shells.ts'
import { pathFailed } from '../errors.ts'
import { pathTimeoutMs } from '../limits.ts'

/** Enough to list a media library. */
const searchTimeoutMs = 120_000

/** These programs end with status 1 whatever has failed, so only the C library's words tell. uutils adds the number. */
const missing = /: (No such file or directory|Not a directory)( \(os error \d+\))?\n?$/

/** For a program whose output may be empty. */
const anything = /^/

/** What the program says of the path, in that shape; undefined if it leads to nothing. Rejects with pathFailed. */
async function ask(
  path: string,
  [program = '', ...args]: readonly string[],
  shape = anything,
  timeoutMs = pathTimeoutMs,
): Promise<string | undefined> {
  const { status, stdout, stderr } = await runCommand(program, [...args, '--', path], { timeoutMs })
  if (status === 0 && shape.test(stdout)) return stdout
  if (status === 0) throw pathFailed.make({ path, reason: `${program} has printed no usable answer` })
  if (missing.test(stderr)) return undefined
  const words = stderr.trim()
  throw pathFailed.make({
    path,
    reason:
      status === killedStatus
        ? `no response within ${timeoutMs / 1000} s; its file server may be down`
        : words.slice(words.lastIndexOf(': ') + 2),
  })
}

const formatBits = 0o170000
const typeNames: ReadonlyMap<number, PathType> = new Map([
  [0o040000, 'folder'],
  [0o100000, 'file'],
  [0o140000, 'socket'],
  [0o020000, 'character device'],
  [0o060000, 'block device'],
])

export type PathType = 'folder' | 'file' | 'socket' | 'character device' | 'block device' | 'other'

/** What the path leads to; undefined for nothing. Rejects with pathFailed. */
export async function typeOfPath(path: string, timeoutMs?: number): Promise<PathType | undefined> {
  const mode = await ask(path, ['stat', '-L', '-c', '%f'], /^[\da-f]+\n$/, timeoutMs)
  return mode === undefined ? undefined : (typeNames.get(Number.parseInt(mode, 16) & formatBits) ?? 'other')
}

/** The path without links; undefined if it leads to nothing. Rejects with pathFailed. */
export const realPathOf = (path: string): Promise<string | undefined> =>
  ask(path, ['readlink', '-e', '-n', '-v'], /^\//)

/** Whether the path is a file, or a folder with more than hidden entries. Rejects with pathFailed. */
export const hasContent = async (path: string): Promise<boolean> => ((await ask(path, ['ls', '-UH'])) ?? '') !== ''

/** A device that is searched last, so that silence never passes for a clean result. No resolved path is spelled so. */
const searchEnd = '/dev/./null'

/** Why a read-only mount of the path might still lead to a program or device of the node; undefined if it cannot. */
export async function whyNotPlainFiles(path: string): Promise<string | undefined> {
  const args = ['-H', posix.resolve('/', path), searchEnd, '-type', 's,p,b,c', '-print', '-quit']
  const { status, stdout, stderr } = await runCommand('find', args, { timeoutMs: searchTimeoutMs })
  const found = stdout.replace(/\n$/, '')
  if (found !== '' && found !== searchEnd) return `${found} is a socket, pipe or device`
  if (status === 0 && found === searchEnd) return undefined
  const cause = status === killedStatus ? 'it takes too long' : 'find has printed no usable answer'
  return `${path} cannot be searched for sockets: ${stderr.trim() || cause}`
}

/** Makes a folder with those above it; content with one that is there. Rejects with pathFailed. */
export async function makeFolders(path: string): Promise<void> {
  if ((await ask(path, ['mkdir', '-p', '-m', '755'])) === undefined)
    throw pathFailed.make({ path, reason: 'No such file or directory' })
}

/** Makes an empty file, unless it is there. Rejects with pathFailed. */
export async function makeFile(path: string): Promise<void> {
  if ((await ask(path, ['touch'])) === undefined) throw pathFailed.make({ path, reason: 'No such file or directory' })
}

/** The room of a file system. */
export interface Room {
  readonly bytes: number
  readonly freeBytes: number
  /** To others than root. */
  readonly availableBytes: number
  readonly inodes: number
  readonly freeInodes: number
}

/** The room where the path lies; undefined if it leads to nothing. Rejects with pathFailed. */
export async function roomAt(path: string, timeoutMs?: number): Promise<Room | undefined> {
  const said = await ask(path, ['stat', '-f', '-c', '%S %b %f %a %c %d'], /^\d+( -?\d+){5}\n$/, timeoutMs)
  if (said === undefined) return undefined
  const [size = 0, blocks = 0, free = 0, available = 0, inodes = 0, freeInodes = 0] = said.trim().split(' ').map(Number)
  return { bytes: size * blocks, freeBytes: size * free, availableBytes: size * available, inodes, freeInodes }
}
