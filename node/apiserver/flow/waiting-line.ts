// Those who wait for a share. They take turns, one request each, so whoever has many waiting holds nobody up.
import type { Clock } from '../../base/clock.ts'
import { flowWaitMs, waitingOfEachNode } from '../limits.ts'
import type { Shares } from './shares.ts'

/** The line before one pool. */
export class WaitingLine {
  readonly #pool: Shares
  readonly #clock: Clock
  /** By whose they are; whose turn it is comes first. */
  readonly #waiting = new Map<string, Set<() => void>>()
  #length = 0

  constructor(pool: Shares, clock: Clock) {
    this.#pool = pool
    this.#clock = clock
  }

  /** How many requests wait. */
  get length(): number {
    return this.#length
  }

  /**
   * Resolves with true once a share was taken for `holder`; with false if it has too many waiting, or has waited too
   * long.
   */
  wait(holder: string): Promise<boolean> {
    const own = this.#waiting.get(holder) ?? new Set()
    if (own.size >= waitingOfEachNode) return Promise.resolve(false)
    this.#waiting.set(holder, own)
    return new Promise((resolve) => {
      const leave = (hasRoom: boolean): void => {
        timer.cancel()
        own.delete(begin)
        this.#length--
        if (own.size === 0) this.#waiting.delete(holder)
        resolve(hasRoom)
      }
      const begin = (): void => leave(true)
      const timer = this.#clock.after(flowWaitMs, () => leave(false))
      own.add(begin)
      this.#length++
    })
  }

  /** A share was given back. */
  advance(): void {
    for (const [holder, own] of this.#waiting) {
      if (this.#pool.take(holder)) {
        this.#waiting.delete(holder)
        this.#waiting.set(holder, own)
        const [begin] = own
        begin?.()
      } else if (!this.#pool.has(holder)) return
    }
  }
}
