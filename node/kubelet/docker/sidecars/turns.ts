// When each container of a Pod with a shared network may run, and when the Pod needs a new network. Pure.
import {
  isStoppedContainer,
  isTask,
  listedIn,
  restartContainersAnnotation,
  sharedNetworkOf,
  sharingServiceOf,
  stopSecondsAnnotation,
} from '../../../objects/docker/shared-network.ts'
import type { Pod } from '../../../objects/generated/core-v1.ts'
import type { RuntimeContainerStatus } from '../../runtime/types.ts'
import { type PodView, readySandbox, specOf, type Waiting } from '../../view.ts'

/** After this time the others start without the tunnel that a sidecar need not make. */
export const possibleTunnelMs = 30_000

const sidecarName = (pod: Pod): string => specOf(pod).containers[0]?.name ?? ''

/** The newest container of that name in the sandbox that runs now. */
function current(view: PodView, name: string): RuntimeContainerStatus | undefined {
  const sandbox = readySandbox(view)
  return view.containers.find((each) => each.name === name && each.sandboxId === sandbox?.id)
}

/** Whether the Pod's sidecar may route the traffic of the others. The node's own network is never touched. */
export const mayTunnel = (pod: Pod): boolean =>
  sharedNetworkOf(pod)?.tunnel !== undefined && specOf(pod).hostNetwork !== true

/** The sidecar's container in the sandbox that runs now. */
export const sidecarIn = (view: PodView): RuntimeContainerStatus | undefined => current(view, sidecarName(view.pod))

/**
 * Whether all containers must start again in a new sandbox. As in Docker, a VPN expects a network without the routes
 * and firewall rules of its last run.
 */
export function needsNewNetwork(view: PodView): boolean {
  return mayTunnel(view.pod) && (sidecarIn(view)?.state === 'exited' || view.tunnel?.state === 'lost')
}

const waitingFor = (what: string): Waiting => ({ reason: 'WaitingForService', message: `It waits for ${what}` })

function tunnelWait(view: PodView): Waiting | undefined {
  const { pod, tunnel, nowMs } = view
  if (!mayTunnel(pod)) return undefined
  const name = sidecarName(pod)
  const sidecar = sidecarIn(view)
  if (sidecar?.state !== 'running') return waitingFor(`${name} to start`)
  if (tunnel?.state === 'up') return undefined
  if (tunnel?.state === 'unknown') return waitingFor(`the tunnel of ${name}, which cannot be guarded: ${tunnel.reason}`)
  if (sharedNetworkOf(pod)?.tunnel === 'required')
    return waitingFor(`the tunnel of ${name}. If ${name} makes none, give it a healthcheck`)
  const hasWaited = tunnel?.state === 'absent' && nowMs - sidecar.startedMs >= possibleTunnelMs
  return hasWaited ? undefined : waitingFor(`the tunnel of ${name}`)
}

function dependencyWait(view: PodView, name: string, condition: string): Waiting | undefined {
  const found = current(view, name)
  if (condition === 'service_completed_successfully') {
    // A task that has succeeded does not run again in a new sandbox.
    const last = view.containers.find((each) => each.name === name)
    const isDone = last?.state === 'exited' && last.exitCode === 0 && !view.restarts.has(last.id)
    return isDone ? undefined : waitingFor(`${name} to complete`)
  }
  if (condition === 'service_healthy')
    return found !== undefined && view.health.get(found.id)?.ready === true
      ? undefined
      : waitingFor(`${name} to be healthy`)
  const hasStarted = found?.state === 'running' || view.containers.some((each) => isDoneTask(view, each, name))
  return hasStarted ? undefined : waitingFor(`${name} to start`)
}

const isDoneTask = ({ pod }: PodView, ended: RuntimeContainerStatus, name: string): boolean =>
  ended.name === name && ended.state === 'exited' && isTask(pod.spec, name)

/** Why a container must not start now. As in Docker, only its first start waits for `depends_on`. */
export function waitOf(view: PodView, name: string): Waiting | undefined {
  const { pod } = view
  if (sharedNetworkOf(pod) === undefined || name === sidecarName(pod)) return undefined
  if (isStoppedContainer(pod, name)) return { reason: 'Stopped', message: '`shoal start` starts it again' }
  const after = current(view, name) === undefined ? Object.entries(sharingServiceOf(pod, name)?.after ?? {}) : []
  const [dependency] = after.flatMap(([other, condition]) => dependencyWait(view, other, condition) ?? [])
  return tunnelWait(view) ?? dependency
}

/** Whether a user has asked for the end of this container. */
export function isAskedToEnd(pod: Pod, { id, name }: RuntimeContainerStatus): boolean {
  if (sharedNetworkOf(pod) === undefined) return false
  return isStoppedContainer(pod, name) || listedIn(pod, restartContainersAnnotation).includes(`containerd://${id}`)
}

/** Whether a container has ended on request, which is no crash. */
export function wasAskedToEnd({ pod, restarts }: PodView, { id, name }: RuntimeContainerStatus): boolean {
  const own = specOf(pod).containers.find((container) => container.name === name)
  return (
    restarts.has(id) &&
    own?.livenessProbe === undefined &&
    name !== sidecarName(pod) &&
    sharedNetworkOf(pod) !== undefined
  )
}

/** How long such containers may take to end, one after the other. */
export function askedGraceSeconds(pod: Pod, containers: readonly RuntimeContainerStatus[]): number {
  const asked = pod.metadata.annotations?.[stopSecondsAnnotation] ?? ''
  if (/^\d+$/.test(asked)) return Number(asked)
  return containers.reduce((sum, { name }) => sum + (sharingServiceOf(pod, name)?.graceSeconds ?? 0), 0)
}

/** A container's own share of the Pod's grace period; undefined if a user has chosen the time. */
export function ownGraceSeconds(pod: Pod, name: string): number | undefined {
  const { deletionGracePeriodSeconds, annotations } = pod.metadata
  const isChosen =
    deletionGracePeriodSeconds === undefined
      ? (annotations?.[stopSecondsAnnotation] ?? '') !== '' && name !== sidecarName(pod)
      : deletionGracePeriodSeconds !== specOf(pod).terminationGracePeriodSeconds
  return isChosen ? undefined : sharingServiceOf(pod, name)?.graceSeconds
}

/** The containers that end before this one: those that depend on it. */
export function dependentsOf(pod: Pod, name: string): readonly string[] {
  const names = specOf(pod).containers.map((container) => container.name)
  // Only later ones count, so that no annotation can make two wait for each other.
  return names
    .slice(names.indexOf(name) + 1)
    .filter((other) => names.includes(name) && name in (sharingServiceOf(pod, other)?.after ?? {}))
}
