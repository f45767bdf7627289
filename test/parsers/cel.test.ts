// Properties of CEL from the text to the value, and expressions that are expensive to read.
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import * as fc from 'fast-check'
import { estimateCost } from '../../node/cel/estimate.ts'
import { compileExpression } from '../../node/cel/expression.ts'
import { kubernetesFunctions } from '../../node/cel/library/kubernetes.ts'
import { treeDepthMost } from '../../node/cel/limits.ts'
import { dynType } from '../../node/cel/types.ts'
import { CelError, fits, type Value } from '../../node/cel/values.ts'
import { celValue } from '../../node/resources/custom/rule-values.ts'
import { readSchema } from '../../node/resources/custom/schema.ts'
import {
  awkwardText,
  choice,
  digits,
  forMutations,
  prototypeKey,
  sequence,
  several,
  someBytes,
  unlessRefused,
  variableName,
} from './inputs.ts'
import { endsQuickly, forAll, itHolds } from './properties.ts'

const declarations = { functions: kubernetesFunctions, variables: new Map([['x', dynType]]) }
const overloads = [...kubernetesFunctions.values()].flat()
const celError = { is: (error: unknown) => error instanceof CelError }

function valueOf(text: string, x: Value = [1n, 2n]): Value {
  const compiled = compileExpression(text, declarations)
  if ('problem' in compiled) throw new CelError(compiled.problem)
  ok(estimateCost(compiled.tree, compiled.checked, () => undefined).max >= 0)
  return compiled.evaluate((name) => (name === 'x' ? x : undefined), 50_000).value
}

const strings = choice(
  awkwardText,
  prototypeKey,
  choice('1h', '1Gi', '1.2.3', '::1/64', '%s%.2f', 'http://a/?b', '(a+)*'),
)
const literals = new Map([
  ['int', choice('0', '1', '-1', '9223372036854775807', '-9223372036854775808', digits)],
  ['uint', choice('0u', '0xffffffffffffffffu')],
  ['double', choice('1.5', '1e308', '(0.0/0.0)')],
  ['bool', choice('true', 'false')],
  ['string', strings.map((text) => JSON.stringify(text))],
  ['bytes', choice("b'\\xff'", "br'''a'''")],
  ['list', choice('x', '[]', "['a', 'b']")],
  ['map', choice('{}', "{'A': 1}")],
  ['timestamp', choice('timestamp(0)', "timestamp('9999-12-31T23:59:59Z')")],
  ['duration', choice("duration('-1.5h')")],
  ['optional_type', choice('optional.none()', 'x[?0]')],
  ['kubernetes.Quantity', choice("quantity('1e999')")],
  ['kubernetes.URL', choice("url('http://a/?__proto__=1')")],
  ['net.CIDR', choice("cidr('10.0.0.0/8')")],
])
const literal = choice('x', 'null', ...literals.values())

/** A call of any function, with arguments of the declared types where they have literals. */
const call = fc
  .constantFrom(...overloads.filter(({ name }) => /^[a-z][\w.]*$/.test(name)))
  .chain(({ name, isMethod, args }) =>
    fc
      .tuple(...args.map((type) => literals.get(type.name) ?? literal))
      .map((given) => (isMethod ? `(${given[0]}).${name}(${given.slice(1).join()})` : `${name}(${given.join()})`)),
  )

function expression(depth: number): fc.Arbitrary<string> {
  if (depth === 0) return choice('x', literal, call)
  const inner = sequence('dyn(', expression(depth - 1), ')')
  return choice(
    call,
    sequence(inner, choice('+', '-', '*', '/', '%', '==', '<', ' in ', '&&', '||', '?x:'), inner),
    sequence(
      choice('x', inner),
      '.',
      choice('all', 'exists_one', 'map', 'filter', 'sortBy', 'optMap'),
      '(x,',
      inner,
      ')',
    ),
    sequence('cel.bind(x,', inner, ',', inner, ')'),
    choice(sequence('[', several(inner, ','), ']'), sequence('{', inner, ':', inner, '}')),
    sequence(inner, choice(sequence(choice('.', '.?'), variableName), sequence('[', inner, ']'))),
  )
}

const grammar = {
  valid: expression(3),
  tokens: ['-', '!', '9', '\\', '"""', '//\n', 'x+', 'x==x||', 'y,', '[],', '.a', '[0]', '{}'],
  brackets: [
    ['(', ')'],
    ['[', ']'],
    ['{1:', '}'],
    ['x.map(x,', ')'],
    ['cel.bind(x,{x:x},', ')'],
    ['true?x:', ''],
    ['', '+x'],
    ['', '.a'],
    ['', '.sortBy(x,x)'],
    ['', '.map(x,[x])'],
    ['', '||x==[]'],
  ],
} as const

/** The functions that parse a string, which may come from any object that a rule sees. */
const stringReaders = overloads.filter(({ args }) => args.length === 1 && args[0]?.kind === 'string')
const formatNames = [...kubernetesFunctions.keys()].filter((name) => /^format\.(?!named)/.test(name))
const argumentGrammar = {
  valid: choice(strings, fc.webUrl(), fc.ipV6(), choice('1.5e3', '10.0.0.0/8', 'a-b.c/d', '2026-01-02T03:04:05.6Z')),
  tokens: [' ', '0', '1', 'a', '.', '-', ':', '/', '%', '@', 'a.'],
}

