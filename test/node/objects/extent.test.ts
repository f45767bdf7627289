// How deep and how large a value is, told without looking at more of it than the limits allow.
import { deepEqual, equal } from 'node:assert/strict'
import { excessOf, isDeeper } from '../../../node/objects/extent.ts'
import type { Json } from '../../../node/objects/json.ts'

const nested = (levels: number): Json => JSON.parse(`${'{"a":['.repeat(levels / 2)}1${']}'.repeat(levels / 2)}`)

describe('objects / extent', () => {
  it('counts levels, also of what nobody could walk through', () => {
    deepEqual(
      [isDeeper('text', 0), isDeeper({}, 0), isDeeper(nested(10), 10), isDeeper(nested(10), 9)],
      [false, true, false, true],
    )
    equal(isDeeper(nested(500_000), 1_000), true)
  })

  it('counts bytes and values each time they appear', () => {
    const shared = 'x'.repeat(1_000)
    const list: Json = Array.from({ length: 1_000 }, () => ({ text: shared }))
    deepEqual(
      [excessOf(list, 900_000, 10_000), excessOf(list, 1_100_000, 10_000), excessOf(list, 1_100_000, 2_000)],
      ['bytes', undefined, 'parts'],
    )
    equal(excessOf(nested(500_000), 1_000_000, 1_000), 'parts')
  })
})
