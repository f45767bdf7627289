// Properties of both grammars of durations.
import { equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { durationMs, goDurationMs, goDurationNs, inSingleUnit, secondsOrDurationMs } from '../../node/base/durations.ts'
import { choice, digits, forMutations, sequence, several } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const term = sequence(digits, choice('', sequence('.', digits)), choice('ns', 'µs', 'ms', 's', 'm', 'h', 'd', 'w'))
const grammar = {
  valid: sequence(choice('', '', '-', '+'), choice(several(term), digits)),
  tokens: ['0', '9', '.', 'h', '1s', '-', 'e300'],
}

describe('parsers / durations', () => {
  itHolds({
    'reads back what is written, and adds terms exactly': forAll(fc.tuple(fc.nat(), fc.nat()), ([minutes, ns]) => {
      equal(durationMs(inSingleUnit(minutes * 60_000)), minutes * 60_000)
      equal(goDurationNs(`-${minutes}m${ns}ns`), -(BigInt(minutes) * 60_000_000_000n + BigInt(ns)))
    }),
    'ends with nothing or a finite number, the same in both grammars': forMutations(grammar, (text) => {
      const ms = secondsOrDurationMs(text) ?? 0
      ok(Number.isFinite(ms) && ms >= 0)
      ok(Number.isFinite(goDurationMs(text) ?? 0))
      if (!/[dw+-]/.test(text)) equal(goDurationMs(text), durationMs(text))
    }),
  })

  it('refuses seconds that overflow as milliseconds', () => equal(secondsOrDurationMs('1e308'), undefined))
})
