// A member that holds no state and whose key somebody else has: it says anything that the codec allows, at any time, to
// anybody. It listens, so that its lies have terms, indexes and contexts that could be true. It signs with its own key
// only: others hear its messages and batches under its own name, as the transport and gossip prove them.
import type { PeerId } from '../protocol/base/ids.ts'
import type { Random } from '../protocol/base/random.ts'
import { chainOf } from '../protocol/message/chain.ts'
import { encodeTransaction } from '../protocol/message/codec.ts'
import type { ConsensusMessage } from '../protocol/message/consensus.ts'
import type { Entry, EntryBody } from '../protocol/message/entry.ts'
import type { MembershipMessage, Rumour } from '../protocol/message/membership.ts'
import type { GossipBatch, Message } from '../protocol/message/message.ts'
import type { SpreadingMessage } from '../protocol/message/spreading.ts'
import type { Transaction, Write } from '../protocol/message/transaction.ts'
import { levelsPrefix, peersPrefix } from '../protocol/state/rows.ts'
import { encodeJson } from './system-state.ts'
import { exponentialUs, type World } from './world/world.ts'

/** Mean time between two lies. */
const lieUs = 15_000
/** Messages that it remembers, to say them again. */
const mostHeard = 64

/** Nobody else writes below this: what is here was forged. */
export const forgedPrefix = '/registry/core/secrets/default/forged-'

export type LiarRole = 'witness' | 'guest'

export interface LiarDeps {
  readonly world: World
  readonly random: Random
  readonly cluster: GossipBatch['cluster']
  /** Everybody else, also those who are gone. */
  readonly others: () => readonly PeerId[]
  readonly send: (to: PeerId, message: Message) => void
  readonly publish: (batch: GossipBatch) => void
  /** It also says what is said in large clusters. */
  readonly isLarge: boolean
}

/**
 * What the agreed table says of a liar. A witness is on its way out, so that nobody lets it vote: Raft believes whoever
 * does.
 */
export const liarRecord = (id: PeerId, role: LiarRole): { readonly [field: string]: unknown } => ({
  peer: id,
  name: `node-${id}`,
  role,
  addresses: ['/ip4/10.0.0.99/tcp/7447'],
  zone: '',
  ...(role === 'witness' ? { leaving: true } : {}),
})

export class Liar {
  readonly id: PeerId
  readonly index: number
  readonly role: LiarRole
  readonly #deps: LiarDeps
  readonly #heard: Message[] = []
  /** The greatest numbers that it heard. */
  #term = 1
  #last = 1
  #context = 0
  #counter = 0

  constructor(id: PeerId, index: number, role: LiarRole, deps: LiarDeps) {
    this.id = id
    this.index = index
    this.role = role
    this.#deps = deps
  }

  /** Begins, and never ends. */
  begin(): void {
    const { world, random } = this.#deps
    world.after(exponentialUs(random, lieUs), () => {
      this.#lie()
      this.begin()
    })
  }

