// What the cluster knows of its backups on a schedule: the Secret that people set, and a record of how the last one
// ended, for `shoal status`.
import type { Write } from '../../../protocol/message/transaction.ts'
import { timestamp } from '../../base/clock.ts'
import type { BackupStatus } from '../../base/control.ts'
import { hasAttempt, type Schedule, type ScheduleRecord, scheduleIn, scheduleSecret } from '../schedule.ts'
import { trialIn } from '../../copies/api.ts'
import { numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { decodeObject } from '../../objects/encoding.ts'
import type { Lease } from '../../objects/generated/coordination-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { parseObject, putJson } from '../../peer/records.ts'
import type { StateReader } from '../../store/types.ts'

/** Where the record lies. */
export const scheduleRecordKey = '/shoal/backup'

/** Where the Secret lies. */
export const scheduleSecretKey = `/registry/core/secrets/${scheduleSecret.namespace}/${scheduleSecret.name}`

/** The Lease that reports on the schedule (model/report.ts). */
export function storedReportLease(store: Pick<StateReader, 'get'>): Lease | undefined {
  const stored = store.get(`/registry/coordination.k8s.io/leases/${scheduleSecret.namespace}/${scheduleSecret.name}`)
  return stored === undefined ? undefined : JSON.parse(new TextDecoder().decode(stored.value))
}

/** The fields of the Secret; undefined without a schedule. `state` shows Secrets as people wrote them. */
export function scheduleFields(state: Pick<StateReader, 'get'>): { readonly [name: string]: string } | undefined {
  const stored = state.get(scheduleSecretKey)
  if (stored === undefined || stored.terminating) return undefined
  return fieldsIn(decodeObject(stored.value, undefined, stored.revision))
}

/** The fields of a Secret as texts. */
export const fieldsIn = (secret: JsonObject): { readonly [name: string]: string } =>
  Object.fromEntries(
    Object.entries(objectIn(secret, 'data')).map(([name, value]) => [
      name,
      Buffer.from(String(value), 'base64').toString().trim(),
    ]),
  )

/** The schedule, with what opens the bucket. Throws SHOAL_BAD_SCHEDULE. */
export function readSchedule(
  state: Pick<StateReader, 'get'>,
): { readonly schedule: Schedule; readonly access: { readonly [name: string]: string } } | undefined {
  const access = scheduleFields(state)
  return access === undefined ? undefined : { schedule: scheduleIn(access), access }
}

/** The write that stores this record, or deletes the stored one. */
export const scheduleRecordWrite = (record: ScheduleRecord | undefined): Write =>
  record === undefined ? { kind: 'delete', key: scheduleRecordKey } : putJson(scheduleRecordKey, record)

/** How the last one ended. */
export function readScheduleRecord(store: Pick<StateReader, 'get'>): ScheduleRecord | undefined {
  const record = parseObject(store.get(scheduleRecordKey)?.value)
  if (record === undefined) return undefined
  const text = <Name extends string>(name: Name): { readonly [name in Name]?: string } =>
    typeof record[name] === 'string' ? ({ [name]: record[name] } as { readonly [name in Name]: string }) : {}
  const number = <Name extends string>(name: Name): { readonly [name in Name]?: number } =>
    typeof record[name] === 'number' ? ({ [name]: record[name] } as { readonly [name in Name]: number }) : {}
  const held = objectsIn(record, 'held').map((one) => ({
    name: stringIn(one, 'name'),
    data: stringsIn(one, 'data'),
    sinceMs: numberIn(one, 'sinceMs') ?? 0,
  }))
  const skipped = stringsIn(record, 'skipped')
  return {
    to: '',
    every: '',
    ...text('to'),
    ...text('every'),
    ...number('savedMs'),
    ...number('begunMs'),
    ...text('name'),
    ...number('sizeBytes'),
    ...number('volumes'),
    ...text('lacking'),
    ...text('uncovered'),
    ...(skipped.length === 0 ? {} : { skipped }),
    ...text('unthinned'),
    ...number('failedMs'),
    ...text('reason'),
    ...text('stalled'),
    ...number('stalledMs'),
    ...(held.length === 0 ? {} : { held }),
    ...(record['keepsDeleted'] === true ? { keepsDeleted: true } : {}),
    isReadable: typeof record['isReadable'] === 'boolean' ? record['isReadable'] : undefined,
    trial: trialIn(objectIn(record, 'trial')),
  }
}

/**
 * The same for people. A backup that lacks volumes or has stalled counts as failed, too, so that whoever watches for
 * failures hears of it.
 */
export function backupStatus(store: Pick<StateReader, 'get'>): BackupStatus | undefined {
  const record = readScheduleRecord(store)
  if (record === undefined || (!hasAttempt(record) && record.stalled === undefined)) return undefined
  const {
    to,
    every,
    savedMs,
    name,
    sizeBytes,
    volumes,
    lacking,
    unthinned,
    trial,
    isReadable,
    reason = record.stalled ?? lacking,
  } = record
  const failedMs = record.failedMs ?? record.stalledMs ?? (lacking === undefined ? undefined : savedMs)
  return {
    to,
    every,
    ...(savedMs === undefined ? {} : { saved: timestamp(savedMs), name: name ?? '', sizeBytes: sizeBytes ?? 0 }),
    ...(volumes === undefined ? {} : { volumes }),
    ...(record.uncovered === undefined ? {} : { uncovered: record.uncovered }),
    ...(record.skipped === undefined ? {} : { skipped: record.skipped }),
    ...(unthinned === undefined ? {} : { unthinned }),
    ...(trial === undefined ? {} : { trial }),
    ...(record.keepsDeleted === true ? { keepsDeleted: true } : {}),
    ...(isReadable === false ? { isWriteOnly: true } : {}),
    ...(failedMs === undefined ? {} : { failed: timestamp(failedMs), reason: reason ?? '' }),
  }
}
