// One simulated run from beginning to end: build a cluster, let faults and clients at it while every promise of safety is
// checked, then stop the faults and see that it recovers within a budget. Equal options give equal results and hashes.
import { fencedPrefix } from './holder.ts'
import type { CreateEngine } from './peer.ts'
import { countCopies } from './checkers/copies.ts'
import type { CopyCounter } from './checkers/copies.ts'
import { electionSafety } from './checkers/elections.ts'
import { noWorks } from './checkers/guests.ts'
import { confirmedLeases, watchLeases } from './checkers/leases.ts'
import { excessOf, mostUnsavedBytes, unsavedExcess } from './checkers/memory.ts'
import { leaderCompleteness, logMatching } from './checkers/logs.ts'
import { committedPushes, grantedLeases } from './checkers/relays.ts'
import { liarsRights } from './checkers/rights.ts'
import { stateMachineSafety } from './checkers/states.ts'
import { countSuspicions } from './checkers/suspicions.ts'
import type { WrongBeliefs } from './checkers/suspicions.ts'
import { noTimeByOneClock, timeComesRight } from './checkers/time.ts'
import { watchSafety } from './checkers/watches.ts'
import type { WatchChecker } from './checkers/watches.ts'
import { oneHolder } from './checkers/works.ts'
import { exactlyOnce } from './checkers/writes.ts'
import { Cluster } from './cluster.ts'
import { drawFaults } from './faults/draw.ts'
import { Nemesis } from './faults/nemesis.ts'
import { goodDisk } from './world/disk.ts'
import { keepsTime, type RunOptions } from './options.ts'
import type { SimPeer } from './peer.ts'
import { demand, Violation } from './violation.ts'
import { allWatchers } from './watcher.ts'
import { Watches } from './watches.ts'
import { Workload } from './workload.ts'
import type { HistoryLine } from './workload.ts'
import { World } from './world/world.ts'
import type { SimUs } from './world/world.ts'

/** After the faults end, the cluster must be whole again within this time. */
export const recoveryBudgetUs: SimUs = 40_000_000
/** How often recovery is looked for. */
const lookUs: SimUs = 200_000

export interface RunResult {
  readonly seed: number
  readonly violation: Error | undefined
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  readonly acknowledged: number
  readonly unknown: number
  readonly reads: number
  readonly applied: number
  readonly recoveredMs: number
  /** What peers wrongly believed of others that ran. */
  readonly wrong: WrongBeliefs
  /** Terms that had a leader, the first one of the cluster included. */
  readonly leaders: number
  readonly timeline: readonly string[]
}

/** Lines of the timeline that a failure brings along. */
const timelineLines = 400

/** Runs once; never throws for what the run finds. With `recording` the result has a timeline; `heard` gets the clients' history. */
export function runOnce(options: RunOptions, createEngine: CreateEngine, recording: boolean, heard: (line: HistoryLine) => void = () => {}): RunResult {
  const world = new World(options.seed, recording)
  const elections = electionSafety()
  const states = stateMachineSafety()
  const writes = exactlyOnce()
  const told = watchSafety()
  const suspicions = countSuspicions((peer) => cluster.runningMember(peer) !== undefined)
  const copies = countCopies()
  const pushes = committedPushes((peer) => cluster.byId(peer).engine.status().commit, 'liar')
  const ofLarge = options.smallUpTo === undefined ? [] : [copies, pushes, grantedLeases('liar')]
  const watcher = allWatchers([
    ...ofLarge, suspicions, elections, logMatching(), leaderCompleteness(), states, writes, told,
    oneHolder(fencedPrefix),
    confirmedLeases('liar'),
    ...(keepsTime(options) ? [noTimeByOneClock(() => cluster.times)] : []),
    ...(options.liar === undefined ? [] : [liarsRights('liar')]),
    ...(options.guests === undefined ? [] : [noWorks((peer) => cluster.isGuest(peer))]),
  ])
  const cluster: Cluster = new Cluster(world, options, createEngine, watcher)
  const workload = new Workload(cluster, heard)
  let violation: Error | undefined
  let recoveredMs = 0
  try {
    recoveredMs = phases(cluster, workload, told, copies)
    steadiness(options.steady, elections.leaders(), suspicions.wrong())
    if (options.guests?.keepLeases === true) for (const { id, lapses } of cluster.guests) demand(lapses === 0, 'leases', () => `${id} was without a lease ${lapses} times`)
  } catch (error) {
    if (!(error instanceof Error)) throw error
    violation = error
    noteStatus(cluster)
  }
  for (const peer of cluster.running()) world.trace.mixText(peer.machine.header().hash)
  return {
    seed: options.seed,
    violation,
    hash: world.trace.hash(),
    events: world.events,
    virtualMs: Math.round(world.nowUs / 1000),
    acknowledged: workload.acknowledged,
    unknown: workload.unknown,
    reads: workload.reads,
    applied: states.highest(),
    recoveredMs,
    wrong: suspicions.wrong(),
    leaders: elections.leaders(),
    timeline: world.trace.timeline(timelineLines),
  }
}

