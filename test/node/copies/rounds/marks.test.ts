// The gaps in a volume's mark: the times around a restart of the daemon, at which no copy was taken of this disk.
import { deepEqual } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { rememberedTimes } from '../../../../node/copies/model/rollback.ts'
import { lastInstantBefore, type Mark, withInstant } from '../../../../node/copies/rounds/marks.ts'

const at = (second: number): string => timestamp(second * 1000)
const gap = (from: number, to: number) => ({ from: at(from), to: at(to) })
const markOf = (...seconds: readonly number[]): Mark => ({ key: 'k', round: 1, times: seconds.map(at) })

describe('copies / rounds / marks', () => {
  it('begins the gap of a restart at the last earlier instant, also if the clock was set back', () => {
    const gapsAfter = (mark: Mark, second: number) => withInstant(mark, 2, at(second), true).gaps
    deepEqual(gapsAfter(markOf(), 30), [gap(0, 30)])
    deepEqual(gapsAfter(markOf(10, 20), 30), [gap(20, 30)])
    deepEqual(gapsAfter(markOf(10, 20), 15), [gap(10, 15)])
    deepEqual(gapsAfter(markOf(10, 20), 20), [gap(10, 20)])
    deepEqual(gapsAfter(markOf(10, 20), 5), [])
  })

  it('forgets a gap only if an instant falls inside it', () => {
    const mark = { ...markOf(10, 20), gaps: [gap(10, 20)] }
    const left = [5, 10, 15, 20, 25].map((second) => withInstant(mark, 2, at(second), false).gaps?.length)
    deepEqual(left, [1, 1, 0, 1, 1])
  })

  it('knows a foreign instant by a gap, when its own instants of that time are forgotten', () => {
    const later = Array.from({ length: rememberedTimes }, (_, index) => 100 + index)
    const mark = { ...markOf(...later), gaps: [gap(10, 20)] }
    const before = [5, 10, 15, 20].map((second) => lastInstantBefore(mark, at(second)))
    deepEqual(before, [undefined, undefined, at(10), undefined])
  })
})
