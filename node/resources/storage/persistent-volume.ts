// Volumes: storage that claims are bound to. A finalizer keeps a volume while a claim has it. volume-spec.ts says what is wrong with one.
// Source: Kubernetes concepts, Persistent Volumes; API reference, PersistentVolume v1; messages are the reference's.
import { timestamp } from '../../base/clock.ts'
import { has, isEqual, listIn, mapField, mapItems, objectIn, objectsIn, stringIn, withDefaults, withFields, withTexts } from '../../objects/access.ts'
import { volumeProtection } from '../../objects/volumes/annotations.ts'
import { insteadOfKind } from '../../objects/volumes/missing-kinds.ts'
import { age, name } from '../cells.ts'
import { expressionWarnings, presentLabel } from '../deprecated-labels.ts'
import { defineKind, isDeleting } from '../kind.ts'
import { noEffect, unsupported } from '../no-effect.ts'
import { shownChange } from '../shown/changes.ts'
import { innerForm } from '../shown/inner-form.ts'
import { accessModesCell, olderClassWarnings, orUnset, withProtection } from './volume-checks.ts'
import { sourceDefaults } from './volume-sources.ts'
import { sourceKindsOf, validateVolumeSpec } from './volume-spec.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PersistentVolume, PersistentVolumeSpec } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

type Volume = JsonOf<PersistentVolume>
type Spec = JsonOf<PersistentVolumeSpec>

const olderOptionsAnnotation = 'volume.beta.kubernetes.io/mount-options'

