// What is wrong with the volumes of a Pod, in the words of the reference server. Volume kinds that Shoal does not mount are checked
// for their form all the same. Those that PersistentVolumes have too are in ../storage/volume-sources.ts.
import { has, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import { quantity } from '../../objects/quantity.ts'
import { requireFields, requireText } from '../field-checks.ts'
import { validateAnnotations, validateLabels } from '../metadata.ts'
import { validateClaimSpec } from '../storage/persistent-volume-claim.ts'
import { interfaceTooLong, isInterfaceTooLong, validateDriverName, validateSharedSource } from '../storage/volume-sources.ts'
import { pullPolicies } from './containers.ts'
import { validateDescending } from './paths.ts'
import { validateDownwardVolume, validateKeyedVolume, validateProjected } from './volume-files.ts'
import type { CSIVolumeSource, EphemeralVolumeSource, PodSpec, Volume } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { VolumeKinds } from './mounts.ts'

/** The order in which the reference looks for a volume's source: the second one found is the forbidden one. */
const sources = [
  'emptyDir', 'hostPath', 'gitRepo', 'gcePersistentDisk', 'awsElasticBlockStore', 'secret', 'nfs', 'iscsi', 'glusterfs', 'flocker',
  'persistentVolumeClaim', 'rbd', 'cinder', 'cephfs', 'quobyte', 'downwardAPI', 'fc', 'flexVolume', 'configMap', 'azureFile', 'vsphereVolume',
  'photonPersistentDisk', 'portworxVolume', 'azureDisk', 'storageos', 'projected', 'scaleIO', 'csi', 'ephemeral', 'image',
] as const

type Source = typeof sources[number]

/** How the reference spells some of them when it forbids them. */
const forbiddenAs = new Map<Source, string>([['cephfs', 'cephFS'], ['downwardAPI', 'downwarAPI']])

/** Checks all volumes, and answers those that are in order. A template has no `podName`. */
export function validateVolumes(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, podName: string | undefined): VolumeKinds {
  const volumes = objectsIn(spec, 'volumes')
  const ownClaims = new Set(volumes.filter((volume) => has(volume, 'ephemeral')).map((volume) => `${podName}-${stringIn(volume, 'name')}`))
  const known = new Map<string, string>()
  for (const [at, volume] of volumes.entries()) {
    const own = `${path}.volumes[${at}]`
    const name = stringIn(volume, 'name')
    const before = errors.count()
    const [first, ...others] = sources.filter((source) => isObject(volume[source]))
    if (first === undefined) errors.required(own, 'must specify a volume type')
    else validateSource(errors, volume, first, own, podName)
    for (const source of others) errors.forbidden(`${own}.${forbiddenAs.get(source) ?? source}`, 'may not specify more than 1 volume type')
    if (isInterfaceTooLong(objectIn(volume, 'iscsi'), name)) errors.invalid(`${own}.name`, name, interfaceTooLong)
    requireText(errors, `${own}.name`, name, dnsLabel)
    if (known.has(name)) errors.duplicate(`${own}.name`, name)
    if (errors.count() === before) known.set(name, first ?? '')
    const claim = stringIn(volume, 'persistentVolumeClaim', 'claimName')
    if (podName !== undefined && ownClaims.has(claim)) {
      errors.invalid(`${own}.persistentVolumeClaim.claimName`, claim, 'must not reference a PVC that gets created for an ephemeral volume')
    }
  }
  return known
}

function validateSource(errors: FieldErrors, volume: JsonOf<Volume>, source: Source, volumePath: string, podName: string | undefined): void {
  const path = `${volumePath}.${source}`
  switch (source) {
    case 'emptyDir': {
      const isNegative = quantity(stringIn(volume, source, 'sizeLimit') || '0').nanos < 0n
      return isNegative ? errors.forbidden(`${path}.sizeLimit`, 'SizeLimit field must be a valid resource quantity') : undefined
    }
    case 'secret':
      requireFields(errors, path, objectIn(volume, source), 'secretName')
      return validateKeyedVolume(errors, objectIn(volume, source), path)
    case 'configMap':
      requireFields(errors, path, objectIn(volume, source), 'name')
      return validateKeyedVolume(errors, objectIn(volume, source), path)
    case 'downwardAPI': return validateDownwardVolume(errors, objectIn(volume, source), path)
    case 'projected': return validateProjected(errors, objectIn(volume, source), path)
    case 'persistentVolumeClaim': return requireFields(errors, path, objectIn(volume, source), 'claimName')
    case 'gitRepo':
      requireFields(errors, path, objectIn(volume, source), 'repository')
      return validateDescending(errors, stringIn(volume, source, 'directory'), `${path}.directory`)
    case 'image':
      if (podName !== undefined) requireFields(errors, path, objectIn(volume, source), 'reference')
      return errors.oneOf(`${path}.pullPolicy`, stringIn(volume, source, 'pullPolicy'), pullPolicies)
    case 'csi': return validateCsi(errors, objectIn(volume, source), path)
    case 'ephemeral':
      validateEphemeral(errors, objectIn(volume, source), `${path}.volumeClaimTemplate`)
      return validateClaimName(errors, podName ?? '', stringIn(volume, 'name'), `${volumePath}.name`)
    default: return validateSharedSource(errors, source, objectIn(volume, source), path, { persistent: false, volumeName: stringIn(volume, 'name') })
  }
}

function validateCsi(errors: FieldErrors, source: JsonOf<CSIVolumeSource>, path: string): void {
  validateDriverName(errors, `${path}.driver`, stringIn(source, 'driver'))
  if (!has(source, 'nodePublishSecretRef')) return
  const secret = stringIn(source, 'nodePublishSecretRef', 'name')
  if (secret === '') errors.required(`${path}.nodePublishSecretRef.name`)
  else errors.each(`${path}.name`, secret, dnsSubdomain(secret))
}

/** The metadata that the template of a claim may not have, with the reference's spelling. */
const notInTemplates = [
  'name', 'generateName', 'namespace', 'selfLink', 'uid', 'resourceVersion', 'generation', 'creationTimestamp', 'deletionTimestamp',
  'deletionGracePeriodSeconds', 'ownerReferences', 'finalizers', 'managedFields',
] as const

function validateEphemeral(errors: FieldErrors, source: JsonOf<EphemeralVolumeSource>, path: string): void {
  if (!has(source, 'volumeClaimTemplate')) return errors.required(path)
  const metadata = objectIn(source, 'volumeClaimTemplate', 'metadata')
  validateAnnotations(errors, objectIn(metadata, 'annotations'), `${path}.metadata.annotations`)
  validateLabels(errors, objectIn(metadata, 'labels'), `${path}.metadata.labels`)
  for (const field of notInTemplates) if (has(metadata, field)) errors.forbidden(`${path}.metadata.${field === 'uid' ? 'uID' : field}`, 'cannot be set')
  validateClaimSpec(errors, objectIn(source, 'volumeClaimTemplate', 'spec'), `${path}.spec`)
}

/** The claim of an ephemeral volume has the names of Pod and volume. */
function validateClaimName(errors: FieldErrors, pod: string, volume: string, path: string): void {
  if (pod === '' || volume === '') return
  const claim = `${pod}-${volume}`
  errors.each(path, volume, dnsSubdomain(claim).map((message) => `PVC name ${JSON.stringify(claim)}: ${message}`))
}
