// When watches write to their clients: all that have something, one after the other, at the end of the turn. What a
// watch has by then leaves as one packet, and a packet costs more than all else that is done for an event. So if
// processors are short, a watch that has just written lets the next events gather, and the longer the more the last
// round of packets has cost.
import type { Clock } from '../../base/clock.ts'
import { atEndOfTurn } from '../../platform/turn.ts'
import { watchGatherLeastMs, watchGatherMs, watchRestFactor } from '../limits.ts'

/** A watch, as its pace sees it. */
export interface Paced {
  /** Until when it lets events gather, if processors are short. */
  restsUntilMs: number
  /** Writes what there is; answers whether that was something, and all. Never throws. */
  write(): boolean
}

/** The pace of all watches over HTTP. */
export class WatchPace {
  readonly #clock: Clock
  readonly #areProcessorsShort: () => boolean
  #due: Paced[] = []
  /** They share one timer. */
  readonly #resting: Paced[] = []

  constructor(clock: Clock, areProcessorsShort: () => boolean) {
    this.#clock = clock
    this.#areProcessorsShort = areProcessorsShort
  }

  /**
   * The watch may have something to write. Neither an event after a quiet moment waits, nor a watch that has something
   * to catch up on.
   */
  wake(watch: Paced): void {
    if (this.#due.push(watch) === 1) atEndOfTurn(this.#round)
  }

  readonly #round = (): void => {
    const due = this.#due
    this.#due = []
    const nowMs = this.#clock.bootMs()
    const isShort = this.#areProcessorsShort()
    const ready: Paced[] = []
    for (const watch of due) {
      if (isShort && watch.restsUntilMs > nowMs) this.#letRest(watch, nowMs)
      else ready.push(watch)
    }
    this.#write(ready)
  }

  #letRest(watch: Paced, nowMs: number): void {
    if (this.#resting.push(watch) === 1)
      this.#clock.after(watch.restsUntilMs - nowMs, () => this.#write(this.#resting.splice(0)))
  }

  #write(watches: readonly Paced[]): void {
    const startMs = this.#clock.bootMs()
    const written = watches.filter((watch) => watch.write())
    const endMs = this.#clock.bootMs()
    const restMs = Math.min(watchGatherMs, Math.max(watchGatherLeastMs, (endMs - startMs) * watchRestFactor))
    for (const watch of written) watch.restsUntilMs = endMs + restMs
  }
}
