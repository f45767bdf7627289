// What a Job has achieved so far: which of its Pods count, how often, and how long the next try waits. Pure.
// A Pod carries a finalizer until it is counted, so that none is lost or counted twice: its uid is noted in the status first,
// then the finalizer goes, then the number grows. Source: Kubernetes concepts, Jobs (tracking with finalizers).
import { backOffMs } from '../../base/back-off.ts'
import { pastMs } from '../../base/ahead.ts'
import type { Job, JobCondition, JobStatus } from '../../objects/generated/batch-v1.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { indexOf, parseIndexes } from '../../objects/pods/indexes.ts'
import { isPodActive, isPodReady, isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { jobBackoffBaseMs, jobBackoffMostMs } from '../limits.ts'
import { givesUpIndex, hasStopped, isIgnored } from './policy.ts'

export const trackingFinalizer = 'batch.kubernetes.io/job-tracking'

export const isTracked = (pod: Pod): boolean => pod.metadata.finalizers?.includes(trackingFinalizer) === true

/** The counters of a Job as they are now. */
export interface Progress {
  readonly active: readonly Pod[]
  /** Being deleted, and perhaps still running. */
  readonly terminating: readonly Pod[]
  readonly ready: number
  /** Counted, noted and just ended Pods together. */
  readonly succeeded: number
  readonly failed: number
  readonly succeededIndexes: ReadonlySet<number>
  readonly failedIndexes: ReadonlySet<number>
  /** Uids that the status notes: of Pods whose finalizer goes next. */
  readonly noted: { readonly succeeded: readonly string[]; readonly failed: readonly string[] }
  /** Failed Pods that are not noted yet: each keeps the failures of its index until its successor has them. */
  readonly kept: ReadonlySet<Pod>
  /** Numbers for the status, without what is only noted. */
  readonly counted: { readonly succeeded: number; readonly failed: number }
}

export const isIndexed = (job: Job): boolean => job.spec?.completionMode === 'Indexed'

/** Whether only Pods that have really ended are replaced. */
const replacesOnlyFailed = (job: Job): boolean => job.spec?.podReplacementPolicy === 'Failed'

export const hasSucceeded = (pod: Pod): boolean => pod.status?.phase === 'Succeeded'

/**
 * A Pod that is being deleted counts as failed at once, unless the Job waits for its end. One that has lost its finalizer by then
 * is counted already, or the Job itself ended it: neither is a failure any more.
 */
export function hasFailed(job: Job, pod: Pod): boolean {
  if (pod.metadata.deletionTimestamp !== undefined && !isTracked(pod)) return false
  if (pod.status?.phase === 'Failed') return true
  if (pod.metadata.deletionTimestamp === undefined || hasSucceeded(pod)) return false
  return !replacesOnlyFailed(job) || hasStopped(pod)
}

/** Adds up what the status says and what the Pods show. */
export function progressOf(job: Job, pods: readonly Pod[]): Progress {
  const status = job.status ?? {}
  const active = pods.filter(isPodActive)
  const terminating = pods.filter((pod) => pod.metadata.deletionTimestamp !== undefined && !hasStopped(pod) && !isPodTerminal(pod))
  const tracked = new Map(pods.filter(isTracked).map((pod) => [pod.metadata.uid ?? '', pod]))
  const known = { succeeded: status.uncountedTerminatedPods?.succeeded ?? [], failed: status.uncountedTerminatedPods?.failed ?? [] }
  const isKnown = (pod: Pod): boolean => known.succeeded.includes(pod.metadata.uid ?? '') || known.failed.includes(pod.metadata.uid ?? '')
  const fresh = [...tracked.values()].filter((pod) => !isKnown(pod))
  const freshSucceeded = fresh.filter(hasSucceeded)
  const freshFailed = fresh.filter((pod) => hasFailed(job, pod) && !isIgnored(job, pod))
  const uids = (list: readonly Pod[]): readonly string[] => list.map((pod) => pod.metadata.uid ?? '')
  const stillTracked = (uid: string): boolean => tracked.has(uid)
  // Of the others the status has the index already, or they were noted as failed when they were deleted, and their index wants another.
  const succeededIndexes = indexesAfter(job, status.completedIndexes, freshSucceeded)
  const failedIndexes = failedIndexesAfter(job, pods, succeededIndexes)
  const isOpen = (index: number): boolean => !succeededIndexes.has(index) && !failedIndexes.has(index)
  const kept = new Set(withoutSuccessor(job, pods, isOpen).filter((pod) => !isKnown(pod)))
  const notedNow = freshFailed.filter((pod) => !kept.has(pod))
  const isDone = (known.succeeded.length - known.succeeded.filter(stillTracked).length)
  const isLost = (known.failed.length - known.failed.filter(stillTracked).length)
  return {
    active, terminating, ready: active.filter(isPodReady).length,
    succeeded: isIndexed(job) ? succeededIndexes.size : (status.succeeded ?? 0) + known.succeeded.length + freshSucceeded.length,
    failed: (status.failed ?? 0) + known.failed.length + freshFailed.length,
    succeededIndexes, failedIndexes, kept,
    noted: { succeeded: [...known.succeeded.filter(stillTracked), ...uids(freshSucceeded)], failed: [...known.failed.filter(stillTracked), ...uids(notedNow)] },
    counted: { succeeded: isIndexed(job) ? succeededIndexes.size : (status.succeeded ?? 0) + isDone, failed: (status.failed ?? 0) + isLost },
  }
}

function indexesAfter(job: Job, text: string | undefined, pods: readonly Pod[]): ReadonlySet<number> {
  if (!isIndexed(job)) return new Set()
  const count = job.spec?.completions ?? 0
  const known = parseIndexes(text ?? '', Number.MAX_SAFE_INTEGER)
  const indexes = new Set(typeof known === 'string' ? [] : [...known].filter((index) => index < count))
  for (const pod of pods) {
    const index = indexOf(pod)
    if (index !== undefined && index < count) indexes.add(index)
  }
  return indexes
}

/** Indexes that may not be tried again: too many failures, or a rule that says so. */
function failedIndexesAfter(job: Job, pods: readonly Pod[], succeeded: ReadonlySet<number>): ReadonlySet<number> {
  const limit = job.spec?.backoffLimitPerIndex
  const known = parseIndexes(job.status?.failedIndexes ?? '', Number.MAX_SAFE_INTEGER)
  // The API refuses a status with an index that the Job no longer has, or that has both failed and succeeded.
  const mayFail = (index: number): boolean => index < (job.spec?.completions ?? 0) && !succeeded.has(index)
  const indexes = new Set(typeof known === 'string' ? [] : [...known].filter(mayFail))
  // The Pods that the Job ends itself, once its outcome is clear, do not make their indexes fail.
  if (limit === undefined || !isIndexed(job) || decisionOf(job) !== undefined) return indexes
  for (const [index, list] of failuresByIndex(job, pods)) {
    if (mayFail(index) && (failuresIn(list) > limit || list.some((pod) => givesUpIndex(job, pod)))) indexes.add(index)
  }
  return indexes
}

/** Annotation of a Pod: how often its index had failed before. */
export const failureCountKey = 'batch.kubernetes.io/job-index-failure-count'

/** The same for failures that a rule ignores. */
export const ignoredCountKey = 'batch.kubernetes.io/job-index-ignored-failure-count'

const annotatedCount = (pod: Pod, key: string): number => Number(pod.metadata.annotations?.[key] ?? 0)

/** How many Pods its index had before this one. */
const attemptOf = (pod: Pod): number => annotatedCount(pod, failureCountKey) + annotatedCount(pod, ignoredCountKey)

/** Of each index that will be tried again, the failed Pod whose successor is not made yet. Without it, a deleted Pod would take its count along. */
function withoutSuccessor(job: Job, pods: readonly Pod[], isOpen: (index: number) => boolean): readonly Pod[] {
  const isGoingOn = decisionOf(job) === undefined && job.metadata.deletionTimestamp === undefined
  if (job.spec?.backoffLimitPerIndex === undefined || !isGoingOn) return []
  const { completions = 0 } = job.spec
  return [...Map.groupBy(pods, (pod) => indexOf(pod) ?? completions)].flatMap(([index, list]) => {
    if (index >= completions || !isOpen(index) || list.some(isPodActive)) return []
    const lastAttempt = Math.max(...list.map(attemptOf))
    return list.filter((pod) => attemptOf(pod) === lastAttempt && isTracked(pod) && hasFailed(job, pod))
  })
}

/** The Pods that failed and count, by their index. */
function failuresByIndex(job: Job, pods: readonly Pod[]): ReadonlyMap<number, readonly Pod[]> {
  const failures = Map.groupBy(pods.filter((pod) => hasFailed(job, pod) && !isIgnored(job, pod)), (pod) => indexOf(pod) ?? -1)
  failures.delete(-1)
  return failures
}

/** Failures of the index whose failed Pods these are: also those whose Pods somebody has deleted since. */
const failuresIn = (pods: readonly Pod[]): number =>
  Math.max(pods.length, ...pods.map((pod) => annotatedCount(pod, failureCountKey) + 1))

/** What a Job whose indexes fail on their own account knows of those that did. */
export interface IndexTrouble {
  readonly failures: number
  /** Failures that a rule ignores. They only make the wait longer. */
  readonly ignored: number
  /** Until it is tried again. */
  readonly waitMs: number
}

/** Of indexes that have failed, each for itself: one that always fails holds no other back. */
export function troubleByIndex(job: Job, pods: readonly Pod[], nowMs: number): ReadonlyMap<number, IndexTrouble> {
  const failed = Map.groupBy(pods.filter((pod) => hasFailed(job, pod)), (pod) => indexOf(pod) ?? -1)
  failed.delete(-1)
  return new Map([...failed].map(([index, list]) => {
    const ignoredPods = list.filter((pod) => isIgnored(job, pod))
    const countedPods = list.filter((pod) => !ignoredPods.includes(pod))
    const failures = Math.max(failuresIn(countedPods), ...ignoredPods.map((pod) => annotatedCount(pod, failureCountKey)))
    const ignored = Math.max(...list.map((pod) => annotatedCount(pod, ignoredCountKey) + Number(ignoredPods.includes(pod))))
    return [index, { failures, ignored, waitMs: waitAfter(list.map((pod) => endedMs(pod, nowMs)), failures + ignored, nowMs) }]
  }))
}

/** Pods in whose place no other may start yet. */
export const holders = (job: Job, { active, terminating }: Progress): readonly Pod[] => (replacesOnlyFailed(job) ? [...active, ...terminating] : active)

/** The indexes that want a Pod, lowest first, without those that have one or wait. */
export function pendingIndexes(job: Job, progress: Progress, count: number, trouble: ReadonlyMap<number, IndexTrouble>): readonly number[] {
  const busy = new Set([...holders(job, progress).map(indexOf), ...[...trouble].filter(([, { waitMs }]) => waitMs > 0).map(([index]) => index)])
  const pending: number[] = []
  for (let index = 0; index < (job.spec?.completions ?? 0) && pending.length < count; index++) {
    if (!busy.has(index) && !progress.succeededIndexes.has(index) && !progress.failedIndexes.has(index)) pending.push(index)
  }
  return pending
}

const endedMs = (pod: Pod, nowMs: number): number => pastMs(endStampMs(pod), nowMs)

function endStampMs(pod: Pod): number {
  const times = (pod.status?.containerStatuses ?? []).flatMap((status) => status.state?.terminated?.finishedAt ?? [])
  const last = Math.max(...times.map((time) => Date.parse(time)))
  if (Number.isFinite(last)) return last
  const { creationTimestamp = '', deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata
  // The time of a deletion is that of the end of its grace.
  return deletionTimestamp === undefined ? Date.parse(creationTimestamp) || 0 : Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000
}

/** How long the next Pod waits because of failures since the last success; it doubles with each of them, ignored ones too. */
export function backoffMs(job: Job, pods: readonly Pod[], nowMs: number): number {
  const lastSuccessMs = Math.max(0, ...pods.filter(hasSucceeded).map((pod) => endedMs(pod, nowMs)))
  const failures = pods.filter((pod) => hasFailed(job, pod)).map((pod) => endedMs(pod, nowMs)).filter((ms) => ms > lastSuccessMs)
  return failures.length === 0 ? 0 : waitAfter(failures, failures.length, nowMs)
}

function waitAfter(endsMs: readonly number[], failures: number, nowMs: number): number {
  const waitMs = backOffMs(failures, jobBackoffBaseMs, jobBackoffMostMs)
  return Math.max(0, Math.max(...endsMs) + waitMs - nowMs)
}

/** Restarts of containers on behalf of a Job whose Pods restart in place. */
export function restartsOf(job: Job, pods: readonly Pod[]): number {
  if (job.spec?.template.spec?.restartPolicy !== 'OnFailure') return 0
  const running = pods.filter((pod) => pod.status?.phase === 'Running' || pod.status?.phase === 'Pending')
  const restarts = (pod: Pod): number => [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])].reduce((sum, status) => sum + status.restartCount, 0)
  return running.reduce((sum, pod) => sum + restarts(pod), 0)
}

/** The condition by which the Job's outcome is decided, if it is. */
export function decisionOf(job: Job): JobCondition | undefined {
  return job.status?.conditions?.find(({ type, status }) => (type === 'FailureTarget' || type === 'SuccessCriteriaMet') && status === 'True')
}

/** Whether the status has everything that it will ever have. */
export function isFinished(status: JobStatus | undefined): boolean {
  return (status?.conditions ?? []).some((condition) => (condition.type === 'Complete' || condition.type === 'Failed') && condition.status === 'True')
}
