// Plug-ins for claims, volumes and storage classes that were exported from another cluster, such as k3s. They let these
// bind to their data, and warn of what is still missing. Shoal's own: Kubernetes releases such a volume.
import { has, mapField, objectsIn, stringIn, stringsIn, valueIn, withFields } from '../../../objects/access.ts'
import type { PersistentVolume } from '../../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../../objects/json.ts'
import { released } from '../../../objects/returning/volumes.ts'
import { bindCompleted, provisionedBy } from '../../../objects/volumes/annotations.ts'
import { ownProvisioner } from '../../../objects/volumes/classes.ts'
import {
  importedFolderOf,
  missingVolumeRemedy,
  otherNodeRemedy,
  rancherProvisioner,
} from '../../../objects/volumes/imported.ts'
import { findFresh } from '../find-fresh.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from '../types.ts'

const volumes = 'persistentvolumes'
const claims = 'persistentvolumeclaims'
/** Only the provisioner that made a volume removes this finalizer. */
const provisionerFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer'

const writes = ({ definition, operation, subresource }: AdmissionRequest, group: string, resource: string): boolean =>
  definition.group === group && definition.resource === resource && subresource === '' && operation !== 'delete'

const annotationOf = (object: JsonObject, name: string): string => stringIn(object, 'metadata', 'annotations', name)

const inClaimRef = (volume: JsonObject | undefined, field: string): string =>
  stringIn(volume, 'spec', 'claimRef', field)

const claimKeyOf = (volume: JsonObject | undefined): string =>
  `${inClaimRef(volume, 'namespace')}/${inClaimRef(volume, 'name')}`

const claimOf = (volume: JsonObject, world: AdmissionWorld): JsonObject | undefined =>
  world.find('', claims, inClaimRef(volume, 'namespace'), inClaimRef(volume, 'name'))

/**
 * Whether a new volume comes from a manifest, and had its claim when that was exported. What a provisioner creates
 * keeps its `claimRef`, so that it is reclaimed if the claim was deleted meanwhile.
 */
function isExported(volume: JsonObject): boolean {
  const phase = stringIn(volume, 'status', 'phase')
  if (phase === 'Released' || phase === 'Failed') return false
  return (
    phase === 'Bound' ||
    stringIn(volume, 'metadata', 'uid') !== '' ||
    annotationOf(volume, provisionedBy) === rancherProvisioner ||
    annotationOf(volume, 'kubectl.kubernetes.io/last-applied-configuration') !== '' ||
    objectsIn(volume, 'metadata', 'managedFields').some(({ operation }) => operation === 'Apply')
  )
}

/** Whether no claim of this cluster has the uid that the volume names. */
async function namesUnknownClaim(volume: JsonObject, world: AdmissionWorld): Promise<boolean> {
  const isKnown = (): boolean => stringIn(claimOf(volume, world), 'metadata', 'uid') === inClaimRef(volume, 'uid')
  if (isKnown()) return false
  await world.fresh()
  return !isKnown()
}

function withoutProvisionerFinalizer(volume: JsonObject): JsonObject {
  if (annotationOf(volume, provisionedBy) !== rancherProvisioner) return volume
  const finalizers = stringsIn(volume, 'metadata', 'finalizers').filter((name) => name !== provisionerFinalizer)
  return mapField(volume, 'metadata', (metadata) => withFields(metadata, { finalizers }))
}

/**
 * With the uid that its claim had in another cluster, a volume would count as released, and its provisioner might
 * delete the data. So a new one is reserved for the claim by name, and one that is applied again keeps its binding.
 */
