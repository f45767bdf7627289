// Plans a clone: a project of a backup in an isolated namespace beside production. Each kind that is listed here is
// rebuilt from chosen fields, and all others are left out. Pure.
import * as types from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { Copy } from '../../copies/api.ts'
import { stringIn } from '../../objects/access.ts'
import type { StatefulSet } from '../../objects/generated/apps-v1.ts'
import type { PersistentVolumeClaim, Pod, PodTemplateSpec, Service } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { recordName } from '../../objects/pods/project-record.ts'
import { managerLabel, projectLabel, servesHost, serviceLabel } from '../../objects/pods/projects.ts'
import { addressOfAnnotation, otherNamesAnnotation } from '../../objects/services/dns-names.ts'
import { everyPortLabel } from '../../objects/services/every-port.ts'
import { ownStorageClass } from '../../objects/volumes/classes.ts'
import { folderIn, folderTitle, type HostFolder, isMachineClaim } from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { pinnedMachine } from '../../objects/volumes/writers.ts'
import { controllerOf, staysAway } from '../restoring/staying.ts'
import { typed } from '../restoring/volumes.ts'
import { volumesPrefix } from '../state/objects.ts'
import { cloneTemplate, type FolderClaim, only, openingsOf } from './clone-pods.ts'
import { savedClaims, unsavedFolders } from './data.ts'
import { savedAt, type SavedObject, type SavedProject } from './saved.ts'

/** A claim of the clone. */
export interface CloneVolume {
  /** The claim or host folder of the project, as the backup names it. */
  readonly title: string
  readonly claim: PersistentVolumeClaim
  /** The node that had the data; empty if none is known. */
  readonly node: string
  readonly copy: Copy | undefined
}

/** What a clone consists of. */
export interface ClonePlan {
  readonly volumes: readonly CloneVolume[]
  /** In the order in which they are created. */
  readonly objects: readonly { readonly type: types.ResourceType; readonly object: ApiObject }[]
  readonly leftOut: readonly string[]
  /** Why the project cannot be isolated. */
  readonly refusals: readonly string[]
}

type CloneTemplate = (template: PodTemplateSpec) => PodTemplateSpec
/** The fields of an object's clone; undefined if it has none. */
type Rebuild = (object: JsonObject, template: CloneTemplate) => (object & { metadata?: ObjectMeta }) | undefined

const labelNames = [projectLabel, managerLabel, serviceLabel, everyPortLabel]
const annotationNames = [addressOfAnnotation, otherNamesAnnotation]
/** A rollback would bring back the hosts and host folders, and a token has the rights of production. */
const secretsLeftOut = new Set(['shoal.dev/revision', 'kubernetes.io/service-account-token'])
const ownControllers = new Set(['ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job'])

/** Of the local class, so that it has no copies and names no storage of production. */
function claimLike({ metadata, spec }: PersistentVolumeClaim): PersistentVolumeClaim {
  const resources = spec?.resources ?? { requests: { storage: '1Gi' } }
  const mark = isMachineClaim({ metadata }) ? { annotations: only(metadata.annotations, ['shoal.dev/source']) } : {}
  return {
    metadata: { name: metadata.name, ...mark },
    spec: { accessModes: ['ReadWriteOnce'], resources, storageClassName: ownStorageClass },
  }
}

const service: Rebuild = (object) => {
  const saved = typed<Service>(object)
  const { selector, clusterIP, publishNotReadyAddresses, sessionAffinity, ports } = saved.spec ?? {}
  if (selector === undefined || servesHost(saved)) return undefined
  const spec = {
    selector,
    publishNotReadyAddresses,
    sessionAffinity,
    clusterIP: clusterIP === 'None' ? clusterIP : undefined,
    ports: ports?.map(({ name, protocol, port, targetPort }) => ({ name, protocol, port, targetPort })),
  }
  return { spec }
}

const workload: Rebuild = (object, template) => {
  const { spec } = typed<StatefulSet>(object)
  const volumeClaimTemplates = spec?.volumeClaimTemplates?.map(claimLike)
  return { spec: { ...spec, paused: undefined, template: template(spec?.template ?? {}), volumeClaimTemplates } }
}

const pod: Rebuild = (object, template) => {
  const { metadata = {}, spec } = template(typed<Pod>(object))
  return { metadata, spec: { ...spec, nodeName: undefined } }
}

