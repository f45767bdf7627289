// The conditions that the kubelet owns on a Pod: PodReadyToStartContainers, Initialized, Ready, ContainersReady and
// PodScheduled; those of a resize and of a restart of all containers; and DisruptionTarget on one that it evicts for the sake of
// others or stops for a shutdown. With Kubernetes' reasons and messages. Pure. Conditions of other types pass through untouched.
import { timestamp } from '../../base/clock.ts'
import { isAtRest } from '../../objects/docker/shared-network.ts'
import type { ContainerStatus, PodCondition } from '../../objects/generated/core-v1.ts'
import { terminatedByShutdown } from '../../objects/pods/shutdown.ts'
import type { PodPlan } from './plan.ts'
import { mayRestartAll } from './restart-rules.ts'
import { containersOf, readySandbox, specOf } from '../view.ts'
import type { PodView } from '../view.ts'

export interface ConditionInput {
  readonly view: PodView
  readonly plan: PodPlan
  readonly phase: string
  readonly containerStatuses: readonly ContainerStatus[]
  readonly initContainerStatuses: readonly ContainerStatus[]
}

interface Verdict {
  readonly type: string
  readonly holds: boolean
  readonly reason?: string | undefined
  readonly message?: string | undefined
  /** Of the spec that it speaks of, if that is not the newest. */
  readonly generation?: number | undefined
}

const completed = 'PodCompleted'

function initialized({ plan, phase, initContainerStatuses }: ConditionInput): Verdict {
  const type = 'Initialized'
  if (phase === 'Succeeded') return { type, holds: true, reason: completed }
  if (plan.initialized) return { type, holds: true }
  const open = initContainerStatuses.filter((each) => !each.ready && each.state?.running === undefined || !each.ready).map((each) => each.name)
  if (open.length === 0) return { type, holds: true }
  return { type, holds: false, reason: 'ContainersNotInitialized', message: `containers with incomplete status: [${open.join(' ')}]` }
}

function containersReady({ view, phase, containerStatuses, initContainerStatuses }: ConditionInput): Verdict {
  const type = 'ContainersReady'
  if (phase === 'Succeeded') return { type, holds: false, reason: completed }
  if (phase === 'Failed') return { type, holds: false, reason: 'PodFailed' }
  // What serves beside the others counts like them (KEP-753).
  const sidecars = new Set(containersOf(view.pod).filter(({ kind }) => kind === 'sidecar').map(({ container }) => container.name))
  const unready = [...initContainerStatuses.filter((each) => sidecars.has(each.name)), ...containerStatuses]
    .filter((each) => !each.ready && !isAtRest(view.pod, each))
    .map((each) => each.name)
  if (unready.length === 0) return { type, holds: true }
  return { type, holds: false, reason: 'ContainersNotReady', message: `containers with unready status: [${unready.join(' ')}]` }
}

function ready(input: ConditionInput, containers: Verdict): Verdict {
  if (!containers.holds) return { ...containers, type: 'Ready' }
  const { pod } = input.view
  const messages: string[] = []
  for (const gate of specOf(pod).readinessGates ?? []) {
    const condition = pod.status?.conditions?.find((each) => each.type === gate.conditionType)
    if (condition === undefined) messages.push(`corresponding condition of pod readiness gate "${gate.conditionType}" does not exist.`)
    else if (condition.status !== 'True') messages.push(`the status of pod readiness gate "${gate.conditionType}" is not "True", but ${condition.status}`)
  }
  if (messages.length > 0) return { type: 'Ready', holds: false, reason: 'ReadinessGatesNotReady', message: messages.join(', ') }
  return { type: 'Ready', holds: true }
}

/** These are there only while they hold. */
const resizeTypes = ['PodResizePending', 'PodResizeInProgress']

function resizing({ view: { pendingResize, resizeInProgress }, plan }: ConditionInput): readonly Verdict[] {
  if (plan.end !== undefined) return []
  const { generation, error } = resizeInProgress ?? {}
  const inProgress = { type: 'PodResizeInProgress', holds: true, generation, reason: error === undefined ? undefined : 'Error', message: error }
  return [
    ...(pendingResize === undefined ? [] : [{ type: 'PodResizePending', holds: true, ...pendingResize }]),
    ...(resizeInProgress === undefined ? [] : [inProgress]),
  ]
}

function restartingAll({ plan, phase }: ConditionInput): Verdict {
  const type = 'AllContainersRestarting'
  if (plan.end !== undefined) return { type, holds: false, reason: phase === 'Succeeded' ? completed : 'PodFailed' }
  if (plan.restartsAll !== true) return { type, holds: false }
  return { type, holds: true, reason: 'RestartAllContainersStarted', message: 'container exited with restart policy rule' }
}

/** It stays when a new daemon no longer knows of the cause: as one of another writer. */
function disruption({ view, plan }: ConditionInput): readonly Verdict[] {
  const because = (message: string): readonly Verdict[] => [{ type: 'DisruptionTarget', holds: true, reason: 'TerminationByKubelet', message }]
  if (view.evicted?.isDisruption === true) return because(view.evicted.message)
  const isShutDown = view.shutdown !== undefined && (view.shutdown.isFinal || plan.end === undefined)
  return isShutDown ? because(terminatedByShutdown.message) : []
}

/** What it said of a shutdown goes when the Pod runs again. */
const isOutlived = ({ type, message }: PodCondition, plan: PodPlan): boolean =>
  type === 'DisruptionTarget' && message === terminatedByShutdown.message && plan.end === undefined

/** The Pod's conditions; transition times move only with the status. */
export function podConditions(input: ConditionInput): readonly PodCondition[] {
  const { view } = input
  const containers = containersReady(input)
  const verdicts: readonly Verdict[] = [
    ...resizing(input),
    { type: 'PodReadyToStartContainers', holds: readySandbox(view) !== undefined },
    initialized(input),
    ready(input, containers),
    containers,
    ...(mayRestartAll(view.pod) ? [restartingAll(input)] : []),
    { type: 'PodScheduled', holds: true },
    ...disruption(input),
  ]
  const old = view.pod.status?.conditions ?? []
  const own = verdicts.map((verdict): PodCondition => {
    const status = verdict.holds ? 'True' : 'False'
    const before = old.find((each) => each.type === verdict.type)
    const observedGeneration = verdict.generation ?? view.pod.metadata.generation
    return {
      type: verdict.type,
      ...(observedGeneration === undefined ? {} : { observedGeneration }),
      status,
      ...(verdict.reason === undefined ? {} : { reason: verdict.reason }),
      ...(verdict.message === undefined ? {} : { message: verdict.message }),
      lastProbeTime: before?.lastProbeTime,
      lastTransitionTime: before?.status === status ? before.lastTransitionTime : timestamp(view.nowMs),
    }
  })
  const others = old.filter(({ type }) => !resizeTypes.includes(type) && !own.some((mine) => mine.type === type))
  return [...own, ...others.filter((each) => !isOutlived(each, input.plan))]
}
