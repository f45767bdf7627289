// Applies the retention of a policy to its place. Which volumes a backup has is told by its marks, which need no
// passphrase: each names a repository, and so the key of one volume.
import { keyOfRepository } from '../../copies/api.ts'
import { imageLacksOf } from '../file/images.ts'
import { marksAt } from '../places/marks.ts'
import { clusterPrefix, madeMs } from '../places/names.ts'
import { surplusOf } from '../places/thinning.ts'
import type { Keeping } from '../places/thinning.ts'
import type { Place } from '../places/types.ts'
import { type Calendar, keptByCalendar } from '../retention.ts'
import type { HeldBackup, Schedule } from '../schedule.ts'
import { discontinuedData, lastWithData } from '../state/earlier.ts'
import { type HistoryParts, sparedBackups } from '../state/history.ts'
import type { Saved } from '../state/saving.ts'
import { isAhead } from '../../base/ahead.ts'

/** By the name of each backup, the keys of the volumes whose data it has. */
export type Contents = ReadonlyMap<string, ReadonlySet<string>>

/** Those of a cluster's backups in a place. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function contentsOf(place: Place, cluster: string): Promise<Contents> {
  const names = (await place.list(clusterPrefix(cluster))).map(({ name }) => name)
  const marks = Map.groupBy(await marksAt(place), ({ backup }) => backup)
  const keysOf = (name: string) => new Set(marks.get(name)?.map(({ repository }) => keyOfRepository(repository)))
  return new Map(names.filter((name) => madeMs(name) !== undefined).map((name) => [name, keysOf(name)]))
}

/**
 * The backups that daily, weekly, monthly and yearly retention keeps. The rule applies to each volume of the newest
 * backup as well, so that one without that volume does not stand for its whole month. Pure.
 */
export function keptForPeriods(contents: Contents, newest: string, calendar: Calendar): readonly string[] {
  if (calendar.counts.size === 0) return []
  const timeOf = (name: string): number => madeMs(name) ?? 0
  // A name from a clock that was ahead would take up a period for as long as that lies in the future.
  const all = [...contents].filter(([name]) => !isAhead(timeOf(name), timeOf(newest)))
  const current = [...(contents.get(newest) ?? [])]
  const withData = current.length === 0 ? [] : all.filter(([, keys]) => keys.size > 0)
  const series = [all, withData, ...current.map((key) => all.filter(([, keys]) => keys.has(key)))]
  // Most volumes are in the same backups.
  const distinct = new Map(series.map((one) => one.map(([name]) => timeOf(name))).map((times) => [times.join(), times]))
  const kept = new Set([...distinct.values()].flatMap((times) => [...keptByCalendar(times, calendar)]))
  return all.map(([name]) => name).filter((name) => kept.has(timeOf(name)))
}

/** The backups that are the last with some volumes, and the keys of those. Pure. */
export function lastOfVolumes(contents: Contents, newest: string): Contents {
  const last = new Map<string, ReadonlySet<string>>()
  let seen = contents.get(newest) ?? new Set<string>()
  for (const [name, keys] of [...contents].sort(([a], [b]) => (a < b ? 1 : -1))) {
    if (!keys.isSubsetOf(seen)) last.set(name, keys.difference(seen))
    seen = seen.union(keys)
  }
  return last
}

/** What retention keeps, and the backups that stay only because they are the last with some data. */
export interface Pruning {
  readonly keeping: Keeping
  /** With those whose time is over, since the place may refuse to remove them. */
  readonly held: readonly HeldBackup[]
}

/** Decides what stays after `saved`. Throws as `sparedBackups`; nothing may be removed then. */
export async function planPruning(
  parts: Omit<HistoryParts, 'cluster'>,
  place: Place,
  { keep, calendar, keepRemovedMs, passphrase }: Schedule,
  { name: newest, head: { cluster }, volumes, images }: Saved,
  heldBefore: readonly HeldBackup[],
): Promise<Pruning> {
  const series = { place, cluster, passphrase }
  const nowMs = parts.clock.wallMs()
  const contents = await contentsOf(place, cluster)
  const isLacking = volumes?.some(({ lack }) => lack !== undefined) === true || imageLacksOf(images).length > 0
  const needed = [
    ...(await sparedBackups({ ...parts, cluster }, place, volumes !== undefined)),
    ...(volumes !== undefined && isLacking ? await lastWithData(series, { volumes, images }) : []),
    ...keptForPeriods(contents, newest, calendar),
  ]
  const surplus = surplusOf([...contents.keys()], { cluster, count: keep, newest, needed })
  const held: HeldBackup[] = []
  for (const [name, keys] of lastOfVolumes(contents, newest)) {
    if (!surplus.includes(name)) continue
    const known = heldBefore.find((one) => one.name === name)
    const data = known?.data ?? (await discontinuedData(series, parts.store, { name, keys }, volumes ?? []))
    if (data.length > 0) held.push({ name, data, sinceMs: known?.sinceMs ?? nowMs })
  }
  const spared = held.filter(({ sinceMs }) => nowMs < sinceMs + keepRemovedMs).map(({ name }) => name)
  return { keeping: { cluster, count: keep, newest, needed: [...needed, ...spared] }, held }
}
