// Whether an object sets a field of a feature that is off. Hardly any does, and to ask costs a fraction of the walk of
// rewrite.ts.
import { isObject } from '../encoding.ts'
import { knownDefinition } from '../fields.ts'
import type { FieldType } from '../fields.ts'
import type { Json, JsonObject } from '../json.ts'
import { tokenProjection } from '../pods/token-projection.ts'
import { changesOf } from './changes.ts'

type Search = (value: Json | undefined) => boolean

const searches = new Map<string, Search>()

/** Undefined for a type that has no fields at any depth. */
function searchOfType(type: FieldType): Search | undefined {
  if (type.kind === 'scalar') return undefined
  if (type.kind === 'object') return searchOf(type.definition)
  const inItem = searchOfType(type.of)
  if (inItem === undefined) return undefined
  return (value) => (Array.isArray(value) ? value.some(inItem) : isObject(value) && Object.values(value).some(inItem))
}

function searchesByField(definition: string): ReadonlyMap<string, Search | undefined> {
  const byField = new Map(
    knownDefinition(definition)
      .fields.values()
      .map(({ name, type }) => [name, searchOfType(type)]),
  )
  for (const { field, offGate } of changesOf(definition) ?? [])
    if (offGate !== undefined) byField.set(field, () => true)
  return byField
}

function searchOf(definition: string): Search {
  const known = searches.get(definition)
  if (known !== undefined) return known
  // Read with the first value: definitions may hold themselves, and most are never written.
  let byField: ReadonlyMap<string, Search | undefined> | undefined
  const search: Search = (value) => {
    if (!isObject(value) || value === tokenProjection) return false
    byField ??= searchesByField(definition)
    for (const field in value) if (byField.get(field)?.(value[field]) === true) return true
    return false
  }
  searches.set(definition, search)
  return search
}

/** Whether a decoded object of that definition has such a field, wherever it lies. */
export const hasOffField = (definition: string, object: JsonObject): boolean => searchOf(definition)(object)
