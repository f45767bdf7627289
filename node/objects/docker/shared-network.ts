// A Pod that runs several services of a project, because they share the network of one of them, the sidecar. Each
// service is one container, and the sidecar's is the first. An annotation keeps what a Pod's spec cannot say of a
// single container. Pure.
import { numberIn, objectIn, stringIn, stringsIn } from '../access.ts'
import type { ContainerStatus, Pod, PodSpec, PodTemplateSpec } from '../generated/core-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'
import type { JsonObject } from '../json.ts'
import { parseObject } from '../logs/history.ts'
import { serviceLabel, sharedNetworkAnnotation, stoppedContainersAnnotation } from '../pods/projects.ts'

export { sharedNetworkAnnotation, stoppedContainersAnnotation }

/** On a Deployment and its Pods: the IDs of containers that are to be replaced, separated by commas. */
export const restartContainersAnnotation = 'shoal.dev/restart-containers'
/** On a Deployment and its Pods: how long those containers may take to stop, if not their usual time. */
export const stopSecondsAnnotation = 'shoal.dev/stop-seconds'
/** They change without a new Pod, so they are not part of the template. The ReplicaSet passes them on. */
export const requestAnnotations = [stoppedContainersAnnotation, restartContainersAnnotation, stopSecondsAnnotation]

type Texts = Readonly<Record<string, string>>

/** What belongs to one service of the Pod. */
export interface SharingService {
  /** For each service of the Pod that it depends on, the condition of `depends_on`. */
  readonly after: Texts
  /** Those of them with which it restarts. */
  readonly restartsWith: readonly string[]
  readonly graceSeconds: number | undefined
  /** The annotations that it would have in a Pod of its own. */
  readonly annotations: Texts
  readonly initContainers: readonly string[]
  readonly volumes: readonly string[]
}

/** The content of {@link sharedNetworkAnnotation}. */
export interface SharedNetwork {
  /** Whether the others wait for a tunnel of the sidecar: without end, or for a limited time. */
  readonly tunnel: 'required' | 'possible' | undefined
  /** By the names of their containers. */
  readonly services: Readonly<Record<string, SharingService>>
}

interface Annotated {
  readonly metadata?: ObjectMeta | undefined
}

/** The values of an object that are texts. */
export const textsOf = (object: JsonObject): Texts =>
  Object.fromEntries(Object.keys(object).map((key) => [key, stringIn(object, key)]))

function parseService(service: JsonObject): SharingService {
  return {
    after: textsOf(objectIn(service, 'after')),
    restartsWith: stringsIn(service, 'restartsWith'),
    graceSeconds: numberIn(service, 'graceSeconds'),
    annotations: textsOf(objectIn(service, 'annotations')),
    initContainers: stringsIn(service, 'initContainers'),
    volumes: stringsIn(service, 'volumes'),
  }
}

/** Undefined for an ordinary Pod. A damaged annotation asks for a tunnel, so that no traffic leaves without one. */
export function sharedNetworkOf({ metadata }: Annotated): SharedNetwork | undefined {
  const text = metadata?.annotations?.[sharedNetworkAnnotation]
  if (text === undefined) return undefined
  const fields = parseObject(text) ?? { tunnel: 'required' }
  const tunnel = stringIn(fields, 'tunnel') || undefined
  const services = objectIn(fields, 'services')
  return {
    tunnel: tunnel === undefined || tunnel === 'possible' ? tunnel : 'required',
    services: Object.fromEntries(Object.keys(services).map((name) => [name, parseService(objectIn(services, name))])),
  }
}

/** The entry of one container. */
export function sharingServiceOf(pod: Annotated, container: string): SharingService | undefined {
  return Object.entries(sharedNetworkOf(pod)?.services ?? {}).find(([name]) => name === container)?.[1]
}

/** The items of {@link stoppedContainersAnnotation} or {@link restartContainersAnnotation}. */
export const listedIn = ({ metadata }: Annotated, annotation: string): readonly string[] =>
  metadata?.annotations?.[annotation]?.match(/[^,]+/g) ?? []

