// Trusting a guest, and the reverse, while the machine runs: its record in the agreed table gets another role, and the
// data key comes or goes with it in the same transaction. The machine sees that in the table, makes its disk fit for it
// and starts again. What a machine had before it became a guest it may have kept: only a rotation of the keys ends
// that.
import { guestLevel } from '../../../protocol/base/levels.ts'
import { isFollower, isUntrustedGuest, type StoredRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Condition } from '../../../protocol/message/transaction.ts'
import { isApiName } from '../../identity/certificates.ts'
import { guestsNotYet, lastTrustedPeer, noAgreement, peerUnknown, trustFixed } from '../errors.ts'
import { defaultHolders } from '../holders/limits.ts'
import { placeOfTrusted, roleWrites } from '../holders/places.ts'
import type { ClusterKeys } from '../keys/cluster-keys.ts'
import { dataKeyKeyOf, peerKeyOf, readPeers, unchanged } from '../records.ts'
import { manageTimeoutMs } from './invitations.ts'
import { giveVoteUp, noteLeaving, type RemovalDeps } from './removal.ts'

export interface TrustDeps extends RemovalDeps {
  readonly keys: Pick<ClusterKeys, 'dataKeyFor'>
  /** So many machines hold the state. */
  readonly holders?: number | undefined
}

/**
 * Makes the machine of this name trusted, or a guest; does nothing if it is that. It holds the state if there is a
 * place, and follows otherwise. Throws SHOAL_PEER_UNKNOWN, SHOAL_TRUST_FIXED, SHOAL_LAST_TRUSTED_PEER,
 * SHOAL_VOTE_NEEDED, SHOAL_GUESTS_NOT_YET, SHOAL_NO_AGREEMENT.
 */
export async function changeTrust(deps: TrustDeps, name: string, trusted: boolean): Promise<void> {
  const record = readPeers(deps.store).find((peer) => peer.name === name)
  if (record === undefined) throw peerUnknown.make({ name })
  if (record.role === 'witness') throw trustFixed.make({ name, why: 'it is a witness' })
  if (trusted && isFollower(record)) return
  if (trusted)
    return change(
      deps,
      record,
      record.role === 'peer' ? 'peer' : placeOfTrusted(deps.store, deps.holders ?? defaultHolders).role,
    )
  if (isApiName(name))
    throw trustFixed.make({ name, why: "its name is one of the API's host names, which a guest cannot use" })
  otherFullPeer(deps, name)
  if (isUntrustedGuest(record)) return
  await giveVoteUp(deps, name)
  try {
    await change(deps, record, 'guest')
  } catch (error) {
    // As a full peer it may go on to vote. But if nobody knows whether it is one, to write its record would undo half
    // of the change.
    if (!noAgreement.is(error) || error.details.reason !== 'maybe') await noteLeaving(deps, record.peer, false)
    throw error
  }
}

/** Somebody else who holds the state. Throws SHOAL_LAST_TRUSTED_PEER. */
function otherFullPeer({ store }: TrustDeps, name: string): PeerRecord {
  const other = readPeers(store).find((peer) => peer.role === 'peer' && peer.name !== name)
  if (other === undefined) throw lastTrustedPeer.make({ name })
  return other
}

async function change(deps: TrustDeps, about: PeerRecord, role: StoredRole): Promise<void> {
  const { store, keys, commit } = deps
  const { peer, name } = about
  const key = peerKeyOf(peer)
  const writes = roleWrites(store, keys, peer, role)
  if (writes === undefined) throw noAgreement.make({ reason: 'behind' })
  const conditions: Condition[] = [
    { kind: 'featureLevel', atLeast: guestLevel },
    { kind: 'present', key, live: false },
    unchanged(store, key),
  ]
  // Two that become guests at once must not be the last two: the other one's data key would be gone.
  if (role !== 'peer')
    conditions.push({ kind: 'present', key: dataKeyKeyOf(otherFullPeer(deps, name).peer), live: false })
  const result = await commit({ conditions, writes }, manageTimeoutMs)
  if (result.kind === 'applied') return
  if (result.condition === 0) throw guestsNotYet.make({})
  if (result.condition === 1) throw peerUnknown.make({ name })
  // Its record was written meanwhile, or somebody else may hold the state.
  return change(deps, about, role)
}
