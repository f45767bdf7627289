// Which requests begin together. The code of one request is more than a processor's caches hold, so those that take each step side by side
// cost less, and they share their messages to other peers as well. Who may go first is the business of flow-control.ts.
import { type Clock, delay } from '../../base/clock.ts'
import { endOfTurn } from '../../platform/turn.ts'
import { acceptedFirstMost, cohortWaitMs } from '../limits.ts'

/** The gate that all requests over HTTP pass before they are served. */
export class Cohorts {
  readonly #clock: Clock
  readonly #areProcessorsShort: () => boolean
  #gathering: Promise<void> | undefined
  /** Of the cohort that gathers, or else of the last. */
  #size = 0
  #hasAccepted = false

  constructor(clock: Clock, areProcessorsShort: () => boolean) {
    this.#clock = clock
    this.#areProcessorsShort = areProcessorsShort
  }

  /** Resolves when a request that has just arrived may begin: at the end of the turn, or a moment later if that saves scarce processor time. */
  join(): Promise<void> {
    if (this.#gathering === undefined) {
      // One client alone would wait for nobody.
      this.#gathering = this.#gather(this.#size > 1 && this.#areProcessorsShort())
      this.#size = 0
    }
    this.#size++
    return this.#gathering
  }

  /** The server has accepted a connection, so more may be waiting. */
  accepted(): void {
    this.#hasAccepted = true
  }

  async #gather(waits: boolean): Promise<void> {
    if (waits) await delay(this.#clock, cohortWaitMs)
    await endOfTurn()
    // Node accepts one connection in a turn, and crowds make turns long. So they wait for some short turns.
    for (let turns = 0; this.#hasAcceptedSinceAsked() && this.#size > 1 && turns < acceptedFirstMost; turns++) await endOfTurn()
    this.#gathering = undefined
  }

  #hasAcceptedSinceAsked(): boolean {
    const hasAccepted = this.#hasAccepted
    this.#hasAccepted = false
    return hasAccepted
  }
}
