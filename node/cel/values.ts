// The values of CEL: int is bigint, double is number, a list is an array, and everything that JavaScript has no type
// for has a class here.
// Source: the CEL language definition, "Values" and "Equality".
import {
  type Type,
  boolType,
  bytesType,
  doubleType,
  dynType,
  durationType,
  intType,
  listOf,
  mapOf,
  nullType,
  opaqueType,
  stringType,
  timestampType,
  typeOf,
  uintType,
} from './types.ts'
import { countItems, countSearch, countSteps } from './work.ts'

export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | Uint
  | Timestamp
  | Duration
  | List
  | CelMap
  | Optional
  | Opaque
  | TypeValue
export type List = readonly Value[]

/** An expression that cannot be evaluated: the message says why, as the reference words it. */
export class CelError extends Error {
  override readonly name = 'CelError'
}

export const noOverload = (): CelError => new CelError('no such overload')

export class Uint {
  readonly value: bigint
  constructor(value: bigint) {
    this.value = value
  }
}

/** A point in time, in nanoseconds since 1970. */
export class Timestamp {
  readonly ns: bigint
  /** Seconds by which the zone in which it was written is ahead; it is shown there again. */
  readonly offset: number
  constructor(ns: bigint, offset = 0) {
    if (ns < earliest || ns > latest) throw new CelError('timestamp overflow')
    this.ns = ns
    this.offset = offset
  }

  /** Go's time of nothing. */
  get isZero(): boolean {
    return this.ns === earliest
  }
}

const earliest = -62_135_596_800n * 1_000_000_000n
const latest = 253_402_300_800n * 1_000_000_000n - 1n

export class Duration {
  readonly ns: bigint
  constructor(ns: bigint) {
    if (ns < -(2n ** 63n) || ns >= 2n ** 63n) throw new CelError('duration overflow')
    this.ns = ns
  }
}

export class Optional {
  readonly value: Value | undefined
  constructor(value: Value | undefined) {
    this.value = value
  }
}

export const nothing = new Optional(undefined)

/** A type as a value, which `type()` gives. */
export class TypeValue {
  readonly type: Type
  constructor(type: Type) {
    this.type = type
  }
}

/** Values of libraries, which only their functions look into. */
export abstract class Opaque {
  abstract readonly type: Type
  abstract equals(other: Opaque): boolean
  /** How large its cost takes it to be. */
  get size(): number {
    return 1
  }
}

export type Key = boolean | bigint | string

