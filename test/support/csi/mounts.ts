// Mounts and loop devices of the tests' storage driver. Each step may be repeated, as the interface asks of drivers.
// Needs root.
import { execFile } from 'node:child_process'
import { mkdir, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

const run = async (file: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(file, [...args])).stdout.trim()

async function isMounted(path: string): Promise<boolean> {
  const real = await realpath(path).catch(() => path)
  return (await readFile('/proc/self/mounts', 'utf8')).split('\n').some((line) => line.split(' ')[1] === real)
}

export interface BindOptions {
  readonly isReadOnly?: boolean
  /** The place is made as a file, for a device. */
  readonly isFile?: boolean
}

/** Shows at `to` what is at `from`. */
export async function bind(
  from: string,
  to: string,
  { isReadOnly = false, isFile = false }: BindOptions = {},
): Promise<void> {
  if (await isMounted(to)) return
  await mkdir(isFile ? dirname(to) : to, { recursive: true })
  if (isFile) await writeFile(to, '')
  await run('mount', '--bind', from, to)
  if (isReadOnly && !isFile) await run('mount', '-o', 'remount,bind,ro', to)
}

/** Takes the place away with what is mounted there. */
export async function unbind(path: string): Promise<void> {
  while (await isMounted(path)) await run('umount', path)
  await rm(path, { force: true, recursive: true })
}

/** The device that stands for a file. */
export async function loopDevice(file: string): Promise<string> {
  const known = (await run('losetup', '-j', file)).split(':')[0]
  return known === undefined || known === '' ? run('losetup', '--find', '--show', file) : known
}

export async function freeLoopDevice(file: string): Promise<void> {
  for (const line of (await run('losetup', '-j', file)).split('\n'))
    if (line !== '') await run('losetup', '-d', line.split(':')[0] ?? '')
}

/** Has the device see the new size of its file. */
export const growLoopDevice = async (file: string): Promise<unknown> => run('losetup', '-c', await loopDevice(file))
