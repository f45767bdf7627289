// Which holders a machine attaches to, by rendezvous hashing: each machine has an order of its own, so that they spread
// evenly, and a holder that comes or goes moves only its own share. The choice is the machine's alone: holders serve
// whoever comes. Pure.
import type { PeerId } from '../../base/ids.ts'
import type { PeerRole } from '../../base/roles.ts'
import { attachedHolders, nearShareMost } from './limits.ts'

/** What matters here of a member's record. */
export interface Placed {
  readonly peer: PeerId
  readonly role: PeerRole
  readonly zone: string
}

/** FNV-1a, with the last step of MurmurHash3: ids that differ in one letter must not come out alike. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** All holders, in the order in which `self` prefers them. */
export function rankHolders(self: PeerId, members: readonly Placed[]): readonly PeerId[] {
  const holders = members.filter(({ peer, role }) => role === 'peer' && peer !== self)
  const zone = members.find(({ peer }) => peer === self)?.zone
  const inZone = (some: readonly Placed[]): number => some.filter((one) => one.zone === zone).length
  const hasRoomNear = inZone(members) * holders.length <= nearShareMost * members.length * inZone(holders)
  const scored = holders.map(({ peer, zone: its }) => ({
    peer,
    isNear: its === zone,
    score: hashOf(`${self} ${peer}`),
  }))
  const byScore = scored.sort((a, b) => b.score - a.score)
  // Without room the near ones still come right after those in use: they are all that is left when the zone's line
  // fails.
  const inUse = byScore.splice(0, hasRoomNear ? 0 : attachedHolders)
  return [...inUse, ...byScore.filter(({ isNear }) => isNear), ...byScore.filter(({ isNear }) => !isNear)].map(
    ({ peer }) => peer,
  )
}
