// One simulated guest: drives the real engine of guests against the world's clock and network, and asks full peers for
// the table of members as the daemon does. It has its own troubles, crashes and standstills, since nobody else's fate
// hangs on it.
import { assert, required } from '../protocol/base/assert.ts'
import type { PeerId } from '../protocol/base/ids.ts'
import type { Random } from '../protocol/base/random.ts'
import { createGuestEngine } from '../protocol/engine/guest.ts'
import type { EngineOptions, PeerEngine, SystemState } from '../protocol/engine/types.ts'
import type { ConnectionLoss, Member } from '../protocol/membership/types.ts'
import { emptyHardState, emptyMark } from '../protocol/message/entry.ts'
import type { Message } from '../protocol/message/message.ts'
import { nothingKept } from './checkers/guests.ts'
import { maxTurns, tickUs } from './peer.ts'
import type { MachineClock } from './world/clock.ts'
import { Ticks } from './world/ticks.ts'
import { exponentialUs, type SimUs, type World } from './world/world.ts'

/** How often it asks for the table, and how often while it knows no leader. */
const askUs: SimUs = 2_000_000
const askSoonUs: SimUs = 300_000

/** The table of a cluster with more members does not change in any run, and is not asked for. */
const askedMembersMost = 64

/** How long it is away after a crash, and stands still: means. */
const awayUs: SimUs = 1_500_000

/** The members as a full peer has them. */
export interface Table {
  readonly index: number
  readonly system: SystemState
}

export interface GuestDeps {
  readonly world: World
  readonly random: Random
  readonly clock: MachineClock
  readonly engineOptions: Omit<EngineOptions, 'self'>
  /** Mean time between two troubles; 0 for none. */
  readonly troubleUs: SimUs
  send(to: PeerId, message: Message): void
  /** Asks some full peer; the answer may never come. */
  ask(answer: (table: Table) => void): void
  members(members: readonly Member[]): void
  /** Its process has ended: the others lose their connections. */
  ended(): void
}

export class SimGuest {
  readonly id: PeerId
  readonly index: number
  readonly clock: MachineClock
  readonly #deps: GuestDeps
  #engine: PeerEngine | undefined
  #ticks: Ticks | undefined
  #life = 0
  /** On its disk. */
  #table: Table | undefined
  #nextAskUs: SimUs = 0
  #standsUntilUs: SimUs = 0
  #inbox: (() => void)[] = []
  #calm = false
  /** Of a guest in a large cluster: when it wakes next. Hundreds of them cannot look at the clock every 20 ms. */
  #wakesUs: SimUs | undefined
  #isAttached = false
  /** How often its lease ran out while it ran. */
  lapses = 0
  #hadLease = false

  constructor(id: PeerId, index: number, deps: GuestDeps) {
    this.id = id
    this.index = index
    this.clock = deps.clock
    this.#deps = deps
  }

  get running(): boolean {
    return this.#engine !== undefined
  }

