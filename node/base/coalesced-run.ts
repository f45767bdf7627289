// One task that keeps something in force while its inputs change: changes that come while it runs are taken together in one
// further run, and a run that failed is tried again later. Never two runs at a time. A caller that may go on only when
// its change is in force asks `whenDone`. It knows neither the task nor its inputs; where keys are looked at one by one, the work
// queue is the right thing.
import { BackOff, shortBackOff } from './back-off.ts'
import type { Clock, Timer } from './clock.ts'
import { reportIfUnexpected } from './exceptions.ts'

export interface CoalescedRunDeps {
  readonly clock: Clock
  /** Brings everything up to date. A rejection means: again, after the delay. */
  readonly run: () => Promise<void>
  /** Told of each failure, once. */
  readonly failed: (error: unknown) => void
}

/** A caller that waits for the run that takes in its change. */
interface Waiter {
  readonly change: number
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** See the head of this file. */
export class CoalescedRun {
  readonly #deps: CoalescedRunDeps
  readonly #backOff: BackOff
  /** Counts changes. */
  #changes = 0
  /** The last change that a run took in, and what that run failed by. */
  #last: { readonly change: number; readonly failure?: { readonly error: unknown } } = { change: 0 }
  #waiters: readonly Waiter[] = []
  #running: Promise<void> | undefined
  #retry: Timer | undefined
  #stopped = false

  /** A run that failed is tried again after a back-off that begins at `retryDelayMs`, or with the next change. */
  constructor(deps: CoalescedRunDeps, retryDelayMs: number) {
    this.#deps = deps
    this.#backOff = new BackOff(deps.clock, shortBackOff(retryDelayMs))
  }

  /** Something changed since the last run began. */
  changed(): void {
    this.#changes++
    if (this.#stopped) return
    this.#running ??= this.#untilUnchanged()
  }

  /**
   * Resolves when a run that began after the latest change has succeeded, and rejects with what that run fails by: it is tried again, and
   * may be asked for again. Rejects, too, when this is stopped before.
   */
  whenDone(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters = [...this.#waiters, { change: this.#changes, resolve, reject }]
      if (this.#running === undefined) this.#answer()
    })
  }

  /** Resolves when nothing runs, also when the last run failed. */
  async whenIdle(): Promise<void> {
    await this.#running
  }

  /** No run begins any more; resolves when the one in progress has ended. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#retry?.cancel()
    await this.#running
    this.#answer()
  }

  #answer(): void {
    const waiters = this.#waiters
    const { change, failure } = this.#last
    this.#waiters = waiters.filter((waiter) => waiter.change > change && !this.#stopped)
    for (const waiter of waiters) {
      if (waiter.change > change) {
        if (this.#stopped) waiter.reject(new DOMException('stopped before the change was in force', 'AbortError'))
      } else if (failure === undefined) waiter.resolve()
      else waiter.reject(failure.error)
    }
  }

  async #untilUnchanged(): Promise<void> {
    // A whole burst of events belongs to one turn of the loop: let the rest of it arrive.
    await Promise.resolve()
    while (this.#changes > this.#last.change && !this.#stopped) {
      const change = this.#changes
      this.#retry?.cancel()
      try {
        await this.#deps.run()
        this.#last = { change }
        this.#backOff.reset()
        this.#answer()
      } catch (error) {
        this.#last = { change, failure: { error } }
        this.#deps.failed(error)
        // After the owner, whose log message names the task better.
        reportIfUnexpected({ loop: 'background task' }, error)
        if (!this.#stopped) this.#retry = this.#deps.clock.after(this.#backOff.nextMs(error), () => this.changed())
        this.#answer()
        break
      }
    }
    // In the turn of the last look at the mark: a change that comes a moment later must find that nothing runs.
    this.#running = undefined
  }
}
