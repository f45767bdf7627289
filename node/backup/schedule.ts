// Backups on a schedule: what the cluster is told in a Secret, and when the next one is due. Pure.
import { durationsLevel } from '../../protocol/base/levels.ts'
import { isAhead } from '../base/ahead.ts'
import { timestamp } from '../base/clock.ts'
import { durationMs, inSingleUnit } from '../base/durations.ts'
import type { TrialRestore } from '../base/volume-status.ts'
import { isTimeZone } from '../objects/cron.ts'
import { badSchedule } from './errors.ts'
import { everyLeastMs, everyMostMs, keepDefault, keepMost, keepRemovedDefault, retryMs } from './limits.ts'
import type { HeldBackupView } from './model/policy.ts'
import { type Calendar, periods } from './retention.ts'
import { dayMs, fitsDays, nextTimeMs, type TimeOfDay } from './times.ts'

/** The Secret that has the schedule, with the keys of the bucket. People may write it themselves. */
export const scheduleSecret = { namespace: 'kube-system', name: 'shoal-backup' } as const

export interface Schedule {
  /** The folder or bucket. */
  readonly to: string
  /** As people wrote it: `6h`. */
  readonly every: string
  readonly everyMs: number
  /** Without one, the interval counts from the last backup. */
  readonly at: TimeOfDay | undefined
  readonly keep: number
  readonly calendar: Calendar
  /** For a `HeldBackup`. */
  readonly keepRemovedMs: number
  /** Without one Secrets stay encrypted as they are. */
  readonly passphrase: string | undefined
  /** With the data of volumes. */
  readonly withVolumes: boolean
}

/** A backup that retention has spared since `sinceMs`, because it is the last one with this data. */
export interface HeldBackup {
  readonly name: string
  readonly data: readonly string[]
  readonly sinceMs: number
}

/** The same for people. */
export const heldUntil = ({ name, data, sinceMs }: HeldBackup, { keepRemovedMs }: Schedule): HeldBackupView => ({
  name,
  data,
  until: timestamp(sinceMs + keepRemovedMs),
})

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
  /** One phrase for each claim whose data it did not try to save. */
  readonly skipped?: readonly string[] | undefined
  /** Why older ones were not removed after it. */
  readonly unthinned?: string | undefined
  /** Whether the credentials may read it. Shoal 0.1 did not record that. */
  readonly isReadable?: boolean | undefined
  /** The bucket has versioning, and no lifecycle rule for old versions was found. */
  readonly keepsDeleted?: true | undefined
  readonly trial?: TrialRestore | undefined
  /** The newest attempt, if it failed. */
  readonly failedMs?: number | undefined
  readonly reason?: string | undefined
  /** The step at which the running attempt makes no progress, and when that was noticed. */
  readonly stalled?: string | undefined
  readonly stalledMs?: number | undefined
  readonly held?: readonly HeldBackup[] | undefined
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
export function keepIn(text: string | undefined, flag = '--keep', least = 1): number {
  const count = Number(text ?? keepDefault)
  if (!Number.isInteger(count) || count < least || count > keepMost)
    throw badSchedule.make({ given: `${flag} ${text}`, expected: `a whole number from ${least} to ${keepMost}` })
  return count
}

type Fields = { readonly [name: string]: string | undefined }

const keepRemovedMostDays = 3650

function keepRemovedIn(text = keepRemovedDefault): number {
  const ms = durationMs(text)
  if (ms !== undefined && ms <= keepRemovedMostDays * dayMs) return ms
  const expected = `a duration from 0 to ${keepRemovedMostDays}d, such as 90d`
  throw badSchedule.make({ given: `--keep-removed ${text}`, expected })
}

function calendarIn(fields: Fields): Calendar {
  const zone = fields['time-zone'] ?? 'UTC'
  if (zone !== 'UTC' && !isTimeZone(zone))
    throw badSchedule.make({ given: `--time-zone ${zone}`, expected: 'an IANA time zone, such as Europe/Berlin' })
  const given = periods.filter((period) => fields[`keep-${period}`] !== undefined)
  const counts = new Map(given.map((period) => [period, keepIn(fields[`keep-${period}`], `--keep-${period}`, 0)]))
  return { counts, zone }
}

