// The expressions whose estimated costs are compared with the real server's: calls of every overload that Shoal
// declares, and, written by hand, the macros and the ways in which sizes pass from one part to the next.
import type { Overload } from '../../../node/cel/functions.ts'
import { kubernetesFunctions } from '../../../node/cel/library/kubernetes.ts'
import type { Type } from '../../../node/cel/types.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

/** Expressions about one `self`. */
export interface Subject {
  readonly name: string
  readonly schema: JsonObject
  readonly expressions: readonly string[]
}

const text = (maxLength: number): JsonObject => ({ type: 'string', maxLength })
const list = (maxItems: number, items: JsonObject): JsonObject => ({ type: 'array', maxItems, items })
const map = (maxProperties: number, additionalProperties: JsonObject): JsonObject => ({
  type: 'object',
  maxProperties,
  additionalProperties,
})
const object = (properties: JsonObject): JsonObject => ({ type: 'object', properties })

const scalars = {
  int: { type: 'integer' },
  double: { type: 'number' },
  bool: { type: 'boolean' },
  string: text(75),
  bytes: { ...text(130), format: 'byte' },
  timestamp: { type: 'string', format: 'date-time' },
  duration: { type: 'string', format: 'duration' },
}
const person = object({ name: text(20), tags: list(3, text(15)) })

const fields = object({
  ...Object.fromEntries(Object.entries(scalars).map(([name, schema]) => [`a_${name}`, schema])),
  ...Object.fromEntries(Object.entries(scalars).map(([name, schema]) => [`${name}s`, list(7, schema)])),
  labels: map(5, text(30)),
  rows: list(4, list(6, text(10))),
  person,
  people: list(9, person),
  byName: map(8, person),
  date: { type: 'string', format: 'date' },
  choice: { type: 'string', enum: ['a', 'the longest of the choices'] },
  port: { 'x-kubernetes-int-or-string': true, maxLength: 12 },
  endless: { type: 'string' },
  namespace: text(11),
  'with-dash': text(13),
})

/** A value of each type whose size comes from the schema, and one whose size stands in the text. */
const samples: { readonly [type: string]: readonly string[] } = {
  int: ['self.a_int', '3'],
  uint: ['3u'],
  double: ['self.a_double'],
  bool: ['self.a_bool'],
  string: ['self.a_string', "'twenty-three characters'"],
  bytes: ['self.a_bytes', "b'fourteen bytes'"],
  timestamp: ['self.a_timestamp'],
  duration: ['self.a_duration'],
  'net.IP': ['ip(self.a_string)'],
  'net.CIDR': ['cidr(self.a_string)'],
  'kubernetes.URL': ['url(self.a_string)', "url('https://example.test/a')"],
  'kubernetes.Quantity': ['quantity(self.a_string)'],
  'kubernetes.Semver': ['semver(self.a_string)'],
  'kubernetes.NamedFormat': ['format.uuid()'],
}

function samplesOf({ kind, name, parameters: [inner] }: Type): readonly string[] {
  if (kind === 'parameter' || kind === 'dyn') return samples['string'] ?? []
  if (kind === 'map') return ['self.labels', "{'a key of some length': 'and a value that is longer than it'}"]
  // Rules have no authorizer, but a value of unknown type may stand for one.
  if (inner === undefined) return samples[kind === 'opaque' ? name : kind] ?? ['dyn(0)']
  const items = samplesOf(inner)
  if (kind !== 'list') return items.map((item) => `optional.of(${item})`)
  const literal = `[${items.at(-1)}, ${items.at(0)}]`
  if (inner.kind === 'list') return ['self.rows', literal]
  if (inner.kind === 'parameter') return ['self.strings', literal]
  return inner.kind in scalars ? [`self.${inner.kind}s`, literal] : [literal]
}

function written({ name, isMethod }: Overload, args: readonly string[]): string {
  const [first, ...rest] = args
  if (isMethod) return `${first}.${name}(${rest.join(', ')})`
  if (name === '@in') return args.join(' in ')
  if (!name.includes('_')) return `${name}(${args.join(', ')})`
  const operands = [...args]
  return name.replaceAll('_', () => `(${operands.shift()})`)
}

function callsOf(overload: Overload): readonly string[] {
  const choices = overload.args.map(samplesOf)
  const typed = choices.reduce<readonly (readonly string[])[]>(
    (lists, values) => lists.flatMap((before) => values.map((value) => [...before, value])),
    [[]],
  )
  const untyped = choices.map(([value]) => `dyn(${value})`)
  return [...typed, untyped].map((args) => written(overload, args))
}