const kinds: readonly (readonly [Omit<types.ResourceType, 'objectType'>, Rebuild])[] = [
  [types.serviceAccounts, ({ imagePullSecrets }) => ({ imagePullSecrets })],
  [types.secrets, ({ type, data }) => (secretsLeftOut.has(stringIn(type)) ? undefined : { type, data })],
  [
    types.configMaps,
    ({ metadata, data, binaryData }) => (stringIn(metadata, 'name') === recordName ? undefined : { data, binaryData }),
  ],
  [types.services, service],
  [types.statefulSets, workload],
  [types.deployments, workload],
  [types.daemonSets, workload],
  [types.pods, pod],
]

const resourceOf = ({ group, resource }: Omit<types.ResourceType, 'objectType'>): string =>
  `${group || 'core'}/${resource}`
const titleOf = ({ resource, name }: SavedObject): string => `${resource.replace(/.*\//, '')}/${name}`

function folderClaims(project: SavedProject): readonly FolderClaim[] {
  const saved: readonly HostFolder[] = [...project.data.keys()].flatMap((title) => folderIn(title) ?? [])
  return [...saved, ...unsavedFolders(project)].map((folder, at) => ({ ...folder, claim: `host-folder-${at + 1}` }))
}

function volumesOf(project: SavedProject, folders: readonly FolderClaim[]): readonly CloneVolume[] {
  const { namespace, backup, data } = project
  const ofClaims = savedClaims(project).map((claim) => {
    const volume = savedAt(backup, volumesPrefix + (claim.spec?.volumeName ?? ''))
    const node = (volume && homeOf(typed(volume))) ?? ''
    return { title: `${namespace}/${claim.metadata.name}`, claim: claimLike(claim), node }
  })
  const ofFolders = folders.map((folder) => ({
    title: folderTitle(namespace, folder),
    claim: claimLike({ metadata: { name: folder.claim } }),
    node: folder.node,
  }))
  return [...ofClaims, ...ofFolders].map((volume) => {
    const found = data.get(volume.title)
    return { ...volume, copy: found !== undefined && 'copy' in found ? found.copy : undefined }
  })
}

/** A template can name only one claim for a path. */
function ambiguousFolders({ spec }: PodTemplateSpec, folders: readonly FolderClaim[]): readonly string[] {
  if (spec === undefined || (spec.nodeName ?? pinnedMachine(spec)) !== undefined) return []
  return folders
    .filter(({ claim }) => spec.volumes?.some(({ name }) => name === claim) === true)
    .filter(({ path, node }) => folders.some((other) => other.path === path && other.node !== node))
    .map(({ path }) => `the folder ${path} on several nodes`)
}

function operatorRefusals({ objects }: SavedProject): readonly string[] {
  return objects.flatMap((saved) => {
    const kind = saved.resource === 'core/pods' ? controllerOf(saved.object)?.kind : undefined
    if (kind === undefined || ownControllers.has(kind)) return []
    return [`${titleOf(saved)} cannot be isolated, because a ${kind} controls it`]
  })
}

/** Plans the clone in the namespace `as`. */
export function planClone(project: SavedProject, as: string): ClonePlan {
  const folders = folderClaims(project)
  const wanted = project.objects.filter((saved) => staysAway(saved, saved.object) === undefined)
  const refusals = [...operatorRefusals(project)]
  // In labels and selectors alike, so that `shoal logs -p` and the other commands find it under its new name.
  const renaming = (key: string, value: unknown): unknown =>
    key === projectLabel && value === project.namespace ? as : value

  const clone = (saved: SavedObject, rebuild: Rebuild): ApiObject | undefined => {
    const object: JsonObject = JSON.parse(JSON.stringify(saved.object, renaming))
    const fields = rebuild(object, (template) => {
      const cloned = cloneTemplate(template, folders)
      const openings = [...openingsOf(cloned), ...ambiguousFolders(cloned, folders)]
      if (openings.length > 0)
        refusals.push(`${titleOf(saved)} cannot be isolated, because it uses ${openings.join(', ')}`)
      return cloned
    })
    const { labels, annotations } = typed<ApiObject>(object).metadata
    const marks = { labels: only(labels, labelNames), annotations: only(annotations, annotationNames) }
    return fields && { ...fields, metadata: { ...(fields.metadata ?? marks), name: saved.name, namespace: as } }
  }

  const objects = kinds.flatMap(([type, rebuild]) =>
    wanted
      .filter(({ resource }) => resource === resourceOf(type))
      .flatMap((saved) => clone(saved, rebuild) ?? [])
      .map((object) => ({ type, object })),
  )
  const known = new Set([...kinds.map(([type]) => type), types.persistentVolumeClaims].map(resourceOf))
  const leftOut = wanted.filter(({ resource, object }) => !known.has(resource) && controllerOf(object) === undefined)
  return { volumes: volumesOf(project, folders), objects, leftOut: leftOut.map(titleOf), refusals }
}
