// The sources of storage that both Pods and PersistentVolumes can name: their defaults, and what is wrong with one.
// Those that no peer can mount are checked all the same, so that YAML which is right here is right in Kubernetes.
// Messages are the reference's.
import {
  has,
  isTrue,
  listIn,
  mapField,
  numberIn,
  objectIn,
  stringIn,
  stringsIn,
  withDefaults,
  withTexts,
} from '../../objects/access.ts'
import type { PersistentVolumeSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { between, dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { checkUnlessEmpty, checkWord, requireFields, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'

/** Whose source it is. */
export interface SourceOwner {
  /** A PersistentVolume's, which is in no namespace and so names those of its Secrets; otherwise a Pod's. */
  readonly persistent: boolean
  /** The name of the PersistentVolume, or of the volume in the Pod. */
  readonly volumeName: string
}

type Source<Kind extends keyof PersistentVolumeSpec> = JsonOf<NonNullable<PersistentVolumeSpec[Kind]>>
type Check<Kind extends keyof PersistentVolumeSpec> = (
  errors: FieldErrors,
  source: Source<Kind>,
  path: string,
  owner: SourceOwner,
) => void

const hostPathTypes = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
]
const driverNameMost = 63
const unitMost = 255
const initiatorInterfaceMost = 64
const tenantMost = 64

/** Fills the defaults of whichever source a PersistentVolume's spec or a Pod's volume has. */
export function sourceDefaults(given: JsonObject): JsonObject {
  let volume = mapField(given, 'hostPath', (source) => withDefaults(source, { type: '' }))
  volume = mapField(volume, 'iscsi', (source) => withTexts(source, { iscsiInterface: 'default' }))
  volume = mapField(volume, 'rbd', (source) =>
    withTexts(source, { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' }),
  )
  volume = mapField(volume, 'scaleIO', (source) => withTexts(source, { storageMode: 'ThinProvisioned', fsType: 'xfs' }))
  return mapField(volume, 'azureDisk', (source) =>
    withDefaults(source, { cachingMode: 'ReadWrite', fsType: 'ext4', readOnly: false, kind: 'Shared' }),
  )
}

/** A path may not lead upwards. */
export const backstepErrors = (path: string): readonly string[] =>
  path.split('/').includes('..') ? ["must not contain '..'"] : []

/** Checks the name of a CSI driver, in which case does not matter. */
export function validateDriverName(errors: FieldErrors, path: string, name: string): void {
  if (name === '') errors.required(path)
  if (name.length > driverNameMost) errors.tooManyBytes(path, driverNameMost)
  errors.each(path, name, dnsSubdomain(name.toLowerCase()))
}

function validateUnit(errors: FieldErrors, path: string, number: number | undefined, least: number): void {
  if (number !== undefined && (number < 0 || number > unitMost)) errors.invalid(path, number, between(least, unitMost))
}

function validateSecretReference(
  errors: FieldErrors,
  source: Source<'cinder' | 'storageos'>,
  path: string,
  { persistent }: SourceOwner,
): void {
  if (!has(source, 'secretRef')) return
  requireFields(errors, `${path}.secretRef`, objectIn(source, 'secretRef'), 'name')
  if (persistent) requireFields(errors, `${path}.secretRef`, objectIn(source, 'secretRef'), 'namespace')
}

const hostPath: Check<'hostPath'> = (errors, source, path) => {
  requireText(errors, `${path}.path`, stringIn(source, 'path'), backstepErrors)
  if (stringIn(source, 'path') !== '') checkWord(errors, `${path}.type`, source.type, hostPathTypes)
}

const nfs: Check<'nfs'> = (errors, source, path) => {
  requireFields(errors, path, source, 'server', 'path')
  const folder = stringIn(source, 'path')
  if (!folder.startsWith('/')) errors.invalid(`${path}.path`, folder, 'must be an absolute path')
}

/** RFC 3720, section 3.2.6.3, and RFC 3980. */
const iscsiNames = new Map([
  ['iqn', /iqn\.\d{4}-\d{2}\.[A-Za-z0-9.-]+:[^,;*&$|\s]+$/],
  ['eui', /^eui.[A-Za-z0-9]{16}$/],
  ['naa', /^naa.[A-Za-z0-9]{32}$/],
])

function iscsiNameErrors(name: string, { persistent }: SourceOwner): readonly string[] {
  const form = iscsiNames.get(name.slice(0, 3))
  if (form === undefined && !persistent) return ['must be valid format starting with iqn, eui, or naa']
  return form?.test(name) === true ? [] : ['must be valid format']
}

/** An initiator of its own gets an interface that is named after volume and portal. */
export const isInterfaceTooLong = (source: Source<'iscsi'>, volumeName: string): boolean =>
  has(source, 'initiatorName') && `${volumeName}:${stringIn(source, 'targetPortal')}`.length > initiatorInterfaceMost

/** What is said then. */
export const interfaceTooLong =
  'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.'

const iscsi: Check<'iscsi'> = (errors, source, path, owner) => {
  requireFields(errors, path, source, 'targetPortal')
  const portal = stringIn(source, 'targetPortal')
  if (owner.persistent && isInterfaceTooLong(source, owner.volumeName))
    errors.invalid(`${path}.targetportal`, portal, interfaceTooLong)
  requireText(errors, `${path}.iqn`, stringIn(source, 'iqn'), (name) => iscsiNameErrors(name, owner))
  validateUnit(errors, `${path}.lun`, numberIn(source, 'lun'), 0)
  const needsSecret = isTrue(source, 'chapAuthDiscovery') || isTrue(source, 'chapAuthSession')
  if (needsSecret && !has(source, 'secretRef')) errors.required(`${path}.secretRef`)
  if (owner.persistent && has(source, 'secretRef'))
    requireFields(errors, `${path}.secretRef`, objectIn(source, 'secretRef'), 'name')
  const initiator = stringIn(source, 'initiatorName')
  if (has(source, 'initiatorName')) errors.each(`${path}.initiatorname`, initiator, iscsiNameErrors(initiator, owner))
}

const fc: Check<'fc'> = (errors, source, path) => {
  const targets = stringsIn(source, 'targetWWNs')
  const hasIds = listIn(source, 'wwids').length > 0
  if (targets.length === 0) {
    if (!hasIds) errors.required(`${path}.targetWWNs`, 'must specify either targetWWNs or wwids, but not both')
    return
  }
  if (hasIds) errors.invalid(`${path}.targetWWNs`, targets, 'targetWWNs and wwids can not be specified simultaneously')
  if (!has(source, 'lun')) errors.required(`${path}.lun`, 'lun is required if targetWWNs is specified')
  validateUnit(errors, `${path}.lun`, numberIn(source, 'lun'), 0)
}

const glusterfs: Check<'glusterfs'> = (errors, source, path) => {
  requireFields(errors, path, source, 'endpoints', 'path')
  const namespace = stringIn(source, 'endpointsNamespace')
  if (!has(source, 'endpointsNamespace')) return
  const wrong =
    namespace === '' ? ['if the endpointnamespace is set, it must be a valid namespace name'] : dnsLabel(namespace)
  errors.each(`${path}.endpointsNamespace`, namespace, wrong)
}

const flocker: Check<'flocker'> = (errors, source, path) => {
  const name = stringIn(source, 'datasetName')
  const id = stringIn(source, 'datasetUUID')
  if (name === '' && id === '') errors.required(path, 'one of datasetName and datasetUUID is required')
  if (name !== '' && id !== '')
    errors.invalid(path, 'resource', 'datasetName and datasetUUID can not be specified simultaneously')
  if (name.includes('/')) errors.invalid(`${path}.datasetName`, name, "must not contain '/'")
}

const hostAndPort = /^(?:\[[^[\]]*\]|[^:[\]]*):[^:[\]]*$/

const quobyte: Check<'quobyte'> = (errors, source, path) => {
  const registry = stringIn(source, 'registry')
  const form = 'must be a host:port pair or multiple pairs separated by commas'
  if (registry === '') errors.required(`${path}.registry`, form)
  else if (stringIn(source, 'tenant').length > tenantMost)
    errors.required(`${path}.tenant`, 'must be a UUID and may not exceed a length of 64 characters')
  else
    for (const pair of registry.split(','))
      if (!hostAndPort.test(pair)) errors.invalid(`${path}.registry`, registry, form)
  requireFields(errors, path, source, 'volume')
}

const flexVolume: Check<'flexVolume'> = (errors, source, path) => {
  requireFields(errors, path, source, 'driver')
  for (const key of Object.keys(objectIn(source, 'options'))) {
    const [domain = ''] = key.split('/')
    if (/(?:^|\.)(?:kubernetes|k8s)\.io$/i.test(domain))
      errors.invalid(`${path}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved')
  }
}

const azureAddresses = {
  managed: {
    begin: '/subscriptions/',
    form: '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}',
  },
  blob: { begin: 'https://', form: 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd' },
}

const azureDisk: Check<'azureDisk'> = (errors, source, path) => {
  requireFields(errors, path, source, 'diskName', 'diskURI')
  checkWord(errors, `${path}.cachingMode`, source.cachingMode, ['None', 'ReadOnly', 'ReadWrite'])
  checkWord(errors, `${path}.kind`, source.kind, ['Dedicated', 'Managed', 'Shared'])
  const { begin, form } = source.kind === 'Managed' ? azureAddresses.managed : azureAddresses.blob
  const address = stringIn(source, 'diskURI')
  if (has(source, 'kind') && !address.startsWith(begin)) errors.notSupported(`${path}.diskURI`, address, [form])
}

const azureFile: Check<'azureFile'> = (errors, source, path) => {
  requireFields(errors, path, source, 'secretName', 'shareName')
  if (source.secretNamespace === '') errors.required(`${path}.secretNamespace`)
}

const storageos: Check<'storageos'> = (errors, source, path, owner) => {
  requireText(errors, `${path}.volumeName`, stringIn(source, 'volumeName'), dnsLabel)
  checkUnlessEmpty(errors, `${path}.volumeNamespace`, stringIn(source, 'volumeNamespace'), dnsLabel)
  validateSecretReference(errors, source, path, owner)
}

const cephfs: Check<'cephfs'> = (errors, source, path) => {
  if (listIn(source, 'monitors').length === 0) errors.required(`${path}.monitors`)
}

const rbd: Check<'rbd'> = (errors, source, path) => {
  if (listIn(source, 'monitors').length === 0) errors.required(`${path}.monitors`)
  requireFields(errors, path, source, 'image')
}

const cinder: Check<'cinder'> = (errors, source, path, owner) => {
  requireFields(errors, path, source, 'volumeID')
  validateSecretReference(errors, source, path, owner)
}

const disk =
  (id: string) =>
  (errors: FieldErrors, source: JsonObject, path: string): void => {
    requireFields(errors, path, source, id)
    validateUnit(errors, `${path}.partition`, numberIn(source, 'partition'), 1)
  }

const needing =
  (...fields: readonly string[]) =>
  (errors: FieldErrors, source: JsonObject, path: string): void =>
    requireFields(errors, path, source, ...fields)

const checks = new Map<string, (errors: FieldErrors, source: JsonObject, path: string, owner: SourceOwner) => void>(
  Object.entries({
    hostPath,
    nfs,
    iscsi,
    fc,
    glusterfs,
    flocker,
    quobyte,
    flexVolume,
    azureDisk,
    azureFile,
    storageos,
    cephfs,
    rbd,
    cinder,
    gcePersistentDisk: disk('pdName'),
    awsElasticBlockStore: disk('volumeID'),
    vsphereVolume: needing('volumePath'),
    photonPersistentDisk: needing('pdID'),
    portworxVolume: needing('volumeID'),
    scaleIO: needing('gateway', 'system', 'volumeName'),
  }),
)

/** Checks a source of one of the shared kinds, which lies at `path`; others, such as `csi`, are left to their owner. */
export function validateSharedSource(
  errors: FieldErrors,
  kind: string,
  source: JsonObject,
  path: string,
  owner: SourceOwner,
): void {
  // The reference leaves the `gce` out of its messages.
  checks.get(kind)?.(errors, source, path.replace(/gcePersistentDisk$/, 'persistentDisk'), owner)
}
