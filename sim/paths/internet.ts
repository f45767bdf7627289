// Simulated sites and the lines between them: LANs, routers, delay, loss and narrow paths. It carries datagrams between
// hosts, and knows nothing of what is in them.
import { broadcastOf, ipv4Number, ipv4Text, isIn } from '../../protocol/paths/endpoints.ts'
import type { Endpoint } from '../../protocol/paths/types.ts'
import type { World } from '../world/world.ts'
import { Router, type RouterKind } from './router.ts'

/** A rented server, or a home. */
export interface Site {
  /** Undefined where the one machine has the public address itself. */
  readonly router: Router | undefined
  publicAddress: string
  isLineUp: boolean
  /** Larger packets vanish on its line. */
  mtu: number
}

/** A machine as the network sees it. */
export interface Host<Packet> {
  readonly site: Site
  /** With the length of the prefix. */
  readonly network: string
  readonly address: string
  readonly isOn: boolean
  readonly arrive: (packet: Packet, from: Endpoint) => void
}

/** Between sites, each way. */
export interface Distance {
  readonly delayMs: number
  readonly loss: number
}

/** Of WireGuard, on every machine. */
export const port = 7447
const lanDelayUs = 200

export class Internet<Packet> {
  readonly #hosts: Host<Packet>[] = []
  readonly #world: World
  readonly #distance: Distance
  #addresses = 0
  /** The hosts by the public address of their site. Built on first use after a change. */
  #bySite: ReadonlyMap<string, readonly Host<Packet>[]> | undefined

  constructor(world: World, distance: Distance) {
    this.#world = world
    this.#distance = distance
  }

  /** Connects a host. */
  add(host: Host<Packet>): void {
    this.#hosts.push(host)
    this.rewired()
  }

  /** To be called when a host has moved to another site, or a site has another public address. */
  rewired(): void {
    this.#bySite = undefined
  }

  newSite(kind: RouterKind | 'public'): Site {
    const router = kind === 'public' ? undefined : new Router(kind, this.#world.random.fork())
    return { router, publicAddress: this.newAddress(), isLineUp: true, mtu: 1_500 }
  }

  /** A public one that nobody had. */
  newAddress(): string {
    // RFC 2544.
    return ipv4Text(ipv4Number('198.18.0.0') + ++this.#addresses)
  }

  /** One datagram. `isShortLived`: it dies behind the sender's router. */
  send(sender: Host<Packet>, to: Endpoint, packet: Packet, sizeBytes: number, isShortLived: boolean): void {
    const { site, network, address } = sender
    if (!sender.isOn) return
    if (site.router !== undefined && isIn(to.host, [network])) {
      const isFor = (host: Host<Packet>): boolean => host.address === to.host || to.host === broadcastOf(network)
      const receivers = this.#hostsAt(site.publicAddress).filter((host) => host !== sender && isFor(host))
      for (const host of receivers)
        this.#world.after(lanDelayUs, () => host.isOn && host.arrive(packet, { host: address, port }))
      return
    }
    const outerPort = site.router === undefined ? port : site.router.outward({ host: address, port }, to, this.#nowMs)
    if (
      outerPort === undefined ||
      isShortLived ||
      !site.isLineUp ||
      sizeBytes > site.mtu ||
      this.#world.random.chance(this.#distance.loss)
    )
      return
    const from = { host: site.publicAddress, port: outerPort }
    this.#world.after(this.#distance.delayMs * 1_000, () =>
      this.#receiver(site, from, to, sizeBytes)?.arrive(packet, from),
    )
  }

  /** Whom a TCP connection to this address reaches. */
  listener(client: Host<Packet>, address: string): Host<Packet> | undefined {
    const isReached = (host: Host<Packet>): boolean =>
      host.site === client.site || (host.site.router === undefined && host.site.isLineUp && client.site.isLineUp)
    const candidates = [...this.#hostsAt(client.site.publicAddress), ...this.#hostsAt(address)]
    return candidates.find((host) => host.address === address && host.isOn && client.isOn && isReached(host))
  }

  /** Runs `arrive` when something that is sent over TCP now has arrived. */
  afterStream(arrive: () => void): void {
    this.#world.after(this.#distance.delayMs * 1_000, arrive)
  }

  get #nowMs(): number {
    return this.#world.nowUs / 1_000
  }

  /** Routers do not lead packets back into their own network. */
  #receiver(origin: Site, from: Endpoint, to: Endpoint, sizeBytes: number): Host<Packet> | undefined {
    const hosts = this.#hostsAt(to.host)
    const site = hosts[0]?.site
    if (site === undefined || site === origin || !site.isLineUp || sizeBytes > site.mtu) return undefined
    const inside = site.router === undefined ? to : site.router.inward(to.port, from, this.#nowMs)
    if (inside?.port !== port) return undefined
    return hosts.find((host) => host.isOn && host.address === inside.host)
  }

  #hostsAt(publicAddress: string): readonly Host<Packet>[] {
    this.#bySite ??= Map.groupBy(this.#hosts, ({ site }) => site.publicAddress)
    return this.#bySite.get(publicAddress) ?? []
  }
}
