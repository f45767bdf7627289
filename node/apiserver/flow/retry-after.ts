// How long a refused client is told to wait. Those that were refused before it will come back, so they count as a
// queue beside the requests that wait here: the longer both are, the later it is asked to return.
import type { Clock } from '../../base/clock.ts'
import type { ApiError } from '../../client/errors.ts'
import { retriesPerSecond, retryAfterMaxSeconds } from '../limits.ts'
import { tooManyRequests } from '../status.ts'

/** The refusals of one limit. */
export class RetryAfter {
  readonly #clock: Clock
  /** When all that were refused so far have had their turn. */
  #drainedAtMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Counts a refusal, and returns its 429. `waiting`: the requests that wait in the server for the same limit. */
  refusal(waiting = 0): ApiError {
    const nowMs = this.#clock.bootMs()
    const backlogMs = Math.max(0, this.#drainedAtMs - nowMs)
    this.#drainedAtMs = nowMs + Math.min(backlogMs + 1_000 / retriesPerSecond, retryAfterMaxSeconds * 1_000)
    const seconds = 1 + Math.floor(backlogMs / 1_000 + waiting / retriesPerSecond)
    return tooManyRequests(undefined, Math.min(seconds, retryAfterMaxSeconds))
  }
}
