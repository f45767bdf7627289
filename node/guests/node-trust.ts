// As what the machine of a Node belongs to the cluster, for the API, which knows it by its name alone. Only the
// members' records tell: the row that reserves a name is a guest's own to delete.
import { isFollower, isUntrustedGuest } from '../../protocol/base/roles.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'

export interface NodeTrust {
  /** Also true of a follower. */
  readonly isGuest: (node: string) => boolean
  readonly isFollower: (node: string) => boolean
}

/**
 * `peers` answers the same list while the table stays the same. Of two machines with one name, the less trusted one
 * counts.
 */
export function nodeTrust(peers: () => readonly PeerRecord[]): NodeTrust {
  let indexed: readonly PeerRecord[] = []
  let byName = new Map<string, PeerRecord[]>()
  const named = (node: string): readonly PeerRecord[] => {
    const table = peers()
    if (table !== indexed) byName = Map.groupBy(table, ({ name }) => name)
    indexed = table
    return byName.get(node) ?? []
  }
  return {
    isGuest: (node) => named(node).some(({ role }) => role === 'guest'),
    isFollower: (node) => named(node).some(isFollower) && !named(node).some(isUntrustedGuest),
  }
}
