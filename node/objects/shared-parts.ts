// One copy in memory of what a change leaves as it was. An object that changes is read anew as a whole, though mostly a
// label or a condition of it is new. With the old parts in place of equal new ones, most of what was read is garbage at
// once, and comparing the two is quick. Each changed object passes here on each peer: nothing is made for parts that
// are equal.
import { setField } from './access.ts'
import { isObject } from './encoding.ts'
import type { Json, JsonObject } from './json.ts'

/**
 * The same value, with the parts of `before` that it repeats; `before` itself if it is equal. Both stay as they are.
 */
export function withPartsOf(before: Json | undefined, value: Json): Json {
  if (value === before || typeof value !== 'object' || typeof before !== 'object' || value === null || before === null)
    return value
  if (isObject(value)) return isObject(before) ? objectWithPartsOf(before, value) : value
  return isObject(before) ? value : listWithPartsOf(before, value)
}

function listWithPartsOf(before: readonly Json[], value: readonly Json[]): readonly Json[] {
  let changed: Json[] | undefined
  for (let at = 0; at < value.length; at++) {
    const shared = withPartsOf(before[at], value[at] ?? null)
    if (changed === undefined && shared === before[at]) continue
    // At its full length: a list that is pushed to keeps room for sixteen more.
    changed ??= value.map((item, other) => (other < at ? (before[other] ?? null) : item))
    changed[at] = shared
  }
  return changed ?? (value.length === before.length ? before : before.slice(0, value.length))
}

/** The same of an object. */
export function objectWithPartsOf(before: JsonObject, value: JsonObject): JsonObject {
  let changed: { [name: string]: Json | undefined } | undefined
  let count = 0
  for (const name in value) {
    const part = value[name]
    const known = Object.hasOwn(before, name) ? before[name] : undefined
    const shared = part === undefined ? undefined : withPartsOf(known, part)
    if (changed === undefined && shared === known && shared !== undefined) {
      count++
      continue
    }
    changed ??= firstOf(value, count, before)
    setField(changed, name, shared)
  }
  return changed ?? (count === Object.keys(before).length ? before : firstOf(value, count, before))
}

/** The parts of `before` under the first names of `value`. */
function firstOf(value: JsonObject, count: number, before: JsonObject): { [name: string]: Json | undefined } {
  const first: { [name: string]: Json | undefined } = {}
  for (const name of Object.keys(value).slice(0, count)) setField(first, name, before[name])
  return first
}