/** Who is late is not dead: holds where nothing else goes wrong. */
function steadiness(most: RunOptions['steady'], leaders: number, { suspect, dead }: WrongBeliefs): void {
  if (most === undefined) return
  demand(leaders <= most.leaders, 'steady leadership', () => `${leaders} leaders, though none was gone`)
  demand(dead === 0 && suspect <= most.suspicions, 'late is not dead', () => `${suspect} times somebody was suspected, ${dead} times held for dead, and nobody was gone`)
}

/** The tree brings each entry about once, also after it had to mend itself. */
function thrift(most: RunOptions['mostCopies'], counter: CopyCounter): void {
  if (most === undefined) return
  const { brought, fetched } = counter.copies()
  demand(brought <= most.brought, 'the tree', () => `a peer got each entry ${brought.toFixed(2)} times`)
  demand(fetched <= most.fetched, 'the tree', () => `a peer had to fetch ${Math.round(fetched * 100)} % of the entries`)
}

/** How everybody stands, as the last lines of the timeline. */
function noteStatus(cluster: Cluster): void {
  for (const peer of cluster.peers) {
    cluster.world.trace.line(cluster.world.nowUs, () => {
      if (!peer.running) return `${peer.id} does not run`
      const { members, assignments, progress, configuration, ...rest } = peer.engine.status()
      const states = members.map((member) => `${member.peer} ${member.state}`).join(', ')
      return `${peer.id} ${JSON.stringify({ ...rest, configuration, progress, states, works: assignments.length, damaged: peer.disk.damaged })}`
    })
  }
}

/** Build, safety, liveness. Returns how long the recovery took. */
function phases(cluster: Cluster, workload: Workload, told: WatchChecker, copies: CopyCounter): number {
  const { world, options } = cluster
  demand(cluster.build(), 'liveness', () => 'the cluster was not built in time')
  const nemesis = new Nemesis(cluster, options.schedule ?? drawFaults(options))
  cluster.times?.start()
  watchLeases(cluster)
  workload.start()
  new Watches(cluster, told).start()
  nemesis.start()
  copies.begin()
  world.run(world.nowUs + options.faultyUs)
  thrift(options.mostCopies, copies)
  const resting = options.core ? whoMayRest(cluster) : []
  nemesis.calm(options.fullDisks ? [] : resting)
  cluster.guests.forEach((guest, at) => guest.calm(at % 2 === 0))
  if (options.fullDisks) for (const peer of resting) peer.disk.fill(Infinity)
  workload.stop()
  const calmUs = world.nowUs
  world.trace.line(world.nowUs, () => `--- the faults are over${resting.length === 0 ? '' : `; ${resting.map((peer) => peer.id).join(' and ')} ${options.fullDisks ? 'have full disks' : 'stay away'}`}`)
  if (resting.length > 0) {
    recover(cluster, resting)
    if (options.fullDisks) overfill(cluster, resting)
    for (const peer of resting) {
      peer.disk.calm(goodDisk)
      cluster.restart(peer)
    }
  }
  recover(cluster, [])
  workload.check()
  const recoveredMs = Math.round((world.nowUs - calmUs) / 1000)
  if (cluster.times !== undefined) timeComesRight(cluster, cluster.times)
  if (options.publicPeer !== undefined) publicPeerVotes(cluster, cluster.peer(options.publicPeer))
  return recoveredMs
}

/** Of two peers the public one comes to vote alone, wherever the faults have left the vote. */
function publicPeerVotes(cluster: Cluster, server: SimPeer): void {
  const { world } = cluster
  const voters = (): string => server.engine.status().configuration.voters.join()
  // A third peer may still be joining.
  const isOneOfTwo = (): boolean => cluster.joined().length === 2 && cluster.joined().includes(server)
  const holds = (): boolean => !isOneOfTwo() || voters() === server.id
  const untilUs = world.nowUs + recoveryBudgetUs
  while (!holds() && world.nowUs < untilUs) world.run(world.nowUs + lookUs)
  demand(holds(), 'the public peer votes', () => `the voters are ${voters()}`)
}

/**
 * Whom a core can do without: all but the voters, and one voter of three or more whose configuration is everybody's. Of two
 * peers the voter can do without a standby that cannot save.
 */
