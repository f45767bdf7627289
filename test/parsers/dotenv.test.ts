// Properties of the three formats of env files: that of Compose, its raw one, and that of `fileKeyRef`.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { type EnvFile, parseEnvFile, parseRawEnvFile } from '../../node/deploy/compose/dotenv.ts'
import { invalidProject } from '../../node/deploy/compose/errors.ts'
import { containerConfigFailed } from '../../node/kubelet/errors.ts'
import { valueInEnvFile } from '../../node/kubelet/spec/env-file.ts'
import { awkwardText, choice, forMutations, sequence, several, unlessRefused, variableName } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const fileOf = (text: string): EnvFile => ({ file: '.env', text, lookUp: () => undefined, onUnset: () => undefined })
const quoted = (text: string): string => `"${text.replaceAll(/["\\$]/g, '\\$&').replaceAll('\r', '\\r')}"`

const written = choice('', 'a b', "'a\nb'", "'a'", '$A$B', '${A:-b}', awkwardText.map(quoted))
const assignment = sequence(choice('', 'export '), variableName, choice('=', '=', ': '), written, choice('', ' # c'))
const grammar = {
  valid: several(choice(assignment, assignment, choice('', '# c', variableName)), '\n'),
  tokens: [' ', '\r\n', '#\n', '"', "'", '\\"', '=', 'export ', '${A:-', 'A=$A$A\n'],
}

describe('parsers / dotenv', () => {
  itHolds({
    'reads back quoted values': forAll(fc.array(fc.tuple(variableName, awkwardText)), (variables) => {
      const text = variables.map(([name, value]) => `${name}=${quoted(value)}`).join('\n')
      deepEqual(parseEnvFile(fileOf(text)), new Map(variables))
    }),
    'reads back literal values': forAll(fc.tuple(variableName, awkwardText), ([name, text]) => {
      const value = text.replaceAll(/['\n]/g, '')
      equal(parseRawEnvFile(fileOf(`${name}=${value}`)).get(name), value)
      equal(valueInEnvFile(`other='\n'\n${name}='${value}' # c`, name, 'env'), value)
    }),
    'ends with variables or a typed error': forMutations(grammar, (text) => {
      const variables = unlessRefused(invalidProject, () => parseEnvFile(fileOf(text))) ?? []
      for (const [name] of [...variables, ...parseRawEnvFile(fileOf(text))]) match(name, /^[^=\n]+$/)
      const value = unlessRefused(containerConfigFailed, () => valueInEnvFile(text, 'A', 'env'))
      ok(value === undefined || text.includes('A='))
    }),
  })
})
