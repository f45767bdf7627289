// Every function that Kubernetes' documentation lists for its expressions ("Common Expression Language in Kubernetes"),
// each in an expression that holds on a real server. What came after 1.32 says when.
import { deepEqual, equal } from 'node:assert/strict'
import { compileExpression } from '../../../node/cel/expression.ts'
import { authorizerOf, authorizerType } from '../../../node/cel/library/authorizer.ts'
import type { Asked } from '../../../node/cel/library/authorizer.ts'
import { kubernetesFunctions } from '../../../node/cel/library/kubernetes.ts'
import { CelError } from '../../../node/cel/values.ts'

const asked: Asked[] = []
const authorizer = authorizerOf((question) => {
  asked.push(question)
  return { isAllowed: question.verb === 'get', reason: question.verb === 'get' ? 'because' : '' }
})

/** The value, or what is wrong. */
function evaluate(text: string): unknown {
  const expression = compileExpression(text, {
    functions: kubernetesFunctions,
    variables: new Map([['authorizer', authorizerType]]),
  })
  if ('problem' in expression) return expression.problem
  try {
    return expression.evaluate((name) => (name === 'authorizer' ? authorizer : undefined)).value
  } catch (error) {
    if (!(error instanceof CelError)) throw error
    return error.message
  }
}

