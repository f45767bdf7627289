// "Back up now": a request in the agreed state, which stays until a backup that began after it has ended. So whichever
// peer runs the schedule answers it, also after another one has failed.
import { backupPolicyLevel } from '../../../protocol/base/levels.ts'
import { timestamp } from '../../base/clock.ts'
import { putJson } from '../../peer/records.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import { noPolicy, policyTooEarly } from '../errors.ts'
import type { HistoryParts } from '../state/history.ts'
import { restoreCommitMs } from '../state/limits.ts'
import { scheduleSecretKey } from '../state/scheduled.ts'

/** Where the request lies. */
export const backupRequestKey = '/shoal/backup-request'

/** Has the policy run at once. Throws SHOAL_NO_BACKUP_POLICY, SHOAL_BACKUP_POLICY_TOO_EARLY, SHOAL_NO_AGREEMENT. */
export async function requestBackup({ store, agreed, clock }: Omit<HistoryParts, 'cluster'>): Promise<void> {
  if (store.get(scheduleSecretKey) === undefined) throw noPolicy.make({})
  if (agreedLevel(store) < backupPolicyLevel) throw policyTooEarly.make({ what: 'a backup on request' })
  const write = putJson(backupRequestKey, { at: timestamp(clock.wallMs()) })
  await agreed.commit({ conditions: [], writes: [write] }, restoreCommitMs)
}
