// How a workload stands at one moment, by its status and by the Pods of its newest revision. Pure.
// Source: kubectl's `rollout status`; Kubernetes concepts, Pod lifecycle.
import type { ControllerRevision, DaemonSet, Deployment, ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { Job } from '../../objects/generated/batch-v1.ts'
import type { ContainerStatus, Pod } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { isPodReady, podCondition } from '../../objects/pods/lifecycle.ts'
import { isAwaited } from '../../objects/pods/retention.ts'
import { byRevision } from '../../objects/pods/revision-numbers.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { hasFailedTask, hasOpenRequests } from '../convert/sidecars/progress.ts'
import { membersOf } from '../convert/sidecars/views.ts'
import type { WorkloadObject } from '../convert/types.ts'
import { serviceOf } from './kinds.ts'

/** What runs in a namespace. */
export interface Running {
  readonly workloads: readonly WorkloadObject[]
  readonly replicaSets: readonly ReplicaSet[]
  readonly revisions: readonly ControllerRevision[]
  readonly pods: readonly Pod[]
}

/** See the head of this file. */
export interface Health {
  /**
   * `ready`: every Pod is new and available. Only a Job is ever `completed`, and it is `ready` while it runs. A Job or
   * a task in a shared Pod may have `failed`.
   */
  readonly stage: 'pending' | 'started' | 'ready' | 'completed' | 'failed'
  readonly readyPods: number
  readonly wantedPods: number
  /** Of the container that has had the most. */
  readonly restarts: number
  /** Whether a container has ended that should run. */
  readonly isDown: boolean
  /** What keeps a Pod from starting at all, in a few words. */
  readonly obstacle: string | undefined
}

/** What the controller says, and the Pods that it is about. */
interface Rollout {
  readonly stage?: Health['stage'] | undefined
  readonly wantedPods: number
  readonly pods: readonly Pod[]
  readonly obstacle?: string | undefined
}

const waitingReasons: ReadonlyMap<string | undefined, string> = new Map([
  ['ErrImagePull', 'its image cannot be had'],
  ['ImagePullBackOff', 'its image cannot be had'],
  ['ErrImageNeverPull', 'its image cannot be had'],
  ['InvalidImageName', 'its image cannot be had'],
  ['CreateContainerConfigError', 'its container cannot be made'],
  ['CreateContainerError', 'its container cannot be made'],
])

const ownedBy = <T extends { readonly metadata: ObjectMeta }>(
  items: readonly T[],
  owner: ObjectMeta | undefined,
): readonly T[] => items.filter(({ metadata }) => owner !== undefined && controllerOf(metadata)?.uid === owner.uid)

const holds = (
  conditions: readonly { readonly type: string; readonly status: string }[] | undefined,
  wanted: string,
): boolean => conditions?.some(({ type, status }) => type === wanted && status === 'True') === true

const isEnding = ({ metadata }: Pod): boolean => metadata.deletionTimestamp !== undefined

const isObserved = ({ metadata, status }: Deployment | DaemonSet): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata.generation ?? 1)

function rolloutOfDeployment(deployment: Deployment, running: Running): Rollout {
  const wantedPods = deployment.spec?.replicas ?? 1
  if (!isObserved(deployment)) return { wantedPods, pods: [] }
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0, conditions } = deployment.status ?? {}
  const isReady = replicas === wantedPods && updatedReplicas === wantedPods && availableReplicas >= wantedPods
  // While the old Pods stop first, the newest ReplicaSet is still theirs.
  const sets = updatedReplicas === 0 ? [] : ownedBy(running.replicaSets, deployment.metadata)
  const newest = sets.toSorted(byRevision).at(-1)
  const obstacle = holds(conditions, 'ReplicaFailure') ? 'its containers are refused' : undefined
  return { stage: isReady ? 'ready' : undefined, wantedPods, pods: ownedBy(running.pods, newest?.metadata), obstacle }
}

