// Whether a machine that is trusted from now on holds the state or follows, and the writes that give a member another
// role. Pure but for its reads.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { isFollower, peerRole, type StoredRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Condition, Write } from '../../../protocol/message/transaction.ts'
import { isPublic } from '../../../protocol/paths/endpoints.ts'
import type { StateReader } from '../../store/types.ts'
import { hostsOf, outerAddresses } from '../addresses.ts'
import type { ClusterKeys } from '../keys/cluster-keys.ts'
import { dataKeyKeyOf, parseObject, peerKeyOf, peersPrefix, putJson, readPeers } from '../records.ts'
import { agreedLevel } from '../writes/feature-levels.ts'

/** Whether machines of other sites reach this one without help. */
export const hasPublicAddress = (record: PeerRecord): boolean => hostsOf(outerAddresses(record)).some(isPublic)

/** A role, and the conditions under which it is the right one for a machine that joins. */
export interface Place {
  readonly role: 'peer' | 'follower'
  readonly conditions: readonly Condition[]
}

/** It holds the state while fewer than `limit` do. Earlier builds know no followers. */
export function placeOfTrusted(store: StateReader, limit: number): Place {
  if (agreedLevel(store) < sizeLevel) return { role: 'peer', conditions: [] }
  const free = limit - readPeers(store).filter(({ role }) => role === 'peer').length
  if (free <= 0) return { role: 'follower', conditions: [] }
  // Many join at once, through several peers. All members are counted, since witnesses must come to the same and have
  // no other rows of holders.
  return { role: 'peer', conditions: [{ kind: 'limit', prefix: peersPrefix, limit: store.count(peersPrefix) + free }] }
}

/**
 * The member's record with another role, and the data key that comes or goes with it. Undefined while this peer does
 * not have that key.
 */
export function roleWrites(
  store: StateReader,
  keys: Pick<ClusterKeys, 'dataKeyFor'>,
  peer: PeerId,
  role: StoredRole,
): readonly Write[] | undefined {
  const key = peerKeyOf(peer)
  const dataKey: Write | undefined =
    role === 'peer' ? keys.dataKeyFor(peer) : { kind: 'delete', key: dataKeyKeyOf(peer) }
  // The record as it is stored: a newer version may have put more into it than this one reads.
  const stored = parseObject(store.get(key)?.value)
  const hasHeld = role === 'follower' && peerRole(stored?.['role']) === 'peer' ? true : undefined
  return dataKey === undefined ? undefined : [putJson(key, { ...stored, role, leaving: undefined, hasHeld }), dataKey]
}

/** The names of the followers that have held the state. */
export function formerHolders(store: StateReader): readonly string[] {
  const hasHeld = ({ peer }: PeerRecord): boolean =>
    parseObject(store.get(peerKeyOf(peer))?.value)?.['hasHeld'] === true
  return readPeers(store)
    .filter((record) => isFollower(record) && hasHeld(record))
    .map(({ name }) => name)
}
