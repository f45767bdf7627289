// Which peer should vote where only one does, as in a cluster of two. It goes by the agreed records alone, so every
// leader chooses the same peer. voters.ts moves the vote there.
import { isPublic } from '../paths/endpoints.ts'
import type { PeerId } from '../base/ids.ts'
import type { PeerRecord } from './types.ts'

type Criterion = (record: PeerRecord) => boolean

/** The hosts of those outer multiaddrs whose protocol begins so. */
function outerHosts({ endpoints, addresses }: PeerRecord, protocol: 'ip4' | 'dns'): readonly string[] {
  const matching = (endpoints ?? addresses).filter((address) => address.startsWith(`/${protocol}`))
  return matching.flatMap((address) => address.split('/')[2] ?? [])
}

/** Those that meet the criterion, or all if none does. */
function narrow(peers: readonly PeerRecord[], criterion: Criterion): readonly PeerRecord[] {
  return peers.some(criterion) ? peers.filter(criterion) : peers
}

/** The full peers that stay in the cluster; those that sleep only if all do. */
function eligible(peers: readonly PeerRecord[]): readonly PeerRecord[] {
  const staying = peers.filter(({ role, leaving }) => role === 'peer' && leaving !== true)
  return narrow(staying, ({ sleeps }) => sleeps !== true)
}

function publicAmong(peers: readonly PeerRecord[]): readonly PeerRecord[] {
  const byAddress = peers.filter((record) => outerHosts(record, 'ip4').some(isPublic))
  if (byAddress.length > 0) return byAddress
  // A server behind its provider's NAT may be known by its DNS name alone. Within one zone a name says nothing.
  const zones = new Set(peers.map(({ zone }) => zone))
  return zones.size > 1 ? peers.filter((record) => outerHosts(record, 'dns').length > 0) : []
}

const onlyOne = (peers: readonly PeerRecord[]): PeerId | undefined => (peers.length === 1 ? peers[0]?.peer : undefined)

/** The peer that the Internet reaches, if it reaches no other that could vote in its place. */
export function onlyPublicPeer(peers: readonly PeerRecord[]): PeerId | undefined {
  return onlyOne(publicAmong(eligible(peers)))
}

/** The public peer, or among equals the one that has lent the vote. Undefined if the vote may stay where it is. */
export function preferredSoleVoter(peers: readonly PeerRecord[]): PeerId | undefined {
  const candidates = eligible(peers)
  const reachable = publicAmong(candidates)
  const equals = reachable.length > 0 ? reachable : candidates
  return onlyOne(reachable) ?? onlyOne(equals.filter(({ ownsVote }) => ownsVote === true))
}
