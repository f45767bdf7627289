// Wrong variants that believe a member which holds no state, or let it write what it likes: a liar in the cluster shows
// each.
import { scenario } from './mutant.ts'
import type { Mutant } from './mutant.ts'

const engine = 'protocol/engine/engine.ts'
const leader = 'protocol/engine/leader.ts'
const hunts = scenario('a witness that says anything')

export const liarMutants: readonly Mutant[] = [
  {
    name: 'a witness has anything agreed',
    file: leader,
    find: "mayPropose(member, () => transactionOf(command), false) ? undefined : 'overloaded'",
    replace: 'undefined',
    also: {
      file: 'protocol/state/machine.ts',
      find: 'mayPropose(member, () => transaction, true)',
      replace: 'member !== undefined',
    },
    hunts,
  },
  {
    name: 'a member proposes in the name of others',
    file: leader,
    find: 'if (from !== proposal.peer) return\n',
    replace: '',
    hunts,
  },
  {
    name: 'Raft listens to members that do not vote',
    file: engine,
    find: 'if (!this.#roster.speaksForLog(from)) return this.#spreading.askAround(this.#nowMs)\n        // Heartbeats',
    replace: '// Heartbeats',
    hunts,
  },
  {
    name: 'whoever signs gossip is believed',
    file: engine,
    find: 'if (!this.#roster.speaksForLog(batch.leader)) return this.#spreading.askAround(this.#nowMs)\n',
    replace: '',
    also: {
      file: 'protocol/engine/spreading.ts',
      find: 'if (voters.length === 0 || voters.includes(batch.leader)) this.feed',
      replace: 'if (voters.length >= 0) this.feed',
    },
    hunts,
  },
  {
    name: 'entries are believed that nobody asked for',
    file: 'protocol/engine/spreading.ts',
    find: 'if (nowMs - (this.#askedMs.get(from) ?? -Infinity) <= limits.answerMs) this.#fetched',
    replace: 'this.#fetched',
    hunts,
  },
  {
    name: 'anybody says what became of a proposal',
    file: engine,
    find: ' || !this.#requests.isProposedTo(from, message.proposal)',
    replace: '',
    hunts,
  },
  {
    name: 'anybody answers a read',
    file: engine,
    find: 'if (!this.#requests.isReadOf(from, message.context)) return\n',
    replace: '',
    hunts,
  },
  {
    name: 'anybody grants a lease',
    file: engine,
    find: "if (!this.#roster.speaksForLog(from)) return\n    if (message.kind === 'bulkGrant')",
    replace: "if (message.kind === 'bulkGrant')",
    hunts,
  },
]
