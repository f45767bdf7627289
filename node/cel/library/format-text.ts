// Texts made by a pattern with places in it: `'%s has %d'.format([name, count])`. Source: the CEL extension for
// strings, "Format".
import { showDouble } from '../standard.ts'
import { showDuration, showTimestamp } from '../times.ts'
import {
  CelError,
  CelMap,
  Duration,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  isList,
  sizeOf,
  typeOfValue,
} from '../values.ts'
import type { List, Value } from '../values.ts'
import { showType } from '../types.ts'
import { countItems } from '../work.ts'

export function formatText(pattern: string, values: List): string {
  let next = 0
  return pattern.replace(/%(?:\.(\d+))?([^]?)/g, (all, precision: string | undefined, verb: string) => {
    if (verb === '%') return '%'
    const value = values[next]
    if (value === undefined) throw new CelError(`index ${next} out of range`)
    next++
    const places = precision === undefined ? undefined : Number(precision)
    if (places !== undefined && places > 100) throw new CelError('precision is too large')
    const shown = verbs[verb]?.(value, places)
    if (shown === undefined)
      throw new CelError(
        verbs[verb] === undefined
          ? `could not parse formatting clause: unrecognized formatting clause "${verb || all}"`
          : refusal(verb, value),
      )
    return shown
  })
}

const refusal = (verb: string, value: Value): string =>
  `error during formatting: ${wanted[verb] ?? 'no such value'}, was given ${showType(typeOfValue(value))}`

const wanted: { readonly [verb: string]: string } = {
  d: 'decimal clause can only be used on numbers',
  b: 'only integers and bools can be formatted as binary',
  o: 'octal clause can only be used on integers',
  x: 'only integers, byte buffers, and strings can be formatted as hex',
  X: 'only integers, byte buffers, and strings can be formatted as hex',
  f: 'fixed-point clause can only be used on doubles',
  e: 'scientific clause can only be used on doubles',
  s: 'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
}

const whole = (value: Value): bigint | undefined =>
  typeof value === 'bigint' ? value : value instanceof Uint ? value.value : undefined
const special = (value: number): string | undefined =>
  Number.isNaN(value) ? 'NaN' : Number.isFinite(value) ? undefined : value > 0 ? 'Infinity' : '-Infinity'
const numeric = (value: Value): number | undefined => {
  const integer = whole(value)
  return integer === undefined ? (typeof value === 'number' ? value : undefined) : Number(integer)
}

const hex = (value: Value): string | undefined => {
  countItems(2 * sizeOf(value))
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value
  return bytes instanceof Uint8Array
    ? [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
    : whole(value)?.toString(16)
}

/** The exponent stands raised, with two digits at least. */
const scientific = (value: number, places: number): string =>
  value
    .toExponential(places)
    .replace(
      /e([+-])(\d+)$/,
      (_, sign: string, digits: string) =>
        `×10${sign === '-' ? '⁻' : ''}${[...digits.padStart(2, '0')].map((digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]).join('')}`,
    )

const verbs: { readonly [verb: string]: (value: Value, places: number | undefined) => string | undefined } = {
  s: (value) => textOf(value),
  d: (value) =>
    whole(value)?.toString() ?? (typeof value === 'number' ? (special(value) ?? showDouble(value)) : undefined),
  f: (value, places = 6) => {
    const number = numeric(value)
    return number === undefined ? undefined : (special(number) ?? fixed(number, places))
  },
  e: (value, places = 6) => {
    const number = numeric(value)
    return number === undefined ? undefined : (special(number) ?? scientific(number, places))
  },
  b: (value) => (typeof value === 'boolean' ? (value ? '1' : '0') : whole(value)?.toString(2)),
  o: (value) => whole(value)?.toString(8),
  x: hex,
  X: (value) => hex(value)?.toUpperCase(),
}

/** Halves go to the even neighbour, which toFixed does not do. */
function fixed(value: number, places: number): string {
  const shown = value.toFixed(places)
  const scaled = Math.abs(value) * 10 ** places
  if (scaled > 2 ** 52 || scaled % 1 !== 0.5) return shown
  const even = 2 * Math.round(scaled / 2)
  return `${value < 0 ? '-' : ''}${(even / 10 ** places).toFixed(places)}`
}

/** Lists and maps hold values as they are written; texts within stand without quotes. */
function textOf(value: Value): string {
  countItems(1 + sizeOf(value))
  if (value === null) return 'null'
  if (typeof value === 'string') return value
  if (typeof value === 'boolean' || typeof value === 'bigint') return String(value)
  if (typeof value === 'number') return special(value) ?? showDouble(value)
  if (isList(value)) return `[${value.map(textOf).join(', ')}]`
  if (value instanceof Uint8Array) return new TextDecoder().decode(value)
  if (value instanceof Uint) return String(value.value)
  if (value instanceof Timestamp) return showTimestamp(value)
  if (value instanceof Duration) return showDuration(value)
  if (value instanceof CelMap)
    return `{${[...value.entries()]
      .map(([key, inner]) => [textOf(key), textOf(inner)] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map((entry) => entry.join(': '))
      .join(', ')}}`
  if (value instanceof TypeValue) return value.type.name
  throw new CelError(refusal('s', value instanceof Optional ? null : value))
}
