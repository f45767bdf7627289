// The membership of a whole cluster on a simulated network, without the rest of the engine: light enough for an hour of
// a thousand machines. Each machine ticks as the daemon's does: when it wants to, and before it hears anything after a
// sleep.
import type { PeerId } from '../../../../protocol/base/ids.ts'
import { quietTickMs, tickMs } from '../../../../protocol/engine/limits.ts'
import { type Listed, Tiers, type TiersOutput } from '../../../../protocol/membership/large/tiers.ts'
import { lateTickMs } from '../../../../protocol/membership/limits.ts'
import { createMembership } from '../../../../protocol/membership/membership.ts'
import type { MemberState } from '../../../../protocol/membership/types.ts'
import { Network, type Sites } from '../../../../sim/world/network.ts'
import { World } from '../../../../sim/world/world.ts'

export interface FleetOptions {
  readonly machines: number
  readonly holders: number
  readonly seed?: number
  /** The share of messages that are lost. */
  readonly loss?: number
  readonly sites?: Sites
  /** Large unless it says otherwise. */
  readonly isLarge?: boolean
}

const nobody: ReadonlySet<PeerId> = new Set()
const roundTripUs = 20_000

/** One machine of a fleet. */
export class Machine {
  readonly id: PeerId
  readonly index: number
  /** Those that it does not take for alive. */
  readonly misses = new Map<PeerId, MemberState>()
  /** Whom it has sent something. */
  readonly partners = new Set<PeerId>()
  sent = 0
  /** Whether it leads, or hears who does. */
  hasQuorum = false
  readonly #fleet: Fleet
  #tiers: Tiers | undefined
  #tickedMs = 0
  #wakesMs = Infinity
  #standsUntilMs = 0
  #stoodMs = 0

  constructor(fleet: Fleet, id: PeerId, index: number) {
    this.#fleet = fleet
    this.id = id
    this.index = index
  }

  /** Undefined while it does not run. */
  get tiers(): Tiers | undefined {
    return this.#tiers
  }

  start(): void {
    const { world, records, isLarge, nowMs } = this.#fleet
    const isGuest = records.find(({ peer }) => peer === this.id)?.role === 'guest'
    this.#tiers = new Tiers(this.id, isGuest, createMembership({ self: this.id, isGuest }, world.random.fork()))
    this.misses.clear()
    this.#tickedMs = nowMs
    this.#wakesMs = Infinity
    this.#tiers.agreed(records, [], isLarge, 0)
    this.#tick()
    this.input((tiers) => tiers.announce([`/ip4/10.0.0.1/tcp/${this.index}`]))
  }

  /** It falls silent, and nobody is told. */
  vanish(): void {
    this.#tiers = undefined
  }

  /** What comes meanwhile is read afterwards. */
  standStill(forMs: number): void {
    this.#standsUntilMs = this.#fleet.nowMs + forMs
    this.#stoodMs = forMs
  }