function timeOfDayIn({ at, every = '' }: Fields, zone: string): TimeOfDay | undefined {
  if (at === undefined) return undefined
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(at) ?? []
  if (hours === undefined) throw badSchedule.make({ given: `--at ${at}`, expected: 'a time of day, such as 03:30' })
  if (!fitsDays(everyIn(every)))
    throw badSchedule.make({
      given: `--every ${every} at ${at}`,
      expected: 'whole days, an interval that divides a day, or --no-at',
    })
  return { sinceMidnightMs: (Number(hours) * 60 + Number(minutes)) * 60_000, zone }
}

/** The field of the Secret that names the projects which a trial restore starts. */
export const trialStartField = 'trial-start'

/** The projects in that field. */
export const projectsIn = (text = ''): readonly string[] => [...new Set(text.match(/[^\s,]+/g))]

/** The schedule that a Secret has. Throws SHOAL_BAD_SCHEDULE. */
export function scheduleIn(fields: Fields): Schedule {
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
  const calendar = calendarIn(fields)
  return {
    to,
    every,
    everyMs: everyIn(every),
    at: timeOfDayIn(fields, calendar.zone),
    keep: keepIn(keep),
    calendar,
    keepRemovedMs: keepRemovedIn(fields['keep-removed']),
    passphrase,
    withVolumes,
  }
}

/**
 * When to save the next time; a place that fails is tried again sooner, and another place at once. So is one whose last
 * attempt lies in the future. A backup that lacks volumes is not repeated early: its likes would push out the whole
 * ones.
 */
export function dueMs({ to, everyMs, at }: Schedule, record: ScheduleRecord | undefined, nowMs: number): number {
  if (record === undefined || record.to !== to || !hasAttempt(record)) return 0
  const lastMs = record.failedMs ?? record.begunMs ?? record.savedMs ?? 0
  if (isAhead(lastMs, nowMs)) return 0
  if (record.failedMs !== undefined) return lastMs + Math.min(retryMs, everyMs)
  return at === undefined ? lastMs + everyMs : nextTimeMs(at, everyMs, lastMs)
}

/** Whether a backup has been made or has failed since the schedule was set. */
export const hasAttempt = (record: ScheduleRecord | undefined): boolean =>
  (record?.savedMs ?? record?.failedMs) !== undefined

/**
 * The record after the schedule is set, which makes a backup and a trial due. The same location keeps the results of
 * its trials: the new backup shares its data with the old ones, so a sample that failed must be read again. It also
 * keeps the dates of held backups.
 */
export function afterScheduling(to: string, before: ScheduleRecord | undefined): ScheduleRecord | undefined {
  if (before?.to !== to || (before.trial ?? before.held ?? before.keepsDeleted) === undefined) return undefined
  const trial = before.trial === undefined ? undefined : { ...before.trial, isRequested: true }
  // With the interval, a command that asks an older daemon would take this for the result of the first backup.
  return { to, every: '', trial, held: before.held, ...(before.keepsDeleted ? { keepsDeleted: true } : {}) }
}

/** The record while an attempt runs, which names the step that has stalled, if any. */
export const whileRunning = (
  of: Pick<ScheduleRecord, 'to' | 'every'>,
  before: ScheduleRecord | undefined,
  stall?: Pick<ScheduleRecord, 'stalled' | 'stalledMs'>,
): ScheduleRecord => ({
  ...(before?.to === of.to ? before : {}),
  ...of,
  stalled: stall?.stalled,
  stalledMs: stall?.stalledMs,
})

/** The record after an attempt that has failed: it still names the last backup that this place got. */
export const afterFailure = (
  of: Pick<ScheduleRecord, 'to' | 'every'>,
  before: ScheduleRecord | undefined,
  failedMs: number,
  reason: string,
): ScheduleRecord => ({ ...whileRunning(of, before), failedMs, reason })
