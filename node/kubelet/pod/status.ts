// The status of a Pod as the API shows it, computed from what the runtime has (Kubernetes documentation, Pod Lifecycle).
// Pure; the status manager sends it. Conditions of other writers are kept as they are.
import { timestamp } from '../../base/clock.ts'
import { sharedNetworkOf } from '../../objects/docker/shared-network.ts'
import type { ContainerState, ContainerStateTerminated, ContainerStatus, Pod, PodStatus } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { containerSizeStatus, podSizeStatus } from '../resize/status.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { podConditions } from './conditions.ts'
import type { PodPlan } from './plan.ts'
import { isFinalEnd } from './restart-rules.ts'
import { mountStatuses } from '../spec/recursive-mounts.ts'
import { qosClass } from '../spec/resources.ts'
import { containersOf, newestContainer, nothingRuns, specOf } from '../view.ts'
import type { NamedContainer, PodView } from '../view.ts'

/** What the status needs beside the Pod's view. */
export interface StatusContext {
  readonly plan: PodPlan
  readonly hostAddresses: readonly string[]
  /** By container id: what the container left as its termination message. */
  readonly messages: ReadonlyMap<string, string>
}

const signalBase = 128

/** An ended container as the API shows it. */
export function terminatedState(ended: RuntimeContainerStatus, message: string | undefined): ContainerStateTerminated {
  const reason = ended.reason !== '' ? ended.reason : ended.exitCode === 0 ? 'Completed' : 'Error'
  const text = message ?? ended.message
  return {
    containerID: `containerd://${ended.id}`,
    exitCode: ended.exitCode,
    ...(ended.exitCode > signalBase && ended.exitCode < 160 && reason === 'OOMKilled' ? { signal: ended.exitCode - signalBase } : {}),
    reason,
    ...(text === '' ? {} : { message: text }),
    startedAt: timestamp(ended.startedMs),
    finishedAt: timestamp(ended.finishedMs),
  }
}

function stateOf(view: PodView, context: StatusContext, target: NamedContainer, newest: RuntimeContainerStatus | undefined): ContainerState {
  const { name } = target.container
  const isToStart = context.plan.actions.some((action) => action.kind === 'startContainer' && action.target.container.name === name)
  // What the last start met says nothing of a container that has ended for good.
  const waiting = context.plan.waiting.get(name) ?? (isToStart || newest?.state !== 'exited' ? view.waiting.get(name) : undefined)
  const hasInit = (specOf(view.pod).initContainers ?? []).length > 0
  const creating = hasInit && !context.plan.initialized ? 'PodInitializing' : 'ContainerCreating'
  if (newest?.state === 'running') return { running: { startedAt: timestamp(newest.startedMs) } }
  if (waiting !== undefined && context.plan.end === undefined) return { waiting: { reason: waiting.reason === 'ContainerCreating' ? creating : waiting.reason, ...(waiting.message === '' ? {} : { message: waiting.message }) } }
  // An end that the kubelet has caused in order to start the container again must not be taken for its last.
  const isBetweenRuns = newest?.state === 'exited' && view.restarts.has(newest.id) && isFinalEnd(view.pod, target, newest.exitCode)
  if (isBetweenRuns && context.plan.end === undefined) return { waiting: { reason: creating } }
  if (newest?.state === 'exited') return { terminated: terminatedState(newest, context.messages.get(newest.id)) }
  const message = view.waiting.get('')?.message
  return { waiting: { reason: creating, ...(message === undefined ? {} : { message }) } }
}

/** Images may name larger ids of users and groups, and the API would refuse the whole status for one. */
const reportedIdMost = 2 ** 31 - 1

function userOf(container: RuntimeContainerStatus | undefined): Pick<ContainerStatus, 'user'> {
  if (container?.user === undefined) return {}
  const { uid, gid, supplementalGroups } = container.user
  if (Math.max(uid, gid, ...supplementalGroups) > reportedIdMost) return {}
  return { user: { linux: { uid, gid, ...(supplementalGroups.length === 0 ? {} : { supplementalGroups }) } } }
}

const observed = ({ metadata: { generation } }: Pod): Pick<PodStatus, 'observedGeneration'> => (generation === undefined ? {} : { observedGeneration: generation })

function statusOf(view: PodView, context: StatusContext, target: NamedContainer, old: ContainerStatus | undefined): ContainerStatus {
  const { container } = target
  const newest = newestContainer(view, container.name)
  // The containers of an ended Pod may be removed for the room that they take; how they ended stays known.
  if (newest === undefined && context.plan.end !== undefined && old?.state?.terminated !== undefined) return old
  const state = stateOf(view, context, target, newest)
  // An init container runs again in a new sandbox, whatever the policy; the rest of the status must get through meanwhile.
  const told = old?.state?.terminated
  if (old !== undefined && told !== undefined && state.terminated === undefined && isFinalEnd(view.pod, target, told.exitCode)) return old
  const previous = view.containers.filter((each) => each.name === container.name && each.state === 'exited')
  const last = state.terminated === undefined ? previous[0] : previous[1]
  const health = newest === undefined ? undefined : view.health.get(newest.id)
  const running = state.running !== undefined
  const ready = target.kind === 'init' ? state.terminated?.exitCode === 0 : running && view.shutdown === undefined && (health?.ready ?? false)
  const lastState = last === undefined ? old?.lastState ?? {} : { terminated: terminatedState(last, context.messages.get(last.id)) }
  const mounts = mountStatuses(container, newest?.annotations ?? {})
  return {
    name: container.name,
    state,
    lastState,
    ready,
    restartCount: newest?.attempt ?? old?.restartCount ?? 0,
    image: newest?.image ?? container.image ?? '',
    imageID: newest?.imageRef ?? '',
    ...(newest === undefined ? {} : { containerID: `containerd://${newest.id}` }),
    started: target.kind === 'init' ? false : running && (health?.started ?? false),
    ...(mounts.length === 0 ? {} : { volumeMounts: mounts }),
    ...(target.kind === 'ephemeral' ? {} : containerSizeStatus(view, container)),
    ...userOf(newest),
  }
}

