// When the daemon's own watches hear of changes. To decode an object and to show it to every controller costs least if
// it is done for many at once. So if processors are short, the changes of a long stream gather. All watches wait
// together: none gets ahead of another.
import type { Clock, Timer } from '../../base/clock.ts'
import { currentTick, endOfTurn } from '../../platform/turn.ts'
import { streamBatches, watchGatherMs } from '../limits.ts'

interface Gathering {
  readonly over: PromiseWithResolvers<void>
  readonly timer: Timer
}

/** The pace of all watches within the process. */
export class InformerPace {
  readonly #clock: Clock
  readonly #areProcessorsShort: () => boolean
  #gathering: Gathering | undefined
  /** How many batches of changes have come without a pause between them. */
  #batches = 0
  #lastMs = Number.NEGATIVE_INFINITY
  #lastTick: number | undefined

  constructor(clock: Clock, areProcessorsShort: () => boolean) {
    this.#clock = clock
    this.#areProcessorsShort = areProcessorsShort
  }

  /** What a watch waits for before it hands a change on; undefined if it need not. */
  beforeChange(): Promise<void> | undefined {
    if (this.#gathering === undefined && this.#lastTick !== currentTick()) {
      this.#batches = this.#clock.bootMs() - this.#lastMs < watchGatherMs ? this.#batches + 1 : 1
      if (this.#batches > streamBatches && this.#areProcessorsShort()) this.#gather()
      else this.#letBatchPass()
    }
    return this.#gathering?.over.promise
  }

  /**
   * What a request of the daemon waits for before it gets its answer, so that its informers know as much as the answer
   * shows.
   */
  beforeAnswer(): Promise<void> | undefined {
    if (this.#gathering === undefined) return undefined
    this.#release()
    return endOfTurn()
  }

  #gather(): void {
    const over = Promise.withResolvers<void>()
    // It runs before the watches, and in their tick.
    void over.promise.then(() => this.#letBatchPass())
    this.#gathering = { over, timer: this.#clock.after(watchGatherMs, () => this.#release()) }
  }

  #release(): void {
    this.#gathering?.timer.cancel()
    this.#gathering?.over.resolve()
  }

  #letBatchPass(): void {
    this.#gathering = undefined
    this.#lastMs = this.#clock.bootMs()
    this.#lastTick = currentTick()
  }
}
