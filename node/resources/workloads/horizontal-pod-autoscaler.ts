// Horizontal pod autoscalers: what to scale, between which sizes, and by which measures. Whether a target exists is not
// asked here; the controller says it in a condition. Source: API reference, autoscaling/v2 HorizontalPodAutoscaler.
import { has, listIn, mapField, numberIn, objectIn, objectsIn, stringIn, withDefaults } from '../../objects/access.ts'
import { quantity } from '../../objects/quantity.ts'
import { age, name } from '../cells.ts'
import { checkWord } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { sourceFields, validateMetric, validateReference } from './autoscaler-metrics.ts'
import { validateCounts } from './workload.ts'
import type { HPAScalingRules, HorizontalPodAutoscaler, MetricSpec, MetricStatus } from '../../objects/generated/autoscaling-v2.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

const windowMostSeconds = 3_600
const periodMostSeconds = 1_800
const cellsShown = 2

const defaultMetrics = [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } }]
const upPolicies = [{ type: 'Pods', value: 4, periodSeconds: 15 }, { type: 'Percent', value: 100, periodSeconds: 15 }]
const downPolicies = [{ type: 'Percent', value: 100, periodSeconds: 15 }]

function defaults(object: JsonOf<HorizontalPodAutoscaler>): JsonObject {
  return mapField(object, 'spec', (given) => {
    const spec = withDefaults(given, { minReplicas: 1, ...(listIn(given, 'metrics').length === 0 ? { metrics: defaultMetrics } : {}) })
    if (!has(spec, 'behavior')) return spec
    return mapField(spec, 'behavior', (behavior) => {
      const both = withDefaults(behavior, { scaleUp: {}, scaleDown: {} })
      const up = mapField(both, 'scaleUp', (rules) => withDefaults(rules, { stabilizationWindowSeconds: 0, selectPolicy: 'Max', policies: upPolicies }))
      return mapField(up, 'scaleDown', (rules) => withDefaults(rules, { selectPolicy: 'Max', policies: downPolicies }))
    })
  })
}

function validateRules(errors: FieldErrors, rules: JsonOf<HPAScalingRules>, path: string): void {
  const windowSeconds = numberIn(rules, 'stabilizationWindowSeconds')
  if (windowSeconds !== undefined && windowSeconds < 0) errors.invalid(`${path}.stabilizationWindowSeconds`, windowSeconds, 'must be greater than or equal to zero')
  if (windowSeconds !== undefined && windowSeconds > windowMostSeconds) errors.invalid(`${path}.stabilizationWindowSeconds`, windowSeconds, `must be less than or equal to ${windowMostSeconds}`)
  checkWord(errors, `${path}.selectPolicy`, rules.selectPolicy, ['Disabled', 'Max', 'Min'])
  const policies = objectsIn(rules, 'policies')
  if (policies.length === 0) errors.required(`${path}.policies`, 'must specify at least one Policy')
  for (const [at, policy] of policies.entries()) {
    const place = `${path}.policies[${at}]`
    const type = stringIn(policy, 'type')
    if (!['Pods', 'Percent'].includes(type)) errors.notSupported(`${place}.type`, type, ['Percent', 'Pods'])
    const value = numberIn(policy, 'value') ?? 0
    if (value <= 0) errors.invalid(`${place}.value`, value, 'must be greater than zero')
    const periodSeconds = numberIn(policy, 'periodSeconds') ?? 0
    if (periodSeconds <= 0) errors.invalid(`${place}.periodSeconds`, periodSeconds, 'must be greater than zero')
    if (periodSeconds > periodMostSeconds) errors.invalid(`${place}.periodSeconds`, periodSeconds, `must be less than or equal to ${periodMostSeconds}`)
  }
  const tolerance = stringIn(rules, 'tolerance')
  if (tolerance !== '' && quantity(tolerance).nanos < 0n) errors.invalid(`${path}.tolerance`, tolerance, 'must be greater than or equal to 0')
}

