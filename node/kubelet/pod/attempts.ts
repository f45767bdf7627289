// What the last attempts at the steps of one Pod met, and when each may be tried again. A step is the start of a
// container, by its name, or what all of them wait for: the sandbox, under the empty name.
import { retryWaitMs } from '../../base/back-off.ts'
import type { Clock } from '../../base/clock.ts'
import { syncBackOffFirstMs, syncBackOffMostMs } from '../limits.ts'
import type { Waiting } from '../view.ts'
import type { PodPlan } from './plan.ts'

/** The step that makes the sandbox. */
export const sandboxStep = ''

export class Attempts {
  readonly #clock: Clock
  readonly #waiting = new Map<string, Waiting>()
  readonly #retryAtMs = new Map<string, number>()
  readonly #failures = new Map<string, number>()
  /** Something was mended during this pass: an attempt that is under way may fail for what is over already. */
  #isMended = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** By step: why it is not done. */
  get waiting(): ReadonlyMap<string, Waiting> {
    return this.#waiting
  }

  /** Whether it is too early to try the step again. */
  isHeldBack(step: string): boolean {
    return (this.#retryAtMs.get(step) ?? 0) > this.#clock.bootMs()
  }

  succeeded(step: string): void {
    this.#failures.delete(step)
    this.#retryAtMs.delete(step)
    this.#waiting.delete(step)
  }

  /** The step failed. Without `retryAtMs` (boot clock) the wait grows with each failure. */
  failed(step: string, waiting: Waiting, retryAtMs: number | undefined): void {
    const count = (this.#failures.get(step) ?? 0) + 1
    this.#failures.set(step, count)
    const waitMs = retryWaitMs(this.#clock, { firstMs: syncBackOffFirstMs, maxMs: syncBackOffMostMs }, count)
    this.postponed(step, waiting, retryAtMs ?? this.#clock.bootMs() + waitMs)
  }

  /** The step was not tried, for want of something else. Answers whether that is news. */
  postponed(step: string, waiting: Waiting, retryAtMs: number): boolean {
    const isNew = this.#waiting.get(step)?.message !== waiting.message
    this.#waiting.set(step, waiting)
    if (!this.#isMended) this.#retryAtMs.set(step, retryAtMs)
    return isNew
  }

  /** What failed may have been mended: nothing waits out its time. */
  retryNow(): void {
    this.#retryAtMs.clear()
    this.#isMended = true
  }

  /** A pass begins, whose attempts meet all that was mended before. */
  beginPass(): void {
    this.#isMended = false
  }

  /**
   * When steps of this plan are tried again. What is planned no more, as in a Pod that has ended, is not waited for.
   */
  retriesOf({ actions }: PodPlan): readonly number[] {
    const planned = new Set(
      actions.map((action) =>
        action.kind === 'startContainer'
          ? action.target.container.name
          : action.kind === 'createSandbox'
            ? sandboxStep
            : undefined,
      ),
    )
    for (const step of this.#retryAtMs.keys()) if (!planned.has(step)) this.#retryAtMs.delete(step)
    return [...this.#retryAtMs.values()]
  }
}