  input(give: (tiers: Tiers, nowMs: number) => void): void {
    const { world, nowMs } = this.#fleet
    const tiers = this.#tiers
    if (tiers === undefined) return
    if (nowMs < this.#standsUntilMs) return world.after((this.#standsUntilMs - nowMs) * 1_000, () => this.input(give))
    if (nowMs - this.#tickedMs > lateTickMs) this.#tick()
    give(tiers, this.#tickedMs)
    this.#carryOut(tiers.take())
    this.#sleep(tiers)
  }

  #tick(): void {
    const { nowMs } = this.#fleet
    this.#tiers?.tick(nowMs, Math.max(0, nowMs - this.#tickedMs - this.#stoodMs), nobody, this.hasQuorum)
    this.#tickedMs = nowMs
    this.#stoodMs = 0
  }

  #carryOut({ send, changed }: TiersOutput): void {
    for (const { to, message } of send) {
      this.sent++
      this.partners.add(to)
      this.#fleet.send(this, to, (tiers, nowMs) => tiers.step(this.id, message, nowMs))
    }
    for (const { peer, state } of changed) {
      if (state === 'alive') this.misses.delete(peer)
      else this.misses.set(peer, state)
      this.#fleet.noticed(this, peer, state)
    }
  }

  #sleep(tiers: Tiers): void {
    const { world, nowMs } = this.#fleet
    // Only SWIM has things to do that it names no time for.
    const latestMs = tiers.holders === undefined ? this.#tickedMs + quietTickMs : Infinity
    const atMs = Math.ceil(Math.max(nowMs + tickMs, Math.min(tiers.dueMs(), latestMs)))
    if (atMs >= this.#wakesMs) return
    this.#wakesMs = atMs
    world.after((atMs - nowMs) * 1_000, () => {
      if (tiers !== this.#tiers || atMs !== this.#wakesMs) return
      this.#wakesMs = Infinity
      this.input(() => this.#tick())
    })
  }
}

export class Fleet {
  readonly world: World
  readonly network: Network
  readonly machines: readonly Machine[]
  records: readonly Listed[]
  isLarge: boolean
  /** How often somebody began to believe that of a machine that ran. */
  readonly wrong = { suspect: 0, dead: 0 }
  readonly #byId: ReadonlyMap<PeerId, Machine>

  constructor({ machines, holders, seed = 1, loss = 0, sites, isLarge = true }: FleetOptions) {
    this.world = new World(seed, false)
    const latencies = { leastLatencyUs: roundTripUs / 2, meanLatencyUs: 500 }
    this.network = new Network(this.world, machines, {
      ...latencies,
      loss,
      duplication: 0,
      ordered: true,
      ...(sites === undefined ? {} : { sites }),
    })
    this.isLarge = isLarge
    this.records = Array.from({ length: machines }, (_, index): Listed => ({
      peer: `m${index}`,
      role: index < holders ? 'peer' : 'guest',
      zone: String(sites?.of[index] ?? ''),
      addresses: [],
    }))
    this.machines = this.records.map(({ peer }, index) => new Machine(this, peer, index))
    this.#byId = new Map(this.machines.map((machine) => [machine.id, machine]))
    for (const machine of this.machines) machine.start()
  }

  get nowMs(): number {
    return Math.floor(this.world.nowUs / 1_000)
  }

  /** By its id or its number. */
  get(which: PeerId | number | undefined): Machine {
    const machine = this.#byId.get(typeof which === 'number' ? `m${which}` : (which ?? ''))
    if (machine === undefined) throw new Error(`no machine ${which}`)
    return machine
  }

  running(): readonly Machine[] {
    return this.machines.filter(({ tiers }) => tiers !== undefined)
  }

  run(forMs: number): void {
    this.world.run(this.world.nowUs + forMs * 1_000)
  }

  /** How long it takes until all that run see all of `those` in this state; Infinity if that is more than a minute. */
  untilAllSee(those: readonly Machine[], state: MemberState): number {
    const startMs = this.nowMs
    const sees = (machine: Machine): boolean =>
      those.every(({ id }) => id === machine.id || (machine.misses.get(id) ?? 'alive') === state)
    for (; this.nowMs - startMs <= 60_000; this.run(50)) if (this.running().every(sees)) return this.nowMs - startMs
    return Infinity
  }

  /** Its process ends: whoever had a connection with it notices. */
  kill(machine: Machine): void {
    machine.vanish()
    for (const other of this.machines) {
      if (!other.partners.has(machine.id)) continue
      for (const loss of ['lost', 'refused'] as const)
        this.send(machine, other.id, (tiers, nowMs) => tiers.connectionLost(machine.id, loss, nowMs))
    }
  }

  /** Nothing passes between the two groups. */
  cut(some: readonly Machine[], others: readonly Machine[]): void {
    for (const { index: one } of some) {
      for (const { index: other } of others) {
        this.network.block(one, other)
        this.network.block(other, one)
      }
    }
  }

  /** The agreed table is another one; each machine hears of it within `withinMs`. */
  agree(records: readonly Listed[], isLarge: boolean, withinMs: number): void {
    const gone = this.records.filter((old) => !records.some(({ peer }) => peer === old.peer)).map(({ peer }) => peer)
    this.records = records
    this.isLarge = isLarge
    for (const machine of this.machines) {
      this.world.after(this.world.random.integer(withinMs) * 1_000, () =>
        machine.input((tiers, nowMs) => tiers.agreed(records, gone, isLarge, nowMs)),
      )
    }
  }

  send(from: Machine, to: PeerId, give: (tiers: Tiers, nowMs: number) => void): void {
    const target = this.get(to)
    this.network.send(from.index, target.index, () => target.input(give))
  }

  noticed(by: Machine, peer: PeerId, state: MemberState): void {
    if ((state === 'suspect' || state === 'dead') && peer !== by.id && this.get(peer).tiers !== undefined)
      this.wrong[state]++
  }
}