/** The phase by the ends and starts of the containers. */
function phaseOf(view: PodView, context: StatusContext, apps: readonly ContainerStatus[]): string {
  const old = view.pod.status?.phase
  if (old === 'Succeeded' || old === 'Failed') return old
  // As long as something runs the Pod has not ended: its owner may not replace it, nor the scheduler give its place away.
  if (context.plan.end !== undefined) return nothingRuns(view) ? context.plan.end.phase : old ?? 'Pending'
  if (!context.plan.initialized) return 'Pending'
  const begun = (each: ContainerStatus): boolean => each.state?.running !== undefined || each.state?.terminated !== undefined || each.lastState?.terminated !== undefined
  // Services that share a Pod may wait for each other, or be stopped, while others serve.
  const awaited = sharedNetworkOf(view.pod) === undefined ? apps : apps.slice(0, 1)
  return awaited.every(begun) ? 'Running' : 'Pending'
}

function addressesOf(view: PodView, context: StatusContext): readonly string[] {
  if (specOf(view.pod).hostNetwork === true) return view.sandboxes.length > 0 ? context.hostAddresses : []
  if (view.addresses.length > 0) return view.addresses
  // An ended Pod keeps the address that it had.
  return view.pod.status?.podIPs?.flatMap((each) => each.ip) ?? []
}

/** Of what this node has refused there is nothing to tell but the end, also after a restart of the daemon. */
function refusedStatus({ pod, nowMs }: PodView, { plan }: StatusContext): PodStatus {
  const { phase = 'Failed', reason, message } = { ...pod.status, ...plan.end }
  return { ...pod.status, ...observed(pod), phase, reason, message, startTime: pod.status?.startTime ?? timestamp(nowMs), qosClass: pod.status?.qosClass ?? qosClass(pod) }
}

/** The whole status; what did not change keeps its transition times. */
export function podStatus(view: PodView, context: StatusContext): PodStatus {
  const { pod } = view
  if (view.refused !== undefined || (isPodTerminal(pod) && pod.status?.containerStatuses === undefined)) return refusedStatus(view, context)
  const old = (name: string, list: readonly ContainerStatus[] | undefined): ContainerStatus | undefined => list?.find((each) => each.name === name)
  const statuses = (kinds: readonly NamedContainer['kind'][], from: readonly ContainerStatus[] | undefined): readonly ContainerStatus[] =>
    containersOf(pod).filter((each) => kinds.includes(each.kind)).map((each) => statusOf(view, context, each, old(each.container.name, from)))
  const initContainerStatuses = statuses(['init', 'sidecar'], pod.status?.initContainerStatuses)
  const containerStatuses = statuses(['app'], pod.status?.containerStatuses)
  const ephemeral = statuses(['ephemeral'], pod.status?.ephemeralContainerStatuses)
  const phase = phaseOf(view, context, containerStatuses)
  const podIPs = addressesOf(view, context).map((ip) => ({ ip }))
  const host = context.hostAddresses.map((ip) => ({ ip }))
  const first = <T>(list: readonly T[]): T | undefined => list[0]
  const reason = context.plan.end?.reason ?? pod.status?.reason
  const message = context.plan.end?.message ?? pod.status?.message
  return {
    ...observed(pod),
    phase,
    conditions: podConditions({ view, plan: context.plan, phase: context.plan.end?.phase ?? phase, containerStatuses, initContainerStatuses }),
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
    ...(first(host) === undefined ? {} : { hostIP: first(host)?.ip, hostIPs: host }),
    ...(first(podIPs) === undefined ? {} : { podIP: first(podIPs)?.ip, podIPs }),
    startTime: pod.status?.startTime ?? timestamp(view.nowMs),
    qosClass: pod.status?.qosClass ?? qosClass(pod),
    ...podSizeStatus(view),
    containerStatuses,
    ...(initContainerStatuses.length === 0 ? {} : { initContainerStatuses }),
    ...(ephemeral.length === 0 ? {} : { ephemeralContainerStatuses: ephemeral }),
  }
}

/** Whether the stored status says all that the kubelet's does; others write fields too. The API shows a time that is not set as null. */
export const sameStatus = (own: Pod['status'], stored: Pod['status']): boolean => stable({ ...stored, ...own }) === stable(stored)

function stable(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each) ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))) : each ?? undefined) ?? ''
}
