// The real clock. The boot-time clock is Linux's CLOCK_MONOTONIC as Node reads it, which stands still while a machine
// is suspended; /proc/uptime, which does not, corrects it whenever the two drift apart. To read that file takes an idle thread
// longer than most of what it does, so it is read when the wall clock has moved by other than the time that passed, as it has after a
// suspension, and now and then. The wall clock is looked at on every call: whoever saw it jump before the boot-time clock does would
// take the suspension for a clock that was set, and count it twice.
import { uptime } from 'node:os'
import type { Clock } from '../base/clock.ts'

/** Node runs a timer of more than 31 bits of milliseconds, 24.8 days, at once. */
const longestTimerMs = 2 ** 31 - 1

const readUptimeMs = (): number => uptime() * 1000

/** How often /proc/uptime is read whatever the two clocks say that cost nothing. */
const readMs = 30_000
/** The wall clock is also corrected a little all the time. */
const jumpMs = 50

/** The machine's clocks and timers. */
export function systemClock(): Clock {
  let offsetMs = readUptimeMs() - performance.now()
  let readAtMs = performance.now()
  let wallOffsetMs = Date.now() - readAtMs
  return {
    wallMs: () => Date.now(),
    jitter: Math.random,
    bootMs: () => {
      const nowMs = performance.now()
      const before = wallOffsetMs
      wallOffsetMs = Date.now() - nowMs
      if (Math.abs(wallOffsetMs - before) < jumpMs && nowMs - readAtMs < readMs) return nowMs + offsetMs
      readAtMs = nowMs
      const measured = readUptimeMs() - performance.now()
      // /proc/uptime counts in steps of 10 ms: only a real sleep moves the offset.
      if (measured > offsetMs + 100) offsetMs = measured
      return nowMs + offsetMs
    },
    after: (delayMs, run) => {
      let handle: NodeJS.Timeout
      const arm = (leftMs: number): void => {
        handle = leftMs <= longestTimerMs ? setTimeout(run, leftMs) : setTimeout(() => arm(leftMs - longestTimerMs), longestTimerMs)
      }
      arm(delayMs)
      return { cancel: () => clearTimeout(handle) }
    },
  }
}
