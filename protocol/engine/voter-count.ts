// How many peers should vote, given where they stand and which of them sleep. It goes by the agreed records alone,
// never by who seems alive, so the number does not flap. Who votes is decided in voters.ts.
import type { PeerRecord } from './types.ts'

/** The fewest voters that survive the loss of one. */
export const fewestSafeVoters = 3

/** How many peers vote among so many. */
export function voterCount(peers: number, maxVoters: number): number {
  const wanted = peers >= 7 ? 7 : peers >= 5 ? 5 : peers >= 3 ? 3 : 1
  return Math.min(wanted, maxVoters)
}

/**
 * The usual number of voters, or a smaller one if only that survives the loss of any one zone. Peers that sleep only
 * make up three.
 */
export function wantedVoters(peers: readonly PeerRecord[], maxVoters: number): number {
  const awake = peers.filter(({ sleeps }) => sleeps !== true)
  if (awake.length < fewestSafeVoters) return voterCount(Math.min(peers.length, fewestSafeVoters), maxVoters)
  const usual = voterCount(awake.length, maxVoters)
  for (let count = usual; count >= fewestSafeVoters; count -= 2) {
    if (canSurviveAnyZone(awake, count)) return count
  }
  return usual
}

/** Whether so many voters, an odd number, can be found with less than half of them in each zone. */
function canSurviveAnyZone(peers: readonly PeerRecord[], count: number): boolean {
  const mostInZone = (count - 1) / 2
  let found = 0
  for (const inZone of Map.groupBy(peers, ({ zone }) => zone).values()) found += Math.min(inZone.length, mostInZone)
  return found >= count
}
