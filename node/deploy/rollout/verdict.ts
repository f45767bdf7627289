// Judges a service over the time of a rollout: whether it is done, still on its way, or will not make it. It gives up
// early on what waiting does not mend, and is patient with a service that crashes only because another one is not up
// yet. Pure.
import type { Condition } from '../compose/types.ts'
import type { Workload } from '../convert/types.ts'
import { type Health, isWell } from './health.ts'
import { defaultTimeoutMs, jobRunsMs, mostRestarts, stuckMs } from './limits.ts'

/** What is remembered of a service from one look to the next. */
export interface Verdict {
  readonly health: Health
  readonly isDone: boolean
  /** Why it will not make it. */
  readonly failure: string | undefined
  /** When it last got further. */
  readonly progressMs: number
  readonly mostReadyPods: number
  /** Since when its stage and its obstacle are what they are. */
  readonly sinceMs: number
  /** Restarts that are not held against it. */
  readonly excusedRestarts: number
}

/** One look at a service. */
export interface Look {
  readonly workload: Workload
  readonly health: Health
  /** Whether another service waits for its end. */
  readonly isAwaited: boolean
  /** Whether a service that it may need is still starting. */
  readonly areOthersStarting: boolean
  /** As the user asked; it also ends a Job that is still running. */
  readonly timeoutMs: number | undefined
  readonly nowMs: number
}

function failureOf(verdict: Omit<Verdict, 'failure'>, { workload, timeoutMs, nowMs }: Look): string | undefined {
  const { stage, isDown, restarts, obstacle } = verdict.health
  if (stage === 'failed') return 'has failed'
  if (isDown && restarts - verdict.excusedRestarts >= mostRestarts) return 'does not stay up'
  if (obstacle !== undefined && nowMs - verdict.sinceMs >= stuckMs) return `does not start: ${obstacle}`
  // Nobody knows how long a migration takes, and to end one half-way does harm.
  const isJobRunning = stage === 'ready'
  const limitMs =
    timeoutMs ?? (isJobRunning ? Number.POSITIVE_INFINITY : Math.max(defaultTimeoutMs, workload.startSeconds * 1000))
  if (nowMs - verdict.progressMs < limitMs) return undefined
  return `${isJobRunning ? 'has not ended' : 'is not ready'} after ${Math.round(limitMs / 1000)} s`
}

/** The verdict after one more look. */
export function judge(last: Verdict | undefined, look: Look): Verdict {
  const { workload, health, nowMs } = look
  const isSame = last !== undefined && last.health.stage === health.stage && last.health.obstacle === health.obstacle
  const sinceMs = isSame ? last.sinceMs : nowMs
  const isJobRunning = workload.object.kind === 'Job' && health.stage === 'ready'
  const isDone = isJobRunning ? !look.isAwaited && nowMs - sinceMs >= jobRunsMs : isWell(health)
  const hasProgressed = last === undefined || isDone || health.readyPods > last.mostReadyPods
  const verdict = {
    health,
    isDone,
    progressMs: hasProgressed ? nowMs : last.progressMs,
    mostReadyPods: Math.max(health.readyPods, last?.mostReadyPods ?? 0),
    sinceMs,
    excusedRestarts: isDone || look.areOthersStarting ? health.restarts : (last?.excusedRestarts ?? 0),
  }
  return { ...verdict, failure: isDone ? undefined : failureOf(verdict, look) }
}

/** Whether it is on its way, with nothing known against it. */
export const isStarting = ({ isDone, failure, health }: Verdict): boolean =>
  !isDone && failure === undefined && !health.isDown && health.obstacle === undefined

/** Whether a condition of `depends_on` holds. */
export function meets({ health }: Verdict, condition: Condition): boolean {
  if (condition === 'service_completed_successfully') return health.stage === 'completed'
  return isWell(health) || (condition === 'service_started' && health.stage === 'started')
}

/** A few words on how it stands; none for the moment in which all its Pods are ready and it is not yet done. */
export function wordsOf({ kind }: Workload['object'], { health, isDone, failure }: Verdict): string | undefined {
  const { stage, readyPods, wantedPods, obstacle, isDown, restarts } = health
  if (failure !== undefined) return failure
  if (kind === 'CronJob') return 'scheduled'
  if (stage === 'completed') return 'completed'
  if (kind === 'Job' && stage !== 'pending') return 'running'
  if (isDone && wantedPods === 0) return 'has no container to run'
  if (isDone) return wantedPods === 1 ? 'ready' : `ready, ${wantedPods} containers`
  if (obstacle !== undefined) return obstacle
  if (isDown || (restarts > 0 && readyPods < wantedPods)) return 'has ended, and is started again'
  if (readyPods === 0) return 'starting'
  return readyPods < wantedPods ? `${readyPods} of ${wantedPods} ready` : undefined
}
