// Limit ranges: what containers, Pods and claims of a namespace may ask for, and what containers get that ask for nothing.
// Source: Kubernetes concepts, Limit Ranges; API reference, LimitRange v1. Admission applies them.
import { mapField, mapItems, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import { qualifiedName } from '../../objects/names.ts'
import { compareQuantities, quantity, quantityMillis } from '../../objects/quantity.ts'
import { name } from '../cells.ts'
import { repetitions } from '../field-checks.ts'
import { createdAt, defineKind } from '../kind.ts'
import { canOvercommit, containerResourceErrors, resourceNameErrors } from '../resource-names.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { LimitRange, LimitRangeItem } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** What a container gets: the largest where no default is given, and a request like its limit, or else the smallest. */
function itemDefaults(item: JsonOf<LimitRangeItem>): JsonOf<LimitRangeItem> {
  if (stringIn(item, 'type') !== 'Container') return item
  const limits = { ...objectIn(item, 'max'), ...objectIn(item, 'default') }
  const requests = { ...objectIn(item, 'min'), ...limits, ...objectIn(item, 'defaultRequest') }
  const orAbsent = (map: JsonObject): JsonObject | undefined => (Object.keys(map).length === 0 ? undefined : sorted(map))
  return withFields(item, { default: orAbsent(limits), defaultRequest: orAbsent(requests) })
}

const sorted = (map: JsonObject): JsonObject => Object.fromEntries(Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1)))

type Bound = 'min' | 'max' | 'default' | 'defaultRequest'

interface Pair {
  readonly low: Bound
  readonly high: Bound
  /** The field that is told of, and the one whose value is shown there. */
  readonly field: Bound
  readonly shown: Bound
  readonly words: readonly [string, string]
}

/** Fields of which the first may not be more than the second, in the order and the words of the reference. */
const rising: readonly Pair[] = [
  { low: 'min', high: 'max', field: 'min', shown: 'min', words: ['min', 'max'] },
  { low: 'min', high: 'defaultRequest', field: 'defaultRequest', shown: 'defaultRequest', words: ['min', 'default request'] },
  { low: 'defaultRequest', high: 'max', field: 'defaultRequest', shown: 'defaultRequest', words: ['default request', 'max'] },
  { low: 'defaultRequest', high: 'default', field: 'defaultRequest', shown: 'defaultRequest', words: ['default request', 'default limit'] },
  { low: 'min', high: 'default', field: 'default', shown: 'min', words: ['min', 'default'] },
  { low: 'default', high: 'max', field: 'default', shown: 'max', words: ['default', 'max'] },
]
const types: readonly string[] = ['Pod', 'Container', 'PersistentVolumeClaim']

function validateType(errors: FieldErrors, type: string, path: string): void {
  const wrong = qualifiedName(type)
  errors.each(path, type, wrong)
  if (wrong.length === 0 && !type.includes('/') && !types.includes(type)) errors.invalid(path, type, 'must be a standard limit type or fully qualified')
}

/** Checks the names under each bound, and answers them all. */
function validateNames(errors: FieldErrors, item: JsonOf<LimitRangeItem>, path: string): ReadonlySet<string> {
  const type = stringIn(item, 'type')
  const rule = type === 'Pod' || type === 'Container' ? containerResourceErrors : resourceNameErrors
  const all = new Set<string>()
  for (const field of ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const) {
    const resources = Object.keys(objectIn(item, field))
    if (type === 'Pod' && field.startsWith('default')) {
      if (resources.length > 0) errors.forbidden(`${path}.${field}`, "may not be specified when `type` is 'Pod'")
      continue
    }
    for (const resource of resources) {
      errors.each(`${path}.${field}[${resource}]`, resource, rule(resource))
      all.add(resource)
    }
  }
  return all
}

const isAbove = (one: string, other: string): boolean => one !== '' && other !== '' && compareQuantities(quantity(one), quantity(other)) > 0

function validateRatio(errors: FieldErrors, path: string, ratio: string, least: string, most: string): void {
  if (isAbove('1', ratio)) errors.invalid(path, ratio, `ratio ${ratio} is less than 1`)
  if (ratio === '' || least === '' || most === '') return
  const widest = quantityMillis(quantity(most)) / quantityMillis(quantity(least))
  if (quantityMillis(quantity(ratio)) / 1000 > widest) errors.invalid(path, ratio, `ratio ${ratio} is greater than max/min = ${widest.toFixed(6)}`)
}

function validateBounds(errors: FieldErrors, item: JsonOf<LimitRangeItem>, resource: string, path: string): void {
  const amount = (bound: Bound): string => (item.type === 'Pod' && bound.startsWith('default') ? '' : stringIn(item, bound, resource))
  for (const { low, high, field, shown, words } of rising) {
    if (!isAbove(amount(low), amount(high))) continue
    errors.invalid(`${path}.${field}[${resource}]`, amount(shown), `${words[0]} value ${amount(low)} is greater than ${words[1]} value ${amount(high)}`)
  }
  validateRatio(errors, `${path}.maxLimitRequestRatio[${resource}]`, stringIn(item, 'maxLimitRequestRatio', resource), amount('min'), amount('max'))
  const [limit, request] = [amount('default'), amount('defaultRequest')]
  if (!canOvercommit(resource) && (isAbove(limit, request) || isAbove(request, limit))) {
    errors.invalid(`${path}.defaultRequest[${resource}]`, request, `default value ${limit} must equal to defaultRequest value ${request} in ${resource}`)
  }
}

function validate(errors: FieldErrors, range: JsonOf<LimitRange>): void {
  const isRepeated = repetitions()
  for (const [at, item] of objectsIn(range, 'spec', 'limits').entries()) {
    const path = `spec.limits[${at}]`
    const type = stringIn(item, 'type')
    validateType(errors, type, `${path}.type`)
    if (isRepeated(type)) errors.duplicate(`${path}.type`, type)
    const resources = validateNames(errors, item, path)
    const isUnbounded = stringIn(item, 'min', 'storage') === '' && stringIn(item, 'max', 'storage') === ''
    if (type === 'PersistentVolumeClaim' && isUnbounded) errors.required(`${path}.limits`, 'either minimum or maximum storage value is required, but neither was provided')
    for (const resource of resources) validateBounds(errors, item, resource, path)
  }
}

export const limitRanges = defineKind({
  key: '/v1/limitranges',
  definition: 'io.k8s.api.core.v1.LimitRange',
  createsOnUpdate: true,
  defaults: (object) => mapField(object, 'spec', (spec) => mapItems(spec, 'limits', itemDefaults)),
  // One without a name gets a uid as its name.
  prepare: (object, _old, { random }) => (name(object) === '' ? mapField(object, 'metadata', (metadata) => withFields(metadata, { name: random.uid() })) : object),
  validate,
  cells: (object): readonly Json[] => [name(object), createdAt(object) ?? null],
})
