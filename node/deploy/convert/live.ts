// Reads from converted or live objects what their Pods run and mount. Pure.
import { posix } from 'node:path'
import type { PodSpec, PodTemplateSpec, Volume } from '../../objects/generated/core-v1.ts'
import { stoppedKey } from '../../objects/pods/projects.ts'
import { objectName } from './names.ts'
import { byService } from './sidecars/views.ts'
import { type ProjectObject, serviceLabel } from './types.ts'

export { pinnedMachine } from '../../objects/volumes/writers.ts'

/** A mount of a service's own container. */
export interface LiveMount {
  /** The value of `serviceLabel`. */
  readonly service: string
  readonly target: string
  readonly readOnly: boolean
  readonly volume: Volume
  readonly subPath: string
  readonly pod: PodSpec
}

/** The template of the object's Pods, if it runs any. */
export function templateOf(object: ProjectObject): PodTemplateSpec | undefined {
  if (object.kind === 'CronJob') return object.spec?.jobTemplate.spec?.template
  const hasTemplate = object.kind === 'Deployment' || object.kind === 'DaemonSet' || object.kind === 'Job'
  return hasTemplate ? object.spec?.template : undefined
}

/** The templates of a service's workloads, by its name in the compose file. */
export function liveTemplates(live: readonly ProjectObject[] | undefined, service: string): readonly PodTemplateSpec[] {
  return (live ?? [])
    .flatMap(byService)
    .filter(({ metadata }) => metadata.labels?.[serviceLabel] === objectName(service))
    .flatMap((object) => templateOf(object) ?? [])
}

/** The spec of the object's Pods, if it runs any. */
export const podSpecOf = (object: ProjectObject): PodSpec | undefined => templateOf(object)?.spec

/** A copy of the object whose Pods have this spec. */
export function withPodSpec<T extends ProjectObject>(object: T, changes: Partial<PodSpec>): T {
  const copy = structuredClone(object)
  Object.assign(podSpecOf(copy) ?? {}, changes)
  return copy
}

/** The mounts of the services that the object runs. */
export const mountsOf = (object: ProjectObject): readonly LiveMount[] => byService(object).flatMap(mountsOfService)

function mountsOfService(object: ProjectObject): readonly LiveMount[] {
  const pod = podSpecOf(object)
  if (pod === undefined) return []
  const service = object.metadata.labels?.[serviceLabel] ?? ''
  return (pod.containers[0]?.volumeMounts ?? []).flatMap(({ name, mountPath, readOnly = false, subPath = '' }) => {
    const volume = pod.volumes?.find((each) => each.name === name)
    return volume === undefined ? [] : [{ service, target: mountPath, readOnly, volume, subPath, pod }]
  })
}

/** The folder behind a mount: a path of the machine, or `SERVER:PATH` for NFS. Undefined for other volumes. */
export function folderOf({ hostPath, nfs }: Omit<Volume, 'name'>, subPath = ''): string | undefined {
  if (nfs !== undefined) return `${nfs.server.toLowerCase()}:${posix.resolve('/', nfs.path, subPath)}`
  return hostPath === undefined ? undefined : posix.resolve('/', hostPath.path, subPath)
}

type DeploymentObject = Extract<ProjectObject, { readonly kind: 'Deployment' }>

/** The Deployment of a service, by its name in the compose file. */
export const liveDeployment = (
  live: readonly ProjectObject[] | undefined,
  service: string,
): DeploymentObject | undefined =>
  live
    ?.filter((object) => object.kind === 'Deployment')
    .flatMap(byService)
    .find(({ metadata }) => (metadata.labels?.[serviceLabel] ?? metadata.name) === objectName(service))

/** The replicas that it runs or, after `shoal stop`, will run again. */
export function runningReplicas({ metadata, spec }: DeploymentObject): number {
  const replicas = spec?.replicas ?? 1
  return replicas > 0 ? replicas : Number(metadata.annotations?.[stoppedKey]) || 0
}
