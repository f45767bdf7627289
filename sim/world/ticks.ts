// When the engine of a simulated peer ticks: as in the daemon, when the engine itself wants it, and before input that
// comes after a longer sleep. It ticks the engine and decides nothing about the peer.
import type { BootMs } from '../../protocol/base/ids.ts'
import type { PeerEngine } from '../../protocol/engine/types.ts'
import type { MachineClock } from './clock.ts'

/** Input that comes so long after the last tick is preceded by one. */
const lateMs = 60
/** A shortage of processors comes and goes. */
const shortage = { everyMs: 4_000, forMs: 3_000 } as const

export class Ticks {
  readonly #engine: PeerEngine
  readonly #clock: MachineClock
  readonly #isShortOfProcessors: boolean
  #tickedMs: BootMs = 0
  #dueMs: BootMs = 0

  constructor(engine: PeerEngine, clock: MachineClock, isShortOfProcessors = false) {
    this.#engine = engine
    this.#clock = clock
    this.#isShortOfProcessors = isShortOfProcessors
  }

  get isDue(): boolean {
    return this.#clock.bootMs() >= this.#dueMs
  }

  tick(): void {
    this.#tickedMs = this.#clock.bootMs()
    this.#dueMs = Infinity
    this.#engine.tick(
      this.#tickedMs,
      this.#clock.clusterMs(),
      this.#isShortOfProcessors && this.#tickedMs % shortage.everyMs < shortage.forMs,
    )
  }

  /** The engine, which knows the time before it hears anybody. */
  awake(): PeerEngine {
    if (this.#clock.bootMs() - this.#tickedMs > lateMs) this.tick()
    return this.#engine
  }

  /** After everything that the engine wanted is done. */
  sleep(): void {
    const nowMs = this.#clock.bootMs()
    this.#dueMs = nowMs + this.#engine.sleep(nowMs)
  }
}
