// The room that this peer has for requests, watches, bodies, answers and connections, and who may use how much of it.
// Administrators and nodes have room of their own, as the reference's priority levels give it to them: whoever fills
// the rest keeps neither from their work. What finds no room is refused at once, but for the requests of nodes: a
// thousand may start together, and take turns. The priority levels that people set up are held besides
// (flow-control.ts).
import type { Clock } from '../../base/clock.ts'
import type { Counter, Metrics } from '../../base/metrics.ts'
import { mastersGroup, nodesGroup, serviceAccountOf } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import {
  maxAnswerBytesWaiting,
  maxBodyBytesWaiting,
  maxConnections,
  maxReadsInFlight,
  maxStrangers,
  maxWatches,
  maxWritesInFlight,
  watchesOfEachNode,
} from '../limits.ts'
import { refusedTotal } from '../metrics.ts'
import { RetryAfter } from './retry-after.ts'
import { Shares } from './shares.ts'
import { WaitingLine } from './waiting-line.ts'

export type Limit = 'reads' | 'writes' | 'watches' | 'bodies' | 'answers' | 'connections' | 'strangers'

/** Gives the room back; safe to call twice. */
export type Release = () => void

const mostForOne: { readonly [limit in Limit]: number } = {
  reads: maxReadsInFlight,
  writes: maxWritesInFlight,
  watches: maxWatches,
  bodies: maxBodyBytesWaiting,
  answers: maxAnswerBytesWaiting,
  connections: maxConnections,
  strangers: maxStrangers,
}

/** Whose room it is. */
const poolOf = ({ groups }: User): string =>
  groups.includes(mastersGroup) ? 'administrators' : groups.includes(nodesGroup) ? 'nodes' : 'others'

/**
 * Who shares what one may have: whoever may make service accounts in a namespace could be as many users as he likes.
 */
function holderOf({ name }: User): string {
  const account = serviceAccountOf(name)
  return account === undefined ? name : `system:serviceaccounts:${account.namespace}`
}

export class Room {
  /** For each limit, by whose they are. */
  readonly #pools = new Map<Limit, Map<string, Shares>>()
  readonly #refused: Counter<'limit'>
  readonly #lines = new Map<Shares, WaitingLine>()
  readonly #retries = new Map<Shares, RetryAfter>()
  readonly #clock: Clock

  constructor(metrics: Metrics, clock: Clock) {
    this.#clock = clock
    this.#refused = metrics.counter(refusedTotal)
  }

  /** Takes room for a user; throws 429 if there is none. */
  take(limit: Limit, user: User, amount = 1): Release {
    const release = this.#take(poolOf(user), limit, holderOf(user), amount)
    if (release === undefined) throw this.#refusal(this.#pool(poolOf(user), limit))
    return release
  }

  /** The same for one request, but a node waits for its turn. The promise rejects with 429 if that does not come. */
  takeInTurn(limit: Limit, user: User): Release | Promise<Release> {
    if (poolOf(user) !== 'nodes' || limit === 'watches') return this.take(limit, user)
    const pool = this.#pool('nodes', limit)
    const holder = holderOf(user)
    if (pool.take(holder)) return this.#releaseOf(pool, holder, 1)
    const line = this.#lines.getOrInsertComputed(pool, () => new WaitingLine(pool, this.#clock))
    return line.wait(holder).then((hasRoom) => {
      if (hasRoom) return this.#releaseOf(pool, holder, 1)
      this.#refused.add({ limit })
      throw this.#refusal(pool)
    })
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

  /** Each pool counts for itself: a flood of other users does not make nodes or administrators wait longer. */
  #refusal(pool: Shares): Error {
    const retries = this.#retries.getOrInsertComputed(pool, () => new RetryAfter(this.#clock))
    return retries.refusal(this.#lines.get(pool)?.length)
  }

  #take(name: string, limit: Limit, holder: string, amount: number): Release | undefined {
    const pool = this.#pool(name, limit)
    if (pool.take(holder, amount)) return this.#releaseOf(pool, holder, amount)
    this.#refused.add({ limit })
    return undefined
  }

  #pool(name: string, limit: Limit): Shares {
    const pools = this.#pools.get(limit) ?? new Map<string, Shares>()
    const pool =
      pools.get(name) ?? new Shares(mostForOne[limit], name === 'nodes' && limit === 'watches' ? watchesOfEachNode : 0)
    if (!pools.has(name)) this.#pools.set(limit, pools.set(name, pool))
    return pool
  }

  #releaseOf(pool: Shares, holder: string, amount: number): Release {
    let isTaken = true
    return () => {
      if (!isTaken) return
      isTaken = false
      pool.give(holder, amount)
      this.#lines.get(pool)?.advance()
    }
  }
}
