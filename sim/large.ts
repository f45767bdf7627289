// A simulated cluster of as many machines as wanted, in which nothing goes wrong by itself: some dozen hold the state,
// and the others are followers. It is for counting what machines send and how long things take; times are virtual, so
// they are the same everywhere.
import { seededRandom } from '../protocol/base/random.ts'
import { createEngine } from '../protocol/engine/engine.ts'
import { smallMachines } from '../protocol/engine/size.ts'
import { Cluster } from './cluster.ts'
import { noFaults, type RunOptions, swarmOptions } from './options.ts'
import { allWatchers, type Watcher } from './watcher.ts'
import { type SimUs, World } from './world/world.ts'

/** The most that hold the state, as in the daemon. */
const usualHolders = 32

export interface LargeOptions {
  readonly machines: number
  readonly holders?: number
  readonly seed?: number
  /** Between any two machines; that of a LAN when left out. */
  readonly roundTripUs?: SimUs
  /** The share of messages that are lost. */
  readonly loss?: number
  readonly watcher?: Watcher
}

function runOptions({
  machines,
  holders = usualHolders,
  seed = 1,
  roundTripUs = 200,
  loss = 0,
}: LargeOptions): RunOptions {
  const peers = Math.min(machines, holders)
  return {
    ...swarmOptions(seed, seededRandom(seed), peers, 0),
    smallUpTo: smallMachines,
    guests: { count: machines - peers, troubleUs: 0, areFollowers: true },
    network: { leastLatencyUs: roundTripUs / 2, meanLatencyUs: 500, loss, duplication: 0, ordered: true },
    disk: { meanSyncUs: 2_000, tornShare: 0 },
    maxVoters: 5,
    keptEntries: 10_000,
    saveStateUs: 5_000_000,
    wire: false,
    faults: noFaults,
    schedule: [],
    core: false,
    fullDisks: false,
    spares: 0,
    slowDisk: 1,
    drift: 0,
    wallSpreadMs: 0,
    clients: 0,
    watches: 0,
    holderWriteUs: 0,
  }
}

/** Its machines come with `build()`. */
export class LargeCluster extends Cluster {
  constructor(options: LargeOptions) {
    const { seed = 1, watcher = {} } = options
    super(new World(seed, false), runOptions(options), createEngine, allWatchers([watcher]))
  }
}
