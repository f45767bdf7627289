// What `bench soak` takes for growth, and what not.
import { equal } from 'node:assert/strict'
import { missed } from '../../figures.ts'
import { activityFigures, growthFigures, type Reading, type Sample } from './growth.ts'

/** Three samples to a third. Each value is both a reading and a number of successes. */
const samplesOf = (values: readonly number[], rule: Partial<Reading> = {}): readonly Sample[] =>
  values.map((value, index) => ({
    third: Math.floor(index / 3) + 1,
    tallies: { backups: { done: value, failed: 1 } },
    readings: value === 0 ? [] : [{ name: 'things', value, unit: '', ...rule }],
  }))

const grows = (values: readonly number[], rule?: Partial<Reading>): boolean =>
  growthFigures(samplesOf(values, rule), true).some(missed)

describe('bench / soak / growth', () => {
  it('finds one thing that stays, also of a new kind, and ignores those that pass', () => {
    equal(grows([5, 5, 5, 5, 5, 5, 6, 6, 6]), true)
    equal(grows([0, 0, 0, 0, 0, 0, 1, 1, 1]), true)
    equal(grows([1, 3, 5, 5, 4, 5, 9, 5, 6]), false)
  })

  it('compares the medians of a size', () => {
    equal(grows([1, 2, 3, 4, 5, 6, 7, 8, 9], { noise: 2 }), true)
    equal(grows([1, 2, 3, 5, 5, 5, 6, 30, 5], { noise: 2 }), false)
  })

  it('lets a quantity grow to its limit, and at no time beyond', () => {
    equal(grows([1, 2, 3, 4, 5, 6, 7, 8, 9], { limit: 9 }), false)
    equal(grows([10, 1, 1, 1, 1, 1, 1, 1, 1], { limit: 9 }), true)
  })

  it('compares each reading with the limit of its own rest', () => {
    const exceeds = (limits: readonly number[]): boolean => {
      const samples = limits.flatMap((limit, index) => samplesOf([57 - index], { limit }))
      return growthFigures(samples, true).some(missed)
    }
    equal(exceeds([57, 56]), false)
    equal(exceeds([56, 57]), true)
  })

  it('does not pass a run that lacks its last third', () => {
    equal(grows([5, 5, 5, 5, 5, 5]), true)
  })

  it('demands each activity of each third', () => {
    const samples = samplesOf([9, 9, 9, 1, 0, 1, 9, 9, 9])
    equal(activityFigures(samples, 'backups', 2).some(missed), false)
    equal(activityFigures(samples, 'backups', 3).some(missed), true)
  })
})
