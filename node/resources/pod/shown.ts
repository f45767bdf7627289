// Values as the reference server shows them in messages. Its own structures have no names for JSON, so it prints them under the names
// that they have in Go, with every field, set or not.
import { isEqual } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { changedFieldsShown } from './limits.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

const uncapitalized = (name: string): string => name.replace(/^[A-Z](?:[A-Z]*(?=[A-Z][a-z]|$))?/, (head) => head.toLowerCase())

/** The object in that form. `unset` has the fields by their names in Go, in their order, each with what is shown if it is missing. */
export function goStruct(object: JsonObject, unset: { readonly [goName: string]: Json }): JsonObject {
  return Object.fromEntries(Object.entries(unset).map(([name, zero]) => [name, object[uncapitalized(name)] ?? zero]))
}

function* changedPaths(value: Json | undefined, old: Json | undefined, path: string): Iterable<string> {
  if (isEqual(value, old)) return
  if (isObject(value) && isObject(old)) {
    for (const name of Object.keys({ ...old, ...value })) yield* changedPaths(value[name], old[name], `${path}.${name}`)
  } else if (Array.isArray(value) && Array.isArray(old) && value.length === old.length) {
    for (const [at, item] of value.entries()) yield* changedPaths(item, old[at], `${path}[${at}]`)
  } else if (!(isNothing(value) && isNothing(old))) yield path
}

const isNothing = (value: Json | undefined): boolean => value === undefined || value === null

/** Which fields differ between two values that stand at `path`; undefined if none does. The reference shows a diff of its own structures here. */
export function changedFields(value: Json | undefined, old: Json | undefined, path: string): string | undefined {
  const paths = [...changedPaths(value, old, path)]
  if (paths.length === 0) return undefined
  const more = paths.length > changedFieldsShown ? ` and ${paths.length - changedFieldsShown} more` : ''
  return `changed: ${paths.slice(0, changedFieldsShown).join(', ')}${more}`
}
