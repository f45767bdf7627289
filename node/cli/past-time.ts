// A time in the past as people give it: how long ago (`90m`, `1h30m`, `2d`), or when (`14:05`, `2026-01-31`, RFC 3339).
// Pure.
import { durationMs } from '../base/durations.ts'
import { badArgument } from './errors.ts'

/** Throws `badArgument`, naming `flag`, for what is no time, and for what is still to come. */
export function pastTime(text: string, nowMs: number, flag = 'since'): number {
  const agoMs = durationMs(text)
  if (agoMs !== undefined) return nowMs - Math.round(agoMs)
  const clock = /^(\d{1,2}):(\d{2})$/.exec(text)
  const today = new Date(nowMs)
  const atMs =
    clock === null
      ? /^\d{4}-\d{2}-\d{2}/.test(text)
        ? Date.parse(text.length === 10 ? `${text}T00:00` : text)
        : Number.NaN
      : today.setHours(Number(clock[1]), Number(clock[2]), 0, 0)
  // A time of day that is still to come was yesterday's.
  const pastMs = clock !== null && atMs > nowMs ? atMs - 86_400_000 : atMs
  if (Number.isNaN(pastMs) || pastMs > nowMs)
    throw badArgument.make({
      argument: `--${flag} ${text}`,
      expected: 'a duration (90m, 1h30m, 2d) or a time (14:05, 2026-01-31, 2026-01-31T14:05)',
    })
  return pastMs
}
