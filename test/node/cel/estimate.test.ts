// What expressions cost and may cost at most, beside figures of the reference, by which definitions are taken or
// refused.
import { deepEqual } from 'node:assert/strict'
import { estimateCost } from '../../../node/cel/estimate.ts'
import { compileExpression } from '../../../node/cel/expression.ts'
import { kubernetesFunctions } from '../../../node/cel/library/kubernetes.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { costProblems, ruleProblems } from '../../../node/resources/custom/rules.ts'
import { declare, sizesOf } from '../../../node/resources/custom/rule-types.ts'
import { readSchema } from '../../../node/resources/custom/schema.ts'
import { type Judge, type Measured, measure } from '../../compare/costs/measure.ts'
import { records } from '../../generate/facts.ts'

function read(text: string, schema: JsonObject): { readonly max: number; readonly spent: number | undefined } {
  const declared = declare(readSchema(schema))
  if (declared === undefined) throw new TypeError('no type')
  const expression = compileExpression(text, {
    functions: kubernetesFunctions,
    variables: new Map([['self', declared.type]]),
  })
  if ('problem' in expression) throw new TypeError(expression.problem)
  const { max } = estimateCost(expression.tree, expression.checked, sizesOf(declared))
  return { max, spent: text.includes('self') ? undefined : expression.evaluate(() => undefined).cost }
}

const list = (type: string, most?: number): JsonObject => ({
  type: 'array',
  items: { type },
  ...(most === undefined ? {} : { maxItems: most }),
})
const map = (value: JsonObject, most?: number): JsonObject => ({
  type: 'object',
  additionalProperties: value,
  ...(most === undefined ? {} : { maxProperties: most }),
})

const ownJudge: Judge = (schema) => {
  const root = readSchema(schema)
  const problems = [...costProblems(root).rules, ...ruleProblems(root)]
  return Promise.resolve(new Map(problems.map(({ rule, problem }) => [rule.at, problem])))
}

/** Shoal takes these, and the recorded server does not. */
const onlyOurs = [
  '-(self.a_duration)',
  'duration(3)',
  'self.a_string.reverse()',
  "'twenty-three characters'.reverse()",
  "'twenty-three characters'.format(['twenty-three characters', self.a_string])",
  'quantity(self.a_string).sign()',
  'dyn(quantity(self.a_string)).sign()',
  '(self.a_bool ? self.person : self.people[0]).name',
  'self.person in self.people',
  'cel.bind(x, 1, x)',
]

describe('cel / costs', () => {
  it("of every function and macro are the real server's, and so are the sizes of their results", async function () {
    this.timeout(120_000)
    const real = records('costs').map((line): Measured => JSON.parse(line))
    const ours = await measure(ownJudge)
    const expressionsOf = (all: readonly Measured[]): readonly string[] => all.map(({ expression }) => expression)
    deepEqual(expressionsOf(ours), expressionsOf(real), 'new expressions need `npm run compare:record`')
    const isOnlyOurs = (at: number): boolean => real[at]?.figures[0] === 'refused' && ours[at]?.figures[0] !== 'refused'
    deepEqual(expressionsOf(ours.filter((_, at) => isOnlyOurs(at))), onlyOurs)
    // Kubernetes bounds names since 1.37, which the next test covers.
    const isCompared = ({ subject, expression }: Measured, at: number): boolean =>
      !isOnlyOurs(at) && !(subject === 'resource without names' && expression.startsWith('self.metadata.'))
    deepEqual(ours.filter(isCompared), real.filter(isCompared))
  })

  it('are estimated from what a schema allows', () => {
    const rows: readonly (readonly [string, JsonObject, number])[] = [
      ['self.all(x, true)', list('number'), 4_718_591],
      ['self.all(x, true)', list('number', 10), 32],
      ['self.all(x, true)', list('string'), 3_145_727],
      ['self.all(x, true)', list('boolean'), 1_887_437],
      ['self.all(x, x == 0.0)', list('number'), 6_291_454],
      ['self.all(x, true)', map({ type: 'number' }), 1_348_169],
      ['self["c"] == self["d"]', map({ type: 'string', format: 'duration' }), 8],
      ["self.contains('A')", { type: 'string', enum: ['A', 'B', 'C', 'LongValue'] }, 2],
      ['isQuantity(self)', { 'x-kubernetes-int-or-string': true }, 314_574],
      ['isQuantity(self)', { 'x-kubernetes-int-or-string': true, maxLength: 20 }, 9],
      ["self.metadata.name.contains('a')", { type: 'object', 'x-kubernetes-embedded-resource': true }, 105],
    ]
    deepEqual(
      rows.map(([text, schema]) => read(text, schema).max),
      rows.map(([, , cost]) => cost),
    )
  })

  it('are counted while an expression runs', () => {
    const rows: readonly (readonly [string, number, number])[] = [
      ["'ABCDEFGHIJ abcdefghij'.lowerAscii()", 3, 3],
      ["'ABCDEFGHIJ abcdefghij'.lowerAscii() == 'abcdefghij ABCDEFGHIJ'.lowerAscii()", 9, 9],
      ["strings.quote('ABCDEFGHIJ abcdefghij')", 3, 3],
      ["'abc 123 def 123'.replace('123', '456')", 3, 3],
      ['[1, 2, 3, 4, 5].sum()', 15, 15],
      ["quantity('12') == quantity('12')", 3, 3],
      ["isURL('https://example.test/a/long/path')", 1, 1],
      ['lists.range(4).reverse().slice(1, 3)', 43, 43],
      ["['b', 'a', 'c'].sort()", 40, 39],
      ['[[1], [2]].flatten(2)', 45, 45],
    ]
    deepEqual(
      rows.map(([text]) => read(text, { type: 'string' })),
      rows.map(([, max, spent]) => ({ max, spent })),
    )
  })
})
