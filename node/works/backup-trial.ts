// Restores the newest scheduled backup on trial when that is due, and adds the result to the schedule's record.
import { openPlace } from '../backup/places/place.ts'
import type { ScheduleRecord } from '../backup/schedule.ts'
import { backupPace } from '../backup/state/limits.ts'
import { Pace } from '../backup/state/pace.ts'
import { readScheduleRecord, scheduleFields, scheduleRecordKey, scheduleSecretKey } from '../backup/state/scheduled.ts'
import { restoreOnTrial, type TrySnapshot } from '../backup/state/trial.ts'
import { type Clock, withTimeout } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { afterTrial, isTrialDue, trialBytes, type TrialOutcome } from '../copies/api.ts'
import type { Peer } from '../peer/peer.ts'
import { putJson, unchanged } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { backupRecordCommitMs } from './limits.ts'

/** A trial that takes longer has failed: a share may hang. */
const timeoutHours = 6

/** What a trial needs of its peer. */
export interface TrialParts {
  /** Shows Secrets decrypted. */
  readonly state: StateReader
  readonly peer: Pick<Peer, 'keys' | 'agreed'>
  readonly clock: Clock
}

const trySnapshot: TrySnapshot = async (...asked) =>
  (await import('../backup/restic/place-snapshots.ts')).trySnapshot(...asked)

async function run(
  { state, peer, clock }: TrialParts,
  record: ScheduleRecord,
  signal: AbortSignal,
): Promise<TrialOutcome> {
  const fields = scheduleFields(state) ?? {}
  const { key, earlier } = peer.keys.dataKeys() ?? {}
  const pace = new Pace(clock, backupPace)
  return restoreOnTrial({
    place: await openPlace(record.to, fields),
    name: record.name ?? '',
    passphrase: fields['passphrase'],
    dataKeys: [key, earlier].filter((one) => one !== undefined),
    sample: { turn: record.trial?.passes ?? 0, maxBytes: trialBytes },
    signal,
    trySnapshot,
    rest: () => pace.rest(),
  })
}

/** Resolves with the outcome that it has recorded, if a trial was due. */
export async function tryNewestBackup(parts: TrialParts, signal: AbortSignal): Promise<TrialOutcome | undefined> {
  const { state, peer, clock } = parts
  const record = readScheduleRecord(state)
  // A location that takes no backup is reported already.
  if (record?.isReadable !== true || record.failedMs !== undefined) return undefined
  if (!isTrialDue(record.trial, clock.wallMs()) || scheduleFields(state)?.['to'] !== record.to) return undefined

  const sameSchedule = unchanged(state, scheduleSecretKey)
  const ended = new AbortController()
  const running = run(parts, record, AbortSignal.any([signal, ended.signal])).catch((error: unknown) => ({
    reason: messageOf(error),
  }))
  const late = { reason: `it did not finish within ${timeoutHours} hours` }
  const outcome = await withTimeout<TrialOutcome>(clock, timeoutHours * 3_600_000, running, late)
  ended.abort()

  // Further backups may have been made meanwhile.
  const latest = readScheduleRecord(state)
  if (signal.aborted || latest === undefined) return undefined
  const trial = afterTrial(latest.trial, outcome, clock.wallMs())
  const conditions = [sameSchedule, unchanged(state, scheduleRecordKey)]
  await peer.agreed.commit(
    { conditions, writes: [putJson(scheduleRecordKey, { ...latest, trial })] },
    backupRecordCommitMs,
  )
  return outcome
}
