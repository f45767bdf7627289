// Reads and changes the stored backup policy, for the control socket.
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { revealing } from '../../peer/keys/secrets-at-rest.ts'
import type { Peer } from '../../peer/peer.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { badSchedule } from '../errors.ts'
import { checkPassphrase } from '../file/sealing.ts'
import type { PolicyView, StoredBackup } from '../model/policy.ts'
import { changedPolicy, checkPolicyLevel, type PolicyFields, shownFields } from '../policy.ts'
import { afterScheduling, checkEveryLevel, dueMs, heldUntil, scheduleIn, scheduleSecret } from '../schedule.ts'
import { checkSelectionLevel } from '../state/contents.ts'
import { restoreCommitMs } from '../state/limits.ts'
import { saveSecret } from '../state/place-secrets.ts'
import { checkVolumesLevel } from '../state/saving.ts'
import { backupStatus, fieldsIn, readScheduleRecord, scheduleFields, scheduleRecordWrite } from '../state/scheduled.ts'
import { selectionIn } from '../volumes/selection.ts'
import { listBackups } from './listing.ts'
import { backupRequestKey } from './requests.ts'

/** What is needed of the peer. */
export interface PolicyParts {
  readonly store: StateReader
  readonly client: Client
  readonly peer: {
    readonly keys: Pick<Peer['keys'], 'dataKey' | 'dataKeys'>
    readonly agreed: Pick<Peer['agreed'], 'commit' | 'quorum'>
  }
  readonly clock: Clock
}

function timesOf(fields: PolicyFields, { store, clock }: PolicyParts): Pick<PolicyView, 'nextAt' | 'held'> {
  const record = readScheduleRecord(store)
  try {
    const schedule = scheduleIn(fields)
    const nextMs = dueMs(schedule, record, clock.wallMs())
    const held = (record?.held ?? []).map((one) => heldUntil(one, schedule))
    return { nextAt: nextMs > clock.wallMs() ? timestamp(nextMs) : undefined, held }
  } catch (error) {
    // The status says what is wrong with a Secret that people wrote.
    if (badSchedule.is(error)) return { held: [] }
    throw error
  }
}

function storedFields({ store, peer }: PolicyParts): PolicyFields | undefined {
  const state = revealing(
    store,
    () => peer.keys.dataKey(),
    () => peer.keys.dataKeys()?.earlier,
  )
  return scheduleFields(state)
}

/** The backups in the policy's location; none without a policy. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function storedBackups(parts: PolicyParts): Promise<readonly StoredBackup[]> {
  const fields = storedFields(parts)
  return fields === undefined ? [] : listBackups(fields)
}

/** The policy in this peer's copy of the state, so it needs no quorum. Undefined if there is none. */
export function viewPolicy(parts: PolicyParts): PolicyView | undefined {
  const { store, peer } = parts
  const fields = storedFields(parts)
  if (fields === undefined) return undefined
  return {
    fields: shownFields(fields),
    isSealed: fields['passphrase'] !== undefined,
    isRequested: store.get(backupRequestKey) !== undefined,
    stalled: peer.agreed.quorum() ? readScheduleRecord(store)?.stalled : 'the cluster has no quorum',
    status: backupStatus(store),
    ...timesOf(fields, parts),
  }
}

function checkPolicy(fields: PolicyFields, store: StateReader): void {
  const { every, withVolumes, passphrase } = scheduleIn(fields)
  checkEveryLevel(every, agreedLevel(store))
  checkPolicyLevel(fields, agreedLevel(store))
  if (passphrase !== undefined) checkPassphrase(passphrase)
  if (withVolumes) checkVolumesLevel(store)
  checkSelectionLevel(store, selectionIn(fields))
}

/**
 * Sets these fields, keeps the others, and makes a backup due. Of two changes at once, one fails with a conflict.
 * Throws SHOAL_BAD_SCHEDULE and SHOAL_BACKUP_POLICY_TOO_EARLY.
 */
export async function changePolicy({ store, client, peer }: PolicyParts, change: PolicyFields): Promise<void> {
  const resource = client.resource(secrets)
  const { name, namespace } = scheduleSecret
  const secret = await resource.get(name, namespace).catch(ifNotFound(undefined))
  const fields = changedPolicy(fieldsIn({ data: secret?.data ?? {} }), change)
  checkPolicy(fields, store)
  if (secret === undefined) await saveSecret(client, name, fields)
  else await resource.update({ ...secret, data: {}, stringData: fields })
  const record = afterScheduling(fields['to'] ?? '', readScheduleRecord(store))
  await peer.agreed.commit({ conditions: [], writes: [scheduleRecordWrite(record)] }, restoreCommitMs)
}
