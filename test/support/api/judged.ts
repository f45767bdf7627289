// What a kind makes of an object, without a server: defaults, preparation, validation and warnings in the server's
// order.
import type { JsonObject } from '../../../node/objects/json.ts'
import type { ResourceDefinition, StrategyContext } from '../../../node/resources/types.ts'

/** The object as it would be stored, and what is said of it. */
export interface Judged {
  readonly object: JsonObject
  /** The fields that are wrong. */
  readonly fields: readonly string[]
  /** Each as `field: detail`. */
  readonly faults: readonly string[]
  readonly warnings: readonly string[]
}

/** Judges a new object, or with `old` a change of that one. */
export function judged(kind: ResourceDefinition, given: JsonObject, old?: JsonObject, subresource = ''): Judged {
  const random = { uid: () => 'u', suffix: () => 'x' }
  const context: StrategyContext = { nowMs: 0, operation: old === undefined ? 'create' : 'update', subresource, random }
  const object = kind.prepare(kind.defaults(given), old, context)
  const errors = kind.validate(object, old, context)
  return {
    object,
    fields: errors.map(({ field }) => field),
    faults: errors.map(({ field, detail }) => `${field}: ${detail}`),
    warnings: kind.warnings?.(object, old, context) ?? [],
  }
}