describe('parsers / CEL', () => {
  itHolds({
    'reads back literals': forAll(
      fc.tuple(awkwardText, fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), someBytes),
      ([text, integer, bytes]) => {
        equal(valueOf(JSON.stringify(text)), text)
        equal(valueOf(String(integer)), integer)
        deepEqual(valueOf(`b'${bytes.toString('hex').replaceAll(/../g, '\\x$&')}'`), new Uint8Array(bytes))
      },
    ),
    'gives an expression the same result when it is bound to a name': forAll(grammar.valid, (text) => {
      const bound = unlessRefused(celError, () => valueOf(`cel.bind(y, ${text}, [0].map(z, y)[0])`))
      deepEqual(
        bound,
        unlessRefused(celError, () => valueOf(text)),
      )
    }),
    'ends with a value or a typed error': forMutations(grammar, (text) => unlessRefused(celError, () => valueOf(text))),
    'reads a string as the declared type, or throws a typed error': forMutations(argumentGrammar, (text) => {
      for (const reader of stringReaders) {
        const value = unlessRefused(celError, () => reader.call(text))
        ok(value === undefined || fits(value, reader.result), reader.name)
      }
      for (const name of formatNames) unlessRefused(celError, () => valueOf(`${name}().validate(x)`, text))
    }),
  })

  it('takes no inherited property for a boolean', () => throws(() => valueOf("bool('constructor')"), /invalid syntax/))

  it('refuses a long number in linear time', () =>
    endsQuickly(() => throws(() => valueOf('double(x)', `${'1'.repeat(150_000)}a`), /invalid syntax/)))

  it('escapes a path with half of a surrogate pair', () =>
    equal(valueOf('url(x).getEscapedPath()', '/\ud83d'), '/%EF%BF%BD'))

  it('reads a query with many names in linear time', () => {
    const names = Array.from({ length: 60_000 }, (_, index) => index.toString(36))
    return endsQuickly(() => equal(valueOf('url(x).getQuery().size()', `/?${names.join('&')}`), 60_000n))
  })

  it('trims a long string in linear time', () =>
    endsQuickly(() => equal(valueOf('x.trim().size()', ` a${' '.repeat(150_000)}a `), 150_002n)))

  it('evaluates a loop in the value of a binding', () => {
    deepEqual(valueOf('cel.bind(doubled, x.map(n, n * 2), x.map(m, doubled[0] + m))'), [3n, 4n])
  })

  it('limits chains of operators, except logical ones', () => {
    equal(valueOf(`1${'+1'.repeat(treeDepthMost - 1)}`), BigInt(treeDepthMost))
    throws(() => valueOf(`1${'+1'.repeat(10_000)}`), /recursion limit exceeded/)
    return endsQuickly(() => equal(valueOf(`${'1==2||'.repeat(15_000)}true`), true))
  })

  it('refuses macros that double the expression at each step', () => {
    throws(() => valueOf(`optional.of(x)${'.optMap(n, n)'.repeat(40)}`), /once its macros are expanded/)
  })

  it('refuses types that double at each step, or nest without end', () => {
    throws(() => valueOf(`x${'.map(n, {n: n})'.repeat(40)}`), /too complex/)
    throws(() => valueOf(`x${`.map(n, ${'['.repeat(200)}n${']'.repeat(200)})`.repeat(50)}`), /too complex/)
  })

  const nested = (leaf: string): string => `[${leaf}]${'.map(n, dyn([n, n]))'.repeat(40)}`
  const cheapButSlow = {
    'doubles a list at each step': `[[x]]${'.map(n, n + n)'.repeat(22)}`,
    'compares deeply shared lists': `${nested('1')} == ${nested('1')}`,
    'flattens them': `${nested('[]')}.flatten(50)`,
    'formats them': `'%s'.format(${nested('1')})`,
    'removes duplicates from a long list': 'lists.range(40000).distinct()',
    'compares long lists as sets': 'sets.contains(lists.range(20000), lists.range(20000))',
    'squares a string by replacing': "x.replace('a', x)",
    'squares a string by joining': "x.split('').join(x)",
    'searches for a near match': "(x + x).lastIndexOf(x + 'b')",
    'reads a long string in a loop': "lists.range(4000).all(n, x.charAt(n) == 'a')",
    'fails in a loop': 'lists.range(4000).exists(n, bool(x))',
    'matches a long pattern': "matches(x, x.substring(45000) + '.b')",
  }
  for (const [title, text] of Object.entries(cheapButSlow)) {
    it(`cancels an evaluation that ${title}`, () =>
      endsQuickly(() => throws(() => valueOf(`dyn(${text}) == 1 || true`, 'a'.repeat(50_000)), /cost limit exceeded/)))
  }

  it('compares large sets of a custom resource within the cost limit', () => {
    const names = Array.from({ length: 10_000 }, (_, index) => `name-${index}`)
    const set = celValue(names, readSchema({ type: 'array', 'x-kubernetes-list-type': 'set' }))
    equal(valueOf('x[0] == x[1]', [set, names.toReversed()]), true)
  })

  it('reports thousands of mistakes in a short message', () => {
    const compiled = compileExpression(`[${'y,'.repeat(20_000)}]`, declarations)
    ok('problem' in compiled)
    equal(compiled.problem.split('\n').length, 100)
  })

  it('refuses a long version in linear time', () =>
    endsQuickly(() => equal(valueOf(`isSemver('${'1'.repeat(99_000)}\\n', true)`), false)))
})
