// What is wrong with a class of devices, a claim or a template of one, in the words of the reference server. Selectors
// are compiled, so this brings the expression language with it. Source: Kubernetes API reference, DeviceClass,
// ResourceClaim and ResourceClaimTemplate v1.
import { has, isEqual, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import { isExtendedResource } from '../../objects/devices/extended-resources.ts'
import { alternativesMost, claimItemsMost, textMostBytes } from '../../objects/devices/limits.ts'
import { isTooCostly, readSelector } from '../../cel/device-selectors.ts'
import type {
  DeviceClass,
  DeviceClassSpec,
  DeviceConstraint,
  DeviceRequest,
  DeviceSubRequest,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceClaimTemplate,
} from '../../objects/generated/resource-v1.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { validateAnnotations, validateLabels } from '../metadata.ts'
import {
  byName,
  validateBytes,
  validateLabel,
  validateList,
  validatePropertyName,
  validateTolerations,
} from './part-checks.ts'
import { printedSpec } from './printed.ts'
import { requestNamesOf, validateConfiguration, validateReferences } from './request-references.ts'
import { validateClaimStatus } from './status-checks.ts'

function validateExpression(errors: FieldErrors, path: string, text: string): void {
  if (!validateBytes(errors, path, text, textMostBytes)) return
  const selector = readSelector(text)
  if ('problem' in selector) errors.invalid(path, text, selector.problem)
  else if (isTooCostly(selector)) errors.forbidden(path, 'too complex, exceeds cost limit')
}

function validateSelectors(
  errors: FieldErrors,
  owner: JsonOf<Pick<DeviceClassSpec, 'selectors'>>,
  ownerPath: string,
): void {
  validateList(errors, `${ownerPath}.selectors`, objectsIn(owner, 'selectors'), {
    most: claimItemsMost,
    check: (selector, path) => {
      if (has(selector, 'cel'))
        validateExpression(errors, `${path}.cel.expression`, stringIn(selector, 'cel', 'expression'))
      else errors.required(`${path}.cel`)
    },
  })
}

/** What an exact request and an alternative both have. */
function validateWanted(errors: FieldErrors, wanted: JsonOf<Omit<DeviceSubRequest, 'name'>>, path: string): void {
  const className = stringIn(wanted, 'deviceClassName')
  if (className === '') errors.required(`${path}.deviceClassName`)
  else errors.each(`${path}.deviceClassName`, className, dnsSubdomain(className))
  validateSelectors(errors, wanted, path)
  const mode = stringIn(wanted, 'allocationMode')
  const count = numberIn(wanted, 'count') ?? 0
  errors.oneOf(`${path}.allocationMode`, mode, ['All', 'ExactCount'])
  if (mode === 'All' && count !== 0)
    errors.invalid(`${path}.count`, count, "must not be specified when allocationMode is 'All'")
  if (mode === 'ExactCount' && count <= 0) errors.invalid(`${path}.count`, count, 'must be greater than zero')
  validateTolerations(errors, wanted, path)
}

const oneForm = 'exactly one of `exactly` or `firstAvailable` is required'

function validateRequest(errors: FieldErrors, request: JsonOf<DeviceRequest>, path: string): void {
  validateLabel(errors, `${path}.name`, stringIn(request, 'name'))
  const alternatives = objectsIn(request, 'firstAvailable')
  validateList(errors, `${path}.firstAvailable`, alternatives, {
    most: alternativesMost,
    unique: byName,
    check: (alternative, own) => {
      validateLabel(errors, `${own}.name`, stringIn(alternative, 'name'))
      validateWanted(errors, alternative, own)
    },
  })
  const isExact = has(request, 'exactly')
  if (isExact) validateWanted(errors, objectIn(request, 'exactly'), `${path}.exactly`)
  if (!isExact && alternatives.length === 0) errors.required(path, oneForm)
  if (isExact && alternatives.length > 0) errors.invalid(path, null, `${oneForm}, but multiple fields are set`)
}

function validateConstraint(
  errors: FieldErrors,
  constraint: JsonOf<DeviceConstraint>,
  path: string,
  requests: ReadonlySet<string>,
): void {
  validateReferences(errors, `${path}.requests`, stringsIn(constraint, 'requests'), requests)
  const field = (['matchAttribute', 'distinctAttribute'] as const).find((one) => has(constraint, one))
  if (field === undefined)
    return errors.required(
      path,
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    )
  const attribute = stringIn(constraint, field)
  validatePropertyName(errors, `${path}.${field}`, attribute)
  if (attribute !== '' && !attribute.includes('/'))
    errors.invalid(`${path}.${field}`, attribute, 'must include a domain')
}

function validateSpec(errors: FieldErrors, spec: JsonOf<ResourceClaimSpec>, specPath: string): void {
  const devices = objectIn(spec, 'devices')
  const requests = requestNamesOf(spec)
  const path = `${specPath}.devices`
  validateList(errors, `${path}.requests`, objectsIn(devices, 'requests'), {
    most: claimItemsMost,
    unique: byName,
    check: (request, own) => validateRequest(errors, request, own),
  })
  validateList(errors, `${path}.constraints`, objectsIn(devices, 'constraints'), {
    most: claimItemsMost,
    check: (constraint, own) => validateConstraint(errors, constraint, own, requests),
  })
  validateList(errors, `${path}.config`, objectsIn(devices, 'config'), {
    most: claimItemsMost,
    check: (config, own) => {
      validateReferences(errors, `${own}.requests`, stringsIn(config, 'requests'), requests)
      validateConfiguration(errors, config, own)
    },
  })
}

/**
 * Checks a claim. Its spec never changes, so its selectors are compiled once, and not with each write of a scheduler or
 * a driver.
 */
export function validateClaim(
  errors: FieldErrors,
  claim: JsonOf<ResourceClaim>,
  old: JsonOf<ResourceClaim> | undefined,
  subresource: string,
): void {
  if (old !== undefined && subresource === 'status') return validateClaimStatus(errors, claim, old)
  const spec = objectIn(claim, 'spec')
  if (old !== undefined && isEqual(spec, objectIn(old, 'spec'))) return undefined
  validateSpec(errors, spec, 'spec')
  if (old !== undefined) errors.invalid('spec', printedSpec(spec), 'field is immutable')
}

/** Of a template's metadata only labels and annotations reach its claims. */
const unsettable = [
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'ownerReferences',
  'finalizers',
  'managedFields',
] as const

/** Checks a template of claims. */
export function validateTemplate(
  errors: FieldErrors,
  template: JsonOf<ResourceClaimTemplate>,
  old: JsonOf<ResourceClaimTemplate> | undefined,
): void {
  const metadata = objectIn(template, 'spec', 'metadata')
  const spec = objectIn(template, 'spec', 'spec')
  validateAnnotations(errors, objectIn(metadata, 'annotations'), 'spec.metadata.annotations')
  validateLabels(errors, objectIn(metadata, 'labels'), 'spec.metadata.labels')
  for (const field of unsettable) {
    if (has(metadata, field)) errors.forbidden(`spec.metadata.${field === 'uid' ? 'uID' : field}`, 'cannot be set')
  }
  validateSpec(errors, spec, 'spec.spec')
  if (old !== undefined)
    errors.immutable('spec', valueIn(template, 'spec'), valueIn(old, 'spec'), { ...metadata, Spec: printedSpec(spec) })
}

/** Checks a class of devices. */
export function validateClass(errors: FieldErrors, deviceClass: JsonOf<DeviceClass>): void {
  const spec = objectIn(deviceClass, 'spec')
  validateSelectors(errors, spec, 'spec')
  validateList(errors, 'spec.config', objectsIn(spec, 'config'), {
    most: claimItemsMost,
    check: (config, path) => validateConfiguration(errors, config, path),
  })
  const resource = stringIn(spec, 'extendedResourceName')
  if (has(spec, 'extendedResourceName') && !isExtendedResource(resource)) {
    errors.invalid('spec.extendedResourceName', resource, 'must be a valid extended resource name')
  }
}
