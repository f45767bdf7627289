// The grammars of durations: what each accepts, with its value, and what it refuses.
import { deepEqual, equal, throws } from 'node:assert/strict'
import {
  durationMs,
  goDurationMs,
  goDurationNs,
  inSingleUnit,
  secondsOrDurationMs,
} from '../../../node/base/durations.ts'
import { badArgument } from '../../../node/cli/errors.ts'
import { secondsFlag } from '../../../node/cli/verb.ts'

const minute = 60_000
const day = 1_440 * minute

const inBothGrammars = {
  '0': 0,
  '0s': 0,
  '0010s': 10_000,
  '2592000s': 30 * day,
  '9999m': 9_999 * minute,
  '1h30m': 90 * minute,
  '30m1h': 90 * minute,
  '1m1m': 2 * minute,
  '1.1h': 66 * minute,
  '.5s': 500,
  '5.s': 5_000,
  '1m5ms': 60_005,
  '1500us': 1.5,
  '1000\u00b5s': 1,
  '1000\u03bcs': 1,
  '1000000ns': 1,
}
const withLongUnits = { '30d': 30 * day, '1w': 7 * day, '1w2d': 9 * day, '1.5d': 1.5 * day }
const withSigns = { '-1.5s': -1_500, '+1m': minute, '-0': 0 }
const inNeither = ['', ' ', 's', '.s', '1h30', '1 h', ' 1h', '1h\n', '1H', '1y', '1..5s', '1e3s', '1h-5m', '--1s', '-']

describe('base / durations', () => {
  it('reads what users type', () => {
    for (const parse of [durationMs, secondsOrDurationMs]) {
      for (const [text, ms] of Object.entries({ ...inBothGrammars, ...withLongUnits })) equal(parse(text), ms, text)
      for (const text of [...inNeither, '-1s', '+1s', '-1', 'Infinity']) equal(parse(text), undefined, text)
    }
  })

  it('takes a number without a unit only where that means seconds', () => {
    deepEqual(['7', '1.5', '1e3'].map(secondsOrDurationMs), [7_000, 1_500, 1_000_000])
    deepEqual([durationMs('7'), goDurationMs('7')], [undefined, undefined])
  })

  it("reads Go's grammar to the nanosecond, with signs and without days", () => {
    for (const [text, ms] of Object.entries({ ...inBothGrammars, ...withSigns })) equal(goDurationMs(text), ms, text)
    for (const text of [...inNeither, ...Object.keys(withLongUnits)]) equal(goDurationMs(text), undefined, text)
    equal(goDurationNs('2562047h47m16.854775807s'), 2n ** 63n - 1n)
  })

  it('refuses text of more than 256 characters', () => {
    deepEqual(['1s'.repeat(128), '1s'.repeat(129)].map(goDurationMs), [128_000, undefined])
  })

  it('writes the largest unit that fits', () => {
    deepEqual([7 * day, 1.5 * day, 90 * minute, 90_400].map(inSingleUnit), ['7d', '36h', '90m', '90s'])
  })

  it('serves flags that count whole seconds', () => {
    const read = (ttl: string): number => secondsFlag({ ttl }, 'ttl', 60, 1, 7_200)
    deepEqual(['1', '600', '2h'].map(read), [1, 600, 7_200])
    for (const text of ['0', '1.5', '2h1s', 'soon']) throws(() => read(text), badArgument.is, text)
  })
})
