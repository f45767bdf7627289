// What is wrong with what a container or a whole Pod requests and is limited to, and with its claims of devices.
// Source: Kubernetes concepts, Resource management for Pods and containers; KEP-2837.
import { has, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { type Bound, containersTotal, isPodLevelResource, totalsOf } from '../../objects/pods/totals.ts'
import {
  compareQuantities,
  formatQuantity,
  isWholeQuantity,
  parseQuantity,
  quantity,
  quantityUnits,
} from '../../objects/quantity.ts'
import { requireText } from '../field-checks.ts'
import { canOvercommit, containerResourceErrors, resourceNameErrors, validateAmount } from '../resource-names.ts'
import { goStruct } from './shown.ts'
import type { PodSpec, ResourceRequirements } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const hugePagesPrefix = 'hugepages-'
const commonResources = new Set(['cpu', 'memory'])

const isHugePage = (name: string): boolean => name.startsWith(hugePagesPrefix)

function validateContainerResourceName(errors: FieldErrors, name: string, path: string): void {
  if (!commonResources.has(name)) errors.each(path, name, containerResourceErrors(name))
}

function validatePodResourceName(errors: FieldErrors, name: string, path: string): void {
  const wrong = resourceNameErrors(name)
  errors.each(path, name, wrong)
  if (wrong.length === 0 && !isPodLevelResource(name))
    errors.notSupported(path, name, ['cpu', hugePagesPrefix, 'memory'])
}

function validatePages(errors: FieldErrors, name: string, text: string, path: string): void {
  const size = parseQuantity(name.slice(hugePagesPrefix.length))
  const isSize = typeof size !== 'string' && size.nanos > 0n && isWholeQuantity(size)
  if (!isSize || quantityUnits(quantity(text)) % quantityUnits(size) !== 0)
    errors.invalid(path, text, `${text} is not positive integer multiple of ${name}`)
}

function validateAgainstLimit(errors: FieldErrors, name: string, request: string, limit: string, path: string): void {
  if (limit === '') {
    if (!canOvercommit(name)) errors.required(`${path}.limits`, 'Limit must be set for non overcommitable resources')
    return
  }
  const order = compareQuantities(quantity(request), quantity(limit))
  if (order !== 0 && !canOvercommit(name))
    errors.invalid(`${path}.requests`, request, `must be equal to ${name} limit of ${limit}`)
  else if (order > 0)
    errors.invalid(`${path}.requests`, request, `must be less than or equal to ${name} limit of ${limit}`)
}

/** Checks the amounts under `limits` and `requests`. */
export function validateResources(
  errors: FieldErrors,
  resources: JsonOf<ResourceRequirements>,
  path: string,
  validateName = validateContainerResourceName,
): void {
  const names: string[] = []
  for (const bound of ['limits', 'requests'] as const) {
    for (const [name, amount] of Object.entries(objectIn(resources, bound))) {
      const own = `${path}.${bound}[${name}]`
      names.push(name)
      validateName(errors, name, own)
      validateAmount(errors, own, name, String(amount))
      if (bound === 'requests')
        validateAgainstLimit(errors, name, String(amount), stringIn(resources, 'limits', name), path)
      if (isHugePage(name)) validatePages(errors, name, String(amount), own)
    }
  }
  if (names.some(isHugePage) && !names.includes('cpu') && !names.includes('memory'))
    errors.forbidden(path, 'HugePages require cpu or memory')
}

/**
 * Checks which of the Pod's claims (`known`) a container uses. It uses a whole claim or single requests of it, each
 * once.
 */
export function validateUsedClaims(
  errors: FieldErrors,
  resources: JsonOf<ResourceRequirements>,
  path: string,
  known: ReadonlySet<string>,
): void {
  const requestsOf = new Map<string, Set<string>>()
  for (const [at, claim] of objectsIn(resources, 'claims').entries()) {
    const own = `${path}.claims[${at}]`
    const [name, request] = [stringIn(claim, 'name'), stringIn(claim, 'request')]
    if (name === '') {
      errors.required(own)
      continue
    }
    const used = requestsOf.get(name) ?? new Set()
    if (request !== '' && !used.has('')) errors.each(`${own}.request`, request, dnsLabel(request))
    if (used.has('') || (request === '' && used.size > 0)) errors.duplicate(own, name)
    else if (used.has(request)) errors.duplicate(own, `${name}/${request}`)
    requestsOf.set(name, used.add(request))
    if (known.has(name)) continue
    const choice = known.size === 0 ? ' which is empty' : `: ${[...known].sort().join(', ')}`
    errors.notFound(own, name, `must be one of the names in pod.spec.resourceClaims${choice}`)
  }
}

/** Checks `resourceClaims`, and answers their names. */
export function validatePodClaims(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): ReadonlySet<string> {
  const names = new Set<string>()
  for (const [at, claim] of objectsIn(spec, 'resourceClaims').entries()) {
    const own = `${path}.resourceClaims[${at}]`
    const name = stringIn(claim, 'name')
    if (names.has(name)) errors.duplicate(`${own}.name`, name)
    else requireText(errors, `${own}.name`, name, dnsLabel)
    if (name !== '') names.add(name)
    const sources = (['resourceClaimName', 'resourceClaimTemplateName'] as const).filter((source) => has(claim, source))
    const shown = goStruct(claim, { Name: '', ResourceClaimName: null, ResourceClaimTemplateName: null })
    if (sources.length > 1)
      errors.invalid(own, shown, 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified')
    if (sources.length === 0)
      errors.invalid(own, shown, 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`')
    for (const source of sources)
      errors.each(`${own}.${source}`, stringIn(claim, source), dnsSubdomain(stringIn(claim, source)))
  }
  return names
}

/** Checks what the Pod states for all its containers together. */
export function validatePodResources(
  errors: FieldErrors,
  spec: JsonOf<PodSpec>,
  specPath: string,
  claims: ReadonlySet<string>,
): void {
  if (!has(spec, 'resources')) return
  const path = `${specPath}.resources`
  if (stringIn(spec, 'os', 'name') === 'windows') return errors.forbidden(path, 'may not be set for a windows pod')
  const resources = objectIn(spec, 'resources')
  if (has(resources, 'claims')) errors.forbidden(`${path}.claims`, 'claims may not be set for Resources at pod-level')
  validateResources(errors, resources, path, validatePodResourceName)
  validateUsedClaims(errors, resources, path, claims)
  validateContainersFit(errors, specOutline(spec), path)
}

/**
 * The Pod must request what its containers do, and no container's limit may lie above the Pod's. Huge pages cannot be
 * shared.
 */
function validateContainersFit(errors: FieldErrors, spec: PodSpec, path: string): void {
  const validateSum = (bound: Bound, counts: (name: string) => boolean): void => {
    const needed = containersTotal(spec, ({ resources }) => totalsOf(resources?.[bound]))
    for (const [name, stated] of totalsOf(spec.resources?.[bound])) {
      const sum = needed.get(name)
      if (sum === undefined || !counts(name) || compareQuantities(sum, stated) <= 0) continue
      errors.invalid(
        `${path}.${bound}[${name}]`,
        formatQuantity(stated),
        `must be greater than or equal to aggregate container ${bound} of ${formatQuantity(sum)}`,
      )
    }
  }
  validateSum('requests', () => true)
  validateSum('limits', isHugePage)
  const limits = totalsOf(spec.resources?.limits)
  for (const [at, { resources }] of spec.containers.entries()) {
    for (const [name, own] of totalsOf(resources?.limits)) {
      const limit = limits.get(name)
      if (limit === undefined || compareQuantities(own, limit) <= 0) continue
      errors.invalid(
        `${path}.containers[${at}][${name}].limits`,
        formatQuantity(own),
        `must be less than or equal to pod limits of ${formatQuantity(limit)}`,
      )
    }
  }
}
