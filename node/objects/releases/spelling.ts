// Releases write some unset fields differently: a Pod template has `creationTimestamp: null` in 1.32, and no such field
// in 1.36. That must never count as a change, or an upgrade would roll out Pods anew and make immutable objects
// unwritable.
import { isEqual } from '../access.ts'
import type { Json, JsonObject } from '../json.ts'
import type { FieldChange } from './changes.ts'
import { rewriteFields } from './rewrite.ts'
import type { Visited } from './rewrite.ts'

/** A value as the oldest release writes it. */
function oldestSpelling({ zeroBefore }: FieldChange, value: Json | undefined): Json | undefined {
  switch (zeroBefore) {
    case undefined:
      return value
    case 'written':
    case 'null':
      return value ?? null
    case 'kept':
      return value ?? undefined
    case 'omitted':
      return value === null || value === '' || value === 0 || value === false ? undefined : value
  }
}

/**
 * The value to store for a field. What is stored keeps its spelling while it means the same, but for a status, which
 * its writer compares with what it wrote. Anything else is spelt as the oldest release does while `isOldest`, for peers
 * of that release compare it.
 */
export function spelt({ change, value, oldParent, above }: Visited, isOldest: boolean): Json | undefined {
  if (change.zeroBefore === undefined) return value
  const plain = oldestSpelling(change, value)
  const stored = oldParent?.[change.field]
  const isKept = oldParent !== undefined && above[0] !== 'status' && isEqual(plain, oldestSpelling(change, stored))
  if (isKept) return stored
  return isOldest ? plain : value
}

/** An object of that definition in one spelling, whichever release wrote it: for comparing and hashing. */
export function inOneSpelling<T extends object>(definition: string, object: T): T
export function inOneSpelling(definition: string, object: JsonObject): JsonObject {
  return rewriteFields(definition, object, undefined, ({ change, value }) => oldestSpelling(change, value))
}

/** The same for a Pod template. */
export const templateInOneSpelling = <T extends object>(template: T): T =>
  inOneSpelling('io.k8s.api.core.v1.PodTemplateSpec', template)
