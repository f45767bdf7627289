// What is wrong with the measures of an autoscaler and with the objects that it names. Whether they exist is not asked
// here; the controller says it in a condition. Source: API reference, autoscaling/v2 MetricSpec.
import { has, numberIn, objectIn, stringIn } from '../../objects/access.ts'
import { dnsLabel, pathSegment } from '../../objects/names.ts'
import { quantity } from '../../objects/quantity.ts'
import { checkWord, requireText } from '../field-checks.ts'
import { containerResourceErrors } from '../resource-names.ts'
import type { CrossVersionObjectReference, MetricSpec, MetricTarget } from '../../objects/generated/autoscaling-v2.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

type Source = Exclude<keyof MetricSpec, 'type'>

/** The field of a metric that its type names, in the order in which the reference looks for one. */
export const sourceFields: ReadonlyMap<string, Source> = new Map([
  ['Object', 'object'],
  ['External', 'external'],
  ['Pods', 'pods'],
  ['Resource', 'resource'],
  ['ContainerResource', 'containerResource'],
])
const sourceTypes = [...sourceFields.keys()].sort()

/** Checks a reference to an object. `needsGroup` is for those whose kind cannot be one of the core group. */
export function validateReference(
  errors: FieldErrors,
  reference: JsonOf<CrossVersionObjectReference>,
  path: string,
  needsGroup: boolean,
): void {
  for (const field of ['kind', 'name'] as const)
    requireText(errors, `${path}.${field}`, stringIn(reference, field), pathSegment)
  const version = stringIn(reference, 'apiVersion')
  const parts = version.split('/')
  if (parts.length > 2) errors.invalid(`${path}.apiVersion`, version, `unexpected GroupVersion string: ${version}`)
  else if (needsGroup && (parts.length < 2 || parts[0] === ''))
    errors.invalid(`${path}.apiVersion`, version, 'apiVersion must specify API group')
}

function validateTarget(errors: FieldErrors, target: JsonOf<MetricTarget>, path: string): void {
  const type = stringIn(target, 'type')
  if (type === '') errors.required(`${path}.type`, 'must specify a metric target type')
  if (!['Utilization', 'Value', 'AverageValue'].includes(type))
    errors.invalid(`${path}.type`, type, 'must be either Utilization, Value, or AverageValue')
  for (const field of ['value', 'averageValue'] as const) {
    const text = stringIn(target, field)
    if (text !== '' && quantity(text).nanos <= 0n) errors.invalid(`${path}.${field}`, text, 'must be positive')
  }
  const utilization = numberIn(target, 'averageUtilization')
  if (utilization !== undefined && utilization < 1)
    errors.invalid(`${path}.averageUtilization`, utilization, 'must be greater than 0')
}

/** Metrics that others must serve. */
function validateServed(
  errors: FieldErrors,
  metric: JsonOf<MetricSpec>,
  source: 'object' | 'external' | 'pods',
  path: string,
): void {
  const target = objectIn(metric, source, 'target')
  const [hasValue, hasAverage] = [has(target, 'value'), has(target, 'averageValue')]
  const lacks = (message: string): void => errors.required(`${path}.target.averageValue`, message)
  if (source === 'object')
    validateReference(errors, objectIn(metric, source, 'describedObject'), `${path}.describedObject`, false)
  requireText(
    errors,
    `${path}.metric.name`,
    stringIn(metric, source, 'metric', 'name'),
    pathSegment,
    'must specify a metric name',
  )
  validateTarget(errors, target, `${path}.target`)
  if (source === 'pods' && !hasAverage) lacks('must specify a positive target averageValue')
  if (source === 'object' && !hasValue && !hasAverage) lacks('must set either a target value or averageValue')
  if (source !== 'external') return
  if (!hasValue && !hasAverage) lacks('must set either a target value for metric or a per-pod target')
  if (hasValue && hasAverage)
    errors.forbidden(`${path}.target.value`, 'may not set both a target value for metric and a per-pod target')
}

/** Metrics of what Pods, or one container of each, use. */
function validateUsage(
  errors: FieldErrors,
  metric: JsonOf<MetricSpec>,
  source: 'resource' | 'containerResource',
  path: string,
): void {
  const isOfContainer = source === 'containerResource'
  requireText(
    errors,
    `${path}.name`,
    stringIn(metric, source, 'name'),
    isOfContainer ? containerResourceErrors : () => [],
    'must specify a resource name',
  )
  if (isOfContainer)
    requireText(
      errors,
      `${path}.container`,
      stringIn(metric, source, 'container'),
      dnsLabel,
      'must specify a container',
    )
  const target = objectIn(metric, source, 'target')
  validateTarget(errors, target, `${path}.target`)
  const [hasRate, hasValue] = [has(target, 'averageUtilization'), has(target, 'averageValue')]
  if (!hasRate && !hasValue)
    errors.required(`${path}.target.averageUtilization`, 'must set either a target raw value or a target utilization')
  if (hasRate && hasValue)
    errors.forbidden(`${path}.target.averageValue`, 'may not set both a target raw value and a target utilization')
}

/** Checks one of an autoscaler's metrics. */
export function validateMetric(errors: FieldErrors, metric: JsonOf<MetricSpec>, path: string): void {
  const type = stringIn(metric, 'type')
  const named = sourceFields.get(type)
  const present = [...sourceFields.values()].filter((source) => has(metric, source))
  const [first] = present
  if (type === '') errors.required(`${path}.type`, 'must specify a metric source type')
  checkWord(errors, `${path}.type`, type, sourceTypes)
  if (first === 'resource' || first === 'containerResource') validateUsage(errors, metric, first, `${path}.${first}`)
  else if (first !== undefined) validateServed(errors, metric, first, `${path}.${first}`)
  // The reference lists an unknown type twice.
  if (named === undefined) errors.notSupported(`${path}.type`, type, sourceTypes)
  else if (!present.includes(named))
    errors.required(`${path}.${named}`, 'must populate information for the given metric source')
  if (present.length === 1) return
  for (const other of present)
    if (other !== named) errors.forbidden(`${path}.${other}`, 'must populate the given metric source only')
}
