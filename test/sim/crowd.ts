// Many machines at once, in virtual time: they join within a minute, and later all of them are restarted at the same
// moment. Measured is how long it takes until everybody follows one leader and has everything, and how many leaders
// there were. Machines are fast here; what a real one spends on fifty neighbours is another matter.
import { seededRandom } from '../../protocol/base/random.ts'
import { createEngine } from '../../protocol/engine/engine.ts'
import { Cluster } from '../../sim/cluster.ts'
import { noFaults, swarmOptions, type RunOptions } from '../../sim/options.ts'
import { allWatchers } from '../../sim/watcher.ts'
import { World } from '../../sim/world/world.ts'

const voters = 5
const second = 1_000_000
const lookUs = 20_000
const patienceUs = 300 * second

export interface CrowdFigures {
  /** From the last machine that came, or from the restart, until all are level under one leader. */
  readonly readyMs: number
  /** Terms in which somebody led meanwhile. */
  readonly leaders: number
}

/** A local network as it is today; nothing fails. */
const optionsFor = (count: number, seed: number): RunOptions => ({
  ...swarmOptions(seed, seededRandom(seed), 1, 0),
  maxVoters: voters,
  faults: noFaults,
  schedule: [],
  core: false,
  fullDisks: false,
  spares: count - 1,
  slowDisk: 1,
  drift: 0,
  wallSpreadMs: 0,
  wire: true,
  keptEntries: 10_000,
  saveStateUs: 5 * second,
  network: { leastLatencyUs: 100, meanLatencyUs: 500, loss: 0, duplication: 0, ordered: true },
  disk: { meanSyncUs: 5_000, tornShare: 0 },
  clients: 0,
  watches: 0,
  holderWriteUs: 0,
})

/** `count` machines join one after the other within `joinSeconds`, and all are restarted together. */
export function crowd(
  count: number,
  joinSeconds: number,
  seed: number,
): { readonly joined: CrowdFigures; readonly restarted: CrowdFigures } {
  const world = new World(seed, false)
  const cluster = new Cluster(world, optionsFor(count, seed), createEngine, allWatchers([]))
  if (!cluster.build()) throw new Error('the first peer does not lead')
  const isReady = (): boolean => {
    const running = cluster.running()
    const leader = cluster.leader()
    if (leader === undefined || running.length < count) return false
    const { term, configuration } = leader.engine.status()
    return (
      configuration.voters.length === Math.min(voters, count) &&
      running.every((peer) => {
        const status = peer.engine.status()
        return (
          status.quorum &&
          status.leader === leader.id &&
          status.members.length === count &&
          peer.machine.index === leader.machine.index &&
          status.term <= term
        )
      })
    )
  }
  /** Runs until all are ready, and counts who led. */
  const settle = (sinceUs: number): CrowdFigures => {
    const terms = new Set<number>()
    const look = (): void => {
      for (const peer of cluster.running()) {
        const { role, term } = peer.engine.status()
        if (role === 'leader') terms.add(term)
      }
    }
    const untilUs = world.nowUs + patienceUs
    while (!isReady()) {
      if (world.nowUs > untilUs) throw new Error(`${count} peers are not ready after ${patienceUs / second} s`)
      world.run(world.nowUs + lookUs)
      look()
    }
    return { readyMs: Math.round((world.nowUs - sinceUs) / 1000), leaders: terms.size }
  }
  const everyUs = Math.floor((joinSeconds * second) / Math.max(1, count - 1))
  const lastUs = world.nowUs + everyUs * (count - 2)
  for (let at = 0; at < count - 1; at++) world.after(at * everyUs, () => cluster.joinSpare())
  const joined = settle(lastUs)
  for (const peer of cluster.peers) cluster.crash(peer)
  world.run(world.nowUs + second)
  const restartedUs = world.nowUs
  for (const peer of cluster.peers) cluster.restart(peer)
  return { joined, restarted: settle(restartedUs) }
}
