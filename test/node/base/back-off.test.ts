// Waits double up to their bound, jitter spreads them, and none is shorter than a server has asked.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { tooManyRequests } from '../../../node/apiserver/status.ts'
import { BackOff, retryAfterOf, retryWaitMs } from '../../../node/base/back-off.ts'
import { ClusterClock } from '../../../node/base/cluster-clock.ts'
import { systemClock } from '../../../node/platform/clock.ts'

const limits = { firstMs: 300, maxMs: 1_500 }
const jitters = [0, 0.5, 0.999].map((value) => ({ jitter: () => value }))

describe('base / back-off', () => {
  it('doubles up to its bound, and starts anew after a success', () => {
    const backOff = new BackOff({}, limits)
    deepEqual(
      Array.from({ length: 5 }, () => backOff.nextMs()),
      [300, 600, 1_200, 1_500, 1_500],
    )
    backOff.reset()
    equal(backOff.nextMs(), 300)
  })

  it('spreads waits below the bound, and above what a server has asked for', () => {
    deepEqual(
      jitters.map((clock) => retryWaitMs(clock, limits, 10_000)),
      [1_500, 1_250, 1_001],
    )
    deepEqual(
      jitters.map((clock) => retryWaitMs(clock, limits, 1, tooManyRequests('busy', 4))),
      [4_000, 4_667, 5_332],
    )
  })

  it('cuts a Retry-After of a day to a minute, and ignores what is no time', () => {
    const refusals = [86_400, -1, Number.NaN].map((seconds) => tooManyRequests('busy', seconds))
    deepEqual([...refusals, new Error('other'), undefined].map(retryAfterOf), [60_000, 0, 0, 0, 0])
  })

  it('has jitter under the clock of a daemon', () => {
    const clock = new ClusterClock(systemClock())
    ok(new Set(Array.from({ length: 20 }, () => retryWaitMs(clock, limits, 3))).size > 1)
  })
})
