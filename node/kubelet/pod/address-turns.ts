// Gives returning Pods, such as those of a rebooted machine, the addresses that they had. A runtime cannot pass a
// wanted address to the address manager, which can only be told which one to give next. So while a Pod waits for its
// address, all sandboxes take turns until they have theirs, and do the rest of their start in parallel.
import { type Clock, delay, withTimeout } from '../../base/clock.ts'
import { Slots } from '../../base/slots.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import type { StartPace } from '../start-pace.ts'
import type { KubeletDeps } from '../types.ts'
import { type PodView, specOf } from '../view.ts'

/** After this time without an address a sandbox no longer holds up others, and may take the address of one. */
export const addressTurnMs = 30_000
const pollMs = 5

/** What the turns need of the kubelet. */
export interface AddressTurnsDeps extends Pick<KubeletDeps, 'nextAddresses' | 'preferAddress'> {
  readonly clock: Clock
  readonly pace: Pick<StartPace, 'sandbox'>
  readonly workers: () => Iterable<{ readonly pod: Pod; readonly view: Pick<PodView, 'addresses'> | undefined }>
}

/** Starts the sandboxes of Pods in the Pod network. */
export class AddressTurns {
  readonly #deps: AddressTurnsDeps
  readonly #turn = new Slots(1)
  /** Starts under way that take whichever address is next. */
  readonly #unguided = new Set<Promise<unknown>>()

  constructor(deps: AddressTurnsDeps) {
    this.#deps = deps
  }

  /** Makes a sandbox. It gets the `wanted` addresses if they are free, and none for which another Pod waits. */
  sandbox<T>(start: () => Promise<T>, wanted: readonly string[]): Promise<T> {
    return new Promise((resolve, reject) => {
      void this.#turn.run(() => {
        const turn = Promise.withResolvers<void>()
        this.#deps.pace
          .sandbox(() => this.#start(start, wanted, turn.resolve))
          .then(resolve, reject)
          .finally(turn.resolve)
        return turn.promise
      })
    })
  }

  async #start<T>(start: () => Promise<T>, wanted: readonly string[], endTurn: () => void): Promise<T> {
    if (wanted.length === 0 && this.#awaited().length === 0) {
      const started = start()
      this.#unguided.add(started)
      endTurn()
      return started.finally(() => this.#unguided.delete(started))
    }
    await withTimeout(this.#deps.clock, addressTurnMs, Promise.allSettled(this.#unguided), [])
    // One that hangs is waited for only once.
    this.#unguided.clear()
    const next = this.#deps.nextAddresses?.(wanted, this.#awaited())
    for (const address of next?.addresses ?? wanted) this.#deps.preferAddress?.(address)
    let hasEnded = false
    void this.#until(() => hasEnded || next?.areGiven() === true).then(endTurn)
    return start().finally(() => {
      hasEnded = true
    })
  }

  /** The addresses of Pods that are not known to have a sandbox, and will get one. */
  #awaited(): readonly string[] {
    return [...this.#deps.workers()]
      .filter(({ view }) => view === undefined || view.addresses.length === 0)
      .filter(({ pod }) => !isPodTerminal(pod) && specOf(pod).hostNetwork !== true)
      .flatMap(({ pod }) => pod.status?.podIPs?.map(({ ip }) => ip) ?? [])
  }

  async #until(isDone: () => boolean): Promise<void> {
    const { clock } = this.#deps
    const endMs = clock.bootMs() + addressTurnMs
    while (!isDone() && clock.bootMs() < endMs) await delay(clock, pollMs)
  }
}
