// Changes that gather before something is computed anew from all objects of a kind. That costs more the more objects
// there are, so the wait grows with them: however fast they change, the computation takes only a share of the thread.
// It knows nothing of the computation.
import type { Clock, Timer } from './clock.ts'

/** About five times what an Ingress or a route costs. */
const msPerObject = 0.25
const mostMs = 1_000
/** With fewer objects nothing waits. */
const fewObjects = 20

/** See the head of this file. */
export class Gathering {
  readonly #clock: Pick<Clock, 'after'>
  readonly #count: () => number
  readonly #run: () => void
  #timer: Timer | undefined

  /** `count` says how many objects `run` would look at. */
  constructor(clock: Pick<Clock, 'after'>, count: () => number, run: () => void) {
    this.#clock = clock
    this.#count = count
    this.#run = run
  }

  /** Later changes do not put the run off. */
  readonly changed = (): void => {
    if (this.#timer !== undefined) return
    const count = this.#count()
    if (count < fewObjects) return this.#run()
    this.#timer = this.#clock.after(Math.min(mostMs, count * msPerObject), () => {
      this.#timer = undefined
      this.#run()
    })
  }

  /** Calls off the run that is due. */
  readonly cancel = (): void => {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
