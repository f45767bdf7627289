// Finds the backups from before a rollback: their cluster or one of its volumes was set back to a snapshot, so they
// have data that later backups lack. The cluster has forgotten them, but their place has not.
import type { Readable } from 'node:stream'
import { timestamp } from '../../base/clock.ts'
import { isUnknownTime } from '../../copies/api.ts'
import { backupDamaged, backupTooNew, notABackup } from '../errors.ts'
import { readBackupHead } from '../file/reader.ts'
import type { BackupHead } from '../file/types.ts'
import { madeMs } from './names.ts'
import type { Place } from './types.ts'

/** So many of the newest backups are compared. Each costs a request. */
const comparedMost = 16

/** Undefined for a file that is no backup that this release reads. Throws SHOAL_BACKUP_PLACE_FAILED. */
export const headOf = async (place: Place, name: string): Promise<BackupHead | undefined> =>
  headIn(await place.open(name))

/** The same for a file that is open, and is closed then. */
export async function headIn(content: Readable): Promise<BackupHead | undefined> {
  try {
    return await readBackupHead(content)
  } catch (error) {
    if ([notABackup, backupDamaged, backupTooNew].some((kind) => kind.is(error))) return undefined
    throw error
  } finally {
    content.destroy()
  }
}

const newestFirst = (names: readonly string[]): readonly string[] =>
  names
    .filter((name) => madeMs(name) !== undefined)
    .sort()
    .reverse()

/** Of each history that `known` does not continue, the last of these backups. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function forgottenBackups(
  place: Place,
  names: readonly string[],
  known: readonly string[],
): Promise<readonly string[]> {
  const histories = [known]
  const last: string[] = []
  for (const name of newestFirst(names).slice(0, comparedMost)) {
    const head = await headOf(place, name)
    if (head?.history === undefined || !histories.every((times) => isUnknownTime(times, head.made))) continue
    histories.push(head.history)
    last.push(name)
  }
  return last
}

/** The time that stands for this backup in `lastBefore`. */
export const justAfter = (name: string): string => timestamp((madeMs(name) ?? 0) + 1000)

/** For each of these times, the last backup before it. Pure. */
export const lastBefore = (names: readonly string[], times: readonly string[]): readonly string[] =>
  times.flatMap((time) => newestFirst(names).find((name) => justAfter(name) <= time) ?? [])

/** Those of a cluster's backups that have data which `newest` lacks. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function backupsAhead(place: Place, names: readonly string[], newest: string): Promise<readonly string[]> {
  const { history, rollbacks = [] } = (await headOf(place, newest)) ?? {}
  const others = names.filter((name) => name !== newest)
  const forgotten = history === undefined ? [] : await forgottenBackups(place, others, history)
  return [...new Set([...forgotten, ...lastBefore(others, rollbacks)])]
}
