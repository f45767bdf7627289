// Backups on a schedule: what the cluster is told in a Secret, and when the next one is due. Pure.
import { durationsLevel } from '../../protocol/base/levels.ts'
import { isAhead } from '../base/ahead.ts'
import { durationMs, inSingleUnit } from '../base/durations.ts'
import type { TrialRestore } from '../base/volume-status.ts'
import { badSchedule } from './errors.ts'
import { everyLeastMs, everyMostMs, keepDefault, keepMost, retryMs } from './limits.ts'

/** The Secret that has the schedule, with the keys of the bucket. People may write it themselves. */
export const scheduleSecret = { namespace: 'kube-system', name: 'shoal-backup' } as const

export interface Schedule {
  /** The folder or bucket. */
  readonly to: string
  /** As people wrote it: `6h`. */
  readonly every: string
  readonly everyMs: number
  readonly keep: number
  /** Without one Secrets stay encrypted as they are. */
  readonly passphrase: string | undefined
  /** With the data of volumes. */
  readonly withVolumes: boolean
}

/** How the last backup ended; kept in the agreed state. */
export interface ScheduleRecord {
  readonly to: string
  readonly every: string
  /** The newest that was made; `begunMs` is before it waited for its volumes. */
  readonly savedMs?: number | undefined
  readonly begunMs?: number | undefined
  readonly name?: string | undefined
  readonly sizeBytes?: number | undefined
  /** How many volumes it has, if it was to have any, and which it lacks. */
  readonly volumes?: number | undefined
  readonly lacking?: string | undefined
  /** Names the host folders that the schedule neither includes nor excludes. */
  readonly uncovered?: string | undefined
  /** Why older ones were not removed after it. */
  readonly unthinned?: string | undefined
  /** Whether the credentials may read it. Shoal 0.1 did not record that. */
  readonly isReadable?: boolean | undefined
  readonly trial?: TrialRestore | undefined
  /** The newest attempt, if it failed. */
  readonly failedMs?: number | undefined
  readonly reason?: string | undefined
}

/** Milliseconds of `30m`, `1h30m` or `1w`. Throws SHOAL_BAD_SCHEDULE. */
export function everyIn(text: string): number {
  const ms = Math.round(durationMs(text) ?? 0)
  if (!(ms >= everyLeastMs && ms <= everyMostMs))
    throw badSchedule.make({ given: `--every ${text}`, expected: 'a duration from 5m to 30d, such as 6h' })
  return ms
}

/** The only intervals that builds below `durationsLevel` read. */
const olderSpelling = /^\d{1,4}[mhd]$/

/** The interval as every build reads it, if it has such a spelling: `7d` for `1w`. Throws SHOAL_BAD_SCHEDULE. */
export function compatibleEvery(text: string): string {
  return [text, inSingleUnit(everyIn(text))].find((spelling) => olderSpelling.test(spelling)) ?? text
}

/** Throws SHOAL_BAD_SCHEDULE if a peer at this feature level might not read the interval, and so make no backups. */
export function checkEveryLevel(text: string, featureLevel: number): void {
  if (featureLevel >= durationsLevel || olderSpelling.test(text)) return
  throw badSchedule.make({
    given: `--every ${text}`,
    expected: 'whole days, hours or minutes (at most 9999m) until all nodes are upgraded',
  })
}

/** How many are kept. Throws SHOAL_BAD_SCHEDULE. */
export function keepIn(text: string | undefined): number {
  const count = Number(text ?? keepDefault)
  if (!Number.isInteger(count) || count < 1 || count > keepMost)
    throw badSchedule.make({ given: `--keep ${text}`, expected: `a whole number from 1 to ${keepMost}` })
  return count
}

/** The field of the Secret that names the projects which a trial restore starts. */
export const trialStartField = 'trial-start'

/** The projects in that field. */
export const projectsIn = (text = ''): readonly string[] => [...new Set(text.match(/[^\s,]+/g))]

/** The schedule that a Secret has. Throws SHOAL_BAD_SCHEDULE. */
export function scheduleIn(fields: { readonly [name: string]: string | undefined }): Schedule {
  const { to = '', every = '', keep, passphrase, volumes = 'false' } = fields
  if (to === '')
    throw badSchedule.make({
      given: `the Secret ${scheduleSecret.namespace}/${scheduleSecret.name}`,
      expected: 'a field `to` with a folder or bucket',
    })
  if (volumes !== 'true' && volumes !== 'false')
    throw badSchedule.make({ given: `volumes: ${volumes}`, expected: 'true or false' })
  const withVolumes = volumes === 'true'
  if (withVolumes && passphrase === undefined)
    throw badSchedule.make({
      given: 'volumes: true',
      expected: "a field `passphrase` as well, to encrypt the volumes' keys",
    })
  return { to, every, everyMs: everyIn(every), keep: keepIn(keep), passphrase, withVolumes }
}

/**
 * When to save the next time; a place that fails is tried again sooner, and another place at once. So is one whose last
 * attempt lies in the future. A backup that lacks volumes is not repeated early: its likes would push out the whole
 * ones.
 */
export function dueMs({ to, everyMs }: Schedule, record: ScheduleRecord | undefined, nowMs: number): number {
  if (record === undefined || record.to !== to || !hasAttempt(record)) return 0
  const lastMs = record.failedMs ?? record.begunMs ?? record.savedMs ?? 0
  if (isAhead(lastMs, nowMs)) return 0
  return lastMs + (record.failedMs === undefined ? everyMs : Math.min(retryMs, everyMs))
}

/** Whether a backup has been made or has failed since the schedule was set. */
export const hasAttempt = (record: ScheduleRecord | undefined): boolean =>
  (record?.savedMs ?? record?.failedMs) !== undefined

/**
 * The record after the schedule is set, which makes a backup and a trial due. The same location keeps the results of
 * its trials: the new backup shares its data with the old ones, so a sample that failed must be read again.
 */
export function afterScheduling(to: string, before: ScheduleRecord | undefined): ScheduleRecord | undefined {
  if (before?.to !== to || before.trial === undefined) return undefined
  // With the interval, a command that asks an older daemon would take this for the result of the first backup.
  return { to, every: '', trial: { ...before.trial, isRequested: true } }
}

/** The record after an attempt that has failed: it still names the last backup that this place got. */
export const afterFailure = (
  of: Pick<ScheduleRecord, 'to' | 'every'>,
  before: ScheduleRecord | undefined,
  failedMs: number,
  reason: string,
): ScheduleRecord => ({ ...(before?.to === of.to ? before : {}), ...of, failedMs, reason })
