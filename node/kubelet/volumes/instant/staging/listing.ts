// Lists users' files, whose names are bytes and need not be UTF-8, while a Pod may move and remove them.
import { type Dirent, lstatSync, opendirSync, readdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { expecting } from '../../../../platform/failures.ts'
import { type ChangeList, excludingPaths } from '../tracking/changes.ts'
import { type Entry, isFolder, type Listing } from './plan.ts'

/**
 * TMPFS_MAGIC of statfs(2). It writes no pages back, so nothing tells of writes through mmap, and no file ever settles.
 */
export const tmpfsType = 0x01021994

/** A path as the system wants it. */
export const bytesOf = (path: string): Buffer => Buffer.from(path, 'latin1')

/** What `act` answers; undefined if the file is gone, or a folder on the way to it has become something else. */
export function unlessMoved<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch (error) {
    return expecting(['ENOENT', 'ENOTDIR', 'ELOOP'], undefined)(error)
  }
}

/** Undefined if nothing is there. */
export const entryAt = (path: string): Entry | undefined =>
  unlessMoved(() => lstatSync(bytesOf(path), { throwIfNoEntry: false }))

/** The folder `top` in `parent` with all that is in it, by paths that begin with `top`. It follows no link. */
export function list(parent: string, top: string, isExcluded = (_path: string) => false): Listing {
  const listing = new Map<string, Entry>()
  const waiting = [top]
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const whole = `${parent}/${path}`
    const entry = isExcluded(path) ? undefined : entryAt(whole)
    if (entry === undefined) continue
    listing.set(path, entry)
    if (!isFolder(entry)) continue
    const names = unlessMoved(() => readdirSync(bytesOf(whole), 'latin1')) ?? []
    for (const name of names) waiting.push(`${path}/${name}`)
  }
  return listing
}

/** Like `list`, for what has changed and the directories above it. */
export function listChanges(parent: string, { paths, exclude }: ChangeList): Listing {
  const isExcluded = excludingPaths(exclude)
  const listing = new Map<string, Entry>()
  for (const changed of paths) {
    const path = changed.replace(/\/$/, '')
    // A directory above it may have been away for a moment.
    if (path.includes('/') && !listing.has(dirname(path))) continue
    if (path === changed) {
      for (const [below, entry] of list(parent, path, isExcluded)) listing.set(below, entry)
      continue
    }
    const entry = entryAt(`${parent}/${path}`)
    if (entry !== undefined && isFolder(entry)) listing.set(path, entry)
  }
  return listing
}

/** The paths of the directories in one, without holding the names of all its files. */
export function* subdirectoriesOf(path: string): Generator<string> {
  using directory = unlessMoved(() => opendirSync(bytesOf(path), { encoding: 'latin1', bufferSize: 512 }))
  const next = (): Dirent | undefined => unlessMoved(() => directory?.readSync()) ?? undefined
  for (let entry = next(); entry !== undefined; entry = next()) if (entry.isDirectory()) yield `${path}/${entry.name}`
}
