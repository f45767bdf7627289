// The room that this peer has for requests, watches, bodies, answers and connections, and who may use how much of it. Administrators and
// nodes have room of their own, as the reference's priority levels give it to them: whoever fills the rest keeps neither from their work.
// What finds no room is refused at once. The priority levels that people set up are held besides (flow-control.ts).
import type { Counter, Metrics } from '../../base/metrics.ts'
import { mastersGroup, nodesGroup, serviceAccountOf } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import { maxAnswerBytesWaiting, maxBodyBytesWaiting, maxConnections, maxReadsInFlight, maxStrangers, maxWatches, maxWritesInFlight } from '../limits.ts'
import { refusedTotal } from '../metrics.ts'
import { tooManyRequests } from '../status.ts'
import { Shares } from './shares.ts'

export type Limit = 'reads' | 'writes' | 'watches' | 'bodies' | 'answers' | 'connections' | 'strangers'

/** Gives the room back; safe to call twice. */
export type Release = () => void

const mostForOne: { readonly [limit in Limit]: number } = {
  reads: maxReadsInFlight, writes: maxWritesInFlight, watches: maxWatches, bodies: maxBodyBytesWaiting, answers: maxAnswerBytesWaiting, connections: maxConnections, strangers: maxStrangers,
}

/** Whose room it is. */
const poolOf = ({ groups }: User): string => (groups.includes(mastersGroup) ? 'administrators' : groups.includes(nodesGroup) ? 'nodes' : 'others')

/** Who shares what one may have: whoever may make service accounts in a namespace could be as many users as he likes. */
function holderOf({ name }: User): string {
  const account = serviceAccountOf(name)
  return account === undefined ? name : `system:serviceaccounts:${account.namespace}`
}

export class Room {
  /** For each limit, by whose they are. */
  readonly #pools = new Map<Limit, Map<string, Shares>>()
  readonly #refused: Counter<'limit'>

  constructor(metrics: Metrics) {
    this.#refused = metrics.counter(refusedTotal)
  }

  /** Takes room for a user; throws 429 if there is none. */
  take(limit: Limit, user: User, amount = 1): Release {
    const release = this.#take(poolOf(user), limit, holderOf(user), amount)
    if (release === undefined) throw tooManyRequests()
    return release
  }

  /** Takes room for the connection of somebody who is not known yet; undefined if there is none. */
  takeForStranger(address: string): Release | undefined {
    return this.#take('strangers', 'strangers', address, 1)
  }

  /** How much is taken, by everybody. */
  taken(limit: Limit): number {
    let sum = 0
    for (const pool of this.#pools.get(limit)?.values() ?? []) sum += pool.taken
    return sum
  }

  #take(name: string, limit: Limit, holder: string, amount: number): Release | undefined {
    const pools = this.#pools.get(limit) ?? new Map<string, Shares>()
    const pool = pools.get(name) ?? new Shares(mostForOne[limit])
    if (!pools.has(name)) this.#pools.set(limit, pools.set(name, pool))
    if (!pool.take(holder, amount)) {
      this.#refused.add({ limit })
      return undefined
    }
    let isTaken = true
    return () => {
      if (isTaken) pool.give(holder, amount)
      isTaken = false
    }
  }
}
