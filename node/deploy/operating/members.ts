// Stops, starts and restarts single services in a Pod that several share. The Pod stays: annotations of its Deployment
// tell the kubelet what to do with each container. The sidecar itself is only stopped or replaced with the whole Pod.
import {
  listedIn,
  restartContainersAnnotation,
  sharingServiceOf,
  stoppedContainersAnnotation,
  stopSecondsAnnotation,
} from '../../objects/docker/shared-network.ts'
import type { JsonObject } from '../../objects/json.ts'
import { podSpecOf, templateOf } from '../convert/live.ts'
import { byService, membersOf } from '../convert/sidecars/views.ts'
import type { WorkloadObject } from '../convert/types.ts'
import { objectStays } from '../rollout/errors.ts'
import { keyOf, serviceOf } from '../rollout/kinds.ts'
import { removalMs } from '../rollout/limits.ts'
import { pause, type Session } from '../rollout/session.ts'
import { patch } from '../rollout/writing.ts'
import { containerStatusOf, type ProjectPlace, readPods, selectServices } from './services.ts'

/** What the names of a command mean. */
export interface Selection {
  /** The names of the workloads that run them; empty for all. */
  readonly names: readonly string[]
  /** Whether the workload itself is meant, and not only services in its network. */
  readonly isWhole: (object: WorkloadObject) => boolean
  /** Those of the services in its network that are meant. */
  readonly membersIn: (object: WorkloadObject) => readonly string[]
}

/** No name means all services. Throws SHOAL_NO_SUCH_SERVICE. */
export function selectionOf(place: ProjectPlace, all: readonly WorkloadObject[], names: readonly string[]): Selection {
  const views = selectServices(place, all.flatMap(byService), names)
  const isNamed = (service: string): boolean => views.some((view) => serviceOf(view) === service)
  const hosts = all.filter((object) => views.some((view) => keyOf(view) === keyOf(object)))
  return {
    names: names.length === 0 ? [] : hosts.map(serviceOf),
    isWhole: (object) => !hosts.includes(object) || isNamed(serviceOf(object)),
    membersIn: (object) => membersOf(object).filter(isNamed),
  }
}

const entryOf = (object: WorkloadObject, name: string) => sharingServiceOf(templateOf(object) ?? {}, name)

/** An empty value, unlike a missing one, reaches the ReplicaSet and its Pods. */
function requestPatch(stopped: Iterable<string>, restarted: readonly string[], graceSeconds?: number): JsonObject {
  const annotations = {
    [stoppedContainersAnnotation]: [...stopped].join(),
    [restartContainersAnnotation]: restarted.join(),
    [stopSecondsAnnotation]: String(graceSeconds ?? ''),
  }
  return { metadata: { annotations } }
}

/** The containers that stay stopped when these start, with those that they depend on. */
function stoppedAfterStart(object: WorkloadObject, members: readonly string[]): ReadonlySet<string> {
  const started = new Set(members)
  for (const name of started) for (const other of Object.keys(entryOf(object, name)?.after ?? {})) started.add(other)
  return new Set(listedIn(object, stoppedContainersAnnotation)).difference(started)
}

/** Lets the services run again, if they were stopped one by one. */
export async function startMembers(
  session: Session,
  object: WorkloadObject,
  members: readonly string[],
): Promise<void> {
  const stopped = stoppedAfterStart(object, members)
  if (stopped.size < listedIn(object, stoppedContainersAnnotation).length)
    await patch(session, object, requestPatch(stopped, []))
}

/** The services, and those in the same Pod that restart with them. */
export function withFollowers(object: WorkloadObject, members: readonly string[]): readonly string[] {
  const all = new Set(members)
  const stopped = listedIn(object, stoppedContainersAnnotation)
  for (const name of membersOf(object).filter((each) => !stopped.includes(each)))
    if (entryOf(object, name)?.restartsWith.some((other) => all.has(other)) === true) all.add(name)
  return [...all]
}

async function runningContainers(
  place: ProjectPlace,
  object: WorkloadObject,
  members: readonly string[],
): Promise<readonly string[]> {
  const views = byService(object).filter((view) => members.includes(serviceOf(view)))
  return (await readPods(place, views))
    .flatMap((pod) => containerStatusOf(pod) ?? [])
    .flatMap(({ state, containerID }) => (state?.running === undefined ? [] : (containerID ?? [])))
}

/** Asks for new containers of the services. The workload is not ready until they are. */
export async function restartMembers(
  session: Session & ProjectPlace,
  object: WorkloadObject,
  members: readonly string[],
  graceSeconds: number | undefined,
): Promise<void> {
  const containers = await runningContainers(session, object, members)
  await patch(session, object, requestPatch(stoppedAfterStart(object, members), containers, graceSeconds))
}

/** Stops the services, and waits for their containers. Throws SHOAL_OBJECT_STAYS. */
export async function stopMembers(
  session: Session & ProjectPlace,
  object: WorkloadObject,
  members: readonly string[],
  graceSeconds: number | undefined,
): Promise<void> {
  const { clock, namespace } = session
  const stopped = new Set([...listedIn(object, stoppedContainersAnnotation), ...members])
  await patch(session, object, requestPatch(stopped, [], graceSeconds))
  const allSeconds = (graceSeconds ?? 0) * members.length + (podSpecOf(object)?.terminationGracePeriodSeconds ?? 0)
  const untilMs = clock.bootMs() + removalMs + allSeconds * 1000
  while ((await runningContainers(session, object, members)).length > 0) {
    if (clock.bootMs() > untilMs) throw objectStays.make({ namespace, object: members.join(', ') })
    await pause(session)
  }
  for (const name of members) session.say(`${name}: stopped`)
}
