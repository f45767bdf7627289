// Puts one copy of Shoal in the place of another while daemons start from there. A daemon writes what it has compiled
// into its copy, and makes the folders for that: so a copy is moved away before it is removed, and its place may be
// taken again at any moment.
import { existsSync, renameSync, rmSync } from 'node:fs'
import { expecting } from '../../platform/failures.ts'
import { exchangePaths } from '../../platform/files/exchange.ts'

/** Removes a copy that was moved away, if there is one. A write that began before the move may still land in it. */
export const removeCopy = (folder: string): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 })

/** Moves the folder `by` to `place`. What was there lies at `aside` then, and what lay there is gone. */
export async function replaceCopy(place: string, by: string, aside: string): Promise<void> {
  const stray = `${place}.stray`
  removeCopy(aside)
  if (existsSync(place) && (await exchangePaths(by, place))) return renameSync(by, aside)
  if (existsSync(place)) renameSync(place, aside)
  while (!isMoved(by, place)) {
    removeCopy(stray)
    renameSync(place, stray)
  }
  removeCopy(stray)
}

/** False if `to` is a folder with something in it. */
function isMoved(from: string, to: string): boolean {
  try {
    renameSync(from, to)
    return true
  } catch (error) {
    return expecting(['ENOTEMPTY', 'EEXIST'], false)(error)
  }
}
