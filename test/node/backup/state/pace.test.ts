// Work in slices: how long it works, how long it rests, and how much longer where timers ring late.
import { deepEqual, equal } from 'node:assert/strict'
import type { Clock } from '../../../../node/base/clock.ts'
import { Pace } from '../../../../node/backup/state/pace.ts'

/** A clock whose timers ring at once, each so much too late. */
class LateClock implements Clock {
  nowMs = 1_000
  readonly rests: number[] = []
  readonly #lateMs: (rest: number) => number

  constructor(lateMs: (rest: number) => number) {
    this.#lateMs = lateMs
  }

  wallMs = (): number => this.nowMs
  bootMs = (): number => this.nowMs

  after(delayMs: number, run: () => void) {
    this.nowMs += delayMs + this.#lateMs(this.rests.push(delayMs))
    queueMicrotask(run)
    return { cancel: () => undefined }
  }
}

describe('backup / pace', () => {
  const options = { workMs: 4, restMs: 10, restMostMs: 40 }

  it('works for a slice, and rests after it', async () => {
    const clock = new LateClock(() => 0)
    const pace = new Pace(clock, options)
    for (let piece = 0; piece < 9; piece++) {
      clock.nowMs += 2
      await pace.rest()
    }
    deepEqual(clock.rests, [10, 10, 10, 10])
  })

  it('rests until timers ring in time again', async () => {
    const clock = new LateClock((rest) => (rest < 3 ? 5 : 0))
    const pace = new Pace(clock, { ...options, workMs: 0 })
    await pace.rest()
    deepEqual(clock.rests, [10, 10, 10])
    await pace.rest()
    deepEqual(clock.rests, [10, 10, 10, 10])
  })

  it('goes on some time, however late they ring', async () => {
    const clock = new LateClock(() => 5)
    await new Pace(clock, { ...options, workMs: 0 }).rest()
    equal(clock.nowMs, 1_045)
  })
})
