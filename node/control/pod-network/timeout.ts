// Limits how long the check waits, without leaving a timer that would delay the daemon's exit.
import type { Clock } from '../../base/clock.ts'

/** The result of `work`, or `late` after `timeoutMs`. The work goes on. */
export function withTimeout<T>(clock: Clock, timeoutMs: number, work: Promise<T>, late: T): Promise<T> {
  const timeout = Promise.withResolvers<T>()
  const timer = clock.after(timeoutMs, () => timeout.resolve(late))
  return Promise.race([work, timeout.promise]).finally(() => timer.cancel())
}
