// Properties of the parser of Traefik's rules.
import { equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { matchersOf, matches, parseRule } from '../../node/deploy/convert/labels/rule.ts'
import { forMutations } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const requests = { kind: 'prefix', path: '/api' } as const

/** A rule, and whether it matches `a.test/api`. */
type Example = readonly [text: string, isMatch: boolean]

const matcher = fc.constantFrom<Example>(
  ['Host(`A.test`)', true],
  ['Host("b.test")', false],
  ['Host(`b.test`, `a.test`)', true],
  ['PathPrefix(`/ap`)', true],
  ['Path(`/api`)', false],
)

/** Alternatives of conjunctions, without parentheses, so that precedence decides. */
function examples(depth: number): fc.Arbitrary<Example> {
  const negated = (): fc.Arbitrary<Example> => examples(depth - 1).map(([text, isMatch]) => [`!(${text})`, !isMatch])
  const term = depth === 0 ? matcher : fc.oneof(matcher, negated())
  const some = { minLength: 1, maxLength: 3 }
  return fc.array(fc.array(term, some), some).map((alternatives) => {
    const text = alternatives.map((terms) => terms.map(([one]) => one).join(' && ')).join('||')
    return [text, alternatives.some((terms) => terms.every(([, isMatch]) => isMatch))]
  })
}

describe('parsers / rules of Traefik', () => {
  itHolds({
    'matches as the operators say': forAll(examples(1), ([text, isMatch]) => {
      const rule = parseRule(text)
      equal(rule && matches(rule, 'a.test', requests), isMatch)
    }),
    'ends with no rule, or with one that has matchers': forMutations(
      { valid: examples(1).map(([text]) => text), tokens: ['(', ')', '`', '"', '!', '&&', '|', ',', '\\', '/..'] },
      (text) => {
        const rule = parseRule(text)
        ok(rule === undefined || matchersOf(rule).length > 0)
      },
    ),
  })
})
