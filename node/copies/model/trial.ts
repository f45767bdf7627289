// When a copy or a backup is restored on trial, how much of it, and what is recorded afterwards. Pure.
import { isAhead } from '../../base/ahead.ts'
import { backOffMs } from '../../base/back-off.ts'
import { timestamp } from '../../base/clock.ts'
import type { TrialRestore } from '../../base/volume-status.ts'
import { isTrue, numberIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { timeMs } from '../../objects/times.ts'
import { unlessEmpty } from './stored.ts'

const dayMs = 86_400_000

/** The time from a trial that passed to the next one. */
export const trialEveryMs = 7 * dayMs
/** A failed trial is repeated after this time, which doubles up to a day. */
export const trialRetryMs = 600_000
/** A trial reads this much of a volume, or of a backup's images. If there is more, it reads a sample. */
export const trialBytes = 256 * 2 ** 20
/** Restic divides a repository into no more parts, so the samples of a very large one exceed `trialBytes`. */
const maxParts = 256
/** A longer reason is cut. */
const reasonChars = 500

/** How a trial ended. */
export type TrialOutcome = { readonly isSample: boolean } | { readonly reason: string; readonly isDamage?: boolean }

/** Reads a stored record; undefined before the first trial. */
export function trialIn(value: Json | undefined): TrialRestore | undefined {
  const passedAt = unlessEmpty(stringIn(value, 'passedAt'))
  const failedAt = unlessEmpty(stringIn(value, 'failure', 'at'))
  if (passedAt === undefined && failedAt === undefined) return undefined
  const reason = stringIn(value, 'failure', 'reason')
  const tries = numberIn(value, 'failure', 'tries') ?? 1
  const isDamage = isTrue(value, 'failure', 'isDamage')
  const starts = objectsIn(value, 'starts').map((one) => ({
    project: stringIn(one, 'project'),
    at: stringIn(one, 'at'),
    without: stringsIn(one, 'without'),
  }))
  const projects = stringsIn(value, 'projects')
  return {
    ...(starts.length === 0 ? {} : { starts }),
    ...(projects.length === 0 ? {} : { projects }),
    passes: numberIn(value, 'passes') ?? 0,
    passedAt,
    isSample: isTrue(value, 'isSample'),
    failure: failedAt === undefined ? undefined : { at: failedAt, reason, tries, isDamage },
    isRequested: isTrue(value, 'isRequested') || undefined,
  }
}

/** Whether the next trial is due. One that is dated in the future may be of any age. */
export function isTrialDue(trial: TrialRestore | undefined, nowMs: number): boolean {
  if (trial?.isRequested === true) return true
  const failure = trial?.failure
  const lastMs = timeMs(failure?.at ?? trial?.passedAt)
  if (lastMs === undefined || isAhead(lastMs, nowMs)) return true
  return nowMs - lastMs >= (failure === undefined ? trialEveryMs : backOffMs(failure.tries, trialRetryMs, dayMs))
}

/** The record after a trial. A failure keeps the time of the last one that passed. */
export function afterTrial(before: TrialRestore | undefined, outcome: TrialOutcome, nowMs: number): TrialRestore {
  const at = timestamp(nowMs)
  const passes = before?.passes ?? 0
  if ('isSample' in outcome) return { passes: passes + 1, passedAt: at, isSample: outcome.isSample }
  const tries = (before?.failure?.tries ?? 0) + 1
  const failure = { at, reason: outcome.reason.slice(0, reasonChars), tries, isDamage: outcome.isDamage }
  return { ...before, passes, failure, isRequested: undefined }
}

/** The failure to report: damage, or a repeated one. A single other failure may be a reboot or a lost connection. */
export function confirmedFailure(trial: TrialRestore | undefined): TrialRestore['failure'] {
  const failure = trial?.failure
  return failure !== undefined && (failure.isDamage === true || failure.tries > 1) ? failure : undefined
}

/** Which part of large data a trial reads. */
export interface Sample {
  /** The number of trials that have passed. So a failed trial is repeated with the same part. */
  readonly turn: number
  readonly maxBytes: number
}

/** Into how many samples so much data is divided. It is a power of two, so that it rarely changes as the data grows. */
export function sampleCount(totalBytes: number, { maxBytes }: Sample): number {
  const needed = Math.max(1, totalBytes / maxBytes)
  return Math.min(maxParts, 2 ** Math.ceil(Math.log2(needed)))
}
