// Rules of custom resources, of the kinds that definitions in the wild have: what each accepts, refuses and says; which are asked at an
// update; and that none can hold the server up.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { Json, JsonObject } from '../../../../node/objects/json.ts'
import { FieldErrors } from '../../../../node/resources/field-errors.ts'
import { costProblems, escapeName, ruleProblems, validateRules } from '../../../../node/resources/custom/rules.ts'
import { readSchema } from '../../../../node/resources/custom/schema.ts'

const text = { type: 'string' }
const listeners: JsonObject = {
  type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'],
  items: { type: 'object', required: ['name'], properties: { name: text, port: { type: 'integer' }, protocol: text, hostname: text, tls: { type: 'object', properties: { mode: text } } } },
}

/** What a rule over a value of that schema finds. */
function ask(schema: JsonObject, rule: JsonObject | string, value: Json, old?: Json): readonly string[] {
  const rules = [typeof rule === 'string' ? { rule } : rule]
  const root = readSchema({ type: 'object', properties: { spec: { ...schema, 'x-kubernetes-validations': rules } } })
  deepEqual(ruleProblems(root), [])
  const errors = new FieldErrors()
  validateRules(errors, { spec: value }, old === undefined ? undefined : { spec: old }, root)
  return errors.list().map(({ field, detail }) => `${field}: ${detail}`)
}

