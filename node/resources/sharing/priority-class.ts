// Priority classes: which Pods go first, and whether they may displace others. Two of them belong to the system.
import { isTrue, mapField, numberIn, stringIn, withDefaults, withFields } from '../../objects/access.ts'
import { age, name } from '../cells.ts'
import { defineKind } from '../kind.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PriorityClass } from '../../objects/generated/scheduling-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const userMost = 1_000_000_000
const systemPriorities = new Map([['system-cluster-critical', 2_000_000_000], ['system-node-critical', 2_000_001_000]])
const policies: readonly string[] = ['PreemptLowerPriority', 'Never']

/** Why a class with a name of the system's is not one of those. */
function systemFault(object: JsonOf<PriorityClass>): string | undefined {
  const own = name(object)
  const fixed = systemPriorities.get(own)
  if (fixed === undefined) return `${own} is not a known system priority class`
  if (numberIn(object, 'value') !== fixed) return `value of ${own} PriorityClass must be ${fixed}`
  return isTrue(object, 'globalDefault') ? `globalDefault of ${own} PriorityClass must be false` : undefined
}

function validateNew(errors: FieldErrors, object: JsonOf<PriorityClass>): void {
  if (name(object).startsWith('system-')) {
    const fault = systemFault(object)
    if (fault !== undefined) errors.forbidden('metadata.name', `priority class names with 'system-' prefix are reserved for system use only. error: ${fault}`)
  } else if ((numberIn(object, 'value') ?? 0) > userMost) {
    errors.forbidden('value', `maximum allowed value of a user defined priority is ${userMost}`)
  }
  errors.oneOf('preemptionPolicy', stringIn(object, 'preemptionPolicy'), policies)
}

function validate(errors: FieldErrors, object: JsonOf<PriorityClass>, old: JsonOf<PriorityClass> | undefined): void {
  if (old === undefined) return validateNew(errors, object)
  if (object.value !== old.value) errors.forbidden('value', 'may not be changed in an update.')
  errors.immutable('preemptionPolicy', object.preemptionPolicy, old.preemptionPolicy)
}

export const priorityClasses = defineKind({
  key: 'scheduling.k8s.io/v1/priorityclasses',
  definition: 'io.k8s.api.scheduling.v1.PriorityClass',
  // Its generation is always the first.
  prepare: (object) => mapField(object, 'metadata', (metadata) => withFields(metadata, { generation: 1 })),
  defaults: (object) => withDefaults(object, { preemptionPolicy: 'PreemptLowerPriority' }),
  validate,
  cells: (object, nowMs) => [name(object), numberIn(object, 'value') ?? 0, isTrue(object, 'globalDefault'), age(object, nowMs), stringIn(object, 'preemptionPolicy')],
})
