// Where people keep what the command saves: a file, a folder in which it gets a name of its own, or a bucket; and how
// it is found again there.
import { fstatSync, fsyncSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { placeFailed } from '../backup/errors.ts'
import { bucketAccess, variablesOf } from '../backup/places/access.ts'
import { FolderPlace } from '../backup/places/folder.ts'
import { isBucket, openPlace } from '../backup/places/place.ts'
import type { Kept, Place } from '../backup/places/types.ts'
import { ifMissing } from '../platform/failures.ts'
import type { CliContext } from './verb.ts'

/** Whether a folder is there. */
export const isFolder = async (path: string): Promise<boolean> =>
  (await stat(path).catch(ifMissing(undefined)))?.isDirectory() === true

/** A folder or bucket as peers are told of it: its address, and what opens it, found where this command finds it. */
export async function placeFields(
  context: CliContext,
  target: string,
): Promise<{ readonly to: string; readonly [name: string]: string }> {
  return isBucket(target)
    ? { ...variablesOf(await bucketAccess(target, context.environment)), to: target }
    : { to: resolve(target) }
}

/**
 * Saves the bytes whole or not at all: in the file that `target` names, or under `name` in a folder or bucket. Answers
 * where they are.
 */
export async function saveAt(
  context: CliContext,
  target: string,
  name: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<string> {
  if (isBucket(target)) {
    const place = await openPlace(target, context.environment)
    await place.save(name, bytes)
    if (place.warning !== undefined) context.err(`Warning: ${place.warning}`)
    return `${name} in ${target}`
  }
  const path = resolve(target)
  const file = (await isFolder(path)) ? join(path, name) : path
  await new FolderPlace(dirname(file)).save(basename(file), bytes)
  return file
}

/** Writes the bytes to standard output, and syncs them if that is a file. */
export async function saveToStdout(bytes: AsyncIterable<Uint8Array>): Promise<void> {
  await pipeline(bytes, process.stdout, { end: false })
  if (fstatSync(process.stdout.fd).isFile()) fsyncSync(process.stdout.fd)
}

/** A file that was found. */
export interface Source {
  /** As often as it is needed; a pipe can be read only once. */
  readonly open: () => Promise<Readable>
  /** The address of its folder or bucket. */
  readonly place: string
  /** People named only that, and not the file. */
  readonly isChosen: boolean
}

/** How files are found that the command has named itself. */
export interface Naming {
  /** In front of all of them. */
  readonly prefix: string
  /** Whether an address is that of one file, and not of the folder or bucket. */
  readonly isFile: (address: string) => boolean
  /** The one to take of a folder's; throws if there is none. */
  readonly choose: (files: readonly Kept[], place: Place) => string | Promise<string>
}

/** The file that `given` names, or the one to take from a folder or bucket. */
export async function sourceAt(
  context: CliContext,
  given: string,
  { prefix, isFile, choose }: Naming,
): Promise<Source> {
  const path = isBucket(given) ? given : resolve(given)
  if (!isBucket(given) && (await stat(path).catch(ifMissing(undefined))) === undefined)
    throw placeFailed.make({ address: path, doing: 'find a backup', reason: 'there is no such file or folder' })
  const isWhole = isBucket(given) ? !isFile(given.split('?')[0] ?? '') : await isFolder(path)
  if (!isBucket(given) && !isWhole)
    return { open: () => new FolderPlace(dirname(path)).open(basename(path)), place: dirname(path), isChosen: false }
  if (!isWhole) {
    const [address = '', query = ''] = path.split('?')
    const place = await openPlace(`${dirname(address)}${query === '' ? '' : `?${query}`}`, context.environment)
    return { open: () => place.open(basename(address)), place: place.address, isChosen: false }
  }
  const place = await openPlace(path, context.environment)
  const name = await choose(await place.list(prefix), place)
  return { open: () => place.open(name), place: path, isChosen: true }
}
