// The pace of work that can wait, such as a backup. It runs in short slices and rests after each. A request passes
// through several turns of the event loop, and in each it would wait for a slice if there were no rest. Timers that
// ring late show that processors are short; then it rests longer, up to a bound, so that it always comes to its end. It
// knows nothing of the work.
import { type Clock, delay } from '../../base/clock.ts'

export interface PaceOptions {
  /** How long a slice may last. Longer: sooner done; shorter: others wait less. 0 rests each time. */
  readonly workMs: number
  readonly restMs: number
  /** A rest lasts no longer than this, however late timers ring. */
  readonly restMostMs: number
}

/** A timer that rings so much too late was kept from it by others. */
const lateMs = 3

export class Pace {
  readonly #clock: Clock
  readonly #options: PaceOptions
  #sinceMs: number

  constructor(clock: Clock, options: PaceOptions) {
    this.#clock = clock
    this.#options = options
    this.#sinceMs = clock.bootMs()
  }

  /** To be awaited between two pieces of work: rests if the slice is over. */
  async rest(): Promise<void> {
    const { workMs, restMs, restMostMs } = this.#options
    const beganMs = this.#clock.bootMs()
    if (beganMs - this.#sinceMs < workMs) return
    for (let nowMs = beganMs, isLate = true; isLate && nowMs - beganMs < restMostMs;) {
      const dueMs = nowMs + restMs
      await delay(this.#clock, restMs)
      nowMs = this.#clock.bootMs()
      isLate = nowMs - dueMs >= lateMs
    }
    this.#sinceMs = this.#clock.bootMs()
  }
}