/** Only macros can call a function that has an `@` in its name. */
const calls = [...kubernetesFunctions.values()]
  .flat()
  .filter(({ name }) => name === '@in' || !name.includes('@'))
  .flatMap(callsOf)
  // The sample text is no number or time, which the real server notices at once.
  .filter((call) => !/^(bool|double|u?int|timestamp|duration)\('/.test(call))

/** Each loop goes over each range. `x.contains(x)` costs the square of a tenth of the size of `x`. */
function loopsOver(ranges: readonly string[]): readonly string[] {
  const [ofFirst, ofBoth] = ['dyn(x).contains(dyn(x))', "dyn(x).contains('a') && dyn(y).contains(dyn(y))"]
  const loops = [
    ...['all', 'exists', 'exists_one', 'filter'].map((macro) => `${macro}(x, ${ofFirst})`),
    ...['all', 'exists', 'exists_one', 'existsOne'].map((macro) => `${macro}(x, y, ${ofBoth})`),
    ...['map(x, x)', `map(x, ${ofFirst}, [x])`, 'sortBy(x, size(dyn(x)))', "sortBy(x, 'a')"],
    ...['transformList', 'transformMap'].flatMap((macro) => [`${macro}(x, y, y)`, `${macro}(x, y, ${ofBoth}, y)`]),
    ...['transformMapEntry(x, y, {x: y})', `transformMapEntry(x, y, ${ofBoth}, {x: y})`],
  ]
  return ranges.flatMap((range) => loops.map((loop) => `${range}.${loop}`))
}

const comparable = Object.values(samples).flatMap((values) => values.flatMap((a) => values.map((b) => [a, b])))

const ofFields = [
  ...calls,
  ...comparable.flatMap(([a, b]) => [`${a} == ${b}`, `${a} != ${b}`, `${a} == dyn(${b})`]),
  ...loopsOver(['self.strings', 'self.labels', "['a text of some length']", "{'a key of some length': self.a_string}"]),
  ...loopsOver(['dyn(self.strings)', "self.a_string.split(',', 4)", 'self.people.map(p, p.name)']),
  ...['self', 'self.person', 'self.date', 'self.choice', 'self.port', 'self.endless', 'self.a_int', 'self.a_duration'],
  ...['self.namespace', 'self.__namespace__', 'self.with__dash__dash', 'self.labels.app', 'dyn(self.person).name'],
  ...['self.rows[0]', 'self.rows[0][1]', 'self.people[0].tags', "self.byName['a'].name", 'self.byName.a.name'],
  ...['has(self.person)', 'has(self.person.name)', 'has(self.labels.app)', 'has(self.?person.name)'],
  ...['self.?a_string', 'self.?a_int', 'self.?person.name', 'self.?person.?name', 'self.labels.?app'],
  ...["self.?a_string.orValue('')", "self.?a_string.orValue('') == 'abc'", 'self.?person.value().name'],
  ...['self.?strings.orValue([]).all(x, true)', 'self.?person.name == optional.of(self.a_string)'],
  ...['self.?person.optMap(p, p.name)', 'self.?person.optFlatMap(p, p.?name)', "self.?a_string.optMap(x, x == 'a')"],
  ...["self.?person.optMap(p, p.name.contains('a'))", "self.?a_string.optMap(x, x.contains('a'))"],
  ...['[?self.?a_string]', "{?'a': self.?a_string}", '[]', '{}', 'null', "''", "'äöü🐟'", 'string', 'type(self.port)'],
  ...['type(self.port) == string', "type(self.port) == int ? self.port > 0 : self.port.matches('^[a-z]+$')"],
  ...["{'a': self.person}.a.name", '[self.person][0].name', '(self.a_bool ? self.person : self.people[0]).name'],
  ...["self.a_bool ? ['a'] : [self.a_string]", "self.a_bool ? self.strings : ['a']", "dyn(['a']) + dyn(['bcd'])"],
  ...['self.people.filter(p, has(p.name)).all(p, p.name.contains(p.name))', 'self.people.filter(p, true)[0].name'],
  ...['self.people.all(p, self.people.exists_one(q, p.name == q.name))', '(self.people + self.people)[0].tags'],
  ...["self.people.map(p, p.tags.join('-'))", "self.people.map(p, p.name).join('-')", 'self.rows.map(r, r.max())'],
  ...['self.byName.all(k, self.byName[k].name.contains(k))', "self.rows.all(r, r.all(x, x.matches('^a+$')))"],
  ...["self.a_string.split('/', -1)", "self.a_string.split('/')[0]", "self.a_string.split('/', 2)[0].size()"],
  ...["self.a_string.replace('', 'ab')", "self.a_string.replace('ab', '')", "self.a_string.replace('ab', 'cdefg')"],
  ...['self.strings.slice(1, 3)', 'self.strings.slice(3, 1)', 'self.strings.slice(-1, 3)', 'lists.range(-1)'],
  ...['self.rows.flatten(0)', 'self.rows.flatten(-1)', 'self.people.sortBy(p, p.name)', 'self.people.distinct()'],
  ...['isURL(self.endless)', 'url(self.endless)', 'self.people == self.people', 'self.person in self.people'],
  ...["'%s is %d'.format([self.a_string, self.a_int])", "'port ' + string(self.a_int)", 'cel.bind(x, 1, x)'],
]

/** Where the real server has lost the way to a value, it takes the size of `self`. That of an object is 0. */
const ofList = [
  ...loopsOver(['self', "['a text of some length']", 'self.map(p, p.name)', 'dyn(self)']),
  ...['self.filter(p, true)[0].name', 'self.filter(p, true).map(p, p.name)', 'self[?0].name', 'self[0].?name'],
  ...["self[0].name.split('/')[0]", "self[0].name.split('/').map(x, x)[0]", 'self[?0].optMap(p, p.tags.max())'],
  ...['dyn(self)[0]', 'dyn(self[0]).name', 'type(self) == list', 'int', "{'a': 1}.a", '[[1]][0]', '[1].map(x, x)'],
]

const resource = (metadata: JsonObject): JsonObject => ({
  ...object({ apiVersion: text(8), kind: text(9), metadata: object(metadata) }),
  'x-kubernetes-embedded-resource': true,
})
const ofResource = ['self.apiVersion', 'self.kind', 'self.metadata.name', 'self.metadata.generateName']

/** All that is compared. */
export const subjects: readonly Subject[] = [
  { name: 'fields', schema: fields, expressions: [...new Set(ofFields)] },
  { name: 'list', schema: list(40, person), expressions: ofList },
  { name: 'resource', schema: resource({ name: text(10), generateName: text(5) }), expressions: ofResource },
  { name: 'resource without names', schema: resource({}), expressions: ofResource },
]
