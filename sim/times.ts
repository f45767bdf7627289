// The cluster's time in a simulated cluster: each peer has the real timekeeper, which asks over the world's network and
// gives its entries their time, as in the daemon. It also knows what time it truly is, and makes clocks wrong when the
// nemesis says so.
import type { PeerId, WallMs } from '../protocol/base/ids.ts'
import type { PeerEngine } from '../protocol/engine/types.ts'
import { Timekeeper, type TimeReport, type TimeView } from '../protocol/time/timekeeper.ts'
import type { SimPeer } from './peer.ts'
import { MachineClock } from './world/clock.ts'
import type { Network } from './world/network.ts'
import type { SimUs, World } from './world/world.ts'

/** How often a peer looks whether another one leads, and how often it ticks anyway. */
const lookUs: SimUs = 100_000
const beatMs = 1_000
/** A question without an answer is given up after so long. */
const questionUs: SimUs = 3_000_000

/** What is needed of the cluster. */
interface Cluster {
  readonly world: World
  readonly network: Network
  readonly peers: readonly SimPeer[]
  joined(): readonly SimPeer[]
  byId(id: PeerId): SimPeer
}

/** One life of a peer's daemon. */
interface Life {
  readonly engine: PeerEngine
  readonly keeper: Timekeeper
  leader: PeerId | undefined
  tickedMs: number
}

export class Times {
  readonly #cluster: Cluster
  readonly #truth: MachineClock
  readonly #lives = new Map<SimPeer, Life>()
  /** The one machine whose clock goes wrong by itself in this run. */
  #victim: SimPeer | undefined
  #victimOffMs = 0
  #allOffMs = 0
  #wereAllWrong = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#truth = new MachineClock(cluster.world, 1, 0)
  }

  /** What right clocks show. */
  get trueMs(): WallMs {
    return this.#truth.wallMs()
  }

  /** Whether all clocks have been wrong at once in this run. */
  get wereAllWrong(): boolean {
    return this.#wereAllWrong
  }

  /** The time that a running peer goes by; undefined until it knows it. */
  nowMs(peer: SimPeer): WallMs | undefined {
    const { keeper } = this.#lifeOf(peer)
    return keeper.isKnown ? keeper.nowMs(this.#view(peer)) : undefined
  }

  /** For a cluster that is built, and gets no new peers. */
  start(): void {
    for (const peer of this.#cluster.peers) {
      peer.clock.clusterMs = () => Math.round(peer.clock.bootMs() + this.#lifeOf(peer).keeper.entryOffsetMs)
      this.#look(peer)
    }
  }

  /** One clock is off by so much from now on; it is the same machine's throughout a run. */
  setOne(peer: SimPeer, offMs: number | 'unset'): void {
    this.#victim ??= peer
    const nextMs = offMs === 'unset' ? -this.trueMs : offMs
    this.#victim.clock.jump(nextMs - this.#victimOffMs)
    this.#victimOffMs = nextMs
  }

  /** All clocks are off by so much from now on. */
  setAll(offMs: number): void {
    this.#wereAllWrong ||= offMs !== 0
    for (const peer of this.#cluster.peers) peer.clock.jump(offMs - this.#allOffMs)
    this.#allOffMs = offMs
  }

  /** So much time passes while no peer runs. */
  pass(spanMs: number): void {
    this.#truth.jump(spanMs)
    for (const peer of this.#cluster.peers) peer.clock.jump(spanMs)
  }

  #lifeOf(peer: SimPeer): Life {
    const known = this.#lives.get(peer)
    if (known?.engine === peer.engine) return known
    const life: Life = { engine: peer.engine, keeper: new Timekeeper(peer.id), leader: undefined, tickedMs: -Infinity }
    this.#lives.set(peer, life)
    life.keeper.tick({ ...this.#view(peer), leader: undefined })
    return life
  }

  #view(peer: SimPeer): TimeView {
    const { clock, machine, engine } = peer
    const counted = this.#cluster.joined().map(({ id }) => id)
    return {
      bootMs: clock.bootMs(),
      machineMs: clock.wallMs(),
      agreedMs: machine.timeMs,
      leader: engine.status().leader,
      counted,
    }
  }

  #look(peer: SimPeer): void {
    this.#cluster.world.after(lookUs, () => this.#look(peer))
    if (!isAwake(peer)) return
    const life = this.#lifeOf(peer)
    const view = this.#view(peer)
    if (view.leader === life.leader && view.bootMs - life.tickedMs < beatMs) return
    life.leader = view.leader
    life.tickedMs = view.bootMs
    const step = life.keeper.tick(view)
    if (step?.kind === 'ask') this.#ask(peer, life, this.#cluster.byId(step.to), step.report)
    if (step?.kind === 'setBack') peer.write(step.transaction, () => {})
  }

  #ask(peer: SimPeer, { keeper }: Life, leader: SimPeer, report: TimeReport): void {
    const { network, world } = this.#cluster
    const askedMs = peer.clock.bootMs()
    let isOpen = true
    world.after(questionUs, () => {
      if (isOpen) keeper.unanswered()
      isOpen = false
    })
    network.send(peer.index, leader.index, () => {
      if (!isOpen || !isAwake(leader)) return
      const answer = this.#lifeOf(leader).keeper.asked(peer.id, report, this.#view(leader))
      network.send(leader.index, peer.index, () => {
        if (!isOpen || !isAwake(peer)) return
        isOpen = false
        if (answer === undefined) keeper.unanswered()
        else keeper.answered(answer, askedMs, peer.clock.bootMs())
      })
    })
  }
}

const isAwake = (peer: SimPeer): boolean => peer.running && !peer.paused
