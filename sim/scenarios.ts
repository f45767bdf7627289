// Named runs: situations that deserve to be met on every day and not only when chance brings them. Each is a swarm run with
// some of its draws fixed; a bug that the simulator found gets its own name here, with the seed that showed it.
import { seededRandom } from '../protocol/base/random.ts'
import { largeWithLiar, relayedLeasesLast, relaysCutOff, treeMends, treeUnderFire } from './large-scenarios.ts'
import { noFaults, swarmOptions } from './options.ts'
import type { FaultTimes, RunOptions } from './options.ts'

export interface Scenario {
  readonly name: string
  readonly options: RunOptions
}

const quietNetwork = { leastLatencyUs: 100, meanLatencyUs: 300, loss: 0, duplication: 0, ordered: true }

function scenario(name: string, seed: number, peers: number, fixed: Partial<RunOptions>): Scenario {
  return { name, options: { ...swarmOptions(seed, seededRandom(seed), peers, 20_000_000), core: false, ...fixed } }
}

/** Nothing goes wrong, and all peers get a tenth of their time for a minute. */
const starved: Partial<RunOptions> = {
  faults: noFaults, faultyUs: 60_000_000, network: quietNetwork, slowDisk: 1, disk: { meanSyncUs: 1000, tornShare: 0 }, drift: 0, clients: 3, thinkUs: 20_000, spares: 0,
  schedule: [{ kind: 'starved', victim: 'everybody', slices: 1, standUs: 250_000, forUs: 60_000_000, atUs: 0 }], steady: { leaders: 3, suspicions: 5 },
}

/** Clocks that are far off, while leaders come and go. */
const withClocks = (faults: Partial<FaultTimes>): Partial<RunOptions> => ({
  faults: { ...noFaults, crashUs: 4_000_000, crashAllUs: 20_000_000, partitionUs: 8_000_000, pauseUs: 10_000_000, ...faults }, spares: 0, wallSpreadMs: 50, thinkUs: 200_000,
})

/** Three on one machine that stands still for two seconds now and then; the leader wakes last. */
const asleep: Partial<RunOptions> = {
  ...starved, steady: { leaders: 1, suspicions: 0 },
  schedule: [5_000_000, 35_000_000].flatMap((atUs) => [2_200_000, 2_000_000, 2_040_000].map((forUs, peer) => ({
    kind: 'pause' as const, victim: { leader: false, peer }, forUs, atUs,
  }))),
}

/** The leader's main thread is silent for a moment now and then, and all of them for a long time in the end. */
const busy: Partial<RunOptions> = {
  ...starved, steady: { leaders: 1, suspicions: 0 },
  schedule: [
    ...Array.from({ length: 8 }, (_, i) => ({ kind: 'unhealthy' as const, victim: { leader: true, peer: 0 }, forUs: 1_500_000, atUs: i * 4_000_000 })),
    ...[0, 1, 2].map((peer) => ({ kind: 'unhealthy' as const, victim: { leader: false, peer }, forUs: 20_000_000, atUs: 35_000_000 })),
  ],
}