function rolloutOfDaemonSet(set: DaemonSet, running: Running): Rollout {
  const { desiredNumberScheduled: wantedPods = 0, updatedNumberScheduled = 0, numberAvailable = 0 } = set.status ?? {}
  if (!isObserved(set)) return { wantedPods, pods: [] }
  const newest = ownedBy(running.revisions, set.metadata)
    .toSorted((a, b) => a.revision - b.revision)
    .at(-1)
  const hashOf = (metadata: ObjectMeta | undefined): string | undefined =>
    metadata?.labels?.['controller-revision-hash']
  const all = ownedBy(running.pods, set.metadata).filter((pod) => !isEnding(pod))
  const pods = all.filter(({ metadata }) => hashOf(metadata) === hashOf(newest?.metadata))
  // The status counts an old Pod as available beside a new one that is not. It goes once the new one is.
  const hasOldOnes = all.some((pod) => !pods.includes(pod) && isPodReady(pod))
  const isReady = updatedNumberScheduled >= wantedPods && numberAvailable >= wantedPods && !hasOldOnes
  return { stage: isReady ? 'ready' : undefined, wantedPods, pods }
}

/** How a Job has ended; undefined while it has not. */
export function endOf({ status }: Job): 'completed' | 'failed' | undefined {
  if (holds(status?.conditions, 'Complete')) return 'completed'
  return holds(status?.conditions, 'Failed') ? 'failed' : undefined
}

const containersOf = ({ status }: Pod): readonly ContainerStatus[] => status?.containerStatuses ?? []

function rolloutOfJob(job: Job, running: Running): Rollout {
  const pods = ownedBy(running.pods, job.metadata)
  const runs = pods.some(isPodReady)
  return { stage: endOf(job) ?? (runs ? 'ready' : undefined), wantedPods: job.spec?.completions ?? 1, pods }
}

function rolloutOf(object: WorkloadObject, running: Running): Rollout {
  if (object.kind === 'CronJob') return { stage: 'ready', wantedPods: 0, pods: [] }
  if (object.kind === 'Deployment') return rolloutOfDeployment(object, running)
  return object.kind === 'DaemonSet' ? rolloutOfDaemonSet(object, running) : rolloutOfJob(object, running)
}

const isUnschedulable = (pod: Pod): boolean => podCondition(pod, 'PodScheduled')?.status === 'False'
const hasRun = ({ state, restartCount }: ContainerStatus): boolean =>
  restartCount > 0 || (state?.running ?? state?.terminated) !== undefined

function sharedStage(stage: Rollout['stage'], object: WorkloadObject, pods: readonly Pod[]): Rollout['stage'] {
  if (pods.some(hasFailedTask)) return 'failed'
  return pods.some((pod) => hasOpenRequests(object, pod)) ? undefined : stage
}

/** See the head of this file. */
export function healthOf(object: WorkloadObject, running: Running): Health {
  const rollout = rolloutOf(object, running)
  const pods = rollout.pods.filter((pod) => !isEnding(pod) && !isAwaited(pod))
  const initContainers = pods.flatMap(({ status }) => status?.initContainerStatuses ?? [])
  const containers = pods.flatMap(containersOf)
  const all = [...initContainers, ...containers]
  // A Pod that ends may hold the port or the memory that the new one waits for.
  const isRoomComing = running.pods.some((pod) => isEnding(pod) && serviceOf(pod) === serviceOf(object))
  const placing = pods.some(isUnschedulable) && !isRoomComing ? 'no machine can take it' : undefined
  const waiting = all.flatMap(({ state }) => waitingReasons.get(state?.waiting?.reason) ?? [])
  const isBackingOff = all.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
  const isShared = membersOf(object).length > 0
  // In a shared Pod, containers also end because they are tasks, or on request.
  const hasEnded = object.kind !== 'Job' && !isShared && containers.some(({ state }) => state?.terminated !== undefined)
  const stage = isShared ? sharedStage(rollout.stage, object, pods) : rollout.stage
  return {
    stage: stage ?? (containers.some(hasRun) ? 'started' : 'pending'),
    readyPods: pods.filter(isPodReady).length,
    wantedPods: rollout.wantedPods,
    restarts: Math.max(0, ...all.map(({ restartCount }) => restartCount)),
    isDown: isBackingOff || hasEnded,
    obstacle: rollout.obstacle ?? placing ?? waiting[0],
  }
}

/** Whether it needs no more waiting for. */
export const isWell = ({ stage }: Health): boolean => stage === 'ready' || stage === 'completed'
