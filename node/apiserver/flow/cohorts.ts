// Which requests begin together. The code of one request is more than a processor's caches hold, so those that take
// each step side by side cost less, and they share their messages to other peers as well. Who may go first is the
// business of flow-control.ts.
import type { Clock } from '../../base/clock.ts'
import { endOfTurn } from '../../platform/turn.ts'
import { acceptedFirstMost, cohortWaitMs } from '../limits.ts'

/** The gate that all requests over HTTP pass before they are served. */
export class Cohorts {
  readonly #clock: Clock
  readonly #areProcessorsShort: () => boolean
  readonly #underWay: () => number
  #gathering: Promise<void> | undefined
  /** Of the cohort that gathers, or else of the last. */
  #size = 0
  /** How many requests were there when the last cohort began, its own among them. */
  #crowd = 0
  #endWait: (() => void) | undefined
  #hasAccepted = false

  /**
   * `underWay` counts the requests that are being served, without watches. If it is not given, every wait takes its
   * whole time.
   */
  constructor(clock: Clock, areProcessorsShort: () => boolean, underWay = (): number => Number.POSITIVE_INFINITY) {
    this.#underWay = underWay
    this.#clock = clock
    this.#areProcessorsShort = areProcessorsShort
  }

  /**
   * Resolves when a request that has just arrived may begin: at the end of the turn, or a moment later if that saves
   * scarce processor time.
   */
  join(): Promise<void> {
    if (this.#gathering === undefined) {
      // One client alone would wait for nobody.
      this.#gathering = this.#gather(this.#size > 1 && this.#areProcessorsShort())
      this.#size = 0
    }
    // Most clients ask again when they have their answer. Once all have, the wait would only leave processors idle.
    if (++this.#size >= this.#crowd) this.#endWait?.()
    return this.#gathering
  }

  /** The server has accepted a connection, so more may be waiting. */
  accepted(): void {
    this.#hasAccepted = true
  }

  async #gather(waits: boolean): Promise<void> {
    if (waits) await this.#wait()
    await endOfTurn()
    // Node accepts one connection in a turn, and crowds make turns long. So they wait for some short turns.
    for (let turns = 0; this.#hasAcceptedSinceAsked() && this.#size > 1 && turns < acceptedFirstMost; turns++)
      await endOfTurn()
    this.#crowd = this.#size + this.#underWay()
    this.#gathering = undefined
  }

  async #wait(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = this.#clock.after(cohortWaitMs, resolve)
    this.#endWait = resolve
    await promise
    this.#endWait = undefined
    timer.cancel()
  }

  #hasAcceptedSinceAsked(): boolean {
    const hasAccepted = this.#hasAccepted
    this.#hasAccepted = false
    return hasAccepted
  }
}
