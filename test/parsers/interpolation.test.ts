// Properties of the replacement of variables in Compose files.
import { equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { invalidProject, mistake } from '../../node/deploy/compose/errors.ts'
import { interpolate, type Substitution } from '../../node/deploy/compose/interpolation.ts'
import { maxValueLength } from '../../node/deploy/compose/limits.ts'
import { awkwardText, choice, forMutations, sequence, several, unlessRefused, variableName } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const withA = (value: string): Substitution => ({
  lookUp: (name) => (name === 'A' ? value : undefined),
  onUnset: () => undefined,
  mistake: (text) => mistake({ file: 'compose.yaml', line: 1 }, text),
})

function template(depth: number): fc.Arbitrary<string> {
  const flat = choice('a ', '$$', sequence('$', variableName), sequence('${', variableName, '}'))
  if (depth === 0) return flat
  const operator = choice('-', ':-', '+', ':+', '?', ':?')
  return several(choice(flat, sequence('${', variableName, operator, template(depth - 1), '}')))
}

const grammar = {
  valid: template(3),
  tokens: ['$', '${', '{', '}', '$A', '${B-{}'],
  brackets: [
    ['${B:-', '}'],
    ['${A+$A', '}'],
    ['{', '}'],
  ],
} as const

describe('parsers / interpolation', () => {
  itHolds({
    'keeps escaped text and values, at any depth': forAll(fc.tuple(awkwardText, fc.nat(30)), ([text, depth]) => {
      equal(interpolate(text.split('$').join('$$'), withA('a')), text)
      equal(interpolate('${B:-${A+'.repeat(depth) + '$A' + '}}'.repeat(depth), withA(text)), text)
    }),
    'ends with a bounded text or a typed error': forMutations(grammar, (text) => {
      const result = unlessRefused(invalidProject, () => interpolate(text, withA('$A'.repeat(500)))) ?? ''
      ok(result.length <= maxValueLength + text.length)
    }),
  })
})
