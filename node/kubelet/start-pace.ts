// How many sandboxes and containers of Pods are started at the same time: as many as the machine starts without delay.
// Each takes processor time for its network, its shim and its namespaces, and on a busy machine more at a time only
// make all of them, and the daemon, late. Containers come first: of many Pods, the first ones are soon ready, instead
// of all at the end.
import type { Clock } from '../base/clock.ts'
import { containerHoldsMs, fewestStarts, quickStartMs, slowStartMs, startsPerProcessor } from './limits.ts'
import { Slots } from '../base/slots.ts'

/** The number after one that took so long: half of it when that was slow, one more when it was quick. */
export function nextStarts(starts: number, tookMs: number, processors: number): number {
  if (tookMs >= slowStartMs) return Math.max(fewestStarts, Math.floor(starts / 2))
  return tookMs < quickStartMs ? Math.min(Math.max(fewestStarts, processors * startsPerProcessor), starts + 1) : starts
}

export class StartPace {
  readonly #clock: Clock
  readonly #processors: number
  readonly #slots: Slots

  constructor(clock: Clock, processors: number) {
    this.#clock = clock
    this.#processors = processors
    this.#slots = new Slots(processors * startsPerProcessor)
  }

  /** Whether sandboxes or containers wait for their turn. */
  get isCrowded(): boolean {
    return this.#slots.isCrowded
  }

  /** Makes a sandbox in its turn. */
  sandbox<T>(start: () => Promise<T>): Promise<T> {
    return this.#slots.run(() => this.#judged(start))
  }

  /** Starts a container in its turn. What it mounts may hang: then others go on. */
  container<T>(start: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      void this.#slots.run(
        () =>
          new Promise<void>((free) => {
            const holds = this.#clock.after(containerHoldsMs, free)
            this.#judged(start)
              .then(resolve, reject)
              .finally(() => {
                holds.cancel()
                free()
              })
          }),
        true,
      )
    })
  }

  /** Judges the pace by how long it took. One that failed tells nothing about the machine. */
  async #judged<T>(start: () => Promise<T>): Promise<T> {
    const beganMs = this.#clock.bootMs()
    const answer = await start()
    this.#slots.resize(nextStarts(this.#slots.slots, this.#clock.bootMs() - beganMs, this.#processors))
    return answer
  }
}
