// Daily, weekly, monthly and yearly retention, by the rule of `restic forget`: of each of the last periods that have a
// backup, the newest one stays. Pure.
import { dayMs, localDay } from './times.ts'

/** The periods, as the flags `--keep-…` name them. */
export const periods = ['daily', 'weekly', 'monthly', 'yearly'] as const
type Period = (typeof periods)[number]

/** How many periods of each kind keep a backup, and the zone in which they begin. */
export interface Calendar {
  readonly counts: ReadonlyMap<Period, number>
  readonly zone: string
}

const dateOf = (day: number): string => new Date(day * dayMs).toISOString()

const periodOfDay: Record<Period, (day: number) => string | number> = {
  daily: (day) => day,
  // Weeks begin on Monday, and day 0 was a Thursday.
  weekly: (day) => Math.floor((day + 3) / 7),
  monthly: (day) => dateOf(day).slice(0, 7),
  yearly: (day) => dateOf(day).slice(0, 4),
}

/** The times of the backups that stay, of those made at these times. */
export function keptByCalendar(timesMs: readonly number[], { counts, zone }: Calendar): ReadonlySet<number> {
  const newestFirst = timesMs.toSorted((a, b) => b - a).map((ms) => ({ ms, day: localDay(ms, zone) }))
  const kept = [...counts].flatMap(([period, count]) => {
    const groups = Map.groupBy(newestFirst, ({ day }) => periodOfDay[period](day))
    return [...groups.values()].slice(0, count).flatMap(([newest]) => newest?.ms ?? [])
  })
  return new Set(kept)
}