export const exportedClaimRef: AdmissionPlugin = {
  name: 'ExportedClaimRef',
  handles: (request) => writes(request, '', volumes),
  admit: async ({ object, old, warn }, world) => {
    const uid = inClaimRef(object, 'uid')
    if (uid === '' || uid === inClaimRef(old, 'uid')) return object
    const mayBeStale = old === undefined ? isExported(object) : claimKeyOf(old) === claimKeyOf(object)
    if (!mayBeStale || !(await namesUnknownClaim(object, world))) return object
    const volume = withoutProvisionerFinalizer(object)
    if (old !== undefined) {
      warn('spec.claimRef.uid names no claim of this cluster, so the volume keeps its binding')
      return mapField(volume, 'spec', (spec) => withFields(spec, { claimRef: valueIn(old, 'spec', 'claimRef') }))
    }
    if (annotationOf(volume, provisionedBy) === ownProvisioner)
      warn('an exported volume has no data, and starts empty unless its node has its folder: see `shoal restore`')
    return released(volume)
  },
}

/** A class of k3s's provisioner becomes one of Shoal's. One that an earlier release has stored stays as it is. */
export const rancherClass: AdmissionPlugin = {
  name: 'RancherClass',
  handles: (request) => writes(request, 'storage.k8s.io', 'storageclasses'),
  admit: ({ object, old, warn }) => {
    if (stringIn(object, 'provisioner') !== rancherProvisioner) return object
    if (old !== undefined && stringIn(old, 'provisioner') !== ownProvisioner) return object
    warn(`provisioner ${rancherProvisioner} becomes ${ownProvisioner}: new volumes are in Shoal's data directory`)
    return withFields(object, { provisioner: ownProvisioner })
  },
}

async function volumeWarnings(object: JsonObject, world: AdmissionWorld): Promise<readonly string[]> {
  const volume: PersistentVolume = JSON.parse(JSON.stringify(object))
  const folder = importedFolderOf(volume)
  if (folder === undefined) return []
  const { name } = volume.metadata
  const { node, path } = folder
  const warnings = [
    `the volume ${name} needs its data in ${path} on ${node}. Its Pods wait while that folder is missing or empty. ` +
      'Shoal backs it up, but never copies, moves or deletes it',
  ]
  if ((await findFresh(world, '', 'nodes', '', node)) === undefined)
    warnings.push(`the volume ${name} is on the node ${node}, which is not in this cluster. ${otherNodeRemedy(folder)}`)
  const other = stringIn(claimOf(object, world), 'spec', 'volumeName')
  if (other !== '' && other !== name)
    warnings.push(
      `the claim ${claimKeyOf(object)} already has the volume ${other}, and does not get the data of ${name}. ` +
        'Stop its Pods, delete the claim, and apply the exported one',
    )
  return warnings
}

async function claimWarnings(claim: JsonObject, world: AdmissionWorld): Promise<readonly string[]> {
  if (!has(claim, 'metadata', 'annotations', bindCompleted)) return []
  const key = `${stringIn(claim, 'metadata', 'namespace')}/${stringIn(claim, 'metadata', 'name')}`
  const volume = stringIn(claim, 'spec', 'volumeName')
  if (volume === '') {
    const isReserved = [...world.all('', volumes)].some((one) => claimKeyOf(one) === key)
    return isReserved ? [] : [`the claim ${key} was exported without spec.volumeName, and starts with an empty volume`]
  }
  if ((await findFresh(world, '', volumes, '', volume)) !== undefined) return []
  const remedy = missingVolumeRemedy(volume)
  return [`the claim ${key} waits for the PersistentVolume ${volume}, which is not in this cluster yet. ${remedy}`]
}

/** Says what an exported claim or volume still needs. It refuses nothing: that may be applied next. */
export const importWarnings: AdmissionPlugin = {
  name: 'ImportWarnings',
  handles: (request) => request.operation === 'create' && (writes(request, '', volumes) || writes(request, '', claims)),
  admit: async ({ definition, object, warn }, world) => {
    const warningsOf = definition.resource === volumes ? volumeWarnings : claimWarnings
    for (const warning of await warningsOf(object, world)) warn(warning)
    return object
  },
}
