// Claims: wishes for storage, and the volume that fulfils each. A finalizer keeps a claim while Pods use it.
// Source: Kubernetes concepts, Persistent Volumes; API reference, PersistentVolumeClaim v1; messages are the reference's.
import { has, mapField, objectIn, stringIn, stringsIn, withDefaults, withFields, withTexts } from '../../objects/access.ts'
import { dnsLabel, dnsSubdomain, qualifiedName } from '../../objects/names.ts'
import { compareQuantities, quantity } from '../../objects/quantity.ts'
import { claimProtection } from '../../objects/volumes/annotations.ts'
import { previousVolume, replaceVolume } from '../../objects/volumes/replacement.ts'
import { age, name } from '../cells.ts'
import { checkUnlessEmpty, requireFields } from '../field-checks.ts'
import { defineKind, isDeleting } from '../kind.ts'
import { validateLabelSelector } from '../label-selectors.ts'
import { isNativeResource } from '../resource-names.ts'
import { shownChange } from '../shown/changes.ts'
import {
  accessModesCell, fractionWarnings, olderClassAnnotation, olderClassWarnings, orUnset, validateAccessModes, validateClassAndMode, validateStorageSize,
  validateStoredSize, withProtection,
} from './volume-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

type Claim = JsonOf<PersistentVolumeClaim>
type Spec = JsonOf<PersistentVolumeClaimSpec>

const snapshotGroup = 'snapshot.storage.k8s.io'
const sourceFields = ['dataSource', 'dataSourceRef'] as const
const resizeStates = ['ControllerResizeInProgress', 'ControllerResizeInfeasible', 'NodeResizeInProgress', 'NodeResizeInfeasible', 'NodeResizePending']

function defaults(claim: Claim): JsonObject {
  const withMode = mapField(claim, 'spec', (spec) => withDefaults(spec, { volumeMode: 'Filesystem' }))
  return mapField(withMode, 'status', (status) => withTexts(status, { phase: 'Pending' }))
}

/** An unset group is written as null. */
const withGroups = (spec: Spec): Spec =>
  sourceFields.reduce((result, field) => mapField(result, field, (source) => (has(source, 'apiGroup') ? source : { apiGroup: null, ...source })), spec)

/** The older field takes claims and snapshots only, and drops other kinds; the newer one takes any. Either follows from the other. */
function withSources(given: Spec, before?: Spec): Spec {
  // Sources in other namespaces are a feature that is off.
  const isElsewhere = stringIn(given, 'dataSourceRef', 'namespace') !== ''
  const spec = withGroups(isElsewhere ? withFields(given, { dataSourceRef: undefined }) : given)
  if (has(spec, 'dataSourceRef')) return withDefaults(spec, { dataSource: withFields(objectIn(spec, 'dataSourceRef'), { namespace: undefined }) })
  if (!has(spec, 'dataSource')) return spec
  const kind = `${stringIn(spec, 'dataSource', 'apiGroup')}/${stringIn(spec, 'dataSource', 'kind')}`
  const isKnown = has(before, 'dataSource') || kind === '/PersistentVolumeClaim' || kind === `${snapshotGroup}/VolumeSnapshot`
  return withFields(spec, isKnown ? { dataSourceRef: spec.dataSource } : { dataSource: undefined })
}

function prepare(given: Claim, old: Claim | undefined): JsonObject {
  const claim = mapField(given, 'spec', (spec) => withSources(spec, objectIn(old, 'spec')))
  return old === undefined ? withProtection(withFields(claim, { status: { phase: 'Pending' } }), claimProtection) : claim
}

