// A cluster of many machines in virtual time, with round trips of 20 ms: what its leader sends, how often and how soon
// a change comes, and what becomes of it when all machines start at once, or a third is lost. The promises of safety
// are checked meanwhile.
import type { LogIndex, PeerId } from '../../protocol/base/ids.ts'
import { encodeMessage } from '../../protocol/message/codec.ts'
import type { GossipBatch } from '../../protocol/message/message.ts'
import { countCopies } from '../../sim/checkers/copies.ts'
import { electionSafety } from '../../sim/checkers/elections.ts'
import { watchLeases } from '../../sim/checkers/leases.ts'
import { grantedLeases } from '../../sim/checkers/relays.ts'
import { stateMachineSafety } from '../../sim/checkers/states.ts'
import { exactlyOnce } from '../../sim/checkers/writes.ts'
import type { SimGuest } from '../../sim/guest.ts'
import { LargeCluster } from '../../sim/large.ts'
import type { SimPeer } from '../../sim/peer.ts'
import { allWatchers } from '../../sim/watcher.ts'
import type { SimUs } from '../../sim/world/world.ts'
import { quantile } from '../bench/load.ts'

const second: SimUs = 1_000_000
const roundTripUs: SimUs = 20_000
const lookUs: SimUs = 250_000
const patienceUs: SimUs = 30 * second
const changesPerSecond = 100
const valueBytes = 200
const keyPrefix = '/registry/core/configmaps/default/change-'
const clusterId = { cluster: 'simulated', incarnation: 1 }

/** Bytes of messages in a second while nothing happens, without what connections add. */
export interface IdleTraffic {
  readonly leaderBytes: number
  /** Of the others, on average. */
  readonly otherBytes: number
}

/** At 100 changes a second, which come through all holders in turn. */
export interface BusyTraffic {
  /** In a second; a batch of gossip is one message to each peer. */
  readonly leaderMessages: number
  /** Of each entry, at the peer that gets the most. */
  readonly copies: number
  /** From a write's beginning until every holder has applied it. */
  readonly everyHolderP99Ms: number
  /**
   * The same until it has also crossed the network from each holder to the followers that are attached to it, as an
   * event of a watch does.
   */
  readonly everyMachineP99Ms: number
  /** Changes that some machine lacks two seconds later. */
  readonly missing: number
}

export interface Recovery {
  /** Until one leads, all that run have a lease and the newest write, and each knows who is there. */
  readonly wholeSeconds: number
  readonly elections: number
  /** Acknowledged writes that a holder lacks. */
  readonly lostWrites: number
}

/** A change on its way. */
interface Change {
  readonly begunUs: SimUs
  holders: number
  machines: number
}

type Machine = SimPeer | SimGuest

export class SizeTrial {
  readonly #cluster: LargeCluster
  readonly #machines: readonly Machine[]
  readonly #elections = electionSafety()
  readonly #copies = countCopies()
  readonly #sent = new Map<PeerId, { messages: number; bytes: number }>()
  /** The holder to which each follower is attached, as its requests show. */
  readonly #relays = new Map<PeerId, PeerId>()
  readonly #batches = new WeakSet<GossipBatch>()
  readonly #acknowledged: string[] = []
  #written = 0
  #isWeighing = false
  #onApplied: (peer: PeerId, key: string) => void = () => {}
  /** Machines that ran and were without a lease at some look. */
  readonly #lapsed = new Set<PeerId>()

