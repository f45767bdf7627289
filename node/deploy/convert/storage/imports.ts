// `x-shoal.volume` turns a folder of a machine into a volume. The claim's annotation names the folder, and the rollout
// copies the data once. From then on the folder is out of date, so earlier versions of the project get the volume too.
// Pure.
import { relative } from 'node:path'
import type { VolumeMount } from '../../../objects/generated/core-v1.ts'
import { isWithin } from '../../compose/disk.ts'
import type { Project } from '../../compose/types.ts'
import { folderOf, podSpecOf, withPodSpec } from '../live.ts'
import { objectName } from '../names.ts'
import type { ProjectObject } from '../types.ts'
import { machineClaim, machinePath } from './machine-paths.ts'

/** On a claim: the folder of the machine from which it gets its first data. */
export const importFromAnnotation = 'shoal.dev/import-from'
/** On a claim that began with the project's local data or with Docker's: where that was, as `HOST:PATH`. */
export const dataFromAnnotation = 'shoal.dev/data-from'
/** Beside it: when that data had last changed before it was copied, in milliseconds by its own host's clock. */
export const dataChangedAnnotation = 'shoal.dev/data-changed'
/** On a claim of either kind until the copy is complete. No service mounts it meanwhile. */
export const importPendingAnnotation = 'shoal.dev/import-pending'

/** A folder, and the claim that takes its place. */
export interface FolderImport {
  readonly folder: string
  readonly claim: string
}

/** Those that the compose file asks for, outer folders first. `key` is the value of `x-shoal.volume`. */
export function requestedImports({ services, volumes }: Project): readonly (FolderImport & { readonly key: string })[] {
  const imports = services
    .flatMap(({ mounts }) => mounts)
    .flatMap(({ source = '', volumeName: key }) =>
      key === undefined ? [] : [{ key, folder: source, claim: objectName(volumes.get(key)?.name ?? key) }],
    )
  return imports.toSorted((a, b) => a.folder.length - b.folder.length)
}

/** The imports of the claims among the objects, except for those whose copy has begun and is not complete. */
export function importsIn(objects: readonly ProjectObject[]): readonly FolderImport[] {
  return objects.flatMap(({ kind, metadata: { name, annotations = {} } }) => {
    const folder = kind === 'PersistentVolumeClaim' ? annotations[importFromAnnotation] : undefined
    return folder === undefined || importPendingAnnotation in annotations ? [] : [{ folder, claim: name }]
  })
}

/** The object with the volumes in place of the folders from which they were imported. */
export function onImportedVolumes<T extends ProjectObject>(object: T, imports: readonly FolderImport[]): T {
  const { volumes = [], containers = [], initContainers = [] } = podSpecOf(object) ?? {}
  const claims = new Set<string>()
  const replaced = new Set<string>()
  const redirected = (mount: VolumeMount): VolumeMount => {
    const { hostPath } = volumes.find(({ name }) => name === mount.name) ?? {}
    const path = folderOf({ hostPath }, mount.subPath)
    const found = imports.find(({ folder }) => path !== undefined && isWithin(path, folder))
    if (path === undefined || found === undefined) return mount
    claims.add(found.claim)
    replaced.add(mount.name)
    return { ...mount, name: found.claim, subPath: relative(found.folder, path) || undefined }
  }
  const changed = containers.map((each) => ({ ...each, volumeMounts: each.volumeMounts?.map(redirected) }))
  if (claims.size === 0) return object
  for (const { name } of [...changed, ...initContainers].flatMap((each) => each.volumeMounts ?? []))
    replaced.delete(name)
  const paths = volumes.filter(({ name }) => !replaced.has(name)).flatMap(({ hostPath }) => hostPath?.path ?? [])
  // The volume may move to another machine, and its Pods must be free to follow.
  if (!paths.some((path) => machinePath(path).isLasting)) replaced.add(machineClaim)
  const staying = volumes.filter(({ name }) => !replaced.has(name) && !claims.has(name))
  const added = [...claims].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
  return withPodSpec(object, { containers: changed, volumes: [...staying, ...added] })
}
