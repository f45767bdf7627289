// A range that is kept shows every change at once, stays the same list without one, and takes no more than its bound.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { KeptRanges } from '../../../node/store/kept-ranges.ts'
import { keptRangesBytes } from '../../../node/store/limits.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'

const keys = [
  '/registry/core/pods/a/x',
  '/registry/core/pods/a/y',
  '/registry/core/pods/b/x',
  '/registry/core/podtemplates/a/x',
  '/registry/apps/sets/x',
  '/registry/odd',
  '/shoal/test/a/b',
]
const prefixes = [
  '',
  '/registry/',
  '/registry/core/',
  '/registry/core/pod',
  '/registry/core/pods/',
  '/registry/core/pods/a/',
  '/registry/core/pods/a/x',
  '/registry/apps/sets/',
  '/shoal/test/a/',
]

const write = (agreed: SingleAgreed, key: string, value: number | undefined) =>
  agreed.commit({
    conditions: [],
    writes: [
      value === undefined
        ? { kind: 'delete', key }
        : { kind: 'put', key, value: Uint8Array.of(value), terminating: false },
    ],
  })

describe('store / kept ranges', () => {
  it('are what reading anew gives, after any writes', () =>
    fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.constantFrom(...keys), fc.option(fc.nat(255), { nil: undefined, freq: 3 })), {
          maxLength: 30,
        }),
        async (writes) => {
          const agreed = new SingleAgreed(new ManualClock())
          for (const [key, value] of writes) {
            await write(agreed, key, value)
            for (const prefix of prefixes)
              deepEqual(agreed.store.range(prefix), agreed.store.range(prefix, { limit: 1_000 }))
          }
        },
      ),
      { seed: 1 },
    ))

  it('stay the same list while only other kinds change', async () => {
    const agreed = new SingleAgreed(new ManualClock())
    const read = () => agreed.store.range('/registry/apps/sets/').items
    const first = read()
    await write(agreed, '/registry/core/pods/a/x', 1)
    equal(read(), first)
    await write(agreed, '/registry/apps/sets/x', 1)
    notEqual(read(), first)
  })

  it('are forgotten if too many are asked for', () => {
    const ranges = new KeptRanges()
    const prefixOf = (number: number) => `/registry/core/pods/${String(number).padEnd(1_000, 'x')}/`
    const most = Math.floor(keptRangesBytes / 2_000)
    for (let number = 0; number <= most; number++) ranges.keep(prefixOf(number), [])
    deepEqual([ranges.get(prefixOf(0)), ranges.get(prefixOf(most))], [undefined, []])
  })
})
