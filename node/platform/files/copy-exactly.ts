// Copies a file, link or folder with all owners, modes, times, attributes, hard links and holes.
import { lstat } from 'node:fs/promises'
import { ifMissing } from '../failures.ts'
import { runCommand } from '../processes.ts'

const rsyncOptions = ['-aHAX', '--sparse', '--numeric-ids', '--ignore-times', '--']

const isFolder = async (path: string): Promise<boolean> =>
  (await lstat(path).catch(ifMissing(undefined)))?.isDirectory() === true

/** The cp of uutils 0.0.30 fails on sockets, and loses the modes of empty folders and the owners of links. */
async function commandFor(from: string, to: string): Promise<readonly [string, ...string[]]> {
  const { stdout } = await runCommand('cp', ['--version'])
  if (stdout.includes('GNU coreutils')) return ['cp', '-aT', '--reflink=auto', '--remove-destination', '--', from, to]
  return ['rsync', ...rsyncOptions, (await isFolder(from)) ? `${from}/` : from, to]
}

/** Both paths are absolute. A file replaces `to`, and a folder is merged with it. Answers why it failed, if it did. */
export async function copyExactly(from: string, to: string): Promise<string | undefined> {
  if (!(await isFolder(from)) && (await isFolder(to))) return `${to} is a folder`
  const [program, ...args] = await commandFor(from, to)
  const { status, stderr } = await runCommand(program, args)
  return status === 0 ? undefined : stderr.trim() || `${program} exited with status ${status}`
}