describe('resources / custom / rules', () => {
  it('a rule that reads an absent field is named by its message, or else by its text', () => {
    const lock = { type: 'object', properties: { key: text } }
    const rule = "self.key != ''"
    deepEqual(ask(lock, { rule, message: 'needs a key' }, {}), ['spec: Invalid value: "object": no such key: key evaluating rule: needs a key'])
    deepEqual(ask(lock, rule, {}), [`spec: Invalid value: "object": no such key: key evaluating rule: ${rule}`])
  })

  const accepted: readonly (readonly [rule: string, schema: JsonObject, good: Json, bad: Json])[] = [
    ['self.all(l1, self.exists_one(l2, l1.name == l2.name))', listeners, [{ name: 'a' }, { name: 'b' }], [{ name: 'a' }, { name: 'a' }]],
    ["self.all(l, l.protocol in ['HTTP', 'TCP'] ? !has(l.tls) : true)", listeners, [{ name: 'a', protocol: 'HTTP' }], [{ name: 'a', protocol: 'TCP', tls: {} }]],
    ['self.all(l1, self.exists_one(l2, l1.port == l2.port && (has(l1.hostname) && has(l2.hostname) ? l1.hostname == l2.hostname : !has(l1.hostname) && !has(l2.hostname))))', listeners,
      [{ name: 'a', port: 80 }, { name: 'b', port: 80, hostname: 'x' }], [{ name: 'a', port: 80 }, { name: 'b', port: 80 }]],
    ["self.filter(l, l.protocol == 'TLS').size() <= 1", listeners, [], [{ name: 'a', protocol: 'TLS' }, { name: 'b', protocol: 'TLS' }]],
    ["self.startsWith('/') && !self.contains('//')", text, '/a', '/a//b'],
    ["self.matches('^[a-z]+$') || self == ''", text, 'abc', 'A'],
    ["duration(self) > duration('0s')", text, '5m', '0s'],
    ["quantity(self).isGreaterThan(quantity('100Mi'))", text, '1Gi', '1Mi'],
    ["isURL(self) && url(self).getScheme() == 'https'", text, 'https://a.b/c', 'http://a.b/c'],
    ["'a' in self && self['a'] > 1", { type: 'object', additionalProperties: { type: 'integer' } }, { a: 2 }, { b: 2 }],
    ['self.isSorted() && self.sum() < 10', { type: 'array', items: { type: 'integer' } }, [1, 2, 3], [2, 1]],
    ['self.from__dash__here <= self.__namespace__', { type: 'object', properties: { 'from-here': { type: 'integer' }, namespace: { type: 'integer' } } }, { 'from-here': 1, namespace: 2 }, { 'from-here': 3, namespace: 2 }],
    ['self < 0.5', { type: 'number' }, 0, 1],
    ["self.until > timestamp('2026-01-01T00:00:00Z')", { type: 'object', properties: { until: { type: 'string', format: 'date-time' } } }, { until: '2026-06-01T00:00:00Z' }, { until: '2025-06-01T00:00:00Z' }],
    ["type(self) == int ? self < 10 : self.endsWith('%')", { 'x-kubernetes-int-or-string': true }, '5%', 12],
  ]
  for (const [rule, schema, good, bad] of accepted) {
    it(rule, () => {
      deepEqual(ask(schema, rule, good), [])
      deepEqual(ask(schema, rule, bad), [`spec: Invalid value: "${schema.type ?? 'object'}": failed rule: ${rule}`])
    })
  }

  it('names the keys of maps in brackets, and properties after a dot', () => {
    const forbid = { rule: 'false', message: 'no', reason: 'FieldValueForbidden' }
    const sizes = { type: 'object', additionalProperties: { type: 'integer', 'x-kubernetes-validations': [forbid] } }
    const spec = { type: 'object', properties: { sizes } }
    deepEqual(ask(spec, 'true', { sizes: { small: 0 } }), ['spec.sizes[small]: Forbidden: no'])
    for (const fieldPath of ['.sizes.small', "['sizes']['small']"]) {
      deepEqual(ask(spec, { ...forbid, fieldPath }, {}), ['spec.sizes[small]: Forbidden: no'])
    }
  })

  it('says what its author wrote, where and for which reason', () => {
    const spec = { type: 'object', properties: { size: { type: 'integer' } } }
    deepEqual(ask(spec, { rule: 'self.size < 3', messageExpression: "string(self.size) + ' is too much'", message: 'no', fieldPath: '.size' }, { size: 5 }), ['spec.size: Invalid value: "object": 5 is too much'])
    deepEqual(ask(spec, { rule: 'self.size < 3', message: 'smaller', reason: 'FieldValueForbidden' }, { size: 5 }), ['spec: Forbidden: smaller'])
  })

  it('compares with what was there, at an update and where an item is known again', () => {
    deepEqual(ask(text, 'self == oldSelf', 'a'), [])
    equal(ask(text, 'self == oldSelf', 'a', 'b').length, 1)
    const items = { ...(listeners.items as JsonObject), 'x-kubernetes-validations': [{ rule: 'self.port == oldSelf.port', message: 'the port stays' }] }
    const change = (name: string): readonly string[] => ask({ ...listeners, items }, 'true', [{ name: 'new', port: 1 }, { name, port: 2 }], [{ name: 'a', port: 3 }])
    deepEqual(change('b'), [])
    deepEqual(change('a'), ['spec[1]: Invalid value: "object": the port stays'])
    deepEqual(ask(text, { rule: "oldSelf.hasValue() || self == 'first'", optionalOldSelf: true }, 'second').length, 1)
  })

  it('takes definitions that are in use: objects are compared, fields asked for behind an index, and all functions there', () => {
    const box = { type: 'object', properties: { colour: text } }
    deepEqual(ask(box, 'self == oldSelf', { colour: 'red' }, { colour: 'red' }), [])
    equal(ask(box, 'self == oldSelf', { colour: 'red' }, { colour: 'blue' }).length, 1)
    const seats = { type: 'array', maxItems: 4, items: { type: 'object', properties: { guest: text } } }
    deepEqual(ask(seats, 'self.size() == 0 || has(self[0].guest)', [{ guest: 'a' }]), [])
    equal(ask(seats, 'self.size() == 0 || has(self[0].guest)', [{}]).length, 1)
    const rules = [
      '!format.dns1123Label().validate(self).hasValue()', 'isIP(self) ? ip(self).family() == 4 : true', 'isCIDR(self) ? cidr(self).prefixLength() > 8 : true', "matches(self, '^[a-z]')",
      "self.replace('a', 'b', 1) != 'x'", "sets.contains(['a'], ['a'])", "'%s!'.format([self]) != ''", 'isURL(self) ? url(self).getQuery().size() == 0 : true',
      "isQuantity(self) ? quantity(self).add(quantity('1')).sign() > 0 : true",
      "quantity('1') == quantity('1000m')", 'optional.ofNonZeroValue(self).optMap(v, v.size()).orValue(0) != 1',
    ]
    for (const rule of rules) deepEqual(ask({ ...text, maxLength: 20 }, rule, 'word'), [])
    const whole = readSchema({ type: 'object', properties: { a: { ...text, maxLength: 20, 'x-kubernetes-validations': rules.map((rule) => ({ rule })) } } })
    deepEqual([ruleProblems(whole), costProblems(whole)], [[], { rules: [], whole: undefined }])
  })

  it('compares and joins lists that are sets or maps as such', () => {
    const both = (list: JsonObject): JsonObject => ({ type: 'object', properties: { a: list, b: list } })
    const set = { type: 'array', 'x-kubernetes-list-type': 'set', items: text }
    deepEqual(ask(both(set), "self.a == self.b && (self.a + self.b).size() == 2", { a: ['x', 'y'], b: ['y', 'x'] }), [])
    deepEqual(ask(both(listeners), 'self.a == self.b && (self.a + self.b).size() == 2', { a: [{ name: 'x' }, { name: 'y' }], b: [{ name: 'y' }, { name: 'x' }] }), [])
  })

  it('a rule in an object that may be null, behind another rule', () => {
    const inner = { type: 'object', nullable: true, properties: { a: text }, 'x-kubernetes-validations': [{ rule: "self.a != 'x'" }] }
    const outer = { type: 'object', properties: { inner } }
    deepEqual(ask(outer, '!has(self.inner) || self.inner.a.size() < 3', { inner: null }), [])
    deepEqual(ask(outer, '!has(self.inner) || self.inner.a.size() < 3', { inner: { a: 'x' } }), ["spec.inner: Invalid value: \"object\": failed rule: self.a != 'x'"])
  })

  it('leaves alone what an update does not touch', () => {
    deepEqual(ask(text, "self != 'a'", 'a', 'a'), [])
  })

  it('refuses expressions that are none, of the wrong type, or about what is not there', () => {
    const problem = (rule: string): string => ruleProblems(readSchema({ type: 'object', properties: { a: { ...text, 'x-kubernetes-validations': [{ rule }] } } }))[0]?.problem ?? ''
    match(problem('self =='), /^compilation failed: /)
    match(problem('self.frob'), /^compilation failed: /)
    match(problem('self > 1'), /^compilation failed: /)
    match(problem('nobody(self)'), /^compilation failed: /)
    equal(problem('self'), 'cel expression must evaluate to a bool')
  })

  it('cannot hold the server up', () => {
    const start = process.cpuUsage()
    const numbers = { type: 'array', items: { type: 'integer' } }
    match(ask(numbers, 'self.all(a, self.all(b, self.all(c, a + b + c >= 0)))', Array.from({ length: 500 }, (_, i) => i))[0] ?? '', /call cost exceeds limit/)
    equal(ask(text, "self.matches('^(a+)+$')", `${'a'.repeat(5_000)}b`).length, 1)
    // Its own processor time: beside other tests the clock measures them.
    ok(process.cpuUsage(start).user < 2_000_000)
  })

  it('names are written as the language can read them', () => {
    deepEqual(['a-b', 'a.b/c', 'a__b', 'in', 'plain'].map(escapeName), ['a__dash__b', 'a__dot__b__slash__c', 'a__underscores__b', '__in__', 'plain'])
  })
})
