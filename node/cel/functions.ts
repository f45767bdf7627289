// How functions are declared: name, types, what the function does, and what a call costs. A library is a list of
// declarations.
import {
  type Type,
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  nullType,
  opaqueType,
  optionalOf,
  parameter,
  stringType,
  timestampType,
  typeOf,
  uintType,
} from './types.ts'
import type { CelMap, Duration, List, Opaque, Optional, Timestamp, TypeValue, Uint, Value } from './values.ts'

/** What the cost of a call grows with (costs.ts). */
export type Cost =
  | 'one'
  /** With the characters of the first argument; twice; of both; of the smaller one; of both multiplied. */
  | 'walk'
  | 'walkTwice'
  | 'walkBoth'
  | 'walkSmaller'
  | 'search'
  /** As `walk`, but estimated by the second argument. */
  | 'prefix'
  /** A text and a pattern; a text and a named format. */
  | 'pattern'
  | 'format'
  /**
   * With the items of the first argument; of the second; with the characters of the result; with the items of both
   * multiplied.
   */
  | 'items'
  | 'contains'
  | 'joined'
  | 'product'
  | 'productTwice'
  /** A list is made: with its items; with the first argument's items and the depth; with all pairs of items. */
  | 'result'
  | 'levels'
  | 'pairs'
  | 'check'
  | 'selector'
  | 'containsIp'
  | 'containsCidr'

export interface Overload {
  readonly name: string
  /** Called on a value, which is the first argument. */
  readonly isMethod: boolean
  readonly args: readonly Type[]
  readonly result: Type
  readonly cost: Cost
  // A method, so that an implementation may name its arguments' types: the checker and `fits` see to it that it gets
  // these.
  call(...args: Value[]): Value
}

interface Natives {
  readonly null: null
  readonly bool: boolean
  readonly int: bigint
  readonly uint: Uint
  readonly double: number
  readonly string: string
  readonly bytes: Uint8Array
  readonly timestamp: Timestamp
  readonly duration: Duration
  readonly type: TypeValue
  readonly dyn: Value
  readonly T: Value
  readonly K: Value
  readonly V: Value
}

/** The value that an implementation gets for an argument. */
type Native<Name extends string> = Name extends keyof Natives
  ? Natives[Name]
  : Name extends `list(${string}`
    ? List
    : Name extends `map(${string}`
      ? CelMap
      : Name extends `optional(${string}`
        ? Optional
        : Opaque

type Arguments<Names extends readonly string[]> = { -readonly [At in keyof Names]: Native<Names[At]> }

interface Implementation<Names extends readonly string[]> {
  call(...args: Arguments<Names>): Value
}

const simple: { readonly [name: string]: Type } = {
  null: nullType,
  bool: boolType,
  int: intType,
  uint: uintType,
  double: doubleType,
  string: stringType,
  bytes: bytesType,
  timestamp: timestampType,
  duration: durationType,
  dyn: dynType,
  T: parameter('T'),
  K: parameter('K'),
  V: parameter('V'),
  type: typeOf(parameter('T')),
}

/**
 * Reads a type as declarations write it: `map(K, list(V))`. A name that the language does not know is a library's own
 * type.
 */
export function readType(text: string): Type {
  const inner = /^(\w+)\((.*)\)$/.exec(text)
  if (inner === null) return simple[text] ?? opaqueType(text)
  const [, name, rest = ''] = inner
  if (name === 'list') return listOf(readType(rest))
  if (name === 'optional') return optionalOf(readType(rest))
  // Keys have no parameters of their own.
  const comma = rest.indexOf(', ')
  return mapOf(readType(rest.slice(0, comma)), readType(rest.slice(comma + 2)))
}

function declare<const Names extends readonly string[]>(
  name: string,
  isMethod: boolean,
  args: Names,
  result: string,
  call: Implementation<Names>['call'],
  cost: Cost,
): Overload {
  return { name, isMethod, args: args.map(readType), result: readType(result), cost, call }
}

/** A function: `size(text)`. */
export const global = <const Names extends readonly string[]>(
  name: string,
  args: Names,
  result: string,
  call: Implementation<Names>['call'],
  cost: Cost = 'one',
): Overload => declare(name, false, args, result, call, cost)

/** A function that is called on its first argument: `text.size()`. */
export const method = <const Names extends readonly string[]>(
  name: string,
  args: Names,
  result: string,
  call: Implementation<Names>['call'],
  cost: Cost = 'one',
): Overload => declare(name, true, args, result, call, cost)

/** All functions of some libraries, by name. */
export type Functions = ReadonlyMap<string, readonly Overload[]>

export const functionsOf = (...libraries: readonly (readonly Overload[])[]): Functions =>
  Map.groupBy(libraries.flat(), ({ name }) => name)
