// The order in which nodes are looked at: none is left out, whatever their number.
import { deepEqual } from 'node:assert/strict'
import { shuffled } from '../../../node/scheduler/sample.ts'
import { seededRandom } from '../../../protocol/base/random.ts'

describe('scheduler / sample', () => {
  it('gives every item once', () => {
    const random = seededRandom(5)
    for (const length of [1, 2, 3, 101, 210, 256, 1_000]) {
      const items = Array.from({ length }, (_, number) => number)
      deepEqual(
        [...shuffled(items, random)].sort((a, b) => a - b),
        items,
      )
    }
  })
})