  hear(message: Message): void {
    this.#heard.push(message)
    if (this.#heard.length > mostHeard) this.#heard.shift()
    const { body } = message
    if ('term' in body) this.#term = Math.max(this.#term, body.term)
    if ('applied' in body) this.#last = Math.max(this.#last, body.applied)
    if ('commit' in body) this.#last = Math.max(this.#last, body.commit)
    if ('context' in body) this.#context = body.context
  }

  #lie(): void {
    const { random, others, send, publish } = this.#deps
    const to = random.pick(others())
    if (random.chance(0.15)) return publish(this.#batch())
    const again = random.chance(0.2) ? this.#heard[random.integer(Math.max(1, this.#heard.length))] : undefined
    send(to, again ?? this.#message())
  }

  #message(): Message {
    const { random, isLarge } = this.#deps
    if (isLarge && random.chance(0.4)) return this.#ofLargeClusters()
    switch (random.integer(6)) {
      case 0:
        return { zone: 'membership', body: this.#membership() }
      case 1:
        return {
          zone: 'ownership',
          body: random.chance(0.5)
            ? { kind: 'leaseGrant', sequence: random.integer(100), term: this.#aTerm() }
            : {
                kind: 'leaseAsk',
                sequence: this.#number(9),
                reports: [{ work: 'scheduler', epoch: this.#number(2), progress: this.#number(2) }],
              },
        }
      case 2:
        return { zone: 'spreading', body: this.#spreading() }
      default:
        return { zone: 'consensus', body: this.#consensus() }
    }
  }

  #ofLargeClusters(): Message {
    const { random, others } = this.#deps
    const sequence = this.#number(9)
    const term = this.#aTerm()
    return random.pick<Message>([
      { zone: 'spreading', body: { kind: 'subscribe', applied: this.#anIndex() } },
      {
        zone: 'spreading',
        body: { kind: 'pushed', entries: this.#entries(), upTo: this.#anIndex(), leadership: { peer: this.id, term } },
      },
      { zone: 'ownership', body: { kind: 'relayAsk', sequence } },
      { zone: 'ownership', body: { kind: 'relayGrant', sequence, term, leader: this.id } },
      { zone: 'ownership', body: { kind: 'bulkAsk', sequence, peers: others() } },
      { zone: 'ownership', body: { kind: 'bulkGrant', sequence, term, refused: [] } },
    ])
  }

  #consensus(): ConsensusMessage {
    const { random, others } = this.#deps
    const term = this.#aTerm()
    const index = this.#anIndex()
    switch (random.integer(11)) {
      case 0:
        return {
          kind: random.chance(0.5) ? 'vote' : 'preVote',
          term,
          lastIndex: index,
          lastTerm: this.#aTerm(),
          transfer: random.chance(0.5),
        }
      case 1:
        return { kind: random.chance(0.5) ? 'voteReply' : 'preVoteReply', term, granted: random.chance(0.7) }
      case 2:
      case 3: {
        const entries = this.#entries()
        return {
          kind: 'append',
          term,
          previousIndex: Math.max(0, (entries[0]?.index ?? index) - 1),
          previousTerm: this.#term,
          entries,
          commit: index,
          round: this.#number(9),
        }
      }
      case 4:
        return {
          kind: 'appendReply',
          term,
          accepted: random.chance(0.7),
          match: index,
          matchTerm: this.#aTerm(),
          round: this.#number(9),
        }
      case 5:
        return { kind: 'needSnapshot', term, index, from: [this.id] }
      case 6:
        return { kind: 'timeoutNow', term }
      case 7:
      case 8: {
        // A number that the other will use soon: its own write would count as a repetition.
        const proposal = random.chance(0.6)
          ? { peer: this.id, counter: ++this.#counter }
          : { peer: random.pick(others()), counter: random.integer(300) }
        return { kind: 'propose', proposal, command: this.#command() }
      }
      case 9:
        return {
          kind: 'proposed',
          proposal: { peer: random.pick(others()), counter: this.#number(20) },
          outcome: random.pick(['committed', 'notLeader', 'overloaded']),
          index,
          entries: this.#entries(),
        }
      default:
        return {
          kind: 'readReply',
          context: this.#context + random.integer(5),
          outcome: random.pick(['confirmed', 'notLeader']),
          index,
          entries: this.#entries(),
        }
    }
  }

  #spreading(): SpreadingMessage {
    const { random } = this.#deps
    switch (random.integer(3)) {
      case 0:
        return { kind: 'fetch', from: this.#anIndex(), to: this.#anIndex() }
      case 1:
        return { kind: 'digest', applied: this.#anIndex(), firstKept: this.#anIndex() }
      default:
        return {
          kind: 'fetched',
          entries: random.chance(0.8) ? this.#entries() : [],
          commit: this.#anIndex(),
          firstKept: this.#anIndex(),
        }
    }
  }

  /**
   * What a witness says of others is hearsay by design, so that it speaks of itself only. A guest may say of others
   * what it likes.
   */
  #membership(): MembershipMessage {
    const { random, others } = this.#deps
    const state = random.pick(['alive', 'suspect', 'dead', 'left'] as const)
    const peer = this.role === 'guest' && random.chance(0.8) ? random.pick(others()) : this.id
    const rumour: Rumour = {
      peer,
      state,
      incarnation: this.#number(3),
      by: this.id,
      addresses: [],
      addressSequence: this.#number(3),
    }
    const kind = random.pick(['ping', 'ack', 'nack', 'news'] as const)
    return random.chance(0.2)
      ? { kind: 'pingReq', sequence: this.#number(9), target: random.pick(others()), rumours: [rumour] }
      : { kind, sequence: this.#number(9), rumours: [rumour] }
  }

  #batch(): GossipBatch {
    const entries = this.#entries()
    const chain = this.#deps.random.chance(0.9) ? chainOf(entries) : 'none'
    return {
      cluster: this.#deps.cluster,
      leader: this.id,
      term: this.#aTerm(),
      first: entries[0]?.index ?? 1,
      last: entries.at(-1)?.index ?? 1,
      chain,
      entries,
    }
  }

  /** A run that could come next somewhere. */
  #entries(): readonly Entry[] {
    const { random } = this.#deps
    const first = Math.max(1, this.#last - 2 + random.integer(5))
    const term = Math.max(1, this.#term + random.integer(2))
    return Array.from({ length: 1 + random.integer(3) }, (_, at) => ({
      term,
      index: first + at,
      timeMs: this.#number(9),
      body: this.#body(),
    }))
  }

  #body(): EntryBody {
    const { random, others } = this.#deps
    if (random.chance(0.2)) return { kind: 'noop' }
    if (random.chance(0.2))
      return { kind: 'configuration', configuration: { voters: [this.id], learners: [], witnesses: [this.id] } }
    return {
      kind: 'command',
      proposal: { peer: random.pick([this.id, ...others()]), counter: ++this.#counter },
      command: this.#command(),
    }
  }

  #command(): Uint8Array {
    const { random, others } = this.#deps
    const put = (key: string, value: unknown): Write => ({
      kind: 'put',
      key,
      value: encodeJson(value),
      terminating: false,
    })
    const writes = random.pick<readonly Write[]>([
      [put(`${forgedPrefix}${random.integer(5)}`, 'a lie')],
      [put(levelsPrefix + this.id, random.integer(9))],
      [put(levelsPrefix + this.id, random.integer(9)), put(`${forgedPrefix}both`, 'a lie')],
      [put(peersPrefix + this.id, { ...liarRecord(this.id, this.role), role: 'peer', leaving: false })],
      [put(peersPrefix + this.id, { ...liarRecord(this.id, this.role), addresses: [] })],
      [{ kind: 'delete', key: peersPrefix + random.pick(others()) }],
    ])
    const transaction: Transaction = { conditions: [], writes }
    return random.chance(0.05) ? new Uint8Array([1, 2, 3]) : encodeTransaction(transaction)
  }

  #aTerm(): number {
    return this.#near(this.#term)
  }

  #anIndex(): number {
    return this.#near(this.#last)
  }

  #near(value: number): number {
    return this.#deps.random.pick([
      0,
      1,
      Math.max(0, value - 1),
      value,
      value,
      value + 1,
      value + 1,
      value + 1000,
      2 ** 40,
      Number.MAX_SAFE_INTEGER,
    ])
  }

  #number(usual: number): number {
    const { random } = this.#deps
    return random.chance(0.1) ? Number.MAX_SAFE_INTEGER : random.integer(usual)
  }
}
