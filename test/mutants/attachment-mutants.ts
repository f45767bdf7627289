// Wrong variants of membership in large clusters. Each leaves a machine that runs dead to somebody, or without its
// lease, for good.
import { scenario } from './mutant.ts'
import type { Mutant } from './mutant.ts'

const holderSide = 'protocol/membership/large/holder-side.ts'
const cutOff = scenario('relays and leaders that are cut off with their guests (P24)')

export const attachmentMutants: readonly Mutant[] = [
  {
    name: 'a holder takes only those for alive that it hears itself',
    file: 'protocol/membership/large/heard-lists.ts',
    find: ' || this.#others.values().some(({ heard }) => heard.has(peer))',
    replace: '',
    hunts: cutOff,
  },
  {
    name: 'a list that was lost or dropped is never made up for',
    file: holderSide,
    find: 'if (lists.length > 0 || isComplete)',
    replace: 'if (isComplete && lists.length === 0)',
    hunts: cutOff,
  },
  {
    name: 'a machine that missed a change of state is never told it',
    file: holderSide,
    find: 'this.#feed.since(seen)',
    replace: 'this.#feed.since(this.#feed.version)',
    hunts: cutOff,
  },
  {
    name: 'a machine keeps what it suspected while it was cut off',
    file: 'protocol/membership/large/told-states.ts',
    find: 'if (isWhole) for',
    replace: 'if (false) for',
    hunts: cutOff,
  },
]