/** Kinds that Kubernetes has given up, with what it says of them. */
const retired = new Map([
  ['cephfs', 'spec.cephfs: deprecated in v1.28, non-functional in v1.31+'],
  ['photonPersistentDisk', 'spec.photonPersistentDisk: deprecated in v1.11, non-functional in v1.16+'],
  ['scaleIO', 'spec.scaleIO: deprecated in v1.16, non-functional in v1.22+'],
  ['storageos', 'spec.storageOS: deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'spec.glusterfs: deprecated in v1.25, non-functional in v1.26+'],
  ['rbd', 'spec.rbd: deprecated in v1.28, non-functional in v1.31+'],
])

function specDefaults(spec: Spec): JsonObject {
  return sourceDefaults(withDefaults(withTexts(spec, { persistentVolumeReclaimPolicy: 'Retain' }), { volumeMode: 'Filesystem' }))
}

const defaults = (volume: Volume): JsonObject => mapField(mapField(volume, 'spec', specDefaults), 'status', (status) => withTexts(status, { phase: 'Pending' }))

function prepare(volume: Volume, old: Volume | undefined, context: StrategyContext): JsonObject {
  const now = timestamp(context.nowMs)
  if (old === undefined) return withProtection(withFields(volume, { status: { phase: 'Pending', lastPhaseTransitionTime: now } }), volumeProtection)
  if (context.subresource !== 'status') return volume
  const before = objectIn(old, 'status')
  return mapField(volume, 'status', (status) => {
    const isTimeGiven = has(status, 'lastPhaseTransitionTime') && status.lastPhaseTransitionTime !== before.lastPhaseTransitionTime
    return isTimeGiven ? status : withFields(status, { lastPhaseTransitionTime: status.phase === before.phase ? before.lastPhaseTransitionTime : now })
  })
}

const sourceOf = (spec: Spec): JsonObject => Object.fromEntries(sourceKindsOf(spec).map((kind) => [kind, spec[kind]]))

/** Where the volume is reached from, by the names that the labels have now. */
function presentAffinity(spec: Spec): JsonObject {
  return mapItems(objectIn(spec, 'nodeAffinity', 'required'), 'nodeSelectorTerms', (term) =>
    mapItems(term, 'matchExpressions', (expression) => withFields(expression, { key: presentLabel(stringIn(expression, 'key')) })))
}

function validateUpdate(errors: FieldErrors, spec: Spec, before: Spec): void {
  // A driver that has learnt to expand volumes may be given its Secret later.
  const isSecretNew = !has(before, 'csi', 'controllerExpandSecretRef')
  const comparable = isSecretNew ? mapField(spec, 'csi', (csi) => withFields(csi, { controllerExpandSecretRef: undefined })) : spec
  const changed = shownChange('PersistentVolumeSource', sourceOf(comparable), sourceOf(before), 'spec')
  if (changed !== undefined) errors.forbidden('spec.persistentvolumesource', `spec.persistentvolumesource is immutable after creation\n${changed}`)
  errors.immutable('volumeMode', spec.volumeMode, before.volumeMode)
  if (has(before, 'nodeAffinity') && !isEqual(presentAffinity(spec), presentAffinity(before))) {
    errors.invalid('nodeAffinity', innerForm('VolumeNodeAffinity', spec.nodeAffinity), 'field is immutable, except for updating from beta label to GA')
  }
  if (has(before, 'volumeAttributesClassName') && !has(spec, 'volumeAttributesClassName')) {
    errors.forbidden('spec.volumeAttributesClassName', 'update from non-nil value to nil is forbidden')
  }
}

function validate(errors: FieldErrors, volume: Volume, old: Volume | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return
  // One that an earlier release has stored may lack defaults, which are no change.
  const spec = specDefaults(objectIn(volume, 'spec'))
  validateVolumeSpec(errors, spec, name(volume))
  if (old !== undefined) validateUpdate(errors, spec, specDefaults(objectIn(old, 'spec')))
}

/** What Kubernetes says as well. */
function deprecations(volume: Volume): readonly string[] {
  const spec = objectIn(volume, 'spec')
  const annotations = objectIn(volume, 'metadata', 'annotations')
  const warnings = [...olderClassWarnings(annotations)]
  if (has(annotations, olderOptionsAnnotation)) warnings.push(`metadata.annotations[${olderOptionsAnnotation}]: deprecated since v1.31; use "mountOptions" attribute instead`)
  if (spec.persistentVolumeReclaimPolicy === 'Recycle') {
    warnings.push('spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.')
  }
  for (const [at, term] of objectsIn(spec, 'nodeAffinity', 'required', 'nodeSelectorTerms').entries()) {
    warnings.push(...expressionWarnings(term, `spec.nodeAffinity.required.nodeSelectorTerms[${at}]`))
  }
  return [...warnings, ...sourceKindsOf(spec).flatMap((kind) => retired.get(kind) ?? [])]
}

/** What works in Kubernetes and not here. */
function differences(spec: Spec): readonly string[] {
  const [kind = 'csi'] = sourceKindsOf(spec)
  const instead = insteadOfKind(kind)
  if (instead !== undefined) return [unsupported(`spec.${kind}`, instead)]
  const warnings: string[] = []
  const isFolder = kind === 'hostPath' || (kind === 'local' && !stringIn(spec, 'local', 'path').startsWith('/dev/'))
  if (isFolder && listIn(spec, 'mountOptions').length > 0) warnings.push(noEffect('spec.mountOptions', `a ${kind} volume is used as the machine has mounted it`))
  if (spec.volumeMode === 'Block' && kind !== 'csi' && kind !== 'local') warnings.push(unsupported(`spec.volumeMode Block of ${kind}`, 'only csi and local volumes can be devices'))
  if (spec.persistentVolumeReclaimPolicy === 'Recycle') warnings.push(unsupported('spec.persistentVolumeReclaimPolicy Recycle', 'a released volume keeps its data and becomes Failed'))
  return warnings
}

function claimCell(spec: Spec): string {
  const claim = objectIn(spec, 'claimRef')
  return has(spec, 'claimRef') ? `${stringIn(claim, 'namespace')}/${stringIn(claim, 'name')}` : ''
}

function cells(volume: Volume, nowMs: number): readonly Json[] {
  const [spec, status] = [objectIn(volume, 'spec'), objectIn(volume, 'status')]
  return [
    name(volume), stringIn(spec, 'capacity', 'storage'), accessModesCell(spec), stringIn(spec, 'persistentVolumeReclaimPolicy'),
    isDeleting(volume) ? 'Terminating' : stringIn(status, 'phase'), claimCell(spec), stringIn(spec, 'storageClassName'), orUnset(spec.volumeAttributesClassName),
    stringIn(status, 'reason'), age(volume, nowMs), orUnset(spec.volumeMode),
  ]
}

export const persistentVolumes = defineKind({
  key: '/v1/persistentvolumes',
  definition: 'io.k8s.api.core.v1.PersistentVolume',
  subresources: ['status'],
  defaults,
  prepare,
  validate,
  warnings: (volume) => [...deprecations(volume), ...differences(objectIn(volume, 'spec'))],
  cells,
})
