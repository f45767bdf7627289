// Whether a moment lies in one of the times at which a machine may reboot. Pure.
import { windowPattern } from '../options.ts'

/** By the machine's time zone. Days count from Sunday, which is 0. */
export interface LocalTime {
  readonly day: number
  readonly minute: number
}

const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const dayMinutes = 24 * 60

const minuteOf = (time: string): number => time.split(':').reduce((sum, part) => sum * 60 + Number(part), 0)
const modulo = (value: number, by: number): number => ((value % by) + by) % by

/** One that passes midnight belongs to the day on which it begins; one that ends when it begins lasts a whole day. */
function isIn(window: string, now: LocalTime): boolean {
  const [, firstDay, lastDay = firstDay, from = '', to = ''] = windowPattern.exec(window.toLowerCase()) ?? []
  const length = modulo(minuteOf(to) - minuteOf(from), dayMinutes) || dayMinutes
  if (modulo(now.minute - minuteOf(from), dayMinutes) >= length) return false
  if (firstDay === undefined || lastDay === undefined) return true
  const begunOn = now.minute >= minuteOf(from) ? now.day : now.day - 1
  const first = days.indexOf(firstDay)
  return modulo(begunOn - first, 7) <= modulo(days.indexOf(lastDay) - first, 7)
}

/** Without any window it always may. */
export const isInWindow = (windows: readonly string[], now: LocalTime): boolean =>
  windows.length === 0 || windows.some((window) => isIn(window, now))
