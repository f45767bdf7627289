// Wrong variants that take who is late for dead. Scripts catch them, and runs in which nobody dies, by the number of
// leaders and of suspicions.
import { scenario } from './mutant.ts'
import type { Mutant } from './mutant.ts'

const late = scenario('everybody gets a tenth of the processor (P14, P19)')
const scripts: Mutant['hunts'] = [{ kind: 'scripts' }]
const busy = scenario('main threads that are busy (P19)')

export const lateMutants: readonly Mutant[] = [
  {
    name: 'who stood still takes what it has not read for silence (P19)',
    file: 'protocol/consensus/election.ts',
    find: "core.role.kind !== 'leader' && (core.leaderLost ? core.nowMs : core.silentToMs) >= core.electionDeadlineMs",
    replace: "core.role.kind !== 'leader' && core.nowMs >= core.electionDeadlineMs",
    also: {
      file: 'protocol/consensus/election.ts',
      find: 'core.silentToMs - core.leaderHeardMs < electionMinMs * core.patience',
      replace: 'core.nowMs - core.leaderHeardMs < electionMinMs * core.patience',
    },
    hunts: scripts,
  },
  {
    name: 'who stood still does not give the leader that time again (P12, P19)',
    file: 'protocol/consensus/core.ts',
    find: 'return this.readMs - this.missedMs',
    replace: 'return this.readMs',
    hunts: scripts,
  },
  {
    name: 'a leader that stood still steps down before it has asked (P19)',
    file: 'protocol/consensus/progress.ts',
    find: 'return this.#waitingSinceMs !== undefined && readMs - this.#waitingSinceMs > forMs',
    replace: 'return readMs - this.lastHeardMs > forMs / 4',
    hunts: late,
  },
  {
    name: 'election timeouts do not follow the delays (P14, P19)',
    file: 'protocol/consensus/core.ts',
    find: 'return Math.max(this.distanceTimes, this.lateness.times(this.nowMs))',
    replace: 'return this.distanceTimes',
    hunts: scripts,
  },
  {
    name: 'a late tick suspects whose answers wait to be read (P23)',
    file: 'protocol/membership/membership.ts',
    find: 'const heardMs = gapMs > lateTickMs ? nowMs - gapMs : nowMs',
    replace: 'const heardMs = nowMs',
    also: {
      file: 'protocol/membership/local-health.ts',
      find: 'return this.#lateness.times(nowMs)',
      replace: 'return 1',
    },
    hunts: late,
  },
  {
    name: 'who stands still itself gives the others no more time (P23)',
    file: 'protocol/membership/local-health.ts',
    find: 'return this.#lateness.times(nowMs)',
    replace: 'return 1',
    hunts: late,
  },
  {
    name: 'a leader whose main thread is busy for a moment hands over (P19)',
    file: 'protocol/engine/leader.ts',
    find: 'nowMs - this.#unfitSinceMs >= unfitLeaderMs',
    replace: 'nowMs >= this.#unfitSinceMs',
    hunts: busy,
  },
  {
    name: 'a leader hands over to who is no better off (P19)',
    file: 'protocol/engine/leader.ts',
    find: 'this.#passOn((peer) => this.#isFit(peer, readMs))',
    replace: 'this.#passOn()',
    hunts: busy,
  },
]
