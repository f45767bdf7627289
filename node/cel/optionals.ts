// Values that may be absent. Source: the CEL extension for optional types.
import { global, method } from './functions.ts'
import type { Overload } from './functions.ts'
import { lookUp } from './standard.ts'
import { CelError, CelMap, Duration, Optional, Timestamp, Uint, isList, nothing } from './values.ts'
import type { List, Value } from './values.ts'
import { countItems } from './work.ts'

/** Whether a value is the one that its type has without anything being said. */
function isZero(value: Value): boolean {
  if (value === null || value === false || value === 0n || value === 0 || value === '') return true
  if (value instanceof Uint) return value.value === 0n
  if (value instanceof Duration) return value.ns === 0n
  if (value instanceof Timestamp) return value.isZero
  if (isList(value) || value instanceof Uint8Array) return value.length === 0
  return value instanceof CelMap && value.size === 0
}

function held({ value }: Optional): Value {
  if (value === undefined) throw new CelError('optional.none() dereference')
  return value
}

const found = (container: Value | undefined, key: Value): Optional => {
  const value = container === undefined ? undefined : lookUp(container, key)
  return value === undefined ? nothing : new Optional(value)
}

function unwrap(list: List): List {
  countItems(list.length)
  return list.flatMap((item) => (item instanceof Optional && item.value !== undefined ? [item.value] : []))
}

export const optionalFunctions: readonly Overload[] = [
  global('optional.of', ['T'], 'optional(T)', (value) => new Optional(value)),
  global('optional.none', [], 'optional(T)', () => nothing),
  global('optional.ofNonZeroValue', ['T'], 'optional(T)', (value) => (isZero(value) ? nothing : new Optional(value))),
  global('optional.unwrap', ['list(optional(T))'], 'list(T)', unwrap),
  method('unwrapOpt', ['list(optional(T))'], 'list(T)', unwrap),
  method('hasValue', ['optional(T)'], 'bool', ({ value }) => value !== undefined),
  method('value', ['optional(T)'], 'T', held),
  method('or', ['optional(T)', 'optional(T)'], 'optional(T)', (first, second) =>
    first.value === undefined ? second : first,
  ),
  method('orValue', ['optional(T)', 'T'], 'T', ({ value }, other) => value ?? other),
  method('first', ['list(T)'], 'optional(T)', (list) => found(list, 0n)),
  method('last', ['list(T)'], 'optional(T)', (list) => found(list, BigInt(list.length - 1))),
  global('_[?_]', ['list(T)', 'int'], 'optional(T)', found),
  global('_[?_]', ['map(K, V)', 'K'], 'optional(V)', found),
  ...['_[_]', '_[?_]'].flatMap((name) => [
    global(name, ['optional(list(T))', 'int'], 'optional(T)', ({ value }, index) => found(value, index)),
    global(name, ['optional(map(K, V))', 'K'], 'optional(V)', ({ value }, key) => found(value, key)),
  ]),
]
