// Finds the services of a deployed project and their Pods. It goes by the cluster alone, not by a compose file.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import { pods } from '../../client/resource-types.ts'
import { podsOfServices } from '../../objects/docker/shared-network.ts'
import type { ContainerStatus, Pod } from '../../objects/generated/core-v1.ts'
import { isPodActive, isPodReady } from '../../objects/pods/lifecycle.ts'
import { oneOffLabel, projectLabel } from '../../objects/pods/projects.ts'
import { objectName } from '../convert/names.ts'
import { byService } from '../convert/sidecars/views.ts'
import type { WorkloadObject } from '../convert/types.ts'
import { projectOf, serviceOf } from '../rollout/kinds.ts'
import { readWorkloads } from '../rollout/reading.ts'
import type { Session } from '../rollout/session.ts'
import { noSuchService, serviceNotRunning } from './errors.ts'

/** Where a deployed project is. */
export interface ProjectPlace extends Pick<Session, 'client' | 'namespace'> {
  /** The value of `projectLabel`. */
  readonly project: string
}

const sortKey = (object: Pod | WorkloadObject): string =>
  `${serviceOf(object)} ${object.metadata.creationTimestamp} ${object.metadata.name}`
const byServiceAndAge = (a: Pod | WorkloadObject, b: Pod | WorkloadObject): number =>
  compareTexts(sortKey(a), sortKey(b))

/** The newest workloads, sorted by name. One may run several services. */
export async function readDeployed(place: ProjectPlace): Promise<readonly WorkloadObject[]> {
  const own = (await readWorkloads(place)).filter((object) => projectOf(object) === place.project)
  return [...new Map(own.toSorted(byServiceAndAge).map((object) => [serviceOf(object), object])).values()]
}

/** The newest workload of each service, sorted by name. One that shares a Pod appears as if it had its own. */
export async function readServices(place: ProjectPlace): Promise<readonly WorkloadObject[]> {
  return (await readDeployed(place)).flatMap(byService).toSorted(byServiceAndAge)
}

/** `service` may be spelt as in the compose file. Throws SHOAL_NO_SUCH_SERVICE. */
export function findService(
  { project }: ProjectPlace,
  all: readonly WorkloadObject[],
  service: string,
): WorkloadObject {
  const found = all.find((object) => serviceOf(object) === objectName(service))
  if (found === undefined) throw noSuchService.make({ project, service, deployed: all.map(serviceOf) })
  return found
}

/** The named services, or all if none is named. */
export function selectServices(
  place: ProjectPlace,
  all: readonly WorkloadObject[],
  names: readonly string[],
): readonly WorkloadObject[] {
  return names.length === 0 ? all : [...new Set(names.map((name) => findService(place, all, name)))]
}

/**
 * The Pods of these services or of all, by service and oldest first. Those of `shoal run` are among them. A shared Pod
 * appears once for each of its services.
 */
export async function readPods(
  { client, namespace, project }: ProjectPlace,
  services?: readonly WorkloadObject[],
): Promise<readonly Pod[]> {
  const { items } = await client.resource(pods).list({ namespace, labelSelector: `${projectLabel}=${project}` })
  const names = services?.map(serviceOf)
  return items
    .flatMap(podsOfServices)
    .filter((pod) => names?.includes(serviceOf(pod)) ?? true)
    .toSorted(byServiceAndAge)
}

/** Whether `shoal run` has made it. */
export const isOneOff = ({ metadata }: Pod): boolean => metadata.labels?.[oneOffLabel] !== undefined

/** The name of the service's own container. */
export const containerOf = ({ spec }: Pod): string => spec?.containers[0]?.name ?? ''

/** The status of that container. */
export const containerStatusOf = (pod: Pod): ContainerStatus | undefined =>
  pod.status?.containerStatuses?.find(({ name }) => name === containerOf(pod))

/** Whether its container runs, and is not being stopped. */
export const isRunning = (pod: Pod): boolean => isPodActive(pod) && containerStatusOf(pod)?.state?.running !== undefined

/** The Pods that `--index` counts. */
export const replicasIn = (all: readonly Pod[]): readonly Pod[] =>
  all.filter((pod) => isPodActive(pod) && !isOneOff(pod))

/** The replica with this number, or else a running one, ready if possible. Throws SHOAL_SERVICE_NOT_RUNNING. */
export function pickReplica(service: string, all: readonly Pod[], index: number | undefined): Pod {
  const running = replicasIn(all).filter((pod, at) => isRunning(pod) && (index === undefined || index === at + 1))
  const pod = running.find(isPodReady) ?? running[0]
  if (pod !== undefined) return pod
  throw serviceNotRunning.make({
    service,
    reason: index === undefined ? 'is not running' : `has no running replica ${index}`,
  })
}
