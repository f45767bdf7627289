// The functions and operators of the language itself, but for those that look at their arguments in an order of their
// own (compile.ts).
// Source: the CEL language definition, "List of Standard Definitions".
import { type Matcher, RE2JS } from 're2js'
import { global, method } from './functions.ts'
import type { Overload } from './functions.ts'
import { showDuration, showTimestamp, timeFunctions } from './times.ts'
import {
  CelError,
  CelMap,
  Uint,
  Duration,
  Timestamp,
  TypeValue,
  compare,
  isEqualValue,
  keyOf,
  keyed,
  lengthOf,
  noOverload,
  typeOfValue,
} from './values.ts'
import type { List, Value } from './values.ts'
import { countItems, countSteps } from './work.ts'

/** Patterns are kept, since rules ask the same ones again. */
const patternsMost = 1_000
const patterns = new Map<string, RE2JS>()

/** A pattern whose time grows with the text only. */
export function patternOf(text: string): RE2JS {
  let pattern = patterns.get(text)
  if (pattern === undefined) {
    try {
      pattern = RE2JS.compile(text)
    } catch (error) {
      throw new CelError(error instanceof Error ? error.message : String(error))
    }
    if (patterns.size >= patternsMost) patterns.clear()
    patterns.set(text, pattern)
  }
  return pattern
}

/** Counts the work by the compiled size too, since a repetition such as `{1000}` is short to write. */
export function matcherOf(text: string, pattern: string): Matcher {
  countItems(pattern.length)
  const compiled = patternOf(pattern)
  const instructions = compiled.programSize()
  countSteps(instructions + text.length * (pattern.length + instructions / 10))
  return compiled.matcher(text)
}

export const matches = (text: string, pattern: string): boolean => matcherOf(text, pattern).find()

const inInt = (value: bigint): bigint => {
  if (value !== BigInt.asIntN(64, value)) throw new CelError('integer overflow')
  return value
}

const inUint = (value: bigint): Uint => {
  if (value !== BigInt.asUintN(64, value)) throw new CelError('unsigned integer overflow')
  return new Uint(value)
}

const whole = (value: number, type: 'int' | 'uint'): bigint => {
  const least = type === 'int' ? -(2 ** 63) : 0
  // The first double that is too large is the limit itself.
  if (!(value > least - (type === 'int' ? 0 : 1) && value < (type === 'int' ? 2 ** 63 : 2 ** 64)))
    throw new CelError(type === 'int' ? 'integer overflow' : 'unsigned integer overflow')
  return BigInt(Math.trunc(value))
}

function readWhole(text: string, type: 'int' | 'uint'): bigint {
  if (!(type === 'int' ? /^[+-]?\d+$/ : /^\d+$/).test(text))
    throw new CelError(`strconv.Parse${type === 'int' ? 'Int' : 'Uint'}: parsing "${text}": invalid syntax`)
  countItems(text.length)
  return BigInt(text.replace(/^\+/, ''))
}

function readDouble(text: string): number {
  const special = /^([+-]?)(inf(?:inity)?|nan)$/i.exec(text)
  if (special !== null)
    return special[2]?.toLowerCase() === 'nan' ? Number.NaN : special[1] === '-' ? -Infinity : Infinity
  if (!/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text))
    throw new CelError(`strconv.ParseFloat: parsing "${text}": invalid syntax`)
  return Number(text)
}

export function showDouble(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  const [digits = '', exponent] = String(Object.is(value, -0) ? '-0' : value).split('e')
  return exponent === undefined ? digits : `${digits}e${exponent.replace(/^([+-])(\d)$/, '$10$2')}`
}

const byZero = (a: bigint, b: bigint, operation: 'division' | 'modulus'): bigint => {
  if (b === 0n) throw new CelError(`${operation} by zero`)
  return operation === 'division' ? a / b : a % b
}

