// The state of scheduled backups as an API object, for `shoal why`, notifications and metrics. It is a Lease because no
// release restores or undoes those, and so it never describes another cluster or an earlier time. Pure.
import { durationMs } from '../../base/durations.ts'
import type { TrialRestore } from '../../base/volume-status.ts'
import { readNote, trialIn, unlessEmpty, writeNote } from '../../copies/api.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import type { Json } from '../../objects/json.ts'
import { timeMs } from '../../objects/times.ts'

/** The Lease has the name of the schedule's Secret. */
export const reportLease = { namespace: 'kube-system', name: 'shoal-backup' } as const

/** Where a trial restore starts a project. */
export const trialNamespace = 'shoal-trial'
/** The ResourceQuota that allows a project no Pods while its data is switched. */
export const holdName = 'shoal-restore-in-progress'

/** The label of the Lease, and the annotation that has the report. */
export const reportLabel = 'shoal.dev/backup-status'

/** A scheduled backup waits so long for the copies of its volumes, unless the next one is due before. */
export const scheduledTimeoutMs = 6 * 3_600_000
/** Leaves time for a reboot before a backup is overdue. */
const overdueGraceMs = 600_000

/** The last backup from before the whole cluster was set back, and when that was noticed. */
export interface BackupRollback {
  readonly backup: string
  readonly noticedAt: string
}

/** What the Lease says. */
export interface BackupReport {
  readonly every: string
  /** When the newest backup was made. */
  readonly savedAt?: string | undefined
  /** Since when the schedule has been waiting for its first backup. */
  readonly awaitedSince?: string | undefined
  /** Why the last attempt made no backup. */
  readonly failure?: string | undefined
  /** The step at which the running backup makes no progress. */
  readonly stalled?: string | undefined
  /** Which volumes and images the newest backup lacks, and why. */
  readonly lacking?: string | undefined
  /** Names the host folders that the schedule neither includes nor excludes. */
  readonly uncovered?: string | undefined
  readonly trial?: TrialRestore | undefined
  readonly rollbacks?: readonly BackupRollback[] | undefined
}

/** The metadata of the Lease with this report. */
export const reportMetadata = (report: BackupReport): ObjectMeta => ({
  ...reportLease,
  labels: { [reportLabel]: 'true' },
  annotations: { [reportLabel]: writeNote(report) },
})

/** The rollbacks that a field of this JSON lists. */
export const rollbacksIn = (value: Json | undefined, field: string): readonly BackupRollback[] =>
  objectsIn(value, field).map((one) => ({ backup: stringIn(one, 'backup'), noticedAt: stringIn(one, 'noticedAt') }))

/** The report of a Lease, if it has one. */
export function reportOf(lease: { readonly metadata: ObjectMeta } | undefined): BackupReport | undefined {
  const note = readNote(lease?.metadata.annotations?.[reportLabel])
  if (note === undefined) return undefined
  const text = (field: string): string | undefined => unlessEmpty(stringIn(note, field))
  const rollbacks = rollbacksIn(note, 'rollbacks')
  return {
    every: text('every') ?? '',
    savedAt: text('savedAt'),
    awaitedSince: text('awaitedSince'),
    failure: text('failure'),
    stalled: text('stalled'),
    lacking: text('lacking'),
    uncovered: text('uncovered'),
    trial: trialIn(note['trial']),
    ...(rollbacks.length === 0 ? {} : { rollbacks }),
  }
}

/** Whether the next backup should have been finished by now. */
export function isOverdue({ every, savedAt, awaitedSince }: BackupReport, nowMs: number): boolean {
  const everyMs = durationMs(every)
  const sinceMs = timeMs(savedAt ?? awaitedSince)
  if (everyMs === undefined || sinceMs === undefined) return false
  const dueMs = savedAt === undefined ? sinceMs : sinceMs + everyMs
  return nowMs > dueMs + Math.min(everyMs, scheduledTimeoutMs) + overdueGraceMs
}