const rows: { readonly [library: string]: readonly string[] } = {
  'the language itself': [
    '1 + 2 * 3 - 8 / 2 % 3 == 6 && -(1) == -1 && 5u - 2u * 2u == 1u && 7u / 2u == 3u && 7u % 4u == 3u',
    '!(1 > 2) && 1 <= 1.0 && 2u >= 1 && 1 != 2 || false',
    "true ? 'a' < 'b' : false",
    "size('🐟') == 1 && [1, 2].size() == 2 && {'a': 1}.size() == 1 && b'ab'.size() == 2",
    "'b' in ['a', 'b'] && 'k' in {'k': 1} && {'k': [7]}['k'][0] == 7",
    "'hello'.contains('ll') && 'hello'.startsWith('he') && 'hello'.endsWith('lo')",
    "'abc'.matches('^a.c$') && matches('abc', 'b')",
    "bool('true') && bytes('a') == b'a' && double('1.5') == 1.5 && int('7') == 7 && uint('7') == 7u && string(7) == '7' && dyn(1) == 1 && type(1) == int",
    "timestamp('2026-03-04T05:06:07.008Z') - duration('1h') == timestamp('2026-03-04T04:06:07.008Z')",
    "timestamp('2026-03-04T05:06:07.008Z').getFullYear() == 2026 && timestamp('2026-03-04T05:06:07.008Z').getMonth() == 2 && timestamp('2026-03-04T05:06:07.008Z').getDate() == 4",
    "timestamp('2026-03-04T05:06:07.008Z').getDayOfMonth() == 3 && timestamp('2026-03-04T05:06:07.008Z').getDayOfWeek() == 3 && timestamp('2026-03-04T05:06:07.008Z').getDayOfYear() == 62",
    "timestamp('2026-03-04T05:06:07.008Z').getHours('+02:00') == 7 && timestamp('2026-03-04T05:06:07.008Z').getMinutes() == 6 && duration('90s').getSeconds() == 90 && duration('1s2ms').getMilliseconds() == 1002",
    "has({'a': 1}.a) && [1, 2].all(x, x > 0) && [1, 2].exists(x, x > 1) && [1, 2].exists_one(x, x > 1) && [1, 2].map(x, x * 2) == [2, 4] && [1, 2].map(x, x > 1, x * 2) == [4] && [1, 2].filter(x, x > 1) == [2]",
    'cel.bind(x, 3, x * x) == 9',
  ],
  'optional values': [
    "{'a': 1}.?a.hasValue() && {'a': 1}[?'b'].orValue(2) == 2 && [?optional.none(), 1] == [1]",
    "optional.of(1).or(optional.of(2)).value() == 1 && optional.ofNonZeroValue('') == optional.none()",
    "optional.of('a').optMap(v, v + 'b').value() == 'ab' && optional.of(1).optFlatMap(v, optional.of(v + 1)).value() == 2",
    'optional.unwrap([optional.of(1), optional.none()]) == [1] && [optional.of(1)].unwrapOpt() == [1] && [1, 2].first().value() == 1 && [1, 2].last().value() == 2',
  ],
  'comprehensions with two variables': [
    '[1, 2].all(i, v, i < v) && {1: 2}.exists(k, v, k < v) && [1, 1].existsOne(i, v, i == v)',
    "[1, 2].transformList(i, v, i + v) == [1, 3] && {'a': 1}.transformMap(k, v, v + 1) == {'a': 2} && {'a': 'b'}.transformMapEntry(k, v, {v: k}) == {'b': 'a'}",
  ],
  texts: [
    "'hello'.charAt(1) == 'e' && 'hello'.indexOf('l') == 2 && 'hello'.lastIndexOf('l') == 3 && 'hello'.indexOf('l', 3) == 3",
    "'Abc'.lowerAscii() == 'abc' && 'abc'.upperAscii() == 'ABC' && ' a '.trim() == 'a'",
    "'a-a'.replace('a', 'b') == 'b-b' && 'a-a'.replace('a', 'b', 1) == 'b-a' && 'a-b'.split('-') == ['a', 'b'] && 'a-b-c'.split('-', 2) == ['a', 'b-c'] && ['a', 'b'].join('-') == 'a-b'",
    "'hello'.substring(1, 3) == 'el' && 'abc'.reverse() == 'cba' && strings.quote('a\\nb') == '\"a\\\\nb\"'",
    "'%s has %d, %.2f and %x'.format(['a', 3, 1.005, 255]) == 'a has 3, 1.00 and ff'",
  ],
  'lists, sets and patterns': [
    "[1, 2].isSorted() && [1, 2].sum() == 3 && [1.5].sum() == 1.5 && ['b', 'a'].min() == 'a' && [1, 3].max() == 3 && [7, 8, 7].indexOf(7) == 0 && [7, 8, 7].lastIndexOf(7) == 2",
    'sets.contains([1, 2], [1]) && sets.equivalent([1, 2], [2, 1, 1]) && sets.intersects([1], [1, 2])',
    "'abc 123'.find('[0-9]+') == '123' && '1 2 3'.findAll('[0-9]') == ['1', '2', '3'] && '1 2 3'.findAll('[0-9]', 2) == ['1', '2']",
  ],
  'lists, since 1.34': [
    '[1, 1, 2].distinct() == [1, 2] && [1, 2].reverse() == [2, 1] && [1, 2, 3].slice(1, 2) == [2] && [[1], [2]].flatten() == [1, 2] && [2, 1].sort() == [1, 2] && lists.range(2) == [0, 1]',
    "['bb', 'a'].sortBy(x, x.size()) == ['a', 'bb']",
  ],
  'addresses and URLs': [
    "isIP('::1') && !isIP('::ffff:1.2.3.4') && ip('10.0.0.1').family() == 4 && ip.isCanonical('::1') && !ip.isCanonical('::0:1') && string(ip('::0:1')) == '::1'",
    "ip('0.0.0.0').isUnspecified() && ip('127.0.0.1').isLoopback() && ip('224.0.0.1').isLinkLocalMulticast() && ip('fe80::1').isLinkLocalUnicast() && ip('192.168.0.1').isGlobalUnicast()",
    "isCIDR('10.0.0.0/8') && cidr('10.0.0.0/8').containsIP('10.1.2.3') && cidr('10.0.0.0/8').containsCIDR('10.1.0.0/16') && cidr('10.1.2.3/8').masked() == cidr('10.0.0.0/8') && cidr('10.1.2.3/8').ip() == ip('10.1.2.3') && cidr('::/64').prefixLength() == 64",
    "isURL('https://a.b:80/c%20d?e=f') && url('https://a.b:80/c%20d?e=f').getScheme() == 'https' && url('https://a.b:80/c').getHost() == 'a.b:80' && url('https://a.b:80/c').getHostname() == 'a.b'",
    "url('https://a.b:80/c').getPort() == '80' && url('https://a.b/c d').getEscapedPath() == '/c%20d' && url('https://a.b/?e=f&e=g').getQuery() == {'e': ['f', 'g']}",
  ],
  quantities: [
    "isQuantity('1.5Gi') && !isQuantity('1Q') && quantity('1') == quantity('1000m') && quantity('1k').isInteger() && quantity('1k').asInteger() == 1000 && quantity('500m').asApproximateFloat() == 0.5 && quantity('-1').sign() == -1",
    "sign(quantity('1m')) == 1 && sign(quantity('0')) == 0",
    "quantity('1k').add(quantity('1')) == quantity('1001') && quantity('1k').sub(1) == quantity('999') && quantity('2').isGreaterThan(quantity('1')) && quantity('1').isLessThan(quantity('2')) && quantity('1').compareTo(quantity('1')) == 0",
  ],
  'versions, since 1.33': [
    "isSemver('1.2.3-a') && semver('v1.2', true).major() == 1 && semver('1.2.3').minor() == 2 && semver('1.2.3').patch() == 3 && semver('1.2.3').isGreaterThan(semver('1.2.3-a')) && semver('1.2.3').isLessThan(semver('1.10.0')) && semver('1.2.3').compareTo(semver('1.2.3+b')) == 0",
  ],
  formats: [
    "!format.dns1123Label().validate('a-b').hasValue() && format.dns1123Label().validate('A').value().size() == 1 && format.named('nothing') == optional.none() && format.named('uuid').hasValue()",
    "!format.dns1123Subdomain().validate('a.b').hasValue() && !format.dns1035Label().validate('a1').hasValue() && format.dns1035Label().validate('1a').hasValue() && !format.qualifiedName().validate('a.b/c').hasValue() && !format.labelValue().validate('').hasValue()",
    "!format.dns1123LabelPrefix().validate('a-').hasValue() && !format.dns1123SubdomainPrefix().validate('a.b-').hasValue() && !format.dns1035LabelPrefix().validate('a-').hasValue()",
    "!format.uri().validate('https://a').hasValue() && !format.uuid().validate('123e4567-e89b-12d3-a456-426614174000').hasValue() && !format.byte().validate('aGk=').hasValue() && format.date().validate('2026-02-30').hasValue() && !format.datetime().validate('2026-02-03T04:05:06Z').hasValue()",
  ],
  'the authorizer': [
    "authorizer.group('apps').resource('deployments').subresource('scale').namespace('a').name('b').check('get').allowed()",
    "authorizer.path('/healthz').check('get').reason() == 'because'",
    "!authorizer.serviceAccount('default', 'robot').group('').resource('pods').fieldSelector('spec.nodeName=a').labelSelector('a=b').check('list').allowed()",
    "!authorizer.path('/healthz').check('get').errored() && authorizer.path('/healthz').check('get').error() == ''",
  ],
}