const numbers: readonly Overload[] = [
  global('_+_', ['int', 'int'], 'int', (a, b) => inInt(a + b)),
  global('_-_', ['int', 'int'], 'int', (a, b) => inInt(a - b)),
  global('_*_', ['int', 'int'], 'int', (a, b) => inInt(a * b)),
  global('_/_', ['int', 'int'], 'int', (a, b) => inInt(byZero(a, b, 'division'))),
  global('_%_', ['int', 'int'], 'int', (a, b) => byZero(a, b, 'modulus')),
  global('-_', ['int'], 'int', (a) => inInt(-a)),
  global('_+_', ['uint', 'uint'], 'uint', (a, b) => inUint(a.value + b.value)),
  global('_-_', ['uint', 'uint'], 'uint', (a, b) => inUint(a.value - b.value)),
  global('_*_', ['uint', 'uint'], 'uint', (a, b) => inUint(a.value * b.value)),
  global('_/_', ['uint', 'uint'], 'uint', (a, b) => new Uint(byZero(a.value, b.value, 'division'))),
  global('_%_', ['uint', 'uint'], 'uint', (a, b) => new Uint(byZero(a.value, b.value, 'modulus'))),
  global('_+_', ['double', 'double'], 'double', (a, b) => a + b),
  global('_-_', ['double', 'double'], 'double', (a, b) => a - b),
  global('_*_', ['double', 'double'], 'double', (a, b) => a * b),
  global('_/_', ['double', 'double'], 'double', (a, b) => a / b),
  global('-_', ['double'], 'double', (a) => -a),
]

const ordered: readonly (readonly [string, string])[] = [
  ['int', 'int'],
  ['uint', 'uint'],
  ['double', 'double'],
  ['int', 'uint'],
  ['int', 'double'],
  ['uint', 'int'],
  ['uint', 'double'],
  ['double', 'int'],
  ['double', 'uint'],
  ['bool', 'bool'],
  ['string', 'string'],
  ['bytes', 'bytes'],
  ['timestamp', 'timestamp'],
  ['duration', 'duration'],
]

const signs: { readonly [name: string]: (order: number) => boolean } = {
  '_<_': (order) => order < 0,
  '_<=_': (order) => order <= 0,
  '_>_': (order) => order > 0,
  '_>=_': (order) => order >= 0,
}

const comparisons: readonly Overload[] = [
  ...Object.entries(signs).flatMap(([name, holds]) =>
    ordered.map(([a, b]) =>
      global(
        name,
        [a, b],
        'bool',
        (left: Value, right: Value) => {
          const order = compare(left, right)
          return order !== undefined && holds(order)
        },
        a === 'string' || a === 'bytes' ? 'walkSmaller' : 'one',
      ),
    ),
  ),
  global('_==_', ['T', 'T'], 'bool', isEqualValue, 'walkSmaller'),
  global('_!=_', ['T', 'T'], 'bool', (a, b) => !isEqualValue(a, b), 'walkSmaller'),
]

/** Those that do not need all of their arguments are carried out by compile.ts; here are their types. */
const logic: readonly Overload[] = [
  global('_&&_', ['bool', 'bool'], 'bool', (a, b) => a && b),
  global('_||_', ['bool', 'bool'], 'bool', (a, b) => a || b),
  global('!_', ['bool'], 'bool', (a) => !a),
  global('_?_:_', ['bool', 'T', 'T'], 'T', (condition, yes, no) => (condition ? yes : no)),
  global('@not_strictly_false', ['bool'], 'bool', (value) => value),
]

function itemAt(list: List, index: Value): Value | undefined {
  const at = keyOf(index)
  if (typeof at !== 'bigint')
    throw new CelError(
      typeof index === 'number'
        ? `unsupported index value: ${index}`
        : "unsupported index type '" + typeOfValue(index).name + "' in list",
    )
  return list[Number(at)]
}

const valueAt = (map: CelMap, key: Value): Value | undefined => {
  const known = keyOf(key)
  return known === undefined ? undefined : map.get(known)
}

/** What stands at an index or a key; undefined if nothing does. */
export function lookUp(operand: Value, key: Value): Value | undefined {
  if (Array.isArray(operand)) return itemAt(operand, key)
  if (operand instanceof CelMap) return valueAt(operand, key)
  throw noOverload()
}

/** A list is no key, and its text could be huge. */
export function showKey(key: Value): string {
  if (key instanceof Uint) return String(key.value)
  return typeof key === 'object' && key !== null ? typeOfValue(key).name : String(key)
}

/** What stands at an index or a key. Throws if nothing does. */
export function found(operand: Value, key: Value): Value {
  const value = lookUp(operand, key)
  if (value === undefined)
    throw new CelError(Array.isArray(operand) ? `index out of bounds: ${showKey(key)}` : `no such key: ${showKey(key)}`)
  return value
}

const join = (a: List, b: List): List => {
  // Each item takes memory too.
  countItems(2 * (a.length + b.length))
  const rules = keyed.get(a)
  return rules === undefined ? [...a, ...b] : rules.join(b)
}

const concatBytes = (a: Uint8Array, b: Uint8Array): Uint8Array => {
  const joined = new Uint8Array(a.length + b.length)
  joined.set(a)
  joined.set(b, a.length)
  return joined
}