/** Keys of all number types that are equal are one key. */
export function keyOf(value: Value): Key | undefined {
  if (typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint') return value
  if (value instanceof Uint) return value.value
  return typeof value === 'number' && Number.isInteger(value) ? BigInt(value) : undefined
}

/** A map, or an object with fields. */
export abstract class CelMap {
  abstract readonly size: number
  abstract get(key: Key): Value | undefined
  abstract entries(): Iterable<readonly [Value, Value]>
}

export class MapValue extends CelMap {
  readonly #entries = new Map<Key, readonly [Value, Value]>()

  get size(): number {
    return this.#entries.size
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.[1]
  }

  entries(): Iterable<readonly [Value, Value]> {
    return this.#entries.values()
  }

  /** Adds an entry while the map is made. */
  insert(key: Value, value: Value): this {
    countItems(1)
    const known = keyOf(key)
    if (known === undefined || typeof key === 'number') throw new CelError('unsupported key type')
    if (this.#entries.has(known)) throw new CelError(`insert failed: key ${String(known)} already exists`)
    this.#entries.set(known, [key, value])
    return this
  }
}

/** A value that an expression has made as `Name{field: value}`. */
export class StructValue extends MapValue {
  readonly name: string

  constructor(name: string) {
    super()
    this.name = name
  }
}

/**
 * What an array that is compared or joined otherwise than item by item says of itself (lists that are sets or maps by
 * their schema).
 */
export interface Keyed {
  readonly equals: (other: List) => boolean
  readonly join: (other: List) => List
}

export const keyed = new WeakMap<List, Keyed>()

export const isList = (value: Value): value is List => Array.isArray(value)

/** The type that a value shows when it is asked. */
export function typeOfValue(value: Value): Type {
  if (value === null) return nullType
  switch (typeof value) {
    case 'boolean':
      return boolType
    case 'bigint':
      return intType
    case 'number':
      return doubleType
    case 'string':
      return stringType
    case 'object':
      break
  }
  if (isList(value)) return listOf(dynType)
  if (value instanceof Uint8Array) return bytesType
  if (value instanceof Uint) return uintType
  if (value instanceof Timestamp) return timestampType
  if (value instanceof Duration) return durationType
  if (value instanceof CelMap) return mapOf(dynType, dynType)
  if (value instanceof Optional) return opaqueType('optional_type', dynType)
  return value instanceof TypeValue ? typeOf(value.type) : value.type
}

/** Whether a value may stand where a function wants the type; what a list or map holds is not looked at. */
export function fits(value: Value, wanted: Type): boolean {
  if (wanted.kind === 'dyn' || wanted.kind === 'parameter') return true
  const type = typeOfValue(value)
  if (wanted.kind === 'object') return type.kind === 'map' || (value instanceof Opaque && type.name === wanted.name)
  return type.kind === wanted.kind && (type.kind !== 'opaque' || type.name === wanted.name)
}

type Numeric = bigint | number | Uint
const isNumeric = (value: Value): value is Numeric =>
  typeof value === 'bigint' || typeof value === 'number' || value instanceof Uint

const plain = (value: Numeric): bigint | number => (value instanceof Uint ? value.value : value)

/**
 * Numbers of all types are one line, on which whole numbers become doubles beside a double; undefined if one is no
 * number.
 */
function compareNumbers(a: Numeric, b: Numeric): number | undefined {
  const isWhole = typeof a !== 'number' && typeof b !== 'number'
  const [left, right] = isWhole ? [plain(a), plain(b)] : [Number(plain(a)), Number(plain(b))]
  return left < right ? -1 : left > right ? 1 : left === right ? 0 : undefined
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  countSteps(Math.min(a.length, b.length))
  const at = a.findIndex((byte, index) => byte !== b[index])
  return at === -1 || at >= b.length ? Math.sign(a.length - b.length) : Math.sign((a[at] ?? 0) - (b[at] ?? 0))
}

/** By code points, which the units of JavaScript's strings are not. */
function compareStrings(a: string, b: string): number {
  countSteps(Math.min(a.length, b.length))
  if (a === b) return 0
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  // Both halves of a pair may differ in the second only.
  const start = at > 0 && /[\ud800-\udbff]/.test(a[at - 1] ?? '') ? at - 1 : at
  return Math.sign((a.codePointAt(start) ?? -1) - (b.codePointAt(start) ?? -1))
}

/** The order of two values: undefined if one of them is no number. Throws where there is none. */
export function compare(a: Value, b: Value): number | undefined {
  countItems(1)
  if (isNumeric(a) && isNumeric(b)) return compareNumbers(a, b)
  if (typeof a === 'string' && typeof b === 'string') return compareStrings(a, b)
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b)
  if (a instanceof Uint8Array && b instanceof Uint8Array) return compareBytes(a, b)
  if ((a instanceof Timestamp && b instanceof Timestamp) || (a instanceof Duration && b instanceof Duration))
    return a.ns < b.ns ? -1 : a.ns > b.ns ? 1 : 0
  throw noOverload()
}

/** Values of different types are different, but for numbers. */
export function isEqualValue(a: Value, b: Value): boolean {
  countItems(1)
  if (typeof a === 'string' && typeof b === 'string' && a.length === b.length) countSearch(a, b)
  if (a === b) return true
  if (a === null || b === null) return false
  if (isNumeric(a)) return isNumeric(b) && compareNumbers(a, b) === 0
  if (typeof a !== 'object' || typeof b !== 'object') return false
  if (isList(a))
    return (
      isList(b) &&
      (keyed.get(a) ?? keyed.get(b) ?? { equals: () => isSameList(a, b) }).equals(keyed.has(a) || !keyed.has(b) ? b : a)
    )
  if (a instanceof CelMap) return b instanceof CelMap && isSameMap(a, b)
  if (a instanceof Uint8Array) return b instanceof Uint8Array && compareBytes(a, b) === 0
  if (a instanceof Timestamp) return b instanceof Timestamp && a.ns === b.ns
  if (a instanceof Duration) return b instanceof Duration && a.ns === b.ns
  if (a instanceof Optional)
    return (
      b instanceof Optional &&
      (a.value === undefined || b.value === undefined ? a.value === b.value : isEqualValue(a.value, b.value))
    )
  if (a instanceof TypeValue)
    return b instanceof TypeValue && a.type.kind === b.type.kind && a.type.name === b.type.name
  return a instanceof Opaque && b instanceof Opaque && a.type.name === b.type.name && a.equals(b)
}

const isSameList = (a: List, b: List): boolean =>
  a.length === b.length && a.every((item, at) => isEqualValue(item, b[at] ?? null))

function isSameMap(a: CelMap, b: CelMap): boolean {
  if (a.size !== b.size) return false
  for (const [key, value] of a.entries()) {
    const known = keyOf(key)
    const other = known === undefined ? undefined : b.get(known)
    if (other === undefined || !isEqualValue(value, other)) return false
  }
  return true
}

/** Characters are code points. */
export function lengthOf(text: string): number {
  countSteps(text.length)
  let length = text.length
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit >= 0xd800 && unit < 0xdc00) {
      length--
      at++
    }
  }
  return length
}

/** How large a value is for its cost: characters, bytes, items or entries, and 1 for all others. */
export function sizeOf(value: Value): number {
  if (typeof value === 'string') return lengthOf(value)
  if (typeof value !== 'object' || value === null) return 1
  if (isList(value) || value instanceof Uint8Array) return value.length
  if (value instanceof CelMap || value instanceof Opaque) return value.size
  return value instanceof Optional && value.value !== undefined ? sizeOf(value.value) : 1
}