  get engine(): PeerEngine {
    return required(this.#engine, 'the engine of a running guest')
  }

  /** Comes for the first time, with the table that it was given as it joined. */
  begin(table: Table): void {
    this.#table = table
    this.start()
    if (this.#deps.troubleUs > 0) this.#trouble()
  }

  /** No more troubles: it runs from now on, or never again. */
  calm(stays: boolean): void {
    this.#calm = true
    this.#standsUntilUs = 0
    if (!stays) this.crash()
    else this.start()
  }

  receive(from: PeerId, message: Message): void {
    this.#input((engine) => engine.step(from, message))
  }

  connectionLost(peer: PeerId, loss: ConnectionLoss): void {
    this.#input((engine) => engine.connectionLost(peer, loss))
  }

  /** Unless it runs. */
  start(): void {
    if (this.running) return
    const { random, engineOptions } = this.#deps
    this.#engine = createGuestEngine(
      { ...engineOptions, self: this.id },
      { hardState: emptyHardState, snapshot: emptyMark, entries: [], mayVote: true },
      random.fork(),
    )
    this.#ticks = new Ticks(this.#engine, this.clock)
    this.#ticks.tick()
    this.#tell()
    this.#engine.announce([`/ip4/10.0.0.${this.index + 1}/tcp/7447`])
    this.#life++
    this.#hadLease = false
    this.#wakesUs = undefined
    this.#drive()
    if (this.#mayPoll) this.#turns(this.#life)
  }

  #tell(): void {
    if (this.#table === undefined) return
    const { index, system } = this.#table
    this.#engine?.applied({ index, durableIndex: index, system })
    this.#isAttached = this.#engine?.status().attachment !== undefined
  }

  get #mayPoll(): boolean {
    return !this.#isAttached || (this.#table?.system.peers.length ?? 0) <= askedMembersMost
  }

  crash(): void {
    if (this.#engine === undefined) return
    this.#engine = undefined
    this.#life++
    this.#inbox = []
    this.#standsUntilUs = 0
    this.#deps.ended()
  }

  #trouble(): void {
    assert(this.#mayPoll, 'guests stand still only where they look at the clock')
    const { world, random, troubleUs } = this.#deps
    world.after(exponentialUs(random, troubleUs), () => {
      if (this.#calm) return
      const forUs = exponentialUs(random, awayUs)
      if (random.chance(0.5)) this.#standsUntilUs = Math.max(this.#standsUntilUs, world.nowUs + forUs)
      else {
        this.crash()
        world.after(forUs, () => {
          if (!this.#calm) this.start()
        })
      }
      this.#trouble()
    })
  }

  #turns(life: number): void {
    const { world } = this.#deps
    world.after(this.clock.worldUs(tickUs), () => {
      if (life !== this.#life) return
      if (world.nowUs >= this.#standsUntilUs) this.#turn()
      this.#turns(life)
    })
  }

  /** In the place of `#turns`. */
  #sleep(engine: PeerEngine): void {
    const { world } = this.#deps
    const life = this.#life
    const atUs = world.nowUs + Math.ceil(this.clock.worldUs(engine.sleep(this.clock.bootMs()) * 1_000))
    if (atUs >= (this.#wakesUs ?? Number.POSITIVE_INFINITY)) return
    this.#wakesUs = atUs
    world.after(atUs - world.nowUs, () => {
      if (life !== this.#life || atUs !== this.#wakesUs) return
      this.#wakesUs = undefined
      this.#ticks?.tick()
      this.#drive()
    })
  }

  /** The clock is read first, and then what came during a standstill. */
  #turn(): void {
    const { world } = this.#deps
    if (this.#ticks?.isDue === true || this.#inbox.length > 0) this.#ticks?.tick()
    for (const input of this.#inbox.splice(0)) input()
    this.#drive()
    const { leader, leaseUntilMs } = this.engine.status()
    const hasLease = this.clock.bootMs() < leaseUntilMs
    if (this.#hadLease && !hasLease) this.lapses++
    this.#hadLease = hasLease
    if (world.nowUs < this.#nextAskUs) return
    this.#nextAskUs = world.nowUs + (leader === undefined ? askSoonUs : askUs)
    this.#deps.ask((table) => {
      // Whoever was asked may lag behind who was asked before.
      if (table.index < (this.#table?.index ?? 0)) return
      this.#table = table
      this.#input(() => this.#tell())
    })
  }

  #input(give: (engine: PeerEngine) => void): void {
    if (this.#engine === undefined || this.#ticks === undefined) return
    if (this.#deps.world.nowUs < this.#standsUntilUs) {
      this.#inbox.push(() => this.#input(give))
      return
    }
    give(this.#ticks.awake())
    this.#drive()
  }

  #drive(): void {
    for (let turn = 0; ; turn++) {
      assert(turn < maxTurns, `the engine of ${this.id} does not come to rest`)
      const ready = this.#engine?.ready()
      if (ready === undefined) break
      nothingKept(this.id, ready)
      for (const { to, message } of ready.send) this.#deps.send(to, message)
      if (ready.members.length > 0) this.#deps.members(ready.members)
    }
    if (this.#mayPoll) this.#ticks?.sleep()
    else if (this.#engine !== undefined) this.#sleep(this.#engine)
  }
}
