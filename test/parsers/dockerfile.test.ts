// Properties of the reader of Dockerfiles, and inputs that are expensive for it.
import { deepEqual, equal, match, ok, throws } from 'node:assert/strict'
import * as fc from 'fast-check'
import { type ImageFacts, imageFacts } from '../../node/deploy/compose/dockerfile.ts'
import { invalidProject } from '../../node/deploy/compose/errors.ts'
import { awkwardText, choice, digits, forMutations, sequence, several, unlessRefused, variableName } from './inputs.ts'
import { endsQuickly, forAll, itHolds } from './properties.ts'

const factsOf = (text: string): ImageFacts => imageFacts(text, 'Dockerfile', undefined, { B: '81' })

const word = choice('80', '53/udp', '/data', 'package.json', '"a b"', '${A:-80}', sequence('$', variableName))
const words = choice(
  several(word, ' '),
  several(word, ' \\\n'),
  fc.array(word).map((all) => JSON.stringify(all)),
)
const instruction = choice(
  sequence('FROM ', variableName, ' AS ', variableName),
  sequence(choice('ENV ', 'ARG '), variableName, choice('=', ' '), words),
  sequence(choice('EXPOSE ', 'volume ', 'WORKDIR ', 'COPY ', 'ADD --link ', 'CMD '), words),
  sequence('HEALTHCHECK --interval=', digits, 's --retries=', digits, ' CMD ', words),
  choice('RUN <<END\nEXPOSE 1\nEND', '# comment'),
)
const grammar = {
  valid: sequence('FROM base\n', several(instruction, '\n'), '\n'),
  tokens: [' ', '\\\n', '$A', '${A-', '--a ', '[', '<<', 'package', '\nENV A $A $A', '\nWORKDIR a', '\nVOLUME a'],
}
const ports = fc.array(fc.integer({ min: 1, max: 65_535 }))

describe('parsers / Dockerfile', () => {
  itHolds({
    'reads back ports and the healthcheck of a base stage': forAll(
      fc.tuple(variableName, ports, fc.array(awkwardText), choice('\n', '\r\n')),
      ([name, targets, command, lineEnd]) => {
        const lines = [
          `FROM base AS ${name}`,
          ...targets.flatMap((target) => [`ENV ${name}=${target}`, 'EXPOSE \\', '# comment', `$${name}/udp`]),
          `HEALTHCHECK CMD ${JSON.stringify(command)}`,
          `FROM ${name}`,
        ]
        const { exposed, healthcheck } = factsOf(lines.join(lineEnd))
        deepEqual(
          exposed,
          targets.map((target) => ({ target, protocol: 'udp' })),
        )
        deepEqual(healthcheck?.command, command)
      },
    ),
    'ends with valid facts or a typed error': forMutations(grammar, (text) => {
      const facts = unlessRefused(invalidProject, () => factsOf(text))
      for (const { target } of facts?.exposed ?? []) ok(target >= 1 && target <= 65_535)
      for (const path of facts?.copiedTo ?? []) match(path, /^\//)
    }),
  })

  it('refuses variables that expand to gigabytes', () => {
    throws(() => factsOf(`ENV A=${'a'.repeat(4_000)}\nVOLUME ${'$A'.repeat(200_000)}`), /Dockerfile:2: is too large/)
  })

  it('reads a thousand variables, and refuses stages that take quadratic time', () => {
    const variables = Array.from({ length: 1_000 }, (_, index) => `ENV A${index}=${index}\n`)
    equal(factsOf(`${variables.join('')}EXPOSE $A80`).exposed[0]?.target, 80)
    for (const line of ['WORKDIR a\n', 'VOLUME a\n']) throws(() => factsOf(line.repeat(5_000)), /is too large/)
  })

  it('reads defaults that are never closed in linear time', () =>
    endsQuickly(() => deepEqual(factsOf(`EXPOSE ${'${A-'.repeat(100_000)}`).exposed, [])))
})
