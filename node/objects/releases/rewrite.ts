// Visits those fields of a decoded object that changes.ts lists, wherever they lie in it, and puts other values in
// their places.
import { isEqual, withFields } from '../access.ts'
import { isObject } from '../encoding.ts'
import { knownDefinition } from '../fields.ts'
import type { FieldType } from '../fields.ts'
import type { Json, JsonObject } from '../json.ts'
import { changesOf } from './changes.ts'
import type { FieldChange } from './changes.ts'

/** A listed field in an object. It is visited also when it is not set. */
export interface Visited {
  readonly change: FieldChange
  readonly value: Json | undefined
  /** What holds the field at the same place of the object before the write. */
  readonly oldParent: JsonObject | undefined
  /** Field names and indexes that lead to its parent. The walk goes on with this list, so it must not be kept. */
  readonly above: readonly (string | number)[]
}

/** Answers the value that the field is to have. */
export type Visit = (visited: Visited) => Json | undefined

/** As messages name a field: `spec.containers[0].resizePolicy`. */
export function pathOf({ above, change }: Visited): string {
  const steps = [...above, change.field].map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
  return steps.join('').slice(1)
}

/** Whether a value that has changed is what is left of a struct that goes with its last field. */
const isEmptied = (type: FieldType | undefined, value: Json | undefined): boolean =>
  type?.kind === 'object' &&
  isEqual(value, {}) &&
  changesOf(type.definition)?.some((change) => change.takesEmptyParent) === true

/**
 * The object with the answers of `visit`; itself if they change nothing. Parts that it shares with `old` are passed
 * over.
 */
export function rewriteFields(
  definition: string,
  object: JsonObject,
  old: JsonObject | undefined,
  visit: Visit,
): JsonObject {
  const above: (string | number)[] = []

  const inStruct = (name: string, struct: JsonObject, oldParent: JsonObject | undefined): JsonObject => {
    let result = struct
    for (const change of changesOf(name) ?? []) {
      const value = visit({ change, value: result[change.field], oldParent, above })
      if (value !== result[change.field]) result = withFields(result, { [change.field]: value })
    }
    const { fields } = knownDefinition(name)
    for (const field in result) {
      const value = result[field]
      const type = typeof value === 'object' ? fields.get(field)?.type : undefined
      const made = type === undefined || value === undefined ? value : below(field, type, value, oldParent?.[field])
      if (made === value) continue
      // One that is stored stays, or a template would change.
      const goesToo = oldParent?.[field] === undefined && isEmptied(type, made)
      result = withFields(result, { [field]: goesToo ? undefined : made })
    }
    return result
  }

  const inValue = (type: FieldType, value: Json, before: Json | undefined): Json => {
    if (type.kind === 'object' && isObject(value))
      return inStruct(type.definition, value, isObject(before) ? before : undefined)
    if (type.kind === 'scalar' || type.kind === 'object' || type.of.kind === 'scalar') return value
    if (Array.isArray(value)) {
      const items = value.map((item, at) => below(at, type.of, item, Array.isArray(before) ? before[at] : undefined))
      return items.every((item, at) => item === value[at]) ? value : items
    }
    if (!isObject(value)) return value
    const entries = Object.entries(value).map(([key, item]) => [
      key,
      below(key, type.of, item ?? null, isObject(before) ? before[key] : undefined),
    ])
    return withFields(value, Object.fromEntries(entries))
  }

  const below = (step: string | number, type: FieldType, value: Json, before: Json | undefined): Json => {
    if (value === before) return value
    above.push(step)
    const made = inValue(type, value, before)
    above.pop()
    return made
  }

  return inStruct(definition, object, old)
}
