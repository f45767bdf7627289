// A simulated machine: a device, and a daemon that drives the choice of paths as node/tunnel does. Its kernel forwards
// traffic by the paths that were set last, also while the daemon is away.
import { trafficCheckMs } from '../../protocol/paths/limits.ts'
import { decodePathMessage, encodePathMessage } from '../../protocol/paths/messages.ts'
import { Paths } from '../../protocol/paths/paths.ts'
import {
  type Dial,
  type Endpoint,
  type KeptPath,
  type MachineId,
  noRelay,
  type Path,
  type PathMember,
  type Place,
} from '../../protocol/paths/types.ts'
import { demand } from '../violation.ts'
import type { World } from '../world/world.ts'
import { Device, type Packet, type Remote } from './device.ts'
import { type Host, type Internet, port, type Site } from './internet.ts'

/**
 * What is inside the tunnel. `traffic` stands for that of Pods: it is sent back once, and `done` is called when it is
 * there again.
 */
export type Payload =
  | { readonly kind: 'message'; readonly bytes: Uint8Array }
  | { readonly kind: 'unreachable' }
  | {
      readonly kind: 'traffic'
      readonly from: MachineId
      readonly to: MachineId
      readonly isReply: boolean
      readonly done: () => void
    }

/** The agreed table. */
export interface Table {
  readonly members: readonly PathMember[]
  readonly ids: ReadonlySet<MachineId>
  /** See `Paths.members`. */
  readonly maySpare: boolean
}

/** How long a program takes that sets the device or asks it. */
const commandUs = 15_000
const udpTrialUs = 1_000_000
const sampleEveryUs = { eager: 200_000, idle: 3_000_000 }
/** IPv4 and UDP. */
const headerBytes = 28

export class Machine implements Host<Packet<Payload>> {
  readonly id: MachineId
  readonly mayRelay: boolean
  site: Site
  address: string
  isOn = true
  /** Of all messages that it has sent. */
  sentBytes = 0
  sentMessages = 0
  dials = 0
  readonly #world: World
  readonly #internet: Internet<Packet<Payload>>
  #device: Device<Payload>
  #paths: Paths | undefined
  #table: Table = { members: [], ids: new Set(), maySpare: true }
  /** In force in the kernel, and kept on disk. */
  readonly #set = new Map<MachineId, Path>()
  #hub: MachineId | undefined
  /** What these two will be once the programs that set them have run. */
  readonly #told: { readonly paths: Map<MachineId, Path>; hub?: MachineId | undefined } = { paths: new Map() }
  /** To whom traffic has gone since the daemon last looked. */
  readonly #talking = new Set<MachineId>()
  /** The run that looks at it. */
  #looking: Paths | undefined
  #tickUs: number | undefined
  #sampledUs = Number.NEGATIVE_INFINITY
  #commands = 0

  constructor(
    world: World,
    internet: Internet<Packet<Payload>>,
    id: MachineId,
    mayRelay: boolean,
    site: Site,
    address: string,
  ) {
    this.#world = world
    this.#internet = internet
    this.id = id
    this.mayRelay = mayRelay
    this.site = site
    this.address = address
    this.#device = this.#newDevice()
  }

  get network(): string {
    return `${this.address}/${this.site.router === undefined ? 32 : 24}`
  }

  /** The choice of paths, while the daemon runs. */
  get paths(): Paths | undefined {
    return this.#paths
  }

  arrive = (packet: Packet<Payload>, from: Endpoint): void =>
    this.#device.receive(packet, { transport: 'udp', endpoint: from })

  follow(table: Table): void {
    this.#table = table
    this.#device.keep(table.ids)
    this.#input((paths, nowMs) => paths.members(table.members, nowMs, table.maySpare))
  }

  startDaemon(): void {
    const kept = new Map([...this.#set.values()].map((path): [string, KeptPath] => [`key ${path.id}`, path]))
    this.#paths = new Paths(
      { self: this.id, inside: [], place: this.#place, kept, hub: this.#hub },
      this.#world.random.fork(),
    )
    this.#tickUs = undefined
    this.follow(this.#table)
    this.#input((paths, nowMs) => this.#tellSamples(paths, nowMs))
  }

  stopDaemon(): void {
    this.#paths = undefined
  }

  powerOff(): void {
    this.stopDaemon()
    this.isOn = false
    this.#device = this.#newDevice()
  }

  /** After `powerOff`, or after a sleep: `isOn` was false while all else stayed. */
  powerOn(): void {
    this.isOn = true
    if (this.#paths === undefined) return this.startDaemon()
    this.#tick()
    // The table may have changed while it slept.
    this.follow(this.#table)
  }

  /** Sends one packet of a Pod; `done` is called if its reply comes. */
  ping(to: MachineId, done: () => void): void {
    this.#route({ kind: 'traffic', from: this.id, to, isReply: false, done })
  }

  get #place(): Place {
    return { networks: [this.network], port, declared: [], mtu: 1_420 }
  }

  #newDevice(): Device<Payload> {
    return new Device(
      {
        world: this.#world,
        sendUdp: (to, packet, sizeBytes, isShortLived) =>
          this.#internet.send(this, to, packet, sizeBytes, isShortLived),
        connect: (address) => this.#connection(address),
        deliver: (link, payload) => this.#deliver(link, payload),
      },
      this.id,
    )
  }

  /** It is made anew if it breaks, and ends in the other machine's daemon. */
  #connection(address: string): Remote<Payload> {
    let isOpen = true
    const between = (from: Machine, to: () => Machine | undefined): Remote<Payload> => ({
      transport: 'tcp',
      close: () => {
        isOpen &&= from !== this
      },
      send: (packet) =>
        this.#internet.afterStream(() => {
          const [receiver, server] = [to(), this.#internet.listener(this, address)]
          if (
            !isOpen ||
            receiver === undefined ||
            server === undefined ||
            receiver.#paths === undefined ||
            from.#paths === undefined
          )
            return
          receiver.#device.receive(packet, receiver === this ? outward : between(receiver, () => this))
        }),
    })
    const outward = between(this, () => {
      const server = this.#internet.listener(this, address)
      return server instanceof Machine ? server : undefined
    })
    return outward
  }

  #linkTo(id: MachineId): MachineId {
    const relay = this.#set.get(id)?.relay ?? this.#hub ?? noRelay
    return relay === noRelay ? id : relay
  }