export const scenarios: readonly Scenario[] = [
  scenario('nothing goes wrong', 1, 3, { faults: noFaults, network: quietNetwork, slowDisk: 1 }),
  scenario('one peer alone', 2, 1, { faults: { ...noFaults, crashUs: 3_000_000 } }),
  scenario('two peers', 3, 2, { faults: { ...noFaults, crashUs: 3_000_000 } }),
  scenario('all crash at once, again and again (P5, P19)', 4, 3, { faults: { ...noFaults, crashAllUs: 4_000_000 } }),
  scenario('partitions', 5, 5, { faults: { ...noFaults, partitionUs: 3_000_000 } }),
  scenario('one-way cuts (P15)', 6, 5, { faults: { ...noFaults, oneWayUs: 3_000_000 } }),
  scenario('swizzled clogs', 7, 5, { faults: { ...noFaults, swizzleUs: 3_000_000 } }),
  scenario('somebody stands still (P11, P12)', 8, 3, { faults: { ...noFaults, pauseUs: 3_000_000 } }),
  scenario('exiles that need a whole state (P13)', 9, 4, { faults: { ...noFaults, exileUs: 4_000_000 }, saveStateUs: 300_000, thinkUs: 5000, clients: 5, keptEntries: 10 }),
  scenario('a very slow disk (P7)', 10, 3, { slowDisk: 50, faults: { ...noFaults, crashUs: 8_000_000 } }),
  scenario('mirrors beside three voters (P20, P21)', 11, 7, { maxVoters: 3, faults: { ...noFaults, crashUs: 3_000_000, partitionUs: 5_000_000 } }),
  scenario('damaged logs (P4)', 13, 3, { faults: { ...noFaults, damageUs: 6_000_000 } }),
  scenario('clean stops', 14, 3, { faults: { ...noFaults, stopUs: 3_000_000 } }),
  scenario('a peer is gone for good (P10)', 15, 5, { faults: { ...noFaults, removeUs: 4_000_000, crashUs: 6_000_000 } }),
  scenario('a peer leaves', 16, 5, { faults: { ...noFaults, leaveUs: 4_000_000, crashUs: 6_000_000 } }),
  scenario('a disk is wiped (P6)', 17, 5, { faults: { ...noFaults, wipeUs: 4_000_000, crashUs: 6_000_000 } }),
  scenario('main threads that do not beat', 18, 4, { faults: { ...noFaults, unhealthyUs: 2_000_000, pauseUs: 6_000_000 } }),
  scenario('machines that stand still and are cut off (P12, P24)', 19, 5, {
    faults: { ...noFaults, stuporUs: 25_000_000 }, faultyUs: 120_000_000, network: { ...quietNetwork, leastLatencyUs: 100_000, meanLatencyUs: 50_000 }, clients: 1, thinkUs: 200_000, drift: 0.02, slowDisk: 1,
  }),
  scenario('the bytes of real peers', 20, 5, { wire: true }),
  scenario('many who watch (P22)', 21, 4, { watches: 8, clients: 5, thinkUs: 5000 }),
  scenario('deaths around every save and every snapshot (P2, P5, P13)', 22, 5, {
    faults: { ...noFaults, ambushUs: 400_000 }, saveStateUs: 300_000, keptEntries: 10, thinkUs: 5000, clients: 5, downUs: 300_000,
  }),
  scenario('syncs that fail (P3)', 23, 3, { faults: { ...noFaults, failedSyncUs: 1_000_000 }, downUs: 300_000 }),
  scenario('full and slow disks (P7)', 24, 3, { faults: { ...noFaults, fullDiskUs: 3_000_000, slowDiskUs: 3_000_000 }, apartUs: 2_000_000 }),
  scenario('lost logs (P4, P6)', 25, 5, { faults: { ...noFaults, lostLogUs: 4_000_000 } }),
  scenario('lost states (P1)', 26, 4, { faults: { ...noFaults, lostStateUs: 3_000_000 }, keptEntries: 5, saveStateUs: 300_000 }),
  scenario('clocks that jump and run apart (P12)', 27, 5, { faults: { ...noFaults, clockJumpUs: 500_000, driftUs: 1_000_000, crashUs: 4_000_000 }, drift: 0.02, wallSpreadMs: 60_000 }),
  scenario('pairs that cannot hear each other (P15)', 28, 5, { faults: { ...noFaults, cutPairUs: 1_500_000 } }),
  scenario('times of loss, doubles and lateness (P16)', 29, 5, { faults: { ...noFaults, noiseUs: 2_000_000, crashUs: 5_000_000 } }),
  scenario('machines join, leave and are wiped under fire (P8)', 30, 5, {
    faults: { ...noFaults, joinUs: 3_000_000, removeUs: 4_000_000, leaveUs: 5_000_000, wipeUs: 5_000_000, crashUs: 6_000_000, partitionUs: 8_000_000 }, spares: 3, faultyUs: 60_000_000, downUs: 600_000, apartUs: 1_000_000,
  }),
  // The leader of one or two votes alone: nobody is elected while it stands still, and it dated what it answered by the time before.
  scenario('a lone leader that stands still and answers late (P12, P24)', 11_031, 2, {
    faults: { ...noFaults, pauseUs: 6_000_000, crashUs: 9_000_000 }, pauseMeanUs: 12_000_000, faultyUs: 120_000_000, network: quietNetwork, slowDisk: 1,
  }),
  scenario('a standby whose disk is full (P7)', 31, 2, { faults: noFaults, faultyUs: 5_000_000, core: true, fullDisks: true }),
  scenario('mirrors whose disks are full (P7)', 32, 5, { maxVoters: 3, faults: noFaults, faultyUs: 5_000_000, core: true, fullDisks: true }),
  // A storm of elections: 20 busy programs on a machine of two cores. The leader that all hear late is no worse than the next one.
  scenario('everybody gets a tenth of the processor (P14, P19)', 33, 3, starved),
  // A machine that slept, or a host that forgot its guests for a moment: who led leads on.
  scenario('all stand still at once (P12, P19)', 35, 3, asleep),
  // Agreement needs no main thread: the leader stays while its own is busy for a moment, and where no other's is better.
  scenario('main threads that are busy (P19)', 34, 3, busy),
  // Nobody is cut off for so long that it asks strangers, of whom the liar may be one to it.
  scenario('a witness that says anything', 36, 5, { maxVoters: 3, liar: 'witness', wire: true, apartUs: 1_000_000, downUs: 600_000, faults: { ...noFaults, crashUs: 5_000_000, partitionUs: 8_000_000 } }),
  scenario('a guest that says anything', 37, 5, { maxVoters: 3, liar: 'guest', guests: { count: 1, troubleUs: 0 }, wire: true, apartUs: 1_000_000, downUs: 600_000, faults: { ...noFaults, crashUs: 5_000_000, partitionUs: 8_000_000 } }),
  scenario('guests that come and go beside peers that do', 38, 4, { guests: { count: 4, troubleUs: 3_000_000 }, faults: { ...noFaults, crashUs: 4_000_000, partitionUs: 6_000_000, pauseUs: 6_000_000 }, wire: true }),
  scenario('guests keep their leases while leaders die', 39, 3, {
    faults: noFaults, network: quietNetwork, slowDisk: 1, drift: 0, spares: 0, faultyUs: 50_000_000, guests: { count: 3, troubleUs: 0, keepLeases: true },
    schedule: [10_000_000, 25_000_000, 40_000_000].map((atUs) => ({ kind: 'crash' as const, victim: { leader: true, peer: 0 }, downUs: 8_000_000, atUs })),
  }),
  scenario('one clock is years behind or months ahead', 40, 3, withClocks({ wrongClockUs: 3_000_000 })),
  scenario('all clocks were 100 days ahead', 41, 5, withClocks({ allClocksAheadUs: 6_000_000, wrongClockUs: 10_000_000 })),
  scenario('switched off for 14 months, and one clock is wrong', 42, 3, withClocks({ switchedOffUs: 7_000_000, wrongClockUs: 3_000_000 })),
  scenario('a tree whose root falls silent mends itself', 43, 8, treeMends),
  scenario('a tree of two levels under fire (P20, P21)', 44, 14, treeUnderFire),
  scenario('leases through relays last while leaders die', 45, 4, relayedLeasesLast),
  scenario('relays and leaders that are cut off with their guests (P24)', 46, 5, relaysCutOff),
  scenario('a large cluster with a guest that says anything', 47, 5, largeWithLiar),
  scenario('heavy loss (P16, P17)', 12, 3, { network: { ...quietNetwork, loss: 0.25, duplication: 0.2, ordered: false } }),
]
