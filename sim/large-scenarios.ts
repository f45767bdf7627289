// What the named runs of large clusters fix (scenarios.ts). A cluster of a few machines counts as large in them, so
// that they are quick.
import type { Fault } from './faults/fault.ts'
import { noFaults, type RunOptions } from './options.ts'

type Fixed = Partial<RunOptions>

const large: Fixed = { smallUpTo: 0, maxVoters: 3, spares: 0 }

const lan = { leastLatencyUs: 100, meanLatencyUs: 300, loss: 0, duplication: 0, ordered: true }

/** Only what is scheduled goes wrong. */
const quiet: Fixed = {
  ...large,
  faults: noFaults,
  schedule: [],
  slowDisk: 1,
  drift: 0,
  keptEntries: 10_000,
  clients: 4,
  thinkUs: 100_000,
  watches: 0,
  wire: false,
  network: lan,
  disk: { meanSyncUs: 1000, tornShare: 0 },
}

const leaderDies = (atUs: number): Fault => ({
  kind: 'crash',
  victim: { leader: true, peer: 0 },
  downUs: 8_000_000,
  atUs,
})

/** The leader is the parent of three. */
export const treeMends: Fixed = {
  ...quiet,
  schedule: [{ kind: 'pause', victim: { leader: true, peer: 0 }, forUs: 15_000_000, atUs: 3_000_000 }],
  mostCopies: { brought: 1.5, fetched: 0.2 },
}

export const treeUnderFire: Fixed = {
  ...large,
  faults: { ...noFaults, crashUs: 3_000_000, partitionUs: 6_000_000, cutPairUs: 3_000_000, fullDiskUs: 8_000_000 },
  thinkUs: 100_000,
  wire: true,
}

export const relayedLeasesLast: Fixed = {
  ...quiet,
  faultyUs: 40_000_000,
  clients: 1,
  guests: { count: 4, troubleUs: 0, keepLeases: true },
  schedule: [leaderDies(10_000_000), leaderDies(25_000_000)],
}

export const relaysCutOff: Fixed = {
  ...large,
  network: lan,
  slowDisk: 1,
  thinkUs: 200_000,
  watches: 0,
  faultyUs: 60_000_000,
  clients: 1,
  drift: 0.02,
  apartUs: 20_000_000,
  guests: { count: 4, troubleUs: 10_000_000 },
  faults: { ...noFaults, partitionUs: 10_000_000, stuporUs: 30_000_000, swizzleUs: 10_000_000 },
}

/** With a member that says anything. */
export const largeWithLiar: Fixed = {
  ...large,
  liar: 'guest',
  guests: { count: 1, troubleUs: 0 },
  wire: true,
  apartUs: 1_000_000,
  downUs: 600_000,
  faults: { ...noFaults, crashUs: 5_000_000, partitionUs: 8_000_000 },
}
