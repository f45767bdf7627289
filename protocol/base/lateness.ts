// How late others have been here lately. Who decides by silence waits so many times longer than usual: on a machine
// that is short of processor time everybody is late, and nobody is better replaced for it. The longest delay counts,
// and is forgotten step by step, so that a quick cluster soon is as quick as ever. It judges nobody, and time comes
// with each call.
import { assert } from './assert.ts'
import type { BootMs } from './ids.ts'

/**
 * Silence lasts at most so many times longer than usual before it means something: an end that is silent must be found
 * at last.
 */
export const lateMostTimes = 4

/**
 * The factor falls by one in this time. Shorter: the next long delay comes as a surprise; longer: what ends silently
 * after a busy time is found late.
 */
export const lateEaseMs = 7000

/** The longest delay of late, as a factor. */
export class Lateness {
  readonly #usualMs: number
  readonly #mostTimes: number
  #times = 1
  #notedMs: BootMs = 0

  /** Delays up to `usualMs` are nothing special. */
  constructor(usualMs: number, mostTimes = lateMostTimes) {
    assert(usualMs > 0, 'answers take time')
    this.#usualMs = usualMs
    this.#mostTimes = mostTimes
  }

  /** Somebody who lives was heard only after so long. */
  note(delayMs: number, nowMs: BootMs): void {
    const times = Math.min(this.#mostTimes, delayMs / this.#usualMs)
    if (times <= this.times(nowMs)) return
    this.#times = times
    this.#notedMs = nowMs
  }

  /** How many times longer than usual to wait: from 1 to the most that it was made with. */
  times(nowMs: BootMs): number {
    return Math.max(1, this.#times - (nowMs - this.#notedMs) / lateEaseMs)
  }
}
