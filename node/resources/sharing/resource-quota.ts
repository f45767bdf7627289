// Resource quotas: how much a namespace may have. Defaults, validation and columns only; what is too much is refused with the write
// (apiserver/verbs/quota.ts), and a controller says how much is used. Source: Kubernetes API reference, ResourceQuota v1; messages as recorded.
import { speaks } from '../../base/releases.ts'
import { mapField, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { ResourceQuota, ResourceQuotaSpec, ScopedResourceSelectorRequirement } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { compareQuantities, quantity } from '../../objects/quantity.ts'
import { age, name } from '../cells.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { isQuotaResource, quotaResourceErrors, validateAmount } from '../resource-names.ts'
import type { StrategyContext } from '../types.ts'

type Quota = JsonOf<ResourceQuota>
type Spec = JsonOf<ResourceQuotaSpec>

const ofPods = ['pods', 'cpu', 'memory', 'requests.cpu', 'requests.memory', 'limits.cpu', 'limits.memory']

/** The scopes, each with those of the standard resources that it can count. */
const scopes = new Map([
  ['Terminating', ofPods], ['NotTerminating', ofPods], ['BestEffort', ['pods']], ['NotBestEffort', ofPods], ['CrossNamespacePodAffinity', ofPods],
  ['PriorityClass', ofPods], ['VolumeAttributesClass', ['persistentvolumeclaims', 'requests.storage']],
])
/** These choose by a name; an object is in the others or it is not. */
const namingScopes = ['PriorityClass', 'VolumeAttributesClass']
const opposites = [['BestEffort', 'NotBestEffort'], ['Terminating', 'NotTerminating']] as const
const onlyExists = "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, "
  + 'ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity'

const orNull = (list: readonly Json[]): Json => (list.length === 0 ? null : list)

function validateAmounts(errors: FieldErrors, amounts: JsonObject, path: string): void {
  for (const [resource, value] of Object.entries(amounts)) {
    errors.each(`${path}[${resource}]`, resource, quotaResourceErrors(resource))
    validateAmount(errors, `${path}[${resource}]`, resource, String(value))
  }
}

/** One finding for each limit that the scope cannot count. */
function validateCounted(errors: FieldErrors, spec: Spec, scope: string, path: string, shown: Json): void {
  for (const resource of Object.keys(objectIn(spec, 'hard')).filter(isQuotaResource)) {
    if (scopes.get(scope)?.includes(resource) === false) errors.invalid(path, shown, 'unsupported scope applied to resource')
  }
}

function validateOpposites(errors: FieldErrors, spec: Spec, named: readonly string[], path: string): void {
  for (const pair of opposites) if (pair.every((scope) => named.includes(scope))) errors.invalid(path, orNull(stringsIn(spec, 'scopes')), 'conflicting scopes')
}

function validateScopes(errors: FieldErrors, spec: Spec): void {
  const named = stringsIn(spec, 'scopes')
  for (const scope of named) {
    if (!scopes.has(scope)) errors.invalid('spec.scopes', named, 'unsupported scope')
    validateCounted(errors, spec, scope, 'spec.scopes', named)
  }
  validateOpposites(errors, spec, named, 'spec.scopes')
}

function validateOperator(errors: FieldErrors, expression: JsonOf<ScopedResourceSelectorRequirement>, path: string): void {
  const scope = stringIn(expression, 'scopeName')
  const operator = stringIn(expression, 'operator')
  const values = stringsIn(expression, 'values')
  if (scopes.has(scope) && !namingScopes.includes(scope) && operator !== 'Exists') errors.invalid(`${path}.operator`, operator, onlyExists)
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0) errors.required(`${path}.values`, "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector")
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0) errors.invalid(`${path}.values`, values, "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector")
  } else {
    errors.invalid(`${path}.operator`, operator, 'not a valid selector operator')
  }
}

function validateScopeSelector(errors: FieldErrors, spec: Spec): void {
  const path = 'spec.scopeSelector.matchExpressions'
  const expressions = objectsIn(spec, 'scopeSelector', 'matchExpressions')
  const shown = expressions.map((one) => ({ ScopeName: stringIn(one, 'scopeName'), Operator: stringIn(one, 'operator'), Values: orNull(stringsIn(one, 'values')) }))
  for (const expression of expressions) {
    const scope = stringIn(expression, 'scopeName')
    if (!scopes.has(scope)) errors.invalid(`${path}.scopeName`, scope, 'unsupported scope')
    validateCounted(errors, spec, scope, path, { MatchExpressions: shown })
    validateOperator(errors, expression, path)
  }
  validateOpposites(errors, spec, shown.map(({ ScopeName }) => ScopeName), path)
}

function validate(errors: FieldErrors, quota: Quota, old: Quota | undefined, context: StrategyContext): void {
  if (context.subresource === 'status') {
    for (const field of ['hard', 'used'] as const) validateAmounts(errors, objectIn(quota, 'status', field), `status.${field}`)
    return
  }
  const spec = objectIn(quota, 'spec')
  validateAmounts(errors, objectIn(spec, 'hard'), 'spec.hard')
  validateScopes(errors, spec)
  validateScopeSelector(errors, spec)
  // Peers of the earlier release would count every claim.
  const named = [...stringsIn(spec, 'scopes'), ...objectsIn(spec, 'scopeSelector', 'matchExpressions').map((one) => one.scopeName)]
  if (named.includes('VolumeAttributesClass') && !speaks(context, '1.36')) errors.invalid('spec.scopes', 'VolumeAttributesClass', 'unsupported scope')
  const scopesOf = (one: Quota): readonly string[] => [...new Set(stringsIn(one, 'spec', 'scopes'))].sort()
  if (old !== undefined) errors.immutable('spec.scopes', scopesOf(quota), scopesOf(old), orNull(stringsIn(spec, 'scopes')))
}

/** Requests that may add up to more than the limits can never all be had. */
function warnings(quota: Quota, old: Quota | undefined): readonly string[] {
  const hard = objectIn(quota, 'spec', 'hard')
  return (old === undefined ? ['cpu', 'memory', 'storage', 'ephemeral-storage'] : []).flatMap((resource) => {
    const hasShortName = resource === 'cpu' || resource === 'memory'
    const requests = hasShortName && hard[`requests.${resource}`] === undefined ? resource : `requests.${resource}`
    const [asked, most] = [stringIn(hard, requests), stringIn(hard, `limits.${resource}`)]
    const isAbove = asked !== '' && most !== '' && compareQuantities(quantity(asked), quantity(most)) > 0
    return isAbove ? [`ResourceQuota ${requests} (${asked}) should be less than limits.${resource} (${most})`] : []
  })
}

/** `pods: 1/4`, for those of one column. */
function useCell(quota: JsonOf<ResourceQuota>, isLimit: boolean): string {
  const hard = objectIn(quota, 'status', 'hard')
  return Object.keys(hard).filter((resource) => resource.startsWith('limits') === isLimit).sort().map((resource) => `${resource}: ${stringIn(quota, 'status', 'used', resource) || '0'}/${String(hard[resource])}`).join(', ')
}

export const resourceQuotas = defineKind({
  key: '/v1/resourcequotas',
  definition: 'io.k8s.api.core.v1.ResourceQuota',
  subresources: ['status'],
  defaults: (quota) => mapField(quota, 'spec', (spec) => withFields(spec, { hard: Object.keys(objectIn(spec, 'hard')).length === 0 ? undefined : spec.hard })),
  validate,
  warnings,
  cells: (quota, nowMs) => [name(quota), useCell(quota, false), useCell(quota, true), age(quota, nowMs)],
})
