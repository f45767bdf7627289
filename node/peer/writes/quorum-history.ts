// Remembers when this peer last had a quorum, so that its answers can say how old they are.
import type { QuorumLoss } from '../../base/agreed-state.ts'
import type { Clock } from '../../base/clock.ts'

/** Begins without a quorum, as a daemon does. */
export class QuorumHistory {
  readonly #clock: Pick<Clock, 'bootMs'>
  #lostAtMs: number | undefined
  /** Long before the loss was noticed, if the machine has slept in between. */
  #heardAtMs: number | undefined

  constructor(clock: Pick<Clock, 'bootMs'>) {
    this.#clock = clock
    this.#lostAtMs = clock.bootMs()
  }

  /** Is called with every status of the engine. */
  record(hasQuorum: boolean): void {
    const nowMs = this.#clock.bootMs()
    if (!hasQuorum) {
      this.#lostAtMs ??= nowMs
    } else {
      this.#lostAtMs = undefined
      this.#heardAtMs = nowMs
    }
  }

  /** Undefined while there is a quorum. */
  loss(): QuorumLoss | undefined {
    if (this.#lostAtMs === undefined) return undefined
    const nowMs = this.#clock.bootMs()
    const lastContactAgoMs = this.#heardAtMs === undefined ? undefined : nowMs - this.#heardAtMs
    return { forMs: nowMs - this.#lostAtMs, lastContactAgoMs }
  }
}
