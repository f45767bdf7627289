// A host folder that is backed up or restored has a PersistentVolume that no claim can bind. It carries the same
// annotations for copies as a claim's volume. Whoever may write PersistentVolumes may use host paths anyway. Pure.
import type { PersistentVolume, PodSpec } from '../generated/core-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'
import { homeOf } from './matching.ts'
import { isToBeFilled } from './replacement.ts'

/** The label of such PersistentVolumes. */
export const hostFolderLabel = 'shoal.dev/host-folder'
/** On the same: the namespaces whose data it is, separated by commas. */
export const folderNamespacesAnnotation = 'shoal.dev/namespaces'
/** No such driver runs, so the volume is never mounted. */
const driver = 'folder.shoal.dev'

/** An empty claim. It lies on one machine, and so holds those Pods there that keep data in paths of the machine. */
export const machineClaim = 'machine'
/** Its annotation `shoal.dev/source`, which tells it from a user's volume of the same name. */
export const machineClaimSource = 'paths of the machine'

/** Whether it is that claim. Lists of data leave it out. */
export const isMachineClaim = ({
  metadata,
}: {
  readonly metadata: Pick<ObjectMeta, 'name' | 'annotations'>
}): boolean => metadata.name === machineClaim && metadata.annotations?.['shoal.dev/source'] === machineClaimSource

/** What an empty folder takes on disk. */
const emptyFolderBytes = 4096

/** The same where only `namespace/name` and the size are known. A volume that has data is never taken for it. */
export const isMachineVolume = (claim: string, sizeBytes = 0): boolean =>
  claim.endsWith(`/${machineClaim}`) && sizeBytes <= emptyFolderBytes

/** A folder or single file of a node. */
export interface HostFolder {
  readonly node: string
  /** Absolute, as Pods name it: it may lead through symbolic links. */
  readonly path: string
}

/** A host folder with the projects that write to it. */
export interface UsedFolder extends HostFolder {
  readonly namespaces: readonly string[]
}

/** The PersistentVolume that stands for a folder. */
export function folderVolume(
  name: string,
  { node, path, namespaces }: UsedFolder,
  annotations: { readonly [name: string]: string } = {},
): PersistentVolume {
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] }
  return {
    metadata: {
      name,
      labels: { [hostFolderLabel]: 'true' },
      annotations: { ...annotations, [folderNamespacesAnnotation]: namespaces.join(',') },
    },
    spec: {
      // It limits only what a guest may upload.
      capacity: { storage: '100Gi' },
      accessModes: ['ReadWriteOnce'],
      persistentVolumeReclaimPolicy: 'Retain',
      csi: { driver, volumeHandle: name, volumeAttributes: { path } },
      claimRef: { namespace: 'kube-system', name, uid: 'host-folder' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  }
}

/** The folder that a PersistentVolume stands for; undefined for all other volumes. */
export function hostFolderOf(volume: PersistentVolume): UsedFolder | undefined {
  const { csi } = volume.spec ?? {}
  const path = csi?.driver === driver ? csi.volumeAttributes?.['path'] : undefined
  const node = homeOf(volume)
  if (path === undefined || node === undefined) return undefined
  return { node, path, namespaces: volume.metadata.annotations?.[folderNamespacesAnnotation]?.split(',') ?? [] }
}

/** A project's folder as backups and commands name it, in the place of `namespace/claim`: `shop/node1:/srv/shop`. */
export const folderTitle = (namespace: string, { node, path }: HostFolder): string => `${namespace}/${node}:${path}`

/** The inverse of `folderTitle`; undefined for the name of a claim. */
export function folderIn(title: string): (HostFolder & { readonly namespace: string }) | undefined {
  const [, namespace, node, path] = /^([^/:]+)\/([^/:]+):(\/.*)$/s.exec(title) ?? []
  return namespace === undefined || node === undefined || path === undefined ? undefined : { namespace, node, path }
}

/** The names in a path. */
export const segmentsOf = (path: string): readonly string[] =>
  path.split('/').filter((part) => part !== '' && part !== '.')

/** Whether `path` is `folder` or lies in it. Symbolic links are not resolved. */
export function isInFolder(path: string, folder: string): boolean {
  const segments = segmentsOf(path)
  return segmentsOf(folder).every((part, index) => part === segments[index])
}

/** Whether one of the paths is the other or lies in it. */
export const pathsOverlap = (one: string, other: string): boolean => isInFolder(one, other) || isInFolder(other, one)

/** A host path in a container. */
export interface HostMount {
  readonly path: string
  readonly target: string
  readonly isWritable: boolean
}

/** The host paths that the containers mount, without redundant slashes. */
export function hostMountsOf(spec: PodSpec | undefined): readonly HostMount[] {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {}
  const mounts = [...containers, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts)
  return mounts.flatMap(({ name, mountPath: target, readOnly }) => {
    const path = volumes.find((volume) => volume.name === name)?.hostPath?.path
    return path === undefined ? [] : [{ path: `/${segmentsOf(path).join('/')}`, target, isWritable: readOnly !== true }]
  })
}

/** On a folder's volume that is to be filled: its `FillMode`. */
export const fillModeAnnotation = 'shoal.dev/fill-mode'

/**
 * `if-empty` leaves a folder with contents alone. `prepare` only unpacks the copy beside it, while its Pods run.
 * `replace` waits for its containers to stop, and sets its contents aside.
 */
export type FillMode = 'if-empty' | 'prepare' | 'replace'

/** The folder of this node that must be restored before a Pod may mount the path. */
export function awaitedFolder(
  volumes: readonly PersistentVolume[],
  { node, path }: HostFolder,
): HostFolder | undefined {
  return volumes
    .filter((volume) => isToBeFilled(volume) && volume.metadata.annotations?.[fillModeAnnotation] !== 'prepare')
    .flatMap((volume) => hostFolderOf(volume) ?? [])
    .find((folder) => folder.node === node && pathsOverlap(folder.path, path))
}