const containers: readonly Overload[] = [
  global('_[_]', ['list(T)', 'int'], 'T', found),
  global('_[_]', ['map(K, V)', 'K'], 'V', found),
  global('@in', ['T', 'list(T)'], 'bool', (value, list) => list.some((item) => isEqualValue(item, value)), 'contains'),
  global('@in', ['K', 'map(K, V)'], 'bool', (key, map) => valueAt(map, key) !== undefined),
  global('_+_', ['list(T)', 'list(T)'], 'list(T)', join),
  global('_+_', ['string', 'string'], 'string', (a, b) => a + b, 'walkBoth'),
  global('_+_', ['bytes', 'bytes'], 'bytes', concatBytes, 'walkBoth'),
  ...[global, method].flatMap((style) => [
    style('size', ['string'], 'int', (text) => BigInt(lengthOf(text))),
    style('size', ['bytes'], 'int', (bytes) => BigInt(bytes.length)),
    style('size', ['list(T)'], 'int', (list) => BigInt(list.length)),
    style('size', ['map(K, V)'], 'int', (map) => BigInt(map.size)),
  ]),
  method('matches', ['string', 'string'], 'bool', matches, 'pattern'),
  // The reference counts no more for this form.
  global('matches', ['string', 'string'], 'bool', matches),
  method('contains', ['string', 'string'], 'bool', (text, part) => text.includes(part), 'search'),
  method('startsWith', ['string', 'string'], 'bool', (text, part) => text.startsWith(part), 'prefix'),
  method('endsWith', ['string', 'string'], 'bool', (text, part) => text.endsWith(part), 'prefix'),
]

function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    throw new CelError('invalid UTF-8 in bytes, cannot convert to string')
  }
}

const truths: { readonly [text: string]: boolean } = {
  1: true,
  t: true,
  T: true,
  true: true,
  TRUE: true,
  True: true,
  0: false,
  f: false,
  F: false,
  false: false,
  FALSE: false,
  False: false,
}

function readBool(text: string): boolean {
  const value = Object.hasOwn(truths, text) ? truths[text] : undefined
  if (value === undefined) throw new CelError(`strconv.ParseBool: parsing "${text}": invalid syntax`)
  return value
}

const second = 1_000_000_000n

const conversions: readonly Overload[] = [
  global('bool', ['bool'], 'bool', (value) => value),
  global('bool', ['string'], 'bool', readBool),
  global('bytes', ['bytes'], 'bytes', (value) => value),
  global('bytes', ['string'], 'bytes', (text) => new TextEncoder().encode(text), 'walk'),
  global('double', ['double'], 'double', (value) => value),
  global('double', ['int'], 'double', Number),
  global('double', ['uint'], 'double', ({ value }) => Number(value)),
  global('double', ['string'], 'double', readDouble),
  global('dyn', ['T'], 'dyn', (value) => value),
  global('int', ['int'], 'int', (value) => value),
  global('int', ['uint'], 'int', ({ value }) => inInt(value)),
  global('int', ['double'], 'int', (value) => whole(value, 'int')),
  global('int', ['string'], 'int', (text) => inInt(readWhole(text, 'int'))),
  global('int', ['timestamp'], 'int', ({ ns }) => (ns - (((ns % second) + second) % second)) / second),
  global('int', ['duration'], 'int', ({ ns }) => ns),
  global('uint', ['uint'], 'uint', (value) => value),
  global('uint', ['int'], 'uint', inUint),
  global('uint', ['double'], 'uint', (value) => new Uint(whole(value, 'uint'))),
  global('uint', ['string'], 'uint', (text) => inUint(readWhole(text, 'uint'))),
  global('string', ['string'], 'string', (value) => value),
  global('string', ['bool'], 'string', String),
  global('string', ['int'], 'string', String),
  global('string', ['uint'], 'string', ({ value }) => String(value)),
  global('string', ['double'], 'string', showDouble),
  global('string', ['bytes'], 'string', textOf, 'walk'),
  global('string', ['timestamp'], 'string', (time: Timestamp) => showTimestamp(time)),
  global('string', ['duration'], 'string', (duration: Duration) => showDuration(duration)),
  global('type', ['T'], 'type', (value) => new TypeValue(typeOfValue(value))),
]

export const standardFunctions: readonly Overload[] = [
  ...numbers,
  ...comparisons,
  ...logic,
  ...containers,
  ...conversions,
  ...timeFunctions,
]
