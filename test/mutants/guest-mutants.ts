// Wrong variants that trust guests, or fail them: a stolen guest in the cluster, and honest ones, show each.
import { scenario } from './mutant.ts'
import type { Mutant } from './mutant.ts'

const roster = 'protocol/engine/roster.ts'
const stolen = scenario('a guest that says anything')

export const guestMutants: readonly Mutant[] = [
  {
    name: 'guests get the entries that they ask for',
    file: 'protocol/engine/engine.ts',
    find: ' || (this.#roster.isGuest(from) && !isOfGuests(message))',
    replace: '',
    also: { file: roster, find: ' && !this.isGuest(peer)', replace: '' },
    hunts: stolen,
  },
  {
    name: 'whoever is unknown gets entries, and may be a guest',
    file: roster,
    find: '(this.#byPeer.has(peer) || this.#raft.isMember(peer)) && ',
    replace: '',
    hunts: scenario('a guest that says anything', 70),
  },
  {
    name: 'guests vote',
    file: 'protocol/engine/voters.ts',
    find: " && role !== 'guest'",
    replace: '',
    also: {
      file: 'protocol/engine/leader.ts',
      find: "records.filter(({ role }) => role !== 'guest').map",
      replace: 'records.map',
    },
    hunts: scenario('guests that come and go beside peers that do'),
  },
  {
    name: 'guests hold works',
    file: 'protocol/engine/leader.ts',
    find: "able: role === 'peer' && asks",
    replace: 'able: asks',
    hunts: stolen,
  },
  {
    name: 'a guest is believed when it says that others are dead',
    file: 'protocol/membership/membership.ts',
    find: 'if (isTrusted || rumour.peer === from)',
    replace: 'if (record !== undefined)',
    hunts: stolen,
  },
  {
    name: 'a guest takes its lease from anybody',
    file: 'protocol/ownership/lease.ts',
    find: 'if (asked?.peer !== from) return false',
    replace: 'if (asked === undefined) return false',
    hunts: stolen,
  },
  {
    name: 'a guest waits for a leader that is gone',
    file: 'protocol/engine/guest.ts',
    find: 'if (peer === this.#leader) this.#loseLeader(peer)',
    replace: '',
    also: { file: 'protocol/engine/limits.ts', find: 'leaderSilentMs = 1000', replace: 'leaderSilentMs = 100_000' },
    hunts: scenario('guests keep their leases while leaders die'),
  },
]
