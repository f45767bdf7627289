// What is wrong with the volumes of a Pod, in the words of the reference server. Volume kinds that Shoal does not mount are
// checked for their form all the same: a Pod that Kubernetes accepts is accepted here.
import { has, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { dnsSubdomain, dotlessLabel } from '../../objects/names.ts'
import { compareQuantities, quantity } from '../../objects/quantity.ts'
import { validateClaimSpec } from '../storage/persistent-volume-claim.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { CSIVolumeSource, ConfigMapVolumeSource, DownwardAPIVolumeSource, EmptyDirVolumeSource, HostPathVolumeSource, NFSVolumeSource, PodSpec, ProjectedVolumeSource, Volume } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const hostPathTypes: readonly string[] = ['', 'BlockDevice', 'CharDevice', 'Directory', 'DirectoryOrCreate', 'File', 'FileOrCreate', 'Socket']
const downwardFields: readonly string[] = ['metadata.annotations', 'metadata.labels', 'metadata.name', 'metadata.namespace', 'metadata.uid']
const modeMost = 0o777
const tokenLeastSeconds = 600
const tokenMostSeconds = 2 ** 32

/** The order in which the reference looks for a volume's source: the second one found is the forbidden one. */
const sources: readonly (keyof Volume)[] = [
  'emptyDir', 'hostPath', 'gitRepo', 'gcePersistentDisk', 'awsElasticBlockStore', 'secret', 'nfs', 'iscsi', 'glusterfs', 'flocker', 'persistentVolumeClaim', 'rbd', 'cinder',
  'cephfs', 'downwardAPI', 'fc', 'flexVolume', 'azureFile', 'configMap', 'vsphereVolume', 'quobyte', 'azureDisk', 'storageos', 'photonPersistentDisk', 'portworxVolume',
  'scaleIO', 'projected', 'csi', 'ephemeral', 'image',
]

/** The volumes' names that are good, with their source's kind, for the checks of mounts. */
export function validateVolumes(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): ReadonlyMap<string, string> {
  const known = new Map<string, string>()
  for (const [at, volume] of objectsIn(spec, 'volumes').entries()) {
    const own = `${path}.volumes[${at}]`
    const name = stringIn(volume, 'name')
    const before = errors.count()
    const present = sources.filter((source) => isObject(volume[source]))
    const [first, ...others] = present
    for (const source of others) errors.forbidden(`${own}.${source}`, 'may not specify more than 1 volume type')
    if (first === undefined) errors.required(own, 'must specify a volume type')
    else validateSource(errors, volume, first, `${own}.${first}`)
    if (name === '') errors.required(`${own}.name`)
    else errors.each(`${own}.name`, name, dotlessLabel(name))
    if (known.has(name)) errors.duplicate(`${own}.name`, name)
    if (errors.count() === before) known.set(name, first ?? '')
  }
  return known
}

function validateSource(errors: FieldErrors, volume: JsonOf<Volume>, source: keyof Volume, path: string): void {
  switch (source) {
    case 'emptyDir': return validateEmptyDir(errors, objectIn(volume, source), path)
    case 'hostPath': return validateHostPath(errors, objectIn(volume, source), path)
    case 'secret': {
      requireText(errors, stringIn(volume, source, 'secretName'), `${path}.secretName`)
      return validateFiles(errors, objectIn(volume, source), path)
    }
    case 'configMap': {
      requireText(errors, stringIn(volume, source, 'name'), `${path}.name`)
      return validateFiles(errors, objectIn(volume, source), path)
    }
    case 'downwardAPI': return validateDownward(errors, objectIn(volume, source), path)
    case 'projected': return validateProjected(errors, objectIn(volume, source), path)
    case 'persistentVolumeClaim': return requireText(errors, stringIn(volume, source, 'claimName'), `${path}.claimName`)
    case 'nfs': return validateNfs(errors, objectIn(volume, source), path)
    case 'csi': return validateCsi(errors, objectIn(volume, source), path)
    case 'iscsi': {
      requireText(errors, stringIn(volume, source, 'targetPortal'), `${path}.targetPortal`)
      return requireText(errors, stringIn(volume, source, 'iqn'), `${path}.iqn`)
    }
    case 'ephemeral': {
      if (!has(volume, source, 'volumeClaimTemplate')) return errors.required(`${path}.volumeClaimTemplate`)
      return validateClaimSpec(errors, objectIn(objectIn(volume, source), 'volumeClaimTemplate', 'spec'), `${path}.volumeClaimTemplate.spec`)
    }
    default: return
  }
}

function requireText(errors: FieldErrors, text: string, path: string): void {
  if (text === '') errors.required(path)
}

function validateEmptyDir(errors: FieldErrors, value: JsonOf<EmptyDirVolumeSource>, path: string): void {
  const limit = stringIn(value, 'sizeLimit')
  if (limit !== '' && compareQuantities(quantity(limit), quantity('0')) < 0) errors.forbidden(`${path}.sizeLimit`, 'SizeLimit field must be a valid resource quantity')
}

function validateHostPath(errors: FieldErrors, value: JsonOf<HostPathVolumeSource>, path: string): void {
  const own = stringIn(value, 'path')
  if (own === '') errors.required(`${path}.path`)
  else if (own.split('/').includes('..')) errors.invalid(`${path}.path`, own, "must not contain '..'")
  const type = stringIn(value, 'type')
  if (!hostPathTypes.includes(type)) errors.notSupported(`${path}.type`, type, hostPathTypes)
}

function validateNfs(errors: FieldErrors, value: JsonOf<NFSVolumeSource>, path: string): void {
  requireText(errors, stringIn(value, 'server'), `${path}.server`)
  const own = stringIn(value, 'path')
  if (own === '') errors.required(`${path}.path`)
  else if (!own.startsWith('/')) errors.invalid(`${path}.path`, own, 'must be an absolute path')
}

function validateCsi(errors: FieldErrors, value: JsonOf<CSIVolumeSource>, path: string): void {
  const driver = stringIn(value, 'driver')
  requireText(errors, driver, `${path}.driver`)
  errors.each(`${path}.driver`, driver, dnsSubdomain(driver.toLowerCase()))
}

function validateMode(errors: FieldErrors, mode: number | undefined, path: string): void {
  if (mode !== undefined && (mode < 0 || mode > modeMost)) errors.invalid(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')
}

function validateFiles(errors: FieldErrors, value: JsonOf<Pick<ConfigMapVolumeSource, 'defaultMode' | 'items'>>, path: string): void {
  validateMode(errors, numberIn(value, 'defaultMode'), `${path}.defaultMode`)
  validateItems(errors, value, path)
}

function validateItems(errors: FieldErrors, value: JsonOf<Pick<ConfigMapVolumeSource, 'items'>>, path: string): void {
  for (const [at, item] of objectsIn(value, 'items').entries()) {
    const own = `${path}.items[${at}]`
    requireText(errors, stringIn(item, 'key'), `${own}.key`)
    validateRelative(errors, stringIn(item, 'path'), `${own}.path`)
    validateMode(errors, numberIn(item, 'mode'), `${own}.mode`)
  }
}

function validateRelative(errors: FieldErrors, file: string, path: string): void {
  if (file === '') errors.required(path)
  else if (file.startsWith('/')) errors.invalid(path, file, 'must be a relative path')
  else if (file.split('/').includes('..')) errors.invalid(path, file, "must not contain '..'")
  else if (file.startsWith('..')) errors.invalid(path, file, "must not start with '..'")
}

/** A path inside a volume that a mount names. */
export function validateSubPath(errors: FieldErrors, file: string, path: string): void {
  if (file.startsWith('/')) errors.invalid(path, file, 'must be a relative path')
  if (file.split('/').includes('..')) errors.invalid(path, file, "must not contain '..'")
}

function validateDownward(errors: FieldErrors, value: JsonOf<DownwardAPIVolumeSource>, path: string): void {
  validateMode(errors, numberIn(value, 'defaultMode'), `${path}.defaultMode`)
  for (const [at, item] of objectsIn(value, 'items').entries()) {
    const own = `${path}.items[${at}]`
    validateRelative(errors, stringIn(item, 'path'), `${own}.path`)
    const field = stringIn(item, 'fieldRef', 'fieldPath')
    // The reference names the list here, not the item.
    if (has(item, 'fieldRef')) validateFieldPath(errors, field, `${path}.fieldRef.fieldPath`)
    else if (!has(item, 'resourceFieldRef')) errors.required(`${path}.resourceFieldRef`, 'one of fieldRef and resourceFieldRef is required')
    validateMode(errors, numberIn(item, 'mode'), `${own}.mode`)
  }
}

function validateFieldPath(errors: FieldErrors, field: string, path: string): void {
  if (field === '') errors.required(path)
  else if (!downwardFields.includes(field.replace(/\[.*\]$/, ''))) errors.notSupported(path, field, downwardFields)
}

function validateProjected(errors: FieldErrors, value: JsonOf<ProjectedVolumeSource>, path: string): void {
  validateMode(errors, numberIn(value, 'defaultMode'), `${path}.defaultMode`)
  for (const [at, source] of objectsIn(value, 'sources').entries()) {
    const own = `${path}.sources[${at}]`
    for (const kind of ['secret', 'configMap'] as const) {
      if (!has(source, kind)) continue
      requireText(errors, stringIn(source, kind, 'name'), `${own}.${kind}.name`)
      validateItems(errors, objectIn(source, kind), `${own}.${kind}`)
    }
    if (has(source, 'downwardAPI')) validateDownward(errors, objectIn(source, 'downwardAPI'), `${own}.downwardAPI`)
    if (!has(source, 'serviceAccountToken')) continue
    const token = objectIn(source, 'serviceAccountToken')
    const seconds = numberIn(token, 'expirationSeconds') ?? 0
    if (seconds < tokenLeastSeconds) errors.invalid(`${own}.serviceAccountToken.expirationSeconds`, seconds, 'may not specify a duration less than 10 minutes')
    if (seconds > tokenMostSeconds) errors.invalid(`${own}.serviceAccountToken.expirationSeconds`, seconds, 'may not specify a duration larger than 2^32 seconds')
    // The reference names the volume here, not the source.
    validateRelative(errors, stringIn(token, 'path'), `${path}.path`)
  }
}
