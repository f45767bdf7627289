// Properties of the quantities of Kubernetes.
import { equal, match } from 'node:assert/strict'
import * as fc from 'fast-check'
import { formatQuantity, malformedQuantity, parseQuantity, quantity } from '../../node/objects/quantity.ts'
import { choice, digits, forMutations, sequence } from './inputs.ts'
import { endsQuickly, forAll, itHolds } from './properties.ts'

const exponent = sequence(choice('e', 'E'), fc.integer({ min: -999, max: 999 }).map(String))
const suffix = choice('', choice('n', 'u', 'm', 'k', 'M', 'E'), choice('Ki', 'Gi', 'Ei'), exponent)
const grammar = {
  valid: sequence(choice('', '+', '-'), digits, choice('', '000', sequence('.', digits)), suffix),
  tokens: ['0', '9', '.', 'e', 'i', '-'],
}
const amounts = fc.record({
  nanos: fc.tuple(fc.bigInt(), fc.constantFrom(1n, 10n ** 9n, 10n ** 30n)).map(([count, unit]) => count * unit),
  format: fc.constantFrom('DecimalSI', 'BinarySI', 'DecimalExponent'),
})

describe('parsers / quantities', () => {
  itHolds({
    'reads back every amount': forAll(amounts, (amount) => equal(quantity(formatQuantity(amount)).nanos, amount.nanos)),
    'ends with a message, or an amount whose canonical form it reads': forMutations(grammar, (text) => {
      const parsed = parseQuantity(text)
      if (typeof parsed === 'string') match(parsed, /quantit/)
      else equal(quantity(formatQuantity(parsed)).nanos, parsed.nanos)
    }),
  })

  it('writes no exponent that it would refuse', () => equal(formatQuantity(quantity('1000e999')), '1000e999'))

  it('refuses long runs of digits in linear time', () =>
    endsQuickly(() => {
      equal(parseQuantity(`${'1'.repeat(200_000)}x`), malformedQuantity)
      equal(parseQuantity(`1${'0'.repeat(200_000)}`), 'quantity has too many digits')
    }))
})