describe('cel / functions', () => {
  for (const [library, expressions] of Object.entries(rows)) {
    it(`${library}: hold as on a real server`, () => {
      for (const expression of expressions)
        equal(evaluate(expression), true, `${expression}: ${String(evaluate(expression))}`)
    })
  }

  it('each has an expression here', () => {
    const all = Object.values(rows).flat().join(' ')
    const plain = [...kubernetesFunctions.keys()].filter((name) => /^[a-z][\w.]*$/i.test(name) && !name.includes('@'))
    deepEqual(
      plain.filter((name) => !new RegExp(`\\b${name.replace('.', '\\.')}\\(`).test(all)),
      [],
    )
  })

  it('the authorizer hears who, what and where', () => {
    deepEqual(asked[0], {
      verb: 'get',
      group: 'apps',
      resource: 'deployments',
      subresource: 'scale',
      namespace: 'a',
      name: 'b',
    })
    deepEqual(asked.find(({ serviceAccount }) => serviceAccount !== undefined)?.serviceAccount, {
      namespace: 'default',
      name: 'robot',
    })
  })

  it('say what is wrong in the words of the reference', () => {
    equal(
      evaluate('1 + true'),
      "ERROR: <input>:1:3: found no matching overload for '_+_' applied to '(int, bool)'\n | 1 + true\n | ..^",
    )
    equal(evaluate('nobody'), "ERROR: <input>:1:1: undeclared reference to 'nobody' (in container '')\n | nobody\n | ^")
    equal(
      evaluate("[1, 'a'].size() == 2"),
      "ERROR: <input>:1:5: expected type 'int' but found 'string'\n | [1, 'a'].size() == 2\n | ....^",
    )
    equal(
      evaluate("'a'.matches(')')"),
      "ERROR: <input>:1:13: invalid matches argument\n | 'a'.matches(')')\n | ............^",
    )
    equal(evaluate("{'a': 1}['b'] == 1"), 'no such key: b')
    equal(evaluate('1 / 0 == 1'), 'division by zero')
    equal(evaluate('9223372036854775807 + 1 == 1'), 'integer overflow')
  })

  it('end at a limit of nesting and of length, at once', () => {
    equal(
      evaluate(`${'('.repeat(1_000)}1${')'.repeat(1_000)}`),
      `ERROR: <input>:1:251: expression recursion limit exceeded: 250\n | ${'('.repeat(1_000)}1${')'.repeat(1_000)}\n | ${'.'.repeat(250)}^`,
    )
    equal(evaluate(`'${'a'.repeat(100_000)}'`), 'the expression is longer than 100000 characters')
    equal(
      evaluate(
        '[1,2,3,4,5,6,7,8,9].map(a, [1,2,3,4,5,6,7,8,9].map(b, [1,2,3,4,5,6,7,8,9].map(c, [1,2,3,4,5,6,7,8,9].map(d, [1,2,3,4,5,6,7,8,9].map(e, [1,2,3,4,5,6,7,8,9]))))).size() == 9',
      ),
      'operation cancelled: actual cost limit exceeded',
    )
  })
})
