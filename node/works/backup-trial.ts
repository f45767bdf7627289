// Restores the newest scheduled backup on trial when that is due, and adds the result to the schedule's record.
import { openPlace } from '../backup/places/place.ts'
import type { StartingParts } from '../backup/projects/starting.ts'
import { projectsIn, type ScheduleRecord, trialStartField } from '../backup/schedule.ts'
import { backupPace } from '../backup/state/limits.ts'
import { Pace } from '../backup/state/pace.ts'
import { readScheduleRecord, scheduleFields, scheduleRecordKey, scheduleSecretKey } from '../backup/state/scheduled.ts'
import { restoreOnTrial, type TrySnapshot } from '../backup/state/trial.ts'
import { withTimeout } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { TrialStart } from '../base/volume-status.ts'
import { afterTrial, isTrialDue, trialBytes, type TrialOutcome } from '../copies/api.ts'
import type { Peer } from '../peer/peer.ts'
import { putJson, unchanged } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { backupRecordCommitMs } from './limits.ts'

/** A trial that takes longer has failed: a share may hang. */
const timeoutHours = 6

/** What a trial needs of its peer. */
export interface TrialParts extends Omit<StartingParts, 'name' | 'listSnapshots'> {
  /** Shows Secrets decrypted. */
  readonly state: StateReader
  readonly peer: Pick<Peer, 'identity' | 'keys' | 'agreed'>
}

const trySnapshot: TrySnapshot = async (...asked) =>
  (await import('../backup/restic/place-snapshots.ts')).trySnapshot(...asked)

async function run(
  { state, peer, clock }: TrialParts,
  record: ScheduleRecord,
  projects: Set<string>,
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
    projects,
    rest: () => pace.rest(),
  })
}

async function startProject(parts: TrialParts, namespace: string, signal: AbortSignal): Promise<TrialStart> {
  const { readProject } = await import('../backup/projects/saved.ts')
  const { startOnTrial } = await import('../backup/projects/starting.ts')
  const { listSnapshots } = await import('../backup/restic/place-snapshots.ts')
  const { passphrase, ...source } = scheduleFields(parts.state) ?? {}
  const { to = '', name = '' } = readScheduleRecord(parts.state) ?? {}
  const node = { ...parts, name: parts.peer.identity.file.name, listSnapshots }
  const content = await (await openPlace(to, source)).open(name)
  const project = await readProject(node, content, { namespace, passphrase, source }).finally(() => content.destroy())
  return startOnTrial(node, project, signal)
}

/** Starts each of the projects, and notes those that became ready. Answers why the others did not. */
async function startProjects(
  parts: TrialParts,
  starts: Map<string, TrialStart | undefined>,
  signal: AbortSignal,
): Promise<TrialOutcome | undefined> {
  const reasons: string[] = []
  for (const project of starts.keys()) {
    signal.throwIfAborted()
    try {
      starts.set(project, await startProject(parts, project, signal))
    } catch (error) {
      reasons.push(messageOf(error))
    }
  }
  return reasons.length === 0 ? undefined : { reason: reasons.join('; ') }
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
  const stopping = AbortSignal.any([signal, ended.signal])
  const projects = projectsIn(scheduleFields(state)?.[trialStartField])
  const started = new Map(projects.map((name) => [name, record.trial?.starts?.find(({ project }) => project === name)]))
  const restored = new Set<string>()
  const running = run(parts, record, restored, stopping)
    .then(async (read) => ('reason' in read ? read : ((await startProjects(parts, started, stopping)) ?? read)))
    .catch((error: unknown) => ({
      reason: messageOf(error),
    }))
  const late = { reason: `it did not finish within ${timeoutHours} hours` }
  const outcome = await withTimeout<TrialOutcome>(clock, timeoutHours * 3_600_000, running, late)
  ended.abort()

  // Further backups may have been made meanwhile.
  const latest = readScheduleRecord(state)
  if (signal.aborted || latest === undefined) return undefined
  const starts = [...started.values()].filter((start) => start !== undefined)
  const passed = 'reason' in outcome ? latest.trial?.projects : [...restored]
  const trial = { ...afterTrial(latest.trial, outcome, clock.wallMs()), starts, projects: passed }
  const conditions = [sameSchedule, unchanged(state, scheduleRecordKey)]
  await peer.agreed.commit(
    { conditions, writes: [putJson(scheduleRecordKey, { ...latest, trial })] },
    backupRecordCommitMs,
  )
  return outcome
}
