// How often watches write to their clients. What a watch writes in one tick leaves as one packet, and a packet costs more than all else
// that is done for an event. So if processors are short, a watch that has just written lets the next events gather.
import { type Clock, delay } from '../../base/clock.ts'
import { currentTick } from '../../platform/turn.ts'
import type { Sink } from '../exchange.ts'
import { watchGatherMs } from '../limits.ts'

/** The pace of all watches over HTTP. */
export class WatchPace {
  readonly #clock: Clock
  readonly #areProcessorsShort: () => boolean
  /** One timer for all who wait. */
  #gathering: Promise<void> | undefined

  constructor(clock: Clock, areProcessorsShort: () => boolean) {
    this.#clock = clock
    this.#areProcessorsShort = areProcessorsShort
  }

  /** The sink of one watch, at this pace. Neither an event after a quiet moment waits, nor one that was waiting behind the last. */
  paced(sink: Sink): Sink {
    let lastMs = Number.NEGATIVE_INFINITY
    let lastTick: number | undefined
    return {
      write: async (bytes) => {
        const leftMs = lastMs + watchGatherMs - this.#clock.bootMs()
        if (leftMs > 0 && this.#areProcessorsShort() && lastTick !== currentTick()) await this.#gather(leftMs)
        const isOpen = await sink.write(bytes)
        lastMs = this.#clock.bootMs()
        lastTick = currentTick()
        return isOpen
      },
      end: () => sink.end(),
    }
  }

  #gather(forMs: number): Promise<void> {
    this.#gathering ??= delay(this.#clock, forMs).then(() => {
      this.#gathering = undefined
    })
    return this.#gathering
  }
}
