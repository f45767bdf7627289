// What loops with two variables put into maps. Source: the CEL extension for comprehensions with two variables.
import { global } from './functions.ts'
import type { Overload } from './functions.ts'
import { MapValue } from './values.ts'
import type { CelMap, Value } from './values.ts'

/** A loop's map is its own, so it is added to in place. */
function insert(map: CelMap, entries: Iterable<readonly [Value, Value]>): CelMap {
  const grown = map instanceof MapValue ? map : new MapValue()
  for (const [key, value] of entries) grown.insert(key, value)
  return grown
}

export const comprehensionFunctions: readonly Overload[] = [
  global('cel.@mapInsert', ['map(K, V)', 'K', 'V'], 'map(K, V)', (map, key, value) => insert(map, [[key, value]])),
  global('cel.@mapInsert', ['map(K, V)', 'map(K, V)'], 'map(K, V)', (map, added) => insert(map, added.entries())),
]
