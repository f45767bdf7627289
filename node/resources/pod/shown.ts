// Values as the reference server shows them in messages. Its own structures have no names for JSON, so it prints them
// under the names that they have in Go, with every field, set or not.
import type { Json, JsonObject } from '../../objects/json.ts'

const uncapitalized = (name: string): string =>
  name.replace(/^[A-Z](?:[A-Z]*(?=[A-Z][a-z]|$))?/, (head) => head.toLowerCase())

/**
 * The object in that form. `unset` has the fields by their names in Go, in their order, each with what is shown if it
 * is missing.
 */
export function goStruct(object: JsonObject, unset: { readonly [goName: string]: Json }): JsonObject {
  return Object.fromEntries(Object.entries(unset).map(([name, zero]) => [name, object[uncapitalized(name)] ?? zero]))
}