function validateSources(errors: FieldErrors, spec: Spec, path: string): void {
  for (const field of sourceFields.filter((one) => has(spec, one))) {
    const source = objectIn(spec, field)
    const group = stringIn(source, 'apiGroup')
    const kind = stringIn(source, 'kind')
    requireFields(errors, `${path}.${field}`, source, 'name', 'kind')
    if (group === '' && kind !== 'PersistentVolumeClaim') errors.invalid(`${path}.${field}`, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup")
    checkUnlessEmpty(errors, `${path}.${field}.apiGroup`, group, dnsSubdomain)
  }
  const namespace = stringIn(spec, 'dataSourceRef', 'namespace')
  checkUnlessEmpty(errors, `${path}.dataSourceRef.namespace`, namespace, dnsLabel)
  if (!sourceFields.every((field) => has(spec, field))) return
  const isSame = (['apiGroup', 'kind', 'name'] as const).every((part) => stringIn(spec, 'dataSource', part) === stringIn(spec, 'dataSourceRef', part))
  // The reference means to show the field's path, and shows an empty object.
  if (namespace !== '') errors.invalid(path, {}, 'may not be specified when dataSourceRef.namespace is specified')
  else if (!isSame) errors.invalid(path, {}, 'must match dataSourceRef')
}

/** Checks what a claim wants; templates of claims have the same fields. */
export function validateClaimSpec(errors: FieldErrors, spec: Spec, path: string): void {
  const modes = stringsIn(spec, 'accessModes')
  if (modes.length === 0) errors.required(`${path}.accessModes`, 'at least 1 access mode is required')
  if (has(spec, 'selector')) validateLabelSelector(errors, objectIn(spec, 'selector'), `${path}.selector`)
  validateAccessModes(errors, modes, `${path}.accessModes`)
  const size = stringIn(spec, 'resources', 'requests', 'storage')
  if (size === '') errors.required(`${path}.resources[storage]`)
  else validateStorageSize(errors, size, `${path}.resources[storage]`)
  validateClassAndMode(errors, spec, path)
  validateSources(errors, spec, path)
  checkUnlessEmpty(errors, `${path}.volumeAttributesClassName`, stringIn(spec, 'volumeAttributesClassName'), dnsSubdomain)
}

/** Warnings for what a claim or a template of one wants. */
export const claimSpecWarnings = (spec: Spec, path: string): readonly string[] =>
  (['requests', 'limits'] as const).flatMap((field) => fractionWarnings(stringIn(spec, 'resources', field, 'storage'), `${path}.resources.${field}[storage]`))

/** The spec with all that may change put back as it was. */
function withoutAllowedChanges(spec: Spec, before: Spec, isBound: boolean): Spec {
  let result = spec
  if (!has(before, 'storageClassName')) result = withFields(result, { storageClassName: undefined })
  if (!isBound) return result
  const storage = objectIn(before, 'resources', 'requests')['storage']
  result = mapField(result, 'resources', (resources) => mapField(resources, 'requests', (requests) => withFields(requests, { storage })))
  return withFields(result, { volumeAttributesClassName: before.volumeAttributesClassName })
}

/** Whoever asked for more than a volume could grow to may ask for less again, as long as that is more than it has. */
function validateShrinking(errors: FieldErrors, claim: Claim, old: Claim): void {
  const wishOf = (one: Claim): string => stringIn(one, 'spec', 'resources', 'requests', 'storage')
  const against = (other: string): number => compareQuantities(quantity(wishOf(claim) || '0'), quantity(other || '0'))
  if (against(wishOf(old)) < 0 && against(stringIn(old, 'status', 'capacity', 'storage')) <= 0) {
    errors.forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity')
  }
}

/** A claim without a volume may be given one. Shoal's own: one that has asked for another gets it in the write that names the one before. */
function mayGetVolume(claim: Claim, old: Claim): boolean {
  const had = stringIn(old, 'spec', 'volumeName')
  const isAsked = stringIn(old, 'metadata', 'annotations', replaceVolume) === had
  const isSaid = stringIn(claim, 'metadata', 'annotations', previousVolume) === had && stringIn(claim, 'spec', 'volumeName') !== ''
  return had === '' || (isAsked && isSaid)
}

function validateUpdate(errors: FieldErrors, claim: Claim, old: Claim): void {
  const spec = objectIn(claim, 'spec')
  const before = withSources(objectIn(old, 'spec'))
  const annotated = (one: Claim): string => stringIn(one, 'metadata', 'annotations', olderClassAnnotation)
  const hasMovedToField = annotated(claim) === '' && spec.storageClassName === annotated(old)
  if (!hasMovedToField) errors.immutable(`metadata.annotations.${olderClassAnnotation}`, annotated(claim), annotated(old))
  const named = withFields(before, { volumeName: mayGetVolume(claim, old) ? spec.volumeName : before.volumeName })
  const changed = shownChange('PersistentVolumeClaimSpec', withoutAllowedChanges(spec, before, stringIn(claim, 'status', 'phase') === 'Bound'), named, 'spec')
  if (changed !== undefined) {
    errors.forbidden('spec', `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${changed}`)
  }
  validateShrinking(errors, claim, old)
  errors.immutable('volumeMode', spec.volumeMode, before.volumeMode)
  const isClassTakenBack = stringIn(spec, 'volumeAttributesClassName') === '' && spec.volumeAttributesClassName !== before.volumeAttributesClassName
  if (isClassTakenBack && has(old, 'status', 'currentVolumeAttributesClassName')) {
    const what = has(spec, 'volumeAttributesClassName') ? 'empty string' : 'nil'
    errors.forbidden('spec.volumeAttributesClassName', `update to ${what} is forbidden when status.currentVolumeAttributesClassName is not nil`)
  }
}

/** Checks the name of what is allocated to a claim; answers whether it is right. */
function validateAllocatedName(errors: FieldErrors, path: string, resource: string): boolean {
  const wrong = qualifiedName(resource)
  errors.each(path, resource, wrong)
  const isUnknown = wrong.length === 0 && isNativeResource(resource) && resource !== 'storage'
  if (isUnknown) errors.notSupported(path, resource, ['storage'])
  return wrong.length === 0 && !isUnknown
}

function validateStatus(errors: FieldErrors, status: JsonOf<PersistentVolumeClaimStatus>): void {
  for (const [resource, size] of Object.entries(objectIn(status, 'capacity'))) validateStoredSize(errors, String(size), `status.capacity[${resource}]`)
  for (const [resource, state] of Object.entries(objectIn(status, 'allocatedResourceStatuses'))) {
    validateAllocatedName(errors, 'status.allocatedResourceStatuses', resource)
    if (!resizeStates.includes(String(state))) errors.notSupported('status.allocatedResourceStatuses', resource, resizeStates)
  }
  for (const [resource, size] of Object.entries(objectIn(status, 'allocatedResources'))) {
    if (validateAllocatedName(errors, 'status.allocatedResources', resource)) validateStoredSize(errors, String(size), `status.allocatedResources[${resource}]`)
  }
}

function validate(errors: FieldErrors, claim: Claim, old: Claim | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateStatus(errors, objectIn(claim, 'status'))
  validateClaimSpec(errors, objectIn(claim, 'spec'), 'spec')
  if (old !== undefined) validateUpdate(errors, claim, old)
}

function cells(claim: Claim, nowMs: number): readonly (string | number)[] {
  const [spec, status] = [objectIn(claim, 'spec'), objectIn(claim, 'status')]
  const volume = stringIn(spec, 'volumeName')
  return [
    name(claim), isDeleting(claim) ? 'Terminating' : stringIn(status, 'phase'), volume,
    volume === '' ? '' : stringIn(status, 'capacity', 'storage'), volume === '' ? '' : accessModesCell(status),
    stringIn(spec, 'storageClassName'), orUnset(spec.volumeAttributesClassName), age(claim, nowMs), orUnset(spec.volumeMode),
  ]
}

export const persistentVolumeClaims = defineKind({
  key: '/v1/persistentvolumeclaims',
  definition: 'io.k8s.api.core.v1.PersistentVolumeClaim',
  subresources: ['status'],
  defaults,
  prepare,
  validate,
  warnings: (claim) => [...olderClassWarnings(objectIn(claim, 'metadata', 'annotations')), ...claimSpecWarnings(objectIn(claim, 'spec'), 'spec')],
  cells,
})
