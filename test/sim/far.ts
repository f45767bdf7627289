// A simulated cluster whose machines stand at several sites, and what it wrongly believes while nothing fails.
import assert from 'node:assert/strict'
import { createEngine } from '../../protocol/engine/engine.ts'
import { electionSafety } from '../../sim/checkers/elections.ts'
import { watchLeases } from '../../sim/checkers/leases.ts'
import { countSuspicions } from '../../sim/checkers/suspicions.ts'
import { Cluster } from '../../sim/cluster.ts'
import { drawnOptions, noFaults, type RunOptions } from '../../sim/options.ts'
import type { SimPeer } from '../../sim/peer.ts'
import { allWatchers } from '../../sim/watcher.ts'
import { World } from '../../sim/world/world.ts'

/** Who stands where, by the numbers of sites. */
export interface Layout {
  readonly peers: readonly number[]
  readonly witness?: number
  readonly guests?: readonly number[]
}

/** The way between any two sites. */
export interface Line {
  readonly roundTripMs: number
  readonly packetLoss: number
}

/** What should not have happened; suspicions and deaths count once for each member that believed them. */
export interface Mistakes {
  readonly suspicions: number
  readonly deaths: number
  readonly elections: number
  /** A member was without a lease. */
  readonly lapses: number
  /** A guest gave its leader up. */
  readonly searches: number
}

/** How often leases and guests are looked at. */
const lookMs = 100
/** Time for the last newcomer to arrive and to vote. */
const settleMs = 10_000

function optionsOf(seed: number, { peers, witness, guests = [] }: Layout, line: Line): RunOptions {
  const members = witness === undefined ? peers : [...peers, witness]
  const sites = { of: [...members, ...guests], roundTripUs: line.roundTripMs * 1000, packetLoss: line.packetLoss }
  return {
    ...drawnOptions(seed, members.length, 0),
    network: { leastLatencyUs: 100, meanLatencyUs: 1000, loss: 0, duplication: 0, ordered: true, sites },
    disk: { meanSyncUs: 1000, tornShare: 0 },
    guests: { count: guests.length, troubleUs: 0 },
    hasWitness: witness !== undefined,
    faults: noFaults,
    slowDisk: 1,
    drift: 0,
    spares: 0,
    maxVoters: 5,
    holderWriteUs: 0,
    keptEntries: 10_000,
    wire: false,
    thrifty: false,
  }
}

/** A cluster that has been built and has come to rest. */
export class FarCluster {
  readonly cluster: Cluster
  readonly #elections = electionSafety()
  readonly #suspicions = countSuspicions((peer) => this.cluster.runningMember(peer) !== undefined)

  constructor(seed: number, layout: Layout, line: Line) {
    const watcher = allWatchers([this.#elections, this.#suspicions])
    this.cluster = new Cluster(new World(seed, false), optionsOf(seed, layout, line), createEngine, watcher)
    assert.ok(this.cluster.build(), 'the cluster is built')
    watchLeases(this.cluster)
    this.run(settleMs)
  }

  /** Lets time pass until `isDone`, for so long at most; answers how much did. */
  run(mostMs: number, isDone: () => boolean = () => false): number {
    const { world } = this.cluster
    let passedMs = 0
    for (; passedMs < mostMs && !isDone(); passedMs += lookMs) world.run(world.nowUs + lookMs * 1000)
    return passedMs
  }

  /**
   * Writes through a peer, one after the other, from now on; the function that is returned counts those that were
   * applied.
   */
  keepWriting(peer: SimPeer): () => number {
    const writes = [
      { kind: 'put', key: '/registry/core/configmaps/default/far', value: new Uint8Array(1), terminating: false },
    ] as const
    let applied = 0
    const write = (): void =>
      peer.write({ conditions: [], writes }, ({ kind }) => {
        if (kind === 'applied') applied++
        this.cluster.world.after(lookMs * 1000, write)
      })
    write()
    return () => applied
  }

  /** Cuts a peer off from everybody, without a word, until `network.heal`. */
  cutOff(peer: SimPeer): void {
    const { network } = this.cluster
    for (let other = 0; other < network.size; other++) {
      network.block(peer.index, other)
      network.block(other, peer.index)
    }
  }

  /** What goes wrong in the next `forMs`. */
  mistakes(forMs: number): Mistakes {
    const { peers, guests } = this.cluster
    const wrongBefore = this.#suspicions.wrong()
    const leadersBefore = this.#elections.leaders()
    const lapses = new Beginnings()
    const searches = new Beginnings()
    this.run(forMs, () => {
      for (const { id, engine, clock } of [...peers, ...guests])
        lapses.note(id, engine.status().leaseUntilMs <= clock.bootMs())
      for (const { id, engine } of guests) searches.note(id, engine.status().leader === undefined)
      return false
    })
    const wrong = this.#suspicions.wrong()
    return {
      suspicions: wrong.suspect - wrongBefore.suspect,
      deaths: wrong.dead - wrongBefore.dead,
      elections: this.#elections.leaders() - leadersBefore,
      lapses: lapses.count,
      searches: searches.count,
    }
  }
}

/** Counts how often something begins to be so for a member. */
class Beginnings {
  count = 0
  readonly #members = new Set<string>()

  note(member: string, isSo: boolean): void {
    if (isSo && !this.#members.has(member)) this.count++
    if (isSo) this.#members.add(member)
    else this.#members.delete(member)
  }
}