  /** Builds the cluster, and waits until five vote. */
  constructor(machines: number, seed = 1) {
    const safety = [this.#elections, stateMachineSafety(), exactlyOnce(), grantedLeases()]
    const watcher = allWatchers([
      ...safety,
      this.#copies,
      {
        carried: (from, to, message) => {
          this.#count(from, 1, this.#isWeighing ? encodeMessage(clusterId, message).length : 0)
          if (message.body.kind === 'relayAsk') this.#relays.set(from, to)
        },
        published: (from, batch) => {
          if (!this.#batches.has(batch)) this.#count(from, this.#cluster.peers.length - 1, 0)
          this.#batches.add(batch)
        },
        applied: (peer, _entry, { events }) => {
          for (const event of events) if (event.kind === 'put') this.#onApplied(peer, event.value.key)
        },
      },
    ])
    this.#cluster = new LargeCluster({ machines, seed, roundTripUs, watcher })
    this.#machines = [...this.#cluster.peers, ...this.#cluster.guests]
    if (!this.#cluster.build()) throw new Error('the cluster was not built')
    watchLeases(this.#cluster)
    const haveFiveVotes = (): boolean => this.#cluster.leader()?.engine.status().configuration.voters.length === 5
    this.#runUntilNothing(() => (haveFiveVotes() ? this.#whatIsMissing(0) : 'fewer than five vote'))
  }

  idle(seconds: number): IdleTraffic {
    // News of the machines that came is passed on for a while.
    this.#run(seconds * second)
    this.#sent.clear()
    this.#isWeighing = true
    this.#run(seconds * second)
    this.#isWeighing = false
    const leaderBytes = this.#sent.get(this.#leader().id)?.bytes ?? 0
    const allBytes = this.#sent.values().reduce((sum, { bytes }) => sum + bytes, 0)
    return {
      leaderBytes: leaderBytes / seconds,
      otherBytes: (allBytes - leaderBytes) / (this.#machines.length - 1) / seconds,
    }
  }

  busy(seconds: number): BusyTraffic {
    const { world, network, peers, guests } = this.#cluster
    const attached = Map.groupBy(guests, ({ id }) => this.#relays.get(id))
    const changes = new Map<string, Change>()
    const everyHolderMs: number[] = []
    const everyMachineMs: number[] = []
    const arrived = (change: Change): void => {
      if (++change.machines === this.#machines.length) everyMachineMs.push((world.nowUs - change.begunUs) / 1000)
    }
    this.#onApplied = (holder, key) => {
      const change = changes.get(key)
      if (change === undefined) return
      if (++change.holders === peers.length) everyHolderMs.push((world.nowUs - change.begunUs) / 1000)
      arrived(change)
      for (const { index } of attached.get(holder) ?? [])
        network.send(this.#cluster.byId(holder).index, index, () => arrived(change))
    }
    this.#sent.clear()
    this.#copies.begin()
    const stop = this.#keepWriting((key) => changes.set(key, { begunUs: world.nowUs, holders: 0, machines: 0 }))
    this.#run(seconds * second)
    stop()
    const leaderMessages = (this.#sent.get(this.#leader().id)?.messages ?? 0) / seconds
    this.#run(2 * second)
    this.#onApplied = () => {}
    return {
      leaderMessages,
      copies: this.#copies.copies().brought,
      everyHolderP99Ms: quantile(everyHolderMs, 0.99),
      everyMachineP99Ms: quantile(everyMachineMs, 0.99),
      missing: changes.size - everyMachineMs.length,
    }
  }

  /** The power of all machines fails while changes are written, and comes back a second later. */
  startAll(): Recovery {
    const cluster = this.#cluster
    return this.#recoverFrom(() => {
      for (const machine of this.#machines) this.#silence(machine)
      this.#run(second)
      cluster.network.heal()
      for (const peer of cluster.peers) cluster.restart(peer)
      for (const guest of cluster.guests) guest.start()
    })
  }

  /**
   * A third of the holders and of the followers falls silent for good while changes are written. The leader and one
   * more voter are among them: with a third voter no majority would be left. `lapses` are the other machines that were
   * without a lease meanwhile.
   */
  loseThird(): Recovery & { readonly lapses: number } {
    const { peers, guests } = this.#cluster
    const leader = this.#leader()
    const { voters } = leader.engine.status().configuration
    const otherVoter = peers.filter(({ id }) => voters.includes(id) && id !== leader.id).slice(0, 1)
    const mirrors = peers.filter(({ id }) => !voters.includes(id))
    const holders = [leader, ...otherVoter, ...mirrors].slice(0, Math.ceil(peers.length / 3))
    const followers = guests.filter((_, at) => at % 3 === 0)
    this.#lapsed.clear()
    const recovery = this.#recoverFrom(() => {
      for (const machine of [...holders, ...followers]) this.#silence(machine)
    })
    // A lease that was not renewed may end after all else is whole.
    const endUs = this.#cluster.world.nowUs + 2 * second
    this.#runUntilNothing(() => (this.#cluster.world.nowUs < endUs ? 'time is left' : undefined))
    return { ...recovery, lapses: this.#lapsed.size }
  }

  #recoverFrom(fault: () => void): Recovery {
    const { world } = this.#cluster
    const stop = this.#keepWriting(() => {})
    this.#run(second)
    const leadersBefore = this.#elections.leaders()
    const lastBefore = Math.max(...this.#cluster.running().map(({ engine }) => engine.status().lastIndex))
    fault()
    const sinceUs = world.nowUs
    const acknowledgedBefore = this.#acknowledged.length
    this.#runUntilNothing(() =>
      this.#acknowledged.length > acknowledgedBefore ? this.#whatIsMissing(lastBefore + 1) : 'no write is acknowledged',
    )
    const wholeSeconds = (world.nowUs - sinceUs) / second
    stop()
    this.#run(2 * second)
    const isLost = (key: string): boolean =>
      this.#cluster.running().some(({ machine }) => machine.keys.get(key) === undefined)
    return {
      wholeSeconds,
      elections: this.#elections.leaders() - leadersBefore,
      lostWrites: this.#acknowledged.filter(isLost).length,
    }
  }

  /** It ends, and nobody is told. */
  #silence(machine: Machine): void {
    const { network } = this.#cluster
    for (let other = 0; other < network.size; other++) network.block(machine.index, other)
    if ('disk' in machine) this.#cluster.crash(machine)
    else machine.crash()
  }

  /** What keeps the cluster from being whole, with all holders at `index` or beyond; undefined when nothing does. */
  #whatIsMissing(index: LogIndex): string | undefined {
    const leader = this.#cluster.leader()
    if (leader === undefined) return 'nobody leads'
    const behind = this.#cluster.running().find(({ machine }) => machine.index < index)
    if (behind !== undefined) return `${behind.id} is behind`
    const running = this.#machines.filter((machine) => machine.running)
    const runs = new Set(running.map(({ id }) => id))
    for (const { id, engine, clock } of running) {
      const status = engine.status()
      if (status.leader !== leader.id || status.leaseUntilMs <= clock.bootMs())
        return `${id} has no lease of ${leader.id}`
      const wrong = status.members.find(({ peer, state }) => state !== (runs.has(peer) ? 'alive' : 'dead'))
      if (wrong !== undefined) return `${id} sees ${wrong.peer} ${wrong.state}`
      // Of a large cluster's members, those that are alive need not be listed.
      const dead = status.members.filter(({ state }) => state === 'dead').length
      if (dead + running.length < this.#machines.length) return `${id} knows of ${dead} deaths`
    }
    return undefined
  }

  /** Returns what ends the writing. */
  #keepWriting(begins: (key: string) => void): () => void {
    let isOver = false
    const write = (): void => {
      if (isOver) return
      const key = keyPrefix + ++this.#written
      const running = this.#cluster.running()
      begins(key)
      const put = { kind: 'put', key, value: new Uint8Array(valueBytes), terminating: false } as const
      running[this.#written % running.length]?.write({ conditions: [], writes: [put] }, ({ kind }) => {
        if (kind === 'applied') this.#acknowledged.push(key)
      })
      this.#cluster.world.after(second / changesPerSecond, write)
    }
    write()
    return () => {
      isOver = true
    }
  }

  #count(from: PeerId, messages: number, bytes: number): void {
    const own = this.#sent.get(from) ?? { messages: 0, bytes: 0 }
    this.#sent.set(from, own)
    own.messages += messages
    own.bytes += bytes
  }

  #leader(): SimPeer {
    const leader = this.#cluster.leader()
    if (leader === undefined) throw new Error('nobody leads')
    return leader
  }

  #run(forUs: SimUs): void {
    const { world } = this.#cluster
    world.run(world.nowUs + forUs)
  }

  /** Throws what is missing if it takes too long. */
  #runUntilNothing(missing: () => string | undefined): void {
    for (let waitedUs = 0; waitedUs < patienceUs; waitedUs += lookUs) {
      this.#run(lookUs)
      for (const machine of this.#machines) {
        if (machine.running && machine.engine.status().leaseUntilMs <= machine.clock.bootMs())
          this.#lapsed.add(machine.id)
      }
      if (missing() === undefined) return
    }
    throw new Error(`${this.#machines.length} machines are not whole after ${patienceUs / second} s: ${missing()}`)
  }
}
