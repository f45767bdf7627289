// Which full peers the cluster would hardly miss as such: they do not vote, and enough others do. They hold all Secrets
// all the same, so a person may rather have them as guests. Pure.
import type { PeerStatus } from '../base/control.ts'

/** Fewer voters than these end with the first that is lost. */
const enoughVoters = 3

/**
 * Their names; none while a voter is missing, since one of them takes its place, and none where a follower would take
 * theirs.
 */
export function couldBeGuests(peers: readonly Pick<PeerStatus, 'name' | 'role' | 'state'>[]): readonly string[] {
  const voters = peers.filter(({ role }) => role === 'leader' || role === 'voter')
  if (voters.length < enoughVoters || voters.some(({ state }) => state !== 'alive')) return []
  if (peers.some(({ role }) => role === 'follower')) return []
  return peers.filter(({ role }) => role === 'mirror').map(({ name }) => name)
}
