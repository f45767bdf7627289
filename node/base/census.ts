// The machines of a cluster in a few sentences, and those of a large one that are worth a line of their own. For
// `shoal status` and the dashboard. Pure.
import type { PeerStatus } from './control.ts'

type Counted = Pick<PeerStatus, 'role' | 'state' | 'trouble'>

/** So many machines that are not well get a line of their own. */
const unwellListedMost = 15

const holdingRoles: readonly PeerStatus['role'][] = ['leader', 'voter', 'learner', 'mirror', 'peer']
const states: readonly PeerStatus['state'][] = ['alive', 'suspect', 'dead', 'left']

/** Whether it holds the state. */
export const isHolder = ({ role }: Pick<PeerStatus, 'role'>): boolean => holdingRoles.includes(role)

const votes = ({ role }: Counted): boolean => role === 'leader' || role === 'voter'
const isUnwell = ({ state, trouble }: Counted): boolean => state !== 'alive' || trouble !== undefined

/** What a follower is, for people. */
export const followerWords = [
  "a follower is a trusted machine without a copy of the cluster's state: it runs Pods, and asks a machine that has one",
  'the cluster chooses by itself who holds the state, and gives it to a follower when such a machine is lost',
] as const

/** How many machines there are in each state and of each kind. */
export function censusLines(peers: readonly Counted[]): readonly string[] {
  const count = (is: (peer: Counted) => boolean): number => peers.filter(is).length
  const byState = states.map((state) => [count((peer) => peer.state === state), state] as const)
  const byKind = (['follower', 'guest', 'witness'] as const).map(
    (role) => [count((peer) => peer.role === role), role] as const,
  )
  const plural = { follower: 'followers', guest: 'guests', witness: 'witnesses' }
  const kinds = byKind
    .filter(([number]) => number > 0)
    .map(([number, role]) => `${number} ${number === 1 ? role : plural[role]}`)
  const voting = count(votes) === 0 ? '' : ` (${count(votes)} of them vote)`
  return [
    `${peers.length} machines: ${byState
      .filter(([number]) => number > 0)
      .map((pair) => pair.join(' '))
      .join(', ')}`,
    [`${count(isHolder)} hold the state${voting}`, ...kinds].join(', '),
  ]
}

/** Those that vote, then some that are not well, holders first. */
export function notablePeers<T extends Counted>(peers: readonly T[]): readonly T[] {
  const isKey = (peer: T): boolean => votes(peer) || peer.role === 'witness'
  const unwell = peers
    .filter((peer) => !isKey(peer) && isUnwell(peer))
    .sort((a, b) => Number(isHolder(b)) - Number(isHolder(a)))
  return [...peers.filter(isKey), ...unwell.slice(0, unwellListedMost)]
}
