// What makes two values the same, as a text: whoever looks for a value among many asks a map and not each of them.
// Lists of a patch and of an object may both be as long as a request; compared each with each they would stop the
// daemon for minutes.
import { isObject } from '../encoding.ts'
import type { Json } from '../json.ts'

/** The text that an item shares with those that are the same to its list; undefined for one that is like no other. */
export type Identify = (item: Json) => string | undefined

/** The value with the fields of all its objects in the order of their names. */
export function sorted(value: Json): Json {
  if (Array.isArray(value)) return value.map(sorted)
  if (!isObject(value)) return value
  const fields = Object.entries(value).filter((entry): entry is [string, Json] => entry[1] !== undefined)
  return Object.fromEntries(
    fields.sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, inner]): [string, Json] => [name, sorted(inner)]),
  )
}

/** Equal values have equal texts. */
export const byValue = (value: Json): string => JSON.stringify(sorted(value))

/** Objects are the same if they have the same value in the field. */
export const byField =
  (name: string): Identify =>
  (item) =>
    isObject(item) ? byValue(item[name] ?? null) : undefined

/** The place of each item by its text; of several that are the same it is that of the first. */
export function placesOf(list: readonly Json[], identify: Identify): Map<string, number> {
  const places = new Map<string, number>()
  for (const [at, item] of list.entries()) {
    const text = identify(item)
    if (text !== undefined && !places.has(text)) places.set(text, at)
  }
  return places
}