/** Whether `shoal stop` has stopped this container of a shared Pod. */
export const isStoppedContainer = (pod: Annotated, container: string): boolean =>
  listedIn(pod, stoppedContainersAnnotation).includes(container) && sharedNetworkOf(pod) !== undefined

/** Whether the container belongs to a service that runs once. */
export const isTask = (spec: PodSpec | undefined, container: string): boolean =>
  spec?.containers.some(({ name, restartPolicy = 'Always' }) => name === container && restartPolicy !== 'Always') ===
  true

/** Whether a container of a shared Pod rightly does not run: it is stopped, or its task is done. */
export function isAtRest(pod: Pod, { name, state }: ContainerStatus): boolean {
  if (sharedNetworkOf(pod) === undefined) return false
  return isStoppedContainer(pod, name) || (isTask(pod.spec, name) && state?.terminated?.exitCode === 0)
}

/** The annotations that hold for a container or a volume of any Pod. */
export function settingsOf(pod: Annotated, kind: 'containers' | 'volumes', name: string): Annotated {
  const owner =
    kind === 'containers'
      ? sharingServiceOf(pod, name)
      : Object.values(sharedNetworkOf(pod)?.services ?? {}).find((service) => service.volumes.includes(name))
  return owner === undefined ? pod : { metadata: { annotations: owner.annotations } }
}

/** A shared Pod or template, reduced to one of its services. */
export function templateOfService({ metadata, spec }: PodTemplateSpec, name: string): PodTemplateSpec {
  const { annotations, initContainers = [], volumes = [] } = sharingServiceOf({ metadata }, name) ?? {}
  const containers = spec?.containers.filter((each) => each.name === name) ?? []
  // A rollback may have given it a volume in place of a folder.
  const mounted = containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map((mount) => mount.name))
  return {
    metadata: { ...metadata, labels: { ...metadata?.labels, [serviceLabel]: name }, annotations },
    spec: {
      ...spec,
      containers,
      initContainers: spec?.initContainers?.filter((each) => initContainers.includes(each.name)),
      volumes: spec?.volumes?.filter((each) => volumes.includes(each.name) || mounted.includes(each.name)),
    },
  }
}

/** Only on what {@link podsOfServices} answers, never in the cluster. */
const partAnnotation = 'shoal.dev/part-of-pod'

/** For one service's part of a shared Pod: its container. */
export const sharedContainerOf = ({ metadata }: Pod): string | undefined => metadata.annotations?.[partAnnotation]

function podOfService(pod: Pod, name: string): Pod {
  const { metadata = {}, spec } = templateOfService(pod, name)
  const own = pod.status?.containerStatuses?.find((each) => each.name === name)
  const ended = isTask(spec, name) ? own?.state?.terminated : undefined
  const hasFailed = spec?.containers[0]?.restartPolicy === 'Never' && ended !== undefined
  const phase = ended?.exitCode === 0 ? 'Succeeded' : hasFailed ? 'Failed' : pod.status?.phase
  // The others' readiness is not its own, but a node that is gone makes all of them unready.
  const conditions = pod.status?.conditions?.map((condition) =>
    condition.type === 'Ready' && condition.reason === 'ContainersNotReady' && own?.ready === true
      ? { type: 'Ready', status: 'True' }
      : condition,
  )
  const annotations = { ...metadata.annotations, [partAnnotation]: name }
  return {
    ...pod,
    metadata: { ...metadata, annotations },
    spec,
    status: { ...pod.status, phase, conditions, containerStatuses: own && [own] },
  }
}

/** A Pod once for each of its services, as if that ran alone in it. Services that have been stopped are left out. */
export function podsOfServices(pod: Pod): readonly Pod[] {
  if (sharedNetworkOf(pod) === undefined) return [pod]
  const runs = (name: string): boolean =>
    pod.status?.containerStatuses?.some((each) => each.name === name && each.state?.running !== undefined) === true
  return (pod.spec?.containers ?? [])
    .filter(({ name }) => runs(name) || !isStoppedContainer(pod, name))
    .map(({ name }) => podOfService(pod, name))
}
