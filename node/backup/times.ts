// When the backups of a schedule with a time of day are due. Unlike in cron, a change to or from daylight saving time
// neither skips nor repeats one. Pure.
import { offsetMs } from '../objects/cron.ts'

/** A day without a change of the clocks. */
export const dayMs = 86_400_000
/** Day 3 since 1970 was a Sunday, which is the day of weekly backups. */
const firstSunday = 3

/** A time on the clocks of a zone. */
export interface TimeOfDay {
  readonly sinceMidnightMs: number
  readonly zone: string
}

/** The date in this zone, in days since 1970. */
export const localDay = (atMs: number, zone: string): number => Math.floor((atMs + offsetMs(zone, atMs)) / dayMs)

/** A time that the clocks repeat means the first of the two. One that they skip moves by the gap (RFC 5545, 3.3.5). */
function instantOn(day: number, { sinceMidnightMs, zone }: TimeOfDay): number {
  const localMs = day * dayMs + sinceMidnightMs
  const before = localMs - offsetMs(zone, localMs - dayMs)
  const after = localMs - offsetMs(zone, localMs + dayMs)
  return [before, after].find((ms) => ms + offsetMs(zone, ms) === localMs) ?? before
}

/** Whether backups at this interval can keep to a time of day. */
export const fitsDays = (everyMs: number): boolean => everyMs % dayMs === 0 || dayMs % everyMs === 0

/**
 * The first time after `afterMs` at which a backup is due. Intervals below a day count from the time of day. Longer
 * ones fall on fixed dates, so that an extra backup does not shift them.
 */
export function nextTimeMs(at: TimeOfDay, everyMs: number, afterMs: number): number {
  const days = Math.max(1, everyMs / dayMs)
  let day = localDay(afterMs, at.zone) - 1
  while ((day - firstSunday) % days !== 0 || instantOn(day, at) <= afterMs) day++
  const nextMs = instantOn(day, at)
  if (everyMs >= dayMs) return nextMs
  const lastMs = instantOn(day - 1, at)
  return Math.min(nextMs, lastMs + (Math.floor((afterMs - lastMs) / everyMs) + 1) * everyMs)
}
