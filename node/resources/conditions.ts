// What is wrong with conditions of the standard form (meta/v1), in the words of the reference server.
import { has, numberIn, stringIn } from '../objects/access.ts'
import type { Condition } from '../objects/generated/meta-v1.ts'
import { qualifiedName } from '../objects/names.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import { byteLength } from './field-checks.ts'
import type { FieldErrors } from './field-errors.ts'

const statuses = ['False', 'True', 'Unknown']
const reasonMostBytes = 1024
const messageMostBytes = 32 * 1024

const reasonPattern = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?'
const reasonForm = new RegExp(`^${reasonPattern}$`)
const reasonRule =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', " +
  "and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', " +
  `regex used for validation is '${reasonPattern}')`

function validateCondition(errors: FieldErrors, condition: JsonOf<Condition>, path: string): void {
  const [type, status, reason] = [
    stringIn(condition, 'type'),
    stringIn(condition, 'status'),
    stringIn(condition, 'reason'),
  ]
  errors.each(`${path}.type`, type, qualifiedName(type))
  if (!statuses.includes(status)) errors.notSupported(`${path}.status`, status, statuses)
  const generation = numberIn(condition, 'observedGeneration') ?? 0
  if (generation < 0) errors.invalid(`${path}.observedGeneration`, generation, 'must be greater than or equal to zero')
  if (!has(condition, 'lastTransitionTime')) errors.required(`${path}.lastTransitionTime`)
  if (reason === '') errors.required(`${path}.reason`)
  else if (!reasonForm.test(reason)) errors.invalid(`${path}.reason`, reason, reasonRule)
  if (byteLength(reason) > reasonMostBytes) errors.tooManyBytes(`${path}.reason`, reasonMostBytes)
  if (byteLength(stringIn(condition, 'message')) > messageMostBytes)
    errors.tooManyBytes(`${path}.message`, messageMostBytes)
}

/** Checks a list of conditions, which has each type once. */
export function validateConditions(errors: FieldErrors, conditions: readonly JsonOf<Condition>[], path: string): void {
  const types = new Set<string>()
  for (const [at, condition] of conditions.entries()) {
    const type = stringIn(condition, 'type')
    if (types.has(type)) errors.duplicate(`${path}[${at}].type`, type)
    types.add(type)
    validateCondition(errors, condition, `${path}[${at}]`)
  }
}