function whoMayRest(cluster: Cluster): readonly SimPeer[] {
  const joined = cluster.joined()
  const configuration = cluster.leader()?.engine.status().configuration
  if (configuration === undefined || joined.some((peer) => peer.disk.damaged || peer.disk.stateLost)) return []
  const { voters, learners } = configuration
  if (cluster.options.fullDisks && joined.length === 2 && voters.length === 1) return joined.filter((peer) => !voters.includes(peer.id))
  if (voters.length < 3) return []
  const agreed = joined.every((peer) => peer.running && peer.engine.status().configuration.voters.join() === voters.join())
  if (!agreed || !voters.every((voter) => joined.some((peer) => peer.id === voter))) return []
  const one = cluster.world.random.pick(voters)
  return joined.filter((peer) => peer.id === one || !(voters.includes(peer.id) || learners.includes(peer.id)))
}

/** The liveness phase: one leader, everybody at the same index and alive to all, and writes and reads through every peer. */
function recover(cluster: Cluster, resting: readonly SimPeer[]): void {
  const { world } = cluster
  const untilUs = world.nowUs + recoveryBudgetUs
  let served = false
  const core = cluster.joined().filter((peer) => !resting.includes(peer))
  let left = core.length
  const answered = (): void => {
    left--
    served = left === 0
  }
  for (const peer of core) askUntilServed(cluster, peer.index, answered)
  let missing = 'nothing yet'
  while (world.nowUs < untilUs) {
    world.run(world.nowUs + lookUs)
    missing = served ? whatIsMissing(cluster, resting) : 'a write and a read through every peer'
    if (missing === '') return
  }
  throw new Violation('liveness', `after ${recoveryBudgetUs / 1e6} s without faults there is still missing: ${missing}`)
}

/** Writes far more than a peer may hold in memory while its disk is full: mirrors let go of the rest. */
function overfill(cluster: Cluster, full: readonly SimPeer[]): void {
  const { world } = cluster
  const writer = cluster.joined().find((peer) => !full.includes(peer))
  const value = new Uint8Array(mostUnsavedBytes / 10)
  let left = 40
  const write = (): void => {
    writer?.write({ conditions: [], writes: [{ kind: 'put', key: '/registry/core/configmaps/default/big', value, terminating: false }] }, () => {
      left--
      if (left > 0) write()
    })
  }
  write()
  world.run(world.nowUs + recoveryBudgetUs, () => left === 0)
  for (const peer of full) {
    const excess = peer.engine.status().role === 'mirror' ? unsavedExcess(peer.engine.kept()) : ''
    demand(excess === '', 'memory', () => `${peer.id} ${excess}`)
  }
}

/** A write, then a read that must show it, through one peer; again and again until both are answered. */
function askUntilServed(cluster: Cluster, index: number, done: () => void): void {
  const peer = cluster.peer(index)
  const key = `/registry/core/configmaps/default/last-${index}`
  const value = new TextEncoder().encode(`last of ${peer.id}`)
  const read = (): void => peer.read(key, (answer) => {
    if (answer.kind !== 'value') return read()
    demand(answer.value !== undefined, 'linearizability', () => `${peer.id} does not show the write that it acknowledged`)
    done()
  })
  const write = (): void => peer.write({ conditions: [], writes: [{ kind: 'put', key, value, terminating: false }] }, (answer) => {
    if (answer.kind === 'applied') read()
    else write()
  })
  write()
}

/** What keeps the cluster from being whole; empty when nothing does. */
function whatIsMissing(cluster: Cluster, resting: readonly SimPeer[]): string {
  const core = cluster.joined().filter((peer) => !resting.includes(peer))
  const leaders = cluster.running().filter((peer) => peer.engine.status().role === 'leader')
  if (leaders.length !== 1) return `one leader (there are ${leaders.length})`
  const highest = Math.max(...core.map((peer) => peer.machine.index))
  for (const peer of core) {
    const status = peer.engine.status()
    if (peer.machine.index !== highest) return `${peer.id} is at ${peer.machine.index} of ${highest}`
    if (!status.quorum) return `${peer.id} sees no quorum`
    const { rollback, forkedFrom = [] } = status.history ?? {}
    const isMistaken = rollback !== undefined || forkedFrom.length > 0
    demand(!isMistaken, 'truth', () => `${peer.id} reports a rollback or a fork, and no disk was set back`)
    const away = status.members.find((member) => member.state !== 'alive' && cluster.runningMember(member.peer) !== undefined && !resting.some((one) => one.id === member.peer))
    if (away !== undefined) return `${peer.id} sees ${away.peer} ${away.state}`
    const excess = excessOf(peer.engine.kept(), cluster.options.keptEntries)
    if (excess !== '') return `a peer that lets go: ${peer.id} ${excess}`
  }
  for (const guest of cluster.guests) {
    if (!guest.running) continue
    const { quorum, leader, members } = guest.engine.status()
    if (!quorum || leader !== leaders[0]?.id) return `a lease of ${guest.id}, which asks ${leader}`
    const wrong = members.find(({ peer, state }) => state !== 'alive' && cluster.runningMember(peer) !== undefined)
    if (wrong !== undefined) return `${guest.id} sees ${wrong.peer} ${wrong.state}`
  }
  return ''
}
