// Properties of the splitting of a command into words.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { splitWords } from '../../node/deploy/compose/values.ts'
import { awkwardText, choice, forMutations, several, variableName } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const singleQuoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`
const doubleQuoted = (word: string): string => `"${word.replaceAll(/["\\]/g, '\\$&')}"`
const escaped = (word: string): string => word.replaceAll(/\W/g, '\\$&') || "''"

const quoted = choice(awkwardText.map(singleQuoted), awkwardText.map(doubleQuoted), awkwardText.map(escaped))
const grammar = {
  valid: several(several(choice(variableName, quoted, '$(a b)', '`a b`', '$A')), ' '),
  tokens: [' ', '"', "'", '\\', '$(', ')', '`', '$', '2>', '&&', ';'],
}

describe('parsers / shell words', () => {
  itHolds({
    'reads back each kind of quoting': forAll(fc.array(awkwardText), (words) => {
      for (const quote of [singleQuoted, doubleQuoted, escaped])
        deepEqual(splitWords(words.map(quote).join(' ')), { words, endedBy: undefined })
    }),
    'ends with nothing, or with words that can be quoted again': forMutations(grammar, (text) => {
      const words = splitWords(text)?.words ?? []
      deepEqual(splitWords(words.map(singleQuoted).join(' '))?.words, words)
    }),
  })
})
