// The status that flow schemas and priority levels have alike: conditions, each of a type of its own.
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { FlowSchema } from '../../objects/generated/flowcontrol-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { repetitions } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'

/** Checks the conditions of either kind. */
export function validateFlowStatus(errors: FieldErrors, object: JsonOf<Pick<FlowSchema, 'status'>>): void {
  const isRepeated = repetitions()
  for (const [at, condition] of objectsIn(object, 'status', 'conditions').entries()) {
    const type = stringIn(condition, 'type')
    if (isRepeated(type)) errors.duplicate(`status.conditions[${at}].type`, type)
    if (type === '') errors.required(`status.conditions[${at}].type`)
  }
}
