// Wrong variants of the ways of large clusters: the tree, and leases in bulk.
import { scenario } from './mutant.ts'
import type { Edit, Mutant } from './mutant.ts'

const engine = 'protocol/engine/engine.ts'
const leases = 'protocol/engine/leases.ts'
const relay = 'protocol/engine/lease-relay.ts'
const spreading = 'protocol/engine/spreading.ts'
const subscribers = 'protocol/engine/subscribers.ts'
const mends = scenario('a tree whose root falls silent mends itself')
const cutOff = scenario('relays and leaders that are cut off with their guests (P24)')
const stolen = scenario('a large cluster with a guest that says anything')

/** Guests are heard if they say this, so that the guard behind this one is the only one. */
const heardOfGuests = (kind: string): Edit => ({
  file: engine,
  find: "|| body.kind === 'leaseAsk'",
  replace: `|| body.kind === 'leaseAsk' || body.kind === '${kind}'`,
})

const treeMutants: readonly Mutant[] = [
  {
    name: 'a parent passes on entries that are not committed (P20)',
    file: subscribers,
    find: 'return raft.committedEntries(upTo + 1, raft.commit, maxAnswerEntries, maxAnswerBytes)',
    replace:
      'return [...raft.committedEntries(upTo + 1, raft.commit, Infinity, Infinity), ...(upTo <= raft.commit ? raft.uncommittedEntries() : [])]',
    hunts: scenario('a tree of two levels under fire (P20, P21)'),
  },
  {
    name: 'a mirror stays with a parent that is gone (P21)',
    file: 'protocol/engine/subscription.ts',
    find: 'this.#moveTo(this.#choose(tree, nowMs), nowMs)',
    replace: 'this.#moveTo(this.#parent?.peer ?? this.#choose(tree, nowMs), nowMs)',
    hunts: mends,
  },
  {
    name: 'the leader of a large cluster gossips every batch',
    file: spreading,
    find: 'this.#largeFrom ?? Infinity',
    replace: 'Infinity',
    hunts: mends,
  },
  {
    name: 'the leader answers writes with all that the tree brings too',
    file: spreading,
    find: 'this.#known.set(peer, Math.max(this.#known.get(peer) ?? 0, index))',
    replace: `const first = (this.#known.get(peer) ?? index - 1) + 1
      this.#known.set(peer, Math.max(first - 1, index))
      if (applied === undefined) return this.#deps.raft.committedEntries(first, index, 1000, Infinity)`,
    hunts: mends,
  },
  {
    name: 'entries are believed that anybody pushes',
    file: spreading,
    find: 'if (this.#subscription.accepts(from, message)) this.#pushed',
    replace: 'this.#subscription.accepts(from, message), this.#pushed',
    also: heardOfGuests('pushed'),
    hunts: stolen,
  },
  {
    name: 'guests may subscribe',
    file: subscribers,
    find: 'if (!mayHold(peer)) return',
    replace: '',
    also: heardOfGuests('subscribe'),
    hunts: stolen,
  },
]

const bulkMutants: readonly Mutant[] = [
  {
    name: 'the leader does not note the leases of a bulk (P24)',
    file: leases,
    find: 'grantor.renewed(peers.filter(isMember), nowMs)',
    replace: '',
    hunts: cutOff,
  },
  {
    name: 'a bulk is granted without a majority (P24)',
    file: leases,
    find: "if (raft.read({ from: self, context: round.stampMs, purpose: 'lease', applied: 0 })) this.#bulkRounds.push(round)",
    replace: 'if (raft.isLeader) this.#grantBulks(round, nowMs)',
    hunts: cutOff,
  },
  {
    name: 'a relay renews a lease by itself (P24)',
    file: relay,
    find: 'this.#unsent.add(peer)\n  }\n\n  /** When',
    replace:
      "if (this.#leader !== undefined) this.#outbox.ownership(peer, { kind: 'relayGrant', sequence, term: 1e6, leader: this.#leader })\n  }\n\n  /** When",
    hunts: cutOff,
  },
  {
    name: 'a relay answers a request by the grant for an earlier one (P12, P24)',
    file: relay,
    find: 'for (const request of bulk.requests) {',
    replace: 'for (const request of bulk.requests.map((old) => this.#waiting.get(old.peer) ?? old)) {',
    hunts: cutOff,
  },
  {
    name: 'a guest may ask for the leases of others',
    file: engine,
    find: " && this.#roster.record(from)?.role === 'peer') this.#leases.bulkArrived",
    replace: ') this.#leases.bulkArrived',
    also: heardOfGuests('bulkAsk'),
    hunts: stolen,
  },
  {
    name: 'a machine waits for a relay that is gone',
    file: 'protocol/engine/relayed-lease.ts',
    find: 'this.#asked = this.#onlyAsked === undefined ? relays : [this.#onlyAsked]',
    replace: 'if (this.#asked.length === 0) this.#asked = relays.slice(0, 1)',
    hunts: scenario('leases through relays last while leaders die'),
  },
]

export const largeMutants: readonly Mutant[] = [...treeMutants, ...bulkMutants]
