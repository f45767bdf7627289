// Which zeros of an object are written and which are left out, by the rule that the field table has for each field. decode.ts applies it.
import type { Definition, FieldFacts } from './fields.ts'

/** `Pod` of `io.k8s.api.core.v1.Pod`. */
export const shortName = (definition: Definition): string => definition.name.slice(definition.name.lastIndexOf('.') + 1)

/** Whether a zero in the field means that it is unset. */
export const isPlainScalar = (_: Definition, field: FieldFacts): boolean => field.zero === 'omitted'

/** Whether the field is shown as null when it is unset. */
export function isNullTime(_: Definition, { zero, type }: FieldFacts): boolean {
  return zero === 'null' || (zero === 'written' && type.kind === 'scalar' && type.scalar.endsWith('Time'))
}

/** Whether the list is always written. */
export const isNullList = (_: Definition, field: FieldFacts): boolean => field.zero === 'written'

/** Whether the text is always written. */
export const isEmptyString = (_: Definition, field: FieldFacts): boolean => field.zero === 'written' && field.default === ''
