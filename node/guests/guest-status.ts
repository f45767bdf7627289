// What `shoal status` shows on a guest. It sees by itself who belongs to the cluster and lives; who votes, who does
// which work and how far the state is a full peer tells it. Without an answer it shows what it sees.
import type { ClusterStatus, PeerStatus } from '../base/control.ts'
import { type Clock, delay } from '../base/clock.ts'
import type { Peer } from '../peer/peer.ts'
import { isObject, parseObject } from '../peer/records.ts'
import { statusAnswerMs } from './limits.ts'

const topic = 'cluster-status'

/** The answer of a full peer; undefined when the question is about something else. */
export function tellStatus(status: () => ClusterStatus, frame: Uint8Array): Uint8Array | undefined {
  if (parseObject(frame)?.['what'] !== topic) return undefined
  const { term, revision, works, peers } = status()
  // Guests and followers it knows by its own table, and a thousand would not fit into the answer.
  const withLog = peers.filter(({ role }) => !['guest', 'follower'].includes(role))
  return Buffer.from(
    JSON.stringify({ term, revision, works, roles: Object.fromEntries(withLog.map(({ name, role }) => [name, role])) }),
  )
}

const roles: ReadonlyMap<unknown, PeerStatus['role']> = new Map(
  (['leader', 'voter', 'learner', 'mirror', 'witness', 'guest'] as const).map((role) => [role, role]),
)

/** What a guest sees, with what a full peer knows better. */
export async function askStatus(
  peer: Pick<Peer, 'askFullPeer'>,
  clock: Clock,
  own: ClusterStatus,
): Promise<ClusterStatus> {
  const reply = await Promise.race([
    peer.askFullPeer(Buffer.from(JSON.stringify({ what: topic }))),
    delay(clock, statusAnswerMs),
  ])
  const told = reply === undefined || !('frame' in reply) ? undefined : parseObject(reply.frame)
  if (told === undefined) return own
  const [known, works] = [
    isObject(told['roles']) ? told['roles'] : {},
    Array.isArray(told['works']) ? told['works'].filter(isObject) : [],
  ]
  return {
    ...own,
    term: Number(told['term']),
    revision: Number(told['revision']),
    peers: own.peers.map((one) => ({ ...one, role: roles.get(known[one.name]) ?? one.role })),
    works: works.map(({ work, peer: holder, epoch }) => ({
      work: String(work),
      peer: String(holder),
      epoch: Number(epoch),
    })),
  }
}