function validate(errors: FieldErrors, object: JsonOf<HorizontalPodAutoscaler>, old: JsonObject | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateCounts(errors, object, old, { all: ['currentReplicas', 'desiredReplicas'] })
  const spec = objectIn(object, 'spec')
  const [least, most] = [numberIn(spec, 'minReplicas') ?? 1, numberIn(spec, 'maxReplicas') ?? 0]
  if (least < 1) errors.invalid('spec.minReplicas', least, 'must be greater than or equal to 1')
  if (most < 1) errors.invalid('spec.maxReplicas', most, 'must be greater than 0')
  if (most < least) errors.invalid('spec.maxReplicas', most, 'must be greater than or equal to `minReplicas`')
  // Of the core group, only replication controllers scale.
  const target = objectIn(spec, 'scaleTargetRef')
  validateReference(errors, target, 'spec.scaleTargetRef', target.kind !== 'ReplicationController')
  for (const [at, metric] of objectsIn(spec, 'metrics').entries()) validateMetric(errors, metric, `spec.metrics[${at}]`)
  const sources = objectsIn(spec, 'metrics').map((metric) => stringIn(metric, 'type'))
  if (least === 0 && !sources.includes('Object') && !sources.includes('External')) errors.forbidden('spec.metrics', 'must specify at least one Object or External metric to support scaling to zero replicas')
  if (!has(spec, 'behavior')) return
  for (const way of ['scaleUp', 'scaleDown'] as const) validateRules(errors, objectIn(spec, 'behavior', way), `spec.behavior.${way}`)
}

function targetText(metric: JsonOf<MetricSpec>, status: JsonOf<MetricStatus> | undefined): string {
  const type = stringIn(metric, 'type')
  const field = sourceFields.get(type) ?? 'resource'
  const target = objectIn(metric, field, 'target')
  const current = objectIn(status ?? {}, field, 'current')
  const isResource = type === 'Resource' || type === 'ContainerResource'
  const label = isResource ? `${stringIn(metric, field, 'name')}: ` : ''
  if (has(target, 'averageValue')) {
    const suffix = type === 'External' || type === 'Object' ? ' (avg)' : ''
    return `${label}${stringIn(current, 'averageValue') || '<unknown>'}/${stringIn(target, 'averageValue')}${suffix}`
  }
  if (!isResource) return `${stringIn(current, 'value') || '<unknown>'}/${stringIn(target, 'value')}`
  const utilization = numberIn(current, 'averageUtilization')
  return `${label}${utilization === undefined ? '<unknown>' : `${utilization}%`}/${numberIn(target, 'averageUtilization') ?? '<auto>'}%`
}

function targetsCell(object: JsonOf<HorizontalPodAutoscaler>): string {
  const statuses = objectsIn(object, 'status', 'currentMetrics')
  const texts = objectsIn(object, 'spec', 'metrics').map((metric, at) => targetText(metric, statuses[at]))
  if (texts.length === 0) return '<none>'
  const shown = texts.slice(0, cellsShown).join(', ')
  return texts.length > cellsShown ? `${shown} + ${texts.length - cellsShown} more...` : shown
}

export const horizontalPodAutoscalers = defineKind({
  key: 'autoscaling/v2/horizontalpodautoscalers',
  definition: 'io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler',
  subresources: ['status'],
  defaults,
  validate,
  cells: (object, nowMs) => [
    name(object), `${stringIn(object, 'spec', 'scaleTargetRef', 'kind')}/${stringIn(object, 'spec', 'scaleTargetRef', 'name')}`, targetsCell(object),
    String(numberIn(object, 'spec', 'minReplicas') ?? '<unset>'), numberIn(object, 'spec', 'maxReplicas') ?? 0,
    numberIn(object, 'status', 'currentReplicas') ?? 0, age(object, nowMs),
  ],
})