  #route(traffic: Payload & { readonly kind: 'traffic' }): void {
    if (traffic.from === this.id) this.#talking.add(traffic.to)
    this.#device.send(this.#linkTo(traffic.to), traffic, 100)
  }

  #deliver(link: MachineId, payload: Payload): void {
    if (payload.kind === 'unreachable') return
    if (payload.kind === 'message') {
      if (this.#paths === undefined) this.#device.send(link, { kind: 'unreachable' }, 100)
      return this.#input((paths, nowMs) => paths.receive(link, decodePathMessage(payload.bytes), nowMs))
    }
    demand(
      payload.to === this.id || this.mayRelay,
      'only full peers relay',
      () => `${this.id} can read what ${payload.from} sends to ${payload.to}`,
    )
    // WireGuard's allowed IPs.
    if (this.#linkTo(payload.from) !== link) return
    if (payload.to !== this.id) this.#route(payload)
    else if (payload.isReply) payload.done()
    else this.#route({ ...payload, from: this.id, to: payload.from, isReply: true })
  }

  #tick(): void {
    this.#tickUs = undefined
    this.#input((paths, nowMs) => {
      paths.placed(this.#place, nowMs)
      paths.tick(nowMs)
    })
  }

  #input(feed: (paths: Paths, nowMs: number) => void): void {
    const paths = this.#paths
    if (paths === undefined || !this.isOn) return
    const world = this.#world
    feed(paths, world.nowUs / 1_000)
    const { isCopy, dials, send, paths: chosen, ended, needsSample, tickMs } = paths.ready()
    if (isCopy) return this.powerOff()
    for (const dial of dials) this.#dial(paths, dial)
    for (const { link, message } of send) {
      const bytes = encodePathMessage(message)
      this.sentBytes += bytes.length
      this.sentMessages++
      this.#device.send(link, { kind: 'message', bytes }, bytes.length + headerBytes)
    }
    this.#setSoon(paths.hub, chosen, ended)
    if (paths.isSparse && this.#looking !== paths) this.#lookAtTraffic(paths)
    if (world.nowUs - this.#sampledUs >= sampleEveryUs[needsSample ? 'eager' : 'idle']) this.#sample(paths)
    // Later by a little, or rounding may make it a tick that comes too early, for ever.
    const tickUs = Math.max(world.nowUs, Math.floor(tickMs * 1_000) + 1)
    if (tickUs === this.#tickUs) return
    this.#tickUs = tickUs
    world.after(tickUs - world.nowUs, () => this.#tickUs === tickUs && this.#tick())
  }

  #setSoon(hub: MachineId | undefined, chosen: readonly Path[], ended: readonly MachineId[]): void {
    const isTold = ({ id, relay, target }: Path): boolean => {
      const told = this.#told.paths.get(id)
      return told?.relay === relay && told.target === target
    }
    if (hub === this.#told.hub && ended.length === 0 && chosen.every(isTold)) return
    this.#told.hub = hub
    for (const id of ended) this.#told.paths.delete(id)
    for (const path of chosen) this.#told.paths.set(path.id, path)
    this.#world.after(commandUs, () => {
      this.#hub = hub
      for (const id of ended) this.#set.delete(id)
      for (const path of chosen) this.#set.set(path.id, path)
    })
  }

  #lookAtTraffic(paths: Paths): void {
    this.#looking = paths
    this.#world.after(trafficCheckMs[paths.isHubLinked ? 'carried' : 'waiting'] * 1_000, () => {
      if (this.#paths !== paths) return
      this.#input((_, nowMs) => paths.used(this.#talking, nowMs))
      this.#talking.clear()
      this.#lookAtTraffic(paths)
    })
  }

  #tellSamples(paths: Paths, nowMs: number): void {
    paths.sampled(this.#device.samples(this.#told.paths.keys()), nowMs)
  }

  #dial(paths: Paths, dial: Dial): void {
    this.dials++
    this.#commands++
    const run = (): void => {
      // Programs sleep with their machine.
      if (!this.isOn && this.#paths === paths) return this.#world.after(commandUs, run)
      this.#commands--
      if (this.#paths !== paths) return
      this.#device.dial(dial)
      this.#input((_, nowMs) => paths.dialled(dial.id, nowMs))
      if (dial.kind === 'call' && dial.target.transport === 'tcp')
        this.#world.after(udpTrialUs, () => this.#tryUdp(dial.id, dial.target))
    }
    this.#world.after(commandUs, run)
  }

  /** Stands for the trials of node/tunnel/carrier.ts. */
  #tryUdp(id: MachineId, to: Endpoint): void {
    if (this.site.router?.kind !== 'no-udp' && this.#internet.listener(this, to.host) !== undefined)
      this.#device.leaveTcp(id, to)
  }

  #sample(paths: Paths): void {
    this.#sampledUs = this.#world.nowUs
    this.#world.after(commandUs, () => {
      if (this.#paths === paths && this.#commands === 0) this.#input((_, nowMs) => this.#tellSamples(paths, nowMs))
    })
  }
}
