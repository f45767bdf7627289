// Functions on lists, lists as sets, and finds of patterns. Source: Kubernetes documentation, "Common Expression
// Language in Kubernetes", lists and regular expressions; the CEL extension for sets.
import { global, method } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { matcherOf } from '../standard.ts'
import { CelError, Duration, Uint, compare, isEqualValue, isList, noOverload } from '../values.ts'
import type { List, Value } from '../values.ts'
import { countItems } from '../work.ts'

function extreme(list: List, name: 'min' | 'max'): Value {
  const [first, ...rest] = list
  if (first === undefined) throw new CelError(`${name} called on empty list`)
  return rest.reduce<Value>((found, item) => {
    const order = compare(item, found) ?? 0
    return (name === 'min' ? order < 0 : order > 0) ? item : found
  }, first)
}

function sum(list: List, zero: Value): Value {
  return list.reduce<Value>((total, item) => {
    if (typeof total === 'bigint' && typeof item === 'bigint') {
      const next = total + item
      if (next !== BigInt.asIntN(64, next)) throw new CelError('integer overflow')
      return next
    }
    if (typeof total === 'number' && typeof item === 'number') return total + item
    if (total instanceof Uint && item instanceof Uint) return new Uint(total.value + item.value)
    if (total instanceof Duration && item instanceof Duration) return new Duration(total.ns + item.ns)
    throw noOverload()
  }, zero)
}

const zeros: { readonly [type: string]: Value } = { int: 0n, uint: new Uint(0n), double: 0, duration: new Duration(0n) }
const ordered = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'] as const

const isSorted = (list: List): boolean =>
  list.every((item, at) => at === 0 || (compare(list[at - 1] ?? null, item) ?? 0) <= 0)

/** What a list adds to, by its first item: the overload for numbers of another type fits an empty list as well. */
const sumOf = (list: List, type: string): Value =>
  sum(
    list,
    list[0] instanceof Uint
      ? new Uint(0n)
      : typeof list[0] === 'number'
        ? 0
        : list[0] instanceof Duration
          ? new Duration(0n)
          : (zeros[type] ?? 0n),
  )

function findAll(text: string, pattern: string, most: number): readonly string[] {
  const matcher = matcherOf(text, pattern)
  const all: string[] = []
  while (all.length < most && matcher.find()) all.push(matcher.group() ?? '')
  return all
}

const has = (list: List, item: Value): boolean => list.some((other) => isEqualValue(item, other))
const contains = (list: List, part: List): boolean => part.every((item) => has(list, item))

export const listFunctions: readonly Overload[] = [
  ...ordered.flatMap((type) => [
    method('isSorted', [`list(${type})`], 'bool', isSorted, 'items'),
    method('min', [`list(${type})`], type, (list: List) => extreme(list, 'min'), 'items'),
    method('max', [`list(${type})`], type, (list: List) => extreme(list, 'max'), 'items'),
  ]),
  ...Object.keys(zeros).map((type) =>
    method('sum', [`list(${type})`], type, (list: List) => sumOf(list, type), 'items'),
  ),
  method(
    'indexOf',
    ['list(T)', 'T'],
    'int',
    (list, wanted) => BigInt(list.findIndex((item) => isEqualValue(item, wanted))),
    'items',
  ),
  method(
    'lastIndexOf',
    ['list(T)', 'T'],
    'int',
    (list, wanted) => BigInt(list.findLastIndex((item) => isEqualValue(item, wanted))),
    'items',
  ),
  method('find', ['string', 'string'], 'string', (text, pattern) => findAll(text, pattern, 1)[0] ?? '', 'pattern'),
  method(
    'findAll',
    ['string', 'string'],
    'list(string)',
    (text, pattern) => findAll(text, pattern, Infinity),
    'pattern',
  ),
  method(
    'findAll',
    ['string', 'string', 'int'],
    'list(string)',
    (text, pattern, most) => findAll(text, pattern, most < 0n ? Infinity : Number(most)),
    'pattern',
  ),
  global('sets.contains', ['list(T)', 'list(T)'], 'bool', contains, 'product'),
  global('sets.equivalent', ['list(T)', 'list(T)'], 'bool', (a, b) => contains(a, b) && contains(b, a), 'productTwice'),
  global('sets.intersects', ['list(T)', 'list(T)'], 'bool', (a, b) => a.some((item) => has(b, item)), 'product'),
]

function slice(list: List, start: bigint, end: bigint): List {
  if (start < 0n || end < start || end > BigInt(list.length))
    throw new CelError(`cannot slice(${start}, ${end}), list is length ${list.length}`)
  return list.slice(Number(start), Number(end))
}

function flatten(list: List, depth: bigint): List {
  const flat = list.flatMap((item): List => (isList(item) ? (depth > 1n ? flatten(item, depth - 1n) : item) : [item]))
  countItems(list.length + flat.length)
  return flat
}

/** The longest list that `lists.range` makes: what a rule may pay for. */
const rangeMost = 1_000_000n

function range(count: bigint): List {
  if (count > rangeMost) throw new CelError(`lists.range is limited to ${rangeMost}`)
  return Array.from({ length: Math.max(0, Number(count)) }, (_, at) => BigInt(at))
}

/** Sorts by keys, which stand in a list beside the items. */
const sortBy = (list: List, keys: List): List =>
  keys
    .map((key, at) => [key, list[at] ?? null] as const)
    .sort(([a], [b]) => compare(a, b) ?? 0)
    .map(([, item]) => item)

/** Since Kubernetes 1.34. */
export const laterListFunctions: readonly Overload[] = [
  method(
    'distinct',
    ['list(T)'],
    'list(T)',
    (list) => list.filter((item, at) => list.findIndex((other) => isEqualValue(other, item)) === at),
    'pairs',
  ),
  method('reverse', ['list(T)'], 'list(T)', (list) => list.toReversed(), 'result'),
  method('slice', ['list(T)', 'int', 'int'], 'list(T)', slice, 'result'),
  method('flatten', ['list(list(T))'], 'list(T)', (list) => flatten(list, 1n), 'levels'),
  method(
    'flatten',
    ['list(dyn)', 'int'],
    'list(dyn)',
    (list, depth) => {
      if (depth < 0n) throw new CelError('level must be non-negative')
      return depth === 0n ? list : flatten(list, depth)
    },
    'levels',
  ),
  ...ordered.flatMap((type) => [
    method('sort', [`list(${type})`], `list(${type})`, (list: List) => sortBy(list, list), 'pairs'),
    method(
      '@sortByAssociatedKeys',
      ['list(T)', `list(${type})`],
      'list(T)',
      (list: List, keys: List) => sortBy(list, keys),
      'pairs',
    ),
  ]),
  global('lists.range', ['int'], 'list(int)', range, 'result'),
]
