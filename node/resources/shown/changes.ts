// How a refusal tells what was changed in a value that is fixed.
import { isEqual } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { goJson } from '../field-errors.ts'
import { changedFieldsShown, diffedCharactersMost } from '../limits.ts'
import { innerForm } from './inner-form.ts'
import { unifiedDiff } from './unified-diff.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { InnerType } from './inner-form.ts'

function* changedPaths(value: Json | undefined, old: Json | undefined, path: string): Iterable<string> {
  if (isEqual(value, old)) return
  if (isObject(value) && isObject(old)) {
    for (const name of Object.keys({ ...old, ...value })) yield* changedPaths(value[name], old[name], `${path}.${name}`)
  } else if (Array.isArray(value) && Array.isArray(old) && value.length === old.length) {
    for (const [at, item] of value.entries()) yield* changedPaths(item, old[at], `${path}[${at}]`)
  } else if (!(isNothing(value) && isNothing(old))) yield path
}

const isNothing = (value: Json | undefined): boolean => value === undefined || value === null

/** Which fields differ between two values that stand at `path`; undefined if none does. */
export function changedFields(value: Json | undefined, old: Json | undefined, path: string): string | undefined {
  const paths = [...changedPaths(value, old, path)]
  if (paths.length === 0) return undefined
  const more = paths.length > changedFieldsShown ? ` and ${paths.length - changedFieldsShown} more` : ''
  return `changed: ${paths.slice(0, changedFieldsShown).join(', ')}${more}`
}

/**
 * The same as the reference tells it: a diff of the two in their inner form. Where that would be long work, the fields
 * are named.
 */
export function shownChange(type: InnerType, value: JsonObject, old: JsonObject, path: string): string | undefined {
  const named = changedFields(value, old, path)
  if (named === undefined || JSON.stringify([value, old]).length > diffedCharactersMost) return named
  const linesOf = (one: JsonObject): readonly string[] => goJson(innerForm(type, one), ' ').split('\n')
  // It is empty if only fields differ that the inner form lacks.
  return unifiedDiff(linesOf(old), linesOf(value)) || named
}
