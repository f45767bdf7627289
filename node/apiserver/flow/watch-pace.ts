// When watches write to their clients: all that have something, one after the other, at the end of the turn. What a
// watch has by then leaves as one packet, and a packet costs more than all else that is done for an event. So if
// processors are short, a watch that has just written lets the next events gather, and the longer the more the last
// round of packets has cost. It does not if its events are so far apart that the wait would save no packet.
import type { Clock } from '../../base/clock.ts'
import { atEndOfTurn } from '../../platform/turn.ts'
import { watchGatherLeastMs, watchGatherMs, watchRestFactor } from '../limits.ts'

/** A watch, as its pace sees it. */
export interface Paced {
  /** Until when it lets events gather, if processors are short. */
  restsUntilMs: number
  /** When the last round began in which it wrote all that it had. */
  wroteMs: number
  /** Writes what there is; returns the number of events, or 0 if more are waiting. Never throws. */
  write(): number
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
    const counts = watches.map((watch) => watch.write())
    const endMs = this.#clock.bootMs()
    const roundMs = endMs - startMs
    const restMs = Math.min(watchGatherMs, Math.max(watchGatherLeastMs, roundMs * watchRestFactor))
    // Events that come faster than they are written count as frequent too: requests need time between the rounds.
    const frequentMs = Math.max(watchGatherMs, roundMs)
    watches.forEach((watch, at) => {
      const events = counts[at] ?? 0
      if (events === 0) return
      const spacingMs = (startMs - watch.wroteMs) / events
      if (spacingMs < frequentMs) watch.restsUntilMs = endMs + restMs
      watch.wroteMs = startMs
    })
  }
}
