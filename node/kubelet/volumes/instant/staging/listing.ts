// Lists users' files, whose names are bytes and need not be UTF-8, while a Pod may move and remove them.
import { lstatSync, readdirSync } from 'node:fs'
import { expecting } from '../../../../platform/failures.ts'
import { type Entry, isFolder, type Listing } from './plan.ts'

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
export function list(parent: string, top: string): Listing {
  const listing = new Map<string, Entry>()
  const waiting = [top]
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const whole = `${parent}/${path}`
    const entry = entryAt(whole)
    if (entry === undefined) continue
    listing.set(path, entry)
    if (!isFolder(entry)) continue
    const names = unlessMoved(() => readdirSync(bytesOf(whole), 'latin1')) ?? []
    for (const name of names) waiting.push(`${path}/${name}`)
  }
  return listing
}
