// What is put into a field, by what the field can hold: a value that is likely to be right, and the many that may be
// wrong. Pure.
import { isObject } from '../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import type { Schema, Sort } from './schema.ts'

/** Values by their labels; undefined takes the field away. */
export type Values = { readonly [label: string]: Json | undefined }

const textsByName: readonly (readonly [RegExp, string])[] = [
  [/(^ip|IP|IPs|^addresses|^nameservers)$/, '192.0.2.7'],
  [/cidrs?$|^except$|Ranges$/i, '192.0.2.0/24'],
  [/^(mountPath|devicePath)$/, '/sample'],
  [/^(apiVersion|version)$/, 'v1'],
  [/^kind$/, 'Sample'],
  [/^operator$/, 'Exists'],
  [/^fieldPath$/, 'metadata.name'],
  [/^resource$/, 'limits.cpu'],
  [/^status$/, 'True'],
  [/^expression$/, 'true'],
  [/^(driver|driverName|apiGroup|group)$/, 'example.com'],
]

const plainSamples: { readonly [sort in Sort]?: Json } = {
  bytes: 'c2FtcGxl',
  time: '2020-01-02T03:04:05Z',
  quantity: '2',
  'int-or-text': 2,
  integer: 2,
  number: 2.5,
  boolean: true,
  anything: {},
}

/** A value that a field of this name is likely to accept, with the fields that it must have. */
export function sampleOf(schema: Schema, name: string): Json {
  if (schema.name.endsWith('.MicroTime')) return '2020-01-02T03:04:05.000006Z'
  switch (schema.sort) {
    case 'struct':
      return Object.fromEntries(neededFields(schema).map((field) => [field, sampleOf(schema.field(field), field)]))
    case 'list':
      return [sampleOf(schema.item, name)]
    case 'map':
      return { [sampleKey(schema)]: sampleOf(schema.item, name) }
    case 'text':
      return sampleText(schema, name)
    default:
      return plainSamples[schema.sort] ?? null
  }
}

/** A container needs an image, though its schema does not say so. */
const neededFields = ({ name, required }: Schema): readonly string[] =>
  name.endsWith('Container') ? [...required, 'image'] : required

function sampleText({ choices }: Schema, name: string): string {
  if (choices.length > 0) return choices.includes('Exists') ? 'Exists' : (choices[0] ?? '')
  return textsByName.find(([pattern]) => pattern.test(name))?.[1] ?? 'sample'
}

/** A key that the map is likely to accept. */
export const sampleKey = (map: Schema): string => (map.item.sort === 'quantity' ? 'cpu' : 'sample')

const badName = 'Bad_Name!'
const each = (values: readonly Json[]): Values =>
  Object.fromEntries(values.map((value) => [JSON.stringify(value), value]))

/** The few values that are tried wherever a shape has the field, and with every verb. */
export function fewValues(schema: Schema, name: string, present: Json | undefined): Values {
  const common = { absent: undefined, sample: sampleOf(schema, name) }
  switch (schema.sort) {
    case 'text':
      return { ...common, ...each([badName, ...schema.choices]) }
    case 'integer':
    case 'int-or-text':
      return { ...common, ...each([0, -1]) }
    case 'quantity':
      return { ...common, ...each(['0', '-1']) }
    case 'boolean':
      return { absent: undefined, ...each([true, false]) }
    case 'list':
      return {
        ...common,
        twice: Array.isArray(present) ? [...present, ...present.slice(0, 1)] : [common.sample, common.sample].flat(),
      }
    case 'struct':
      return { ...common, empty: {} }
    default:
      return common
  }
}

const addresses = [
  '192.0.2.07',
  '::ffff:192.0.2.7',
  '2001:db8::7',
  '2001:DB8:0::7',
  '127.0.0.1',
  '0.0.0.0',
  '169.254.1.1',
]
const ranges = ['192.0.2.7/24', '192.0.02.0/24', '2001:db8::/64', '192.0.2.0/33', '192.0.2.0']

function moreTexts(likely: Json | undefined): Values {
  const text = typeof likely === 'string' ? likely : ''
  return {
    ...each(['', 'a.b', 'example.com/a', '/a/../b', 'Upper', '1a', ' a', '*']),
    ...(/^[\d.]{7,}$/.test(text) ? each(addresses) : {}),
    ...(/^[\d.]+\/\d+$/.test(text) ? each(ranges) : {}),
    '64 letters': 'a'.repeat(64),
    '254 letters': 'a'.repeat(254),
    '4097 letters': 'a'.repeat(4097),
  }
}

/** Copies of an item that differ in their names. */
function many(item: Json, count: number): readonly Json[] {
  const numbered = (at: number): Json => {
    if (typeof item === 'string') return `${item}${at}`
    if (typeof item === 'number') return item + at
    return isObject(item) && typeof item['name'] === 'string' ? { ...item, name: `${item['name']}${at}` } : item
  }
  return Array.from({ length: count }, (_, at) => numbered(at))
}

function moreMaps(map: JsonObject): Values {
  const value = Object.values(map)[0] ?? null
  const withKey = (key: string): JsonObject => ({ ...map, [key]: value })
  const keys = ['', badName, 'plain', 'example.com/a', 'kubernetes.io/a', 'a/b/c']
  return {
    ...Object.fromEntries(keys.map((key) => [`key ${JSON.stringify(key)}`, withKey(key)])),
    'key of 254 letters': withKey('a'.repeat(254)),
    empty: {},
    'wrong type': [],
  }
}

/** The further values, which are tried once for a field: `likely` is one that it accepts. */
export function moreValues(schema: Schema, likely: Json): Values {
  switch (schema.sort) {
    case 'text':
      return { ...(schema.choices.length > 0 ? each(['']) : moreTexts(likely)), 'wrong type': 1 }
    case 'integer':
      return { ...each([1, 101, 65_536, 2 ** 31 - 1, 2 ** 31]), 'wrong type': '1' }
    case 'number':
      return { ...each([0, -1.5, 1e9]), 'wrong type': '1' }
    case 'int-or-text':
      return { ...each([65_536, '', '0%', '50%', '101%', '80', 'http', badName]), 'wrong type': true }
    case 'quantity':
      return each(['1.5', '1m', '1500Mi', '1e3', 3, 'much'])
    case 'time':
      return each(['', 'noon', '2020-01-02T03:04:05+02:00'])
    case 'bytes':
      return each(['', 'no base64'])
    case 'boolean':
      return { 'wrong type': 'true' }
    case 'struct':
      return { null: null, 'wrong type': 'text', 'unknown field': { ...(isObject(likely) ? likely : {}), unknown: 1 } }
    case 'map':
      return moreMaps(isObject(likely) ? likely : {})
    case 'list': {
      const [item = null]: readonly Json[] = Array.isArray(likely) ? likely : []
      return { empty: [], '[null]': [null], '33 items': many(item, 33), 'wrong type': {} }
    }
    case 'anything':
      return each(['text', 1, [], { a: 1 }])
  }
}
