// What is wrong with the spec of a PersistentVolume, or with one that stands in a VolumeAttachment. The order of the
// checks is the order of the causes that a client sees; messages are the reference's.
import { has, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { CSIPersistentVolumeSource, PersistentVolumeSpec } from '../../objects/generated/core-v1.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { checkWord, requireFields, requireText } from '../field-checks.ts'
import { type FieldErrors, goStringMap, verbatim } from '../field-errors.ts'
import { validateNodeSelector } from '../node-selectors.ts'
import { validateAccessModes, validateClassAndMode, validateStorageSize, validateStoredSize } from './volume-checks.ts'
import { backstepErrors, validateDriverName, validateSharedSource } from './volume-sources.ts'

type Spec = JsonOf<PersistentVolumeSpec>

/** The order in which the reference looks for the source: the second one found is the forbidden one. */
const sourceKinds = [
  'hostPath',
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'flocker',
  'nfs',
  'rbd',
  'quobyte',
  'cephfs',
  'iscsi',
  'cinder',
  'fc',
  'flexVolume',
  'azureFile',
  'vsphereVolume',
  'photonPersistentDisk',
  'portworxVolume',
  'azureDisk',
  'scaleIO',
  'local',
  'storageos',
  'csi',
] as const

const checkedSecrets = [
  'controllerPublishSecretRef',
  'controllerExpandSecretRef',
  'nodePublishSecretRef',
  'nodeExpandSecretRef',
] as const

/** The kinds of source that the volume names: one, if it is valid. */
export const sourceKindsOf = (spec: Spec): readonly (typeof sourceKinds)[number][] =>
  sourceKinds.filter((kind) => has(spec, kind))

function validateCsi(errors: FieldErrors, csi: JsonOf<CSIPersistentVolumeSource>, path: string): void {
  validateDriverName(errors, `${path}.driver`, stringIn(csi, 'driver'))
  requireFields(errors, path, csi, 'volumeHandle')
  for (const field of checkedSecrets.filter((one) => has(csi, one))) {
    requireText(errors, `${path}.${field}.name`, stringIn(csi, field, 'name'), dnsSubdomain)
    requireText(errors, `${path}.${field}.namespace`, stringIn(csi, field, 'namespace'), dnsLabel)
  }
}

function validateSource(errors: FieldErrors, spec: Spec, path: string, volumeName: string): void {
  const kinds = sourceKindsOf(spec)
  if (kinds.length === 0) errors.required(path, 'must specify a volume type')
  for (const [at, kind] of kinds.entries()) {
    // The reference lets a flexVolume stand behind another source, which is the one that is used.
    if (at > 0 && kind !== 'flexVolume')
      errors.forbidden(`${path}.${kind === 'cephfs' ? 'cephFS' : kind}`, 'may not specify more than 1 volume type')
    else if (kind === 'csi') validateCsi(errors, objectIn(spec, kind), `${path}.csi`)
    else if (kind === 'local') validateLocal(errors, spec, path)
    else validateSharedSource(errors, kind, objectIn(spec, kind), `${path}.${kind}`, { persistent: true, volumeName })
  }
}

function validateLocal(errors: FieldErrors, spec: Spec, path: string): void {
  requireText(errors, `${path}.local.path`, stringIn(spec, 'local', 'path'), backstepErrors)
  if (!has(spec, 'nodeAffinity')) errors.required(`${path}.nodeAffinity`, 'Local volume requires node affinity')
}

function validateModes(errors: FieldErrors, spec: Spec, path: string): void {
  const modes = stringsIn(spec, 'accessModes')
  if (modes.length === 0) errors.required(`${path}.accessModes`)
  validateAccessModes(errors, modes, `${path}.accessModes`)
}

function validateCapacity(errors: FieldErrors, spec: Spec): void {
  const capacity = objectIn(spec, 'capacity')
  const names = Object.keys(capacity)
  if (names.length === 0) errors.required('spec.capacity')
  if (names.join() !== 'storage') errors.notSupported('spec.capacity', verbatim(goStringMap(capacity)), ['storage'])
  for (const name of names) {
    validateStoredSize(errors, stringIn(capacity, name), `spec.capacity[${name}]`)
    validateStorageSize(errors, stringIn(capacity, name), `spec.capacity[${name}]`)
  }
}

/** Checks the spec of a PersistentVolume after its defaults. */
export function validateVolumeSpec(errors: FieldErrors, spec: Spec, volumeName: string): void {
  validateModes(errors, spec, 'spec')
  validateCapacity(errors, spec)
  const policy = spec.persistentVolumeReclaimPolicy
  checkWord(errors, 'spec.persistentVolumeReclaimPolicy', policy, ['Delete', 'Recycle', 'Retain'])
  if (has(spec, 'nodeAffinity', 'required'))
    validateNodeSelector(errors, objectIn(spec, 'nodeAffinity', 'required'), 'spec.nodeAffinity.required')
  else if (has(spec, 'nodeAffinity'))
    errors.required('spec.nodeAffinity.required', 'must specify required node constraints')
  validateSource(errors, spec, 'spec', volumeName)
  const isRoot = /^(?:\/\.?)+$/.test(stringIn(spec, 'hostPath', 'path'))
  if (isRoot && policy === 'Recycle')
    errors.forbidden('spec.persistentVolumeReclaimPolicy', "may not be 'recycle' for a hostPath mount of '/'")
  validateClassAndMode(errors, spec, 'spec')
  if (!has(spec, 'volumeAttributesClassName')) return
  requireText(
    errors,
    'spec.volumeAttributesClassName',
    stringIn(spec, 'volumeAttributesClassName'),
    dnsSubdomain,
    'an empty string is disallowed',
  )
  if (!has(spec, 'csi')) errors.required('spec.csi', 'has to be specified when using volumeAttributesClassName')
}

/** Checks the spec of a volume that a Pod declares itself, as a VolumeAttachment has it at `path`. */
export function validateInlineSpec(errors: FieldErrors, spec: Spec, path: string): void {
  const context = 'in the context of inline volumes'
  const forbid = (field: keyof PersistentVolumeSpec): void =>
    errors.forbidden(`${path}.${field}`, `may not be specified ${context}`)
  if (has(spec, 'claimRef')) forbid('claimRef')
  if (Object.keys(objectIn(spec, 'capacity')).length > 0) forbid('capacity')
  if (!has(spec, 'csi')) errors.required(`${path}.csi`, `has to be specified ${context}`)
  validateModes(errors, spec, path)
  if (!['', 'Retain'].includes(stringIn(spec, 'persistentVolumeReclaimPolicy')))
    errors.forbidden(`${path}.persistentVolumeReclaimPolicy`, `may only be Retain ${context}`)
  if (has(spec, 'nodeAffinity')) forbid('nodeAffinity')
  validateSource(errors, spec, path, '')
  if (stringIn(spec, 'storageClassName') !== '') forbid('storageClassName')
  if (has(spec, 'volumeMode') && spec.volumeMode !== 'Filesystem')
    errors.forbidden(`${path}.volumeMode`, `may not specify volumeMode other than Filesystem ${context}`)
}
