// Keeps the Lease that reports on scheduled backups equal to their record, which the API does not serve.
import { servingLevel } from '../../../protocol/base/levels.ts'
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { leases } from '../../client/resource-types.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { reportLabel, reportLease, reportMetadata, reportOf } from '../model/report.ts'
import { openRollbacks } from './history.ts'
import { readScheduleRecord, scheduleFields, storedReportLease } from './scheduled.ts'

/** Writes the Lease if it differs, and deletes it with the schedule. `state` shows Secrets decrypted. */
export async function publishReport(state: StateReader, client: Client, clock: Clock): Promise<void> {
  // An older daemon that takes over the schedule would let the report go stale.
  if (agreedLevel(state) < servingLevel) return
  const { namespace, name } = reportLease
  const resource = client.resource(leases)
  const lease = storedReportLease(state)
  const fields = scheduleFields(state)
  if (fields === undefined) {
    await resource.delete(name, namespace).catch(ifNotFound(undefined))
    return
  }
  const { savedMs, reason, stalled, lacking, uncovered, trial } = readScheduleRecord(state) ?? {}
  const times =
    savedMs === undefined
      ? { awaitedSince: reportOf(lease)?.awaitedSince ?? timestamp(clock.wallMs()) }
      : { savedAt: timestamp(savedMs) }
  const rollbacks = openRollbacks(state, clock.wallMs())
  const metadata = reportMetadata({
    every: fields['every'] ?? '',
    ...times,
    failure: reason,
    stalled,
    lacking,
    uncovered,
    trial,
    rollbacks: rollbacks.length === 0 ? undefined : rollbacks,
  })
  if (lease === undefined) await resource.create({ metadata })
  else if (lease.metadata.annotations?.[reportLabel] !== metadata.annotations?.[reportLabel])
    await resource.patch(name, namespace, { metadata })
}
