// Decides how the Pods of a leaving node move: which get a successor, which may stop now, and what to wait for. Pure.
import type { DrainWait } from '../../base/control.ts'
import { keyOf } from '../../client/object-cache.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { awaitsSuccessor } from '../../objects/pods/shutdown.ts'
import { isPodActive, isPodAvailable, podCondition } from '../../objects/pods/lifecycle.ts'
import { placingMs, successorReadySeconds } from './limits.ts'
import type { DrainView, Workload } from './view.ts'

/** The next step of a drain. */
export interface DrainPlan {
  /** Pods for which a successor is to start. */
  readonly mark: readonly Pod[]
  readonly evict: readonly Pod[]
  readonly waits: readonly DrainWait[]
}

const nothing: DrainPlan = { mark: [], evict: [], waits: [] }

function waitFor({ name, pods, startingMs, failure }: Workload, unavailable: readonly Pod[]): DrainWait {
  const unplaced = unavailable.find(({ spec }) => spec?.nodeName === undefined)
  const cause = unplaced === undefined ? failure : podCondition(unplaced, 'PodScheduled')?.message
  const [starting] = unavailable
  if (starting !== undefined && unplaced === undefined)
    return { what: `Pod ${keyOf(starting)} to become Ready on ${starting.spec?.nodeName}`, limitMs: startingMs }
  const graceMs = Math.max(0, ...pods.map(({ metadata }) => metadata.deletionGracePeriodSeconds ?? 0)) * 1000
  const what = `a Pod of ${name} on another node`
  return { what: cause === undefined ? what : `${what}: ${cause}`, limitMs: placingMs + graceMs }
}

function planWorkload(workload: Workload, { name, nowMs }: DrainView): DrainPlan {
  const { replicas, startsFirst } = workload
  const active = workload.pods.filter(isPodActive)
  const here = active.filter(({ spec }) => spec?.nodeName === name)
  const elsewhere = active.filter(({ spec }) => spec?.nodeName !== name)
  const readySeconds = Math.max(workload.minReadySeconds, successorReadySeconds)
  const unavailable = elsewhere.filter((pod) => !isPodAvailable(pod, readySeconds, nowMs))
  const surplus = active.length - unavailable.length - replicas
  if (here.length === 0 && surplus >= 0) return nothing
  const waits = [waitFor(workload, unavailable)]
  if (!startsFirst) return { mark: [], evict: surplus >= 0 ? here.slice(0, 1) : [], waits: surplus >= 0 ? [] : waits }
  const evict = here.slice(0, Math.max(0, surplus))
  const mark = here.filter((pod) => !awaitsSuccessor(pod))
  return { mark, evict, waits: evict.length > 0 ? [] : waits }
}

function planAll(workloads: readonly Workload[], view: DrainView): DrainPlan | undefined {
  const plans = workloads.map((workload) => planWorkload(workload, view)).filter((plan) => plan !== nothing)
  if (plans.length === 0) return undefined
  return {
    mark: plans.flatMap(({ mark }) => mark),
    evict: plans.flatMap(({ evict }) => evict),
    waits: plans.flatMap(({ waits }) => waits),
  }
}

/** Pods that nothing replaces or that did not serve go last. One that outlasts its grace period is not waited for. */
function planRest({ pods, nowMs }: DrainView): DrainPlan {
  const ending = pods.filter(({ metadata }) => Date.parse(metadata.deletionTimestamp ?? '') > nowMs)
  return { mark: [], evict: pods.filter(isPodActive), waits: ending.map(endOf) }
}

/** The wait for a Pod that has been evicted. */
export const endOf = (pod: Pod): DrainWait => ({
  what: `Pod ${keyOf(pod)} to stop`,
  limitMs: placingMs + (pod.metadata.deletionGracePeriodSeconds ?? 0) * 1000,
})

/** What moves without downtime goes first: if that fails, nothing has been interrupted in vain. */
export function planDrain(view: DrainView): DrainPlan {
  const startingFirst = view.workloads.filter(({ startsFirst }) => startsFirst)
  return planAll(startingFirst, view) ?? planAll(view.workloads, view) ?? planRest(view)
}
