// A simulated cluster over several sites, for the choice of paths: machines behind routers of each kind, what may
// happen to them, and how long it takes until traffic flows.
import { required } from '../../protocol/base/assert.ts'
import type { MachineId, PathKind } from '../../protocol/paths/types.ts'
import { World } from '../world/world.ts'
import type { Packet } from './device.ts'
import { type Distance, Internet, port, type Site } from './internet.ts'
import { Machine, type Payload, type Table } from './machine.ts'
import type { RouterKind } from './router.ts'

/** Where a machine stands: in a site of its own, or in that of the machine before it. */
export type Where = RouterKind | 'public' | 'same'

/** A follower may relay, and holds no state. */
export type Role = 'peer' | 'follower' | 'guest'

const pingEveryUs = 50_000
/** How long the agreed table takes to reach a machine, at most. */
const spreadUs = 300_000

export class Lab {
  readonly world: World
  readonly machines: Machine[] = []
  readonly #internet: Internet<Packet<Payload>>
  #table: Table = { members: [], ids: new Set(), maySpare: true }

  constructor(seed: number, distance: Distance = { delayMs: 10, loss: 0 }) {
    this.world = new World(seed, false)
    this.#internet = new Internet(this.world, distance)
  }

  /** A machine joins. */
  add(where: Where, role: Role = 'peer'): Machine {
    const machine = this.enrol(where, role)
    machine.follow(this.#table)
    machine.startDaemon()
    this.#spread()
    return machine
  }

  /** A machine is a member, and nobody has heard of it or started it yet. */
  enrol(where: Where, role: Role): Machine {
    const site =
      where === 'same' ? required(this.machines.at(-1), 'a machine before').site : this.#internet.newSite(where)
    const id = this.machines.length + 1
    const machine = new Machine(this.world, this.#internet, id, role !== 'guest', site, this.#addressIn(site, 2))
    this.machines.push(machine)
    this.#internet.add(machine)
    const member = {
      id,
      key: `key ${id}`,
      mayRelay: machine.mayRelay,
      holdsState: role === 'peer',
      endpoints: [{ host: machine.address, port }],
    }
    this.#table = { ...this.#table, members: [...this.#table.members, member], ids: new Set([...this.#table.ids, id]) }
    return machine
  }

  /** All that were enrolled start within a second. */
  startAll(): void {
    for (const machine of this.machines) {
      machine.follow(this.#table)
      this.world.after(this.world.random.integer(1_000_000), () => machine.startDaemon())
    }
  }

  /** Whether a large cluster may spare paths; it may not below the feature level for that. */
  allowSparing(maySpare: boolean): void {
    this.#table = { ...this.#table, maySpare }
    this.#spread()
  }

  /** A machine starts with a copy of this one's disk. */
  clone({ id, mayRelay }: Machine, where: RouterKind | 'public'): Machine {
    const site = this.#internet.newSite(where)
    const copy = new Machine(this.world, this.#internet, id, mayRelay, site, this.#addressIn(site, 2))
    this.#internet.add(copy)
    copy.follow(this.#table)
    copy.startDaemon()
    return copy
  }

  /** Into the site of another machine, which may be its own, or a new one; it gets another address in any case. */
  move(machine: Machine, to: Machine | RouterKind): void {
    const site = typeof to === 'string' ? this.#internet.newSite(to) : to.site
    if (site.router === undefined) site.publicAddress = this.#internet.newAddress()
    machine.address = this.#addressIn(site, 10 + this.world.random.integer(200))
    machine.site = site
    this.#internet.rewired()
  }

  /** The machine's router comes back with another public address. */
  readdress({ site }: Machine): void {
    site.router?.forget()
    site.publicAddress = this.#internet.newAddress()
    this.#internet.rewired()
  }

  run(forMs: number): void {
    this.world.run(this.world.nowUs + forMs * 1_000)
  }

  /** The kind of the path, as `from` sees it. */
  kind(from: Machine, to: Machine): PathKind {
    return from.paths?.all().find(({ id }) => id === to.id)?.kind ?? 'none'
  }

  /**
   * Runs until traffic has got through between all these machines; answers how long that took, or undefined if it did
   * not in time.
   */
  untilTraffic(machines: readonly Machine[], withinMs: number): number | undefined {
    const startUs = this.world.nowUs
    const open = new Map<string, readonly [Machine, MachineId]>()
    for (const from of machines)
      for (const { id } of machines) if (from.id < id) open.set(`${from.id} ${id}`, [from, id])
    while (open.size > 0 && this.world.nowUs - startUs < withinMs * 1_000) {
      for (const [key, [from, to]] of open) from.ping(to, () => open.delete(key))
      this.world.run(this.world.nowUs + pingEveryUs, () => open.size === 0)
    }
    return open.size === 0 ? (this.world.nowUs - startUs) / 1_000 : undefined
  }

  /** Pings for so long; answers the share that got no reply. */
  lossBetween(from: Machine, to: Machine, forMs: number): number {
    const count = Math.ceil((forMs * 1_000) / pingEveryUs)
    let replies = 0
    for (let ping = 0; ping < count; ping++) {
      from.ping(to.id, () => replies++)
      this.world.run(this.world.nowUs + pingEveryUs)
    }
    this.run(1_000)
    return 1 - replies / count
  }

  #spread(): void {
    for (const machine of this.machines)
      this.world.after(this.world.random.integer(spreadUs), () => machine.follow(this.#table))
  }

  #addressIn(site: Site, from: number): string {
    if (site.router === undefined) return site.publicAddress
    const taken = this.machines.filter((machine) => machine.site === site).map(({ address }) => address)
    let last = from
    while (taken.includes(`192.168.1.${last}`)) last++
    return `192.168.1.${last}`
  }
}
