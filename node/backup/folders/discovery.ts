// Finds the host folders in which projects keep data, among the objects of a cluster or of a backup. Paths come from
// workloads, so that stopped services and CronJobs count too. Pure.
import type { Namespace, PersistentVolume, Pod, PodSpec, PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { isOfProject } from '../../objects/pods/projects.ts'
import { dataPathsOf } from '../../objects/volumes/data-paths.ts'
import { type HostFolder, hostFolderOf, isInFolder, type UsedFolder } from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { pinnedMachine } from '../../objects/volumes/writers.ts'

/** The objects whose keys in the state begin with `/registry/` and this prefix. */
export type ObjectsUnder = <T>(prefix: string) => readonly T[]

interface Workload {
  readonly metadata: ObjectMeta
  readonly spec?: { readonly template?: PodTemplateSpec; readonly jobTemplate?: Pick<Workload, 'spec'> }
}

/** One workload's use of a folder. */
export interface FolderUse extends HostFolder {
  readonly namespace: string
  /** The workload's uid. */
  readonly user: string
  /** The workload runs only on the node of this name. */
  readonly isPinned: boolean
}

/** The resources in whose objects folders are found. */
export const workloadResources = [
  'apps/deployments',
  'apps/statefulsets',
  'apps/daemonsets',
  'batch/jobs',
  'batch/cronjobs',
]

/** The namespaces whose Pods may not mount host paths. Pod Security only warns of a workload that names one. */
function confinedNamespaces(objects: ObjectsUnder): ReadonlySet<string | undefined> {
  const isConfined = ({ metadata }: Namespace): boolean =>
    (metadata.labels?.['pod-security.kubernetes.io/enforce'] ?? 'privileged') !== 'privileged'
  const confined = objects<Namespace>('core/namespaces/').filter(isConfined)
  return new Set(confined.map(({ metadata }) => metadata.name))
}

/** What tells where the workloads of a namespace run. */
interface Placement {
  readonly namespace: string
  readonly pods: readonly Pod[]
  readonly volumes: readonly PersistentVolume[]
}

/** The node that the Pods are tied to by a claim, else those that they run on, else those of earlier backups. */
function nodesOf(spec: PodSpec, path: string, { namespace, pods, volumes }: Placement): readonly string[] {
  const claims = spec.volumes?.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []) ?? []
  const isMounted = ({ spec: { claimRef } = {}, status }: PersistentVolume): boolean =>
    status?.phase === 'Bound' && claimRef?.namespace === namespace && claims.includes(claimRef.name ?? '')
  const tied = volumes.filter(isMounted).flatMap((volume) => homeOf(volume) ?? [])
  if (tied.length > 0) return tied
  const running = pods
    .filter((pod) => !isPodTerminal(pod) && dataPathsOf(pod.spec).includes(path))
    .flatMap((pod) => pod.spec?.nodeName ?? [])
  if (running.length > 0) return running
  return volumes
    .flatMap((volume) => hostFolderOf(volume) ?? [])
    .filter((folder) => folder.path === path && folder.namespaces.includes(namespace))
    .map(({ node }) => node)
}

/** Which workloads write to which folders. */
export function folderUses(objects: ObjectsUnder): readonly FolderUse[] {
  const confined = confinedNamespaces(objects)
  const volumes = objects<PersistentVolume>('core/persistentvolumes/')
  const workloads = workloadResources.flatMap((resource) => objects<Workload>(`${resource}/`)).filter(isOfProject)
  return workloads.flatMap((workload) => {
    const { namespace = '', uid: user = '' } = workload.metadata
    const spec = (workload.spec?.jobTemplate ?? workload).spec?.template?.spec
    const paths = dataPathsOf(spec)
    if (spec === undefined || paths.length === 0 || confined.has(namespace)) return []
    const pin = pinnedMachine(spec)
    const placement = { namespace, volumes, pods: objects<Pod>(`core/pods/${namespace}/`) }
    return paths.flatMap((path) => {
      const nodes = pin === undefined ? nodesOf(spec, path, placement) : [pin]
      return nodes.map((node) => ({ namespace, user, node, path, isPinned: pin !== undefined }))
    })
  })
}

/** Whether `inner` is `outer` or lies in it. */
export const encloses = (outer: HostFolder, inner: HostFolder): boolean =>
  outer.node === inner.node && isInFolder(inner.path, outer.path)

/** Each folder once. One that lies in another also belongs to the projects of that one. */
export function usedFolders(uses: readonly FolderUse[]): readonly UsedFolder[] {
  const distinct = new Map(uses.map(({ node, path }) => [`${node}:${path}`, { node, path }]))
  return [...distinct.values()].map((folder) => {
    const namespaces = uses.filter((use) => encloses(use, folder)).map(({ namespace }) => namespace)
    return { ...folder, namespaces: [...new Set(namespaces)].sort() }
  })
}
