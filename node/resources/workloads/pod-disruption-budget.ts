// Disruption budgets: how many Pods of an application may be taken away on purpose at a time.
// Source: Kubernetes concepts, Disruptions.
import { has, numberIn, objectIn, objectsIn, valueIn } from '../../objects/access.ts'
import { pathSegment } from '../../objects/names.ts'
import { age, name } from '../cells.ts'
import { validateConditions } from '../conditions.ts'
import { checkWord } from '../field-checks.ts'
import { goJson, verbatim } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { goSelector, validateLabelSelector } from '../label-selectors.ts'
import { type Counts, validateAtMostAll, validateCounts, validateIntOrPercent } from './workload.ts'
import type { PodDisruptionBudget, PodDisruptionBudgetSpec, PodDisruptionBudgetStatus } from '../../objects/generated/policy-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

const counts: Counts<keyof PodDisruptionBudgetStatus> = { all: ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] }

/** The spec as messages show it. */
function shownSpec(spec: JsonOf<PodDisruptionBudgetSpec>): string {
  const selector = has(spec, 'selector') ? goSelector(objectIn(spec, 'selector')) : 'null'
  const [least, most, policy] = [spec.minAvailable, spec.maxUnavailable, spec.unhealthyPodEvictionPolicy].map((value) => goJson(value ?? null))
  return `{"MinAvailable":${least},"Selector":${selector},"MaxUnavailable":${most},"UnhealthyPodEvictionPolicy":${policy}}`
}

function validate(errors: FieldErrors, object: JsonOf<PodDisruptionBudget>, old: JsonOf<PodDisruptionBudget> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') {
    validateConditions(errors, objectsIn(object, 'status', 'conditions'), 'status.conditions')
    return validateCounts(errors, object, old, counts)
  }
  const spec = objectIn(object, 'spec')
  if (has(spec, 'minAvailable') && has(spec, 'maxUnavailable')) errors.invalid('spec', verbatim(shownSpec(spec)), 'minAvailable and maxUnavailable cannot be both set')
  for (const field of ['minAvailable', 'maxUnavailable'] as const) {
    validateIntOrPercent(errors, spec[field], `spec.${field}`)
    validateAtMostAll(errors, spec[field], `spec.${field}`)
  }
  validateLabelSelector(errors, objectIn(spec, 'selector'), 'spec.selector')
  checkWord(errors, 'spec.unhealthyPodEvictionPolicy', spec.unhealthyPodEvictionPolicy, ['AlwaysAllow', 'IfHealthyBudget'])
}

function boundCell(object: JsonOf<PodDisruptionBudget>, field: 'minAvailable' | 'maxUnavailable'): string {
  const value = valueIn(object, 'spec', field)
  return typeof value === 'string' || typeof value === 'number' ? String(value) : 'N/A'
}

export const podDisruptionBudgets = defineKind({
  key: 'policy/v1/poddisruptionbudgets',
  definition: 'io.k8s.api.policy.v1.PodDisruptionBudget',
  subresources: ['status'],
  nameRule: pathSegment,
  hasGeneration: true,
  validate,
  cells: (object, nowMs) => [name(object), boundCell(object, 'minAvailable'), boundCell(object, 'maxUnavailable'), numberIn(object, 'status', 'disruptionsAllowed') ?? 0, age(object, nowMs)],
})
