// Makes backups on the cluster's schedule, on whichever peer runs the controllers. How each ended is noted in the agreed state. The new one
// is there before old ones go, so a place that is full or away keeps what it has.
import { clusterPrefix, backupName } from '../backup/places/names.ts'
import { keepNewest, openPlace } from '../backup/places/place.ts'
import { dueMs, type Schedule, type ScheduleRecord, scheduleSecret } from '../backup/schedule.ts'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import type { ControllerFactory } from '../controllers/controller.ts'
import type { Peer } from '../peer/peer.ts'
import { putJson } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { readSchedule, readScheduleRecord, scheduleRecordKey } from '../backup/state/scheduled.ts'
import { takeBackup } from '../backup/state/taking.ts'
import { backupLookMs, backupRecordCommitMs } from './limits.ts'
import { revealing } from '../peer/keys/secrets-at-rest.ts'

const onlyKey = 'backup'

export interface ScheduledParts {
  readonly store: StateReader
  readonly peer: Pick<Peer, 'identity' | 'keys' | 'peers' | 'agreed'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Makes the controller, which has one key: the cluster's schedule. */
export function scheduledBackup(parts: ScheduledParts): ControllerFactory {
  const { store, peer, clock, logger } = parts
  const state = revealing(store, () => peer.keys.dataKey(), () => peer.keys.dataKeys()?.earlier)
  const note = async (record: ScheduleRecord | undefined): Promise<void> => {
    const write = record === undefined ? { kind: 'delete' as const, key: scheduleRecordKey } : putJson(scheduleRecordKey, record)
    await peer.agreed.commit({ conditions: [], writes: [write] }, backupRecordCommitMs)
  }
  return ({ events }) => ({
    name: 'scheduled-backup',
    watch: (sink) => {
      sink.add(onlyKey)
      return () => undefined
    },
    reconcile: async () => {
      const record = readScheduleRecord(store)
      let of: { readonly to: string; readonly every: string } = { to: '', every: '' }
      try {
        const found = readSchedule(state)
        if (found === undefined) {
          if (record !== undefined) await note(undefined)
          return { againAfterMs: backupLookMs }
        }
        of = { to: found.schedule.to, every: found.schedule.every }
        if (clock.wallMs() < dueMs(found.schedule, record)) return { againAfterMs: backupLookMs }
        await note({ ...of, ...await save(parts, found.schedule, found.access) })
      } catch (error) {
        const reason = messageOf(error)
        // What is wrong with the Secret is said once.
        if (record?.reason === reason && record.to === of.to && of.to === '') return { againAfterMs: backupLookMs }
        logger.warn('the backup on schedule failed', { to: of.to, error })
        events('scheduled-backup').event({ apiVersion: 'v1', kind: 'Secret', ...scheduleSecret }, 'Warning', 'BackupFailed', reason)
        const { savedMs, name, sizeBytes } = record?.to === of.to ? record : {}
        await note({ ...of, ...(savedMs === undefined ? {} : { savedMs }), ...(name === undefined ? {} : { name }), ...(sizeBytes === undefined ? {} : { sizeBytes }), failedMs: clock.wallMs(), reason })
      }
      return { againAfterMs: backupLookMs }
    },
  })
}

async function save(parts: ScheduledParts, { to, keep, passphrase }: Schedule, access: { readonly [name: string]: string }): Promise<Pick<ScheduleRecord, 'savedMs' | 'name' | 'sizeBytes'>> {
  const { cluster } = parts.peer.identity.file
  const place = await openPlace(to, access)
  const savedMs = parts.clock.wallMs()
  const name = backupName(cluster, savedMs)
  const { content } = await takeBackup(parts, passphrase === undefined ? undefined : { passphrase, withKeys: false })
  const sizeBytes = await place.save(name, content)
  const gone = await keepNewest(place, clusterPrefix(cluster), keep)
  parts.logger.info('a backup was made', { to, name, sizeBytes, removed: gone.length })
  return { savedMs, name, sizeBytes }
}
