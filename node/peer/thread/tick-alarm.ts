// When the peer thread wakes to tick. To wake a thread costs more than the tick, and to move a timer wakes it as well,
// since Node lets the old one ring. So a timer stays that rings too early; then it is set anew for the time that is
// left.
import type { Clock, Timer } from '../../base/clock.ts'

export class TickAlarm {
  readonly #clock: Clock
  readonly #ring: () => void
  #dueMs = Number.POSITIVE_INFINITY
  #ringsMs = Number.POSITIVE_INFINITY
  #timer: Timer | undefined

  /** Calls `ring` when a tick is due. */
  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock
    this.#ring = ring
  }

  /** The next tick is wanted after so long, whatever was said before. */
  setTo(waitMs: number): void {
    this.#dueMs = this.#clock.bootMs() + waitMs
    if (this.#ringsMs > this.#dueMs) this.#set()
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#dueMs = Number.POSITIVE_INFINITY
    this.#ringsMs = Number.POSITIVE_INFINITY
  }

  #set(): void {
    this.#timer?.cancel()
    this.#ringsMs = this.#dueMs
    this.#timer = this.#clock.after(Math.max(0, this.#dueMs - this.#clock.bootMs()), () => {
      this.#ringsMs = Number.POSITIVE_INFINITY
      if (this.#dueMs === Number.POSITIVE_INFINITY) return
      // A timer may ring a moment early by the clock.
      if (this.#dueMs - this.#clock.bootMs() > earlyMs) return this.#set()
      this.#dueMs = Number.POSITIVE_INFINITY
      this.#ring()
    })
  }
}

const earlyMs = 1
