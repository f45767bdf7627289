// The networks of the yard as devices: its bridges, the routers of homes, and each machine's link. It acts on what
// networks.ts decides, and keeps that in a file, so that a machine that has moved is still there after `shoal down`.
// With homes, the yard's own namespace is the router in the middle. One call at a time: the yard sees to that.
import { writeFileSync } from 'node:fs'
import { required } from '../../../protocol/base/assert.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { isIpv6On } from '../../platform/ipv6.ts'
import { runCommand } from '../../platform/processes.ts'
import { ip, nft, type Namespace } from './commands.ts'
import { addressIpv6, hardwareAddress, type YardConfig, yardLayout } from './layout.ts'
import { goodLine } from './line-quality.ts'
import { Line, type LineChange } from './line.ts'
import {
  addressesOf,
  type MachineAddresses,
  type Networks,
  placeOf,
  routersPrefix,
  withMachine,
  withReaddress,
  yardHost,
  yardPrefix,
} from './networks.ts'
import { middleRouterRules } from './router-rules.ts'
import { Router, routersBridge } from './router.ts'
import { readNetworks } from './yard-process.ts'

/** The bridge of the machines that stand in no home. */
const bridge = 'yard0'

/** The outer end of a machine's link. */
const portOf = (number: number): string => `m${number}`

/** A machine as far as its link goes. */
export interface Wired {
  readonly number: number
  /** Its first process, while it runs and has its link. */
  readonly init: number | undefined
  readonly linkUp: boolean
}

/** The devices of one yard. */
export class Wiring {
  readonly #config: YardConfig
  /** By the number of the home less one. */
  readonly #routers: Router[] = []
  /** By the number of the machine; they count while it stands in no home. */
  readonly #lines = new Map<number, Line>()
  #networks: Networks

  constructor(config: YardConfig) {
    this.#config = config
    this.#networks = readNetworks(config)
  }

  get networks(): Networks {
    return this.#networks
  }

  addresses(number: number): MachineAddresses {
    return addressesOf(this.#config, this.#networks, number)
  }

  /** The router of the machine's home, if it stands in one. */
  router(number: number): Router | undefined {
    const { home } = placeOf(this.#networks, number)
    return home === undefined ? undefined : this.#routerOf(home)
  }

  #routerOf(home: number): Router {
    return required(this.#routers[home - 1], 'the router of a home')
  }

  /** The line of the machine's home, or its own. */
  line(number: number): Line {
    return this.router(number)?.line ?? this.#ownLine(number)
  }

  #ownLine(number: number): Line {
    return this.#lines.getOrInsertComputed(number, () => new Line(this.#config, portOf(number), bridge))
  }

  /** Homes have IPv4 only. */
  #ipv6Commands(verb: 'add' | 'del', host: number, device: string): readonly string[] {
    if (!isIpv6On() || this.#config.homes !== undefined) return []
    return [`addr ${verb} ${addressIpv6(this.#config.subnet, host)}/64 dev ${device}${verb === 'add' ? ' nodad' : ''}`]
  }

  /** Makes the bridges and the routers. */
  async start(): Promise<void> {
    await ip(
      undefined,
      'link set lo up',
      // Without an address of its own a bridge takes one of its ports, and another one when that port goes: the
      // machines would go on sending to an address that nobody has.
      `link add ${bridge} address ${hardwareAddress(this.#config.subnet, yardHost)} type bridge`,
      `addr add ${yardPrefix(this.#config)}.${yardHost}/24 dev ${bridge}`,
      ...this.#ipv6Commands('add', yardHost, bridge),
      `link set ${bridge} up`,
    )
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
    if (this.#config.homes !== undefined) await this.#startMiddle()
    await this.#adopt(this.#networks)
  }

  async #startMiddle(): Promise<void> {
    await ip(
      undefined,
      `link add ${routersBridge} address ${hardwareAddress(this.#config.subnet, yardHost + 1)} up type bridge`,
      `addr add ${routersPrefix}.${yardHost}/24 dev ${routersBridge}`,
    )
    // Packets between homes leave by the bridge by which they came. Linux would tell the routers to speak to each other
    // directly.
    for (const device of ['all', routersBridge]) writeFileSync(`/proc/sys/net/ipv4/conf/${device}/send_redirects`, '0')
    await nft(undefined, middleRouterRules())
  }

  /** Starts the routers that `networks` has more, and keeps it. */
  async #adopt(networks: Networks): Promise<void> {
    while (this.#routers.length < networks.homes.length)
      this.#routers.push(await Router.start(this.#config, networks, this.#routers.length + 1))
    this.#networks = networks
    const file = yardLayout(this.#config.home).networks
    // Others read it at any moment.
    writeFileAtomicSync(file, `${JSON.stringify(networks, null, 2)}\n`, { flush: true })
  }

  /** Gives places to further machines, until there are `count`. */
  async growTo(count: number): Promise<void> {
    while (this.#networks.places.length < count) {
      await this.#adopt(withMachine(this.#networks, this.#config.homes?.[this.#networks.places.length]))
      await this.router(this.#networks.places.length)?.writeRules(this.#networks)
    }
  }

  /** Where the outer end of a machine's link is. */
  #portNamespace(number: number): Namespace {
    return this.router(number)?.pid
  }

  /** Gives a machine that has just started its link. */
  async wire(number: number, init: number): Promise<void> {
    const port = portOf(number)
    const namespace = this.#portNamespace(number)
    await this.removeOldLink(number)
    await ip(
      namespace,
      `link add ${port} type veth peer name eth0 address ${hardwareAddress(this.#config.subnet, number)} netns ${init}`,
    )
    await this.#plugIn({ number, init, linkUp: true })
    await ip(init, 'link set eth0 up', ...this.#addressCommands(number))
  }

  /**
   * Removes the link of a machine that has ended, if it still exists. Linux removes it with the network namespace, but
   * sockets with an unacknowledged FIN keep that for minutes, and the machine's address answers until then.
   */
  async removeOldLink(number: number): Promise<void> {
    const namespace = this.#portNamespace(number)
    await runCommand('nsenter', ['-t', String(namespace ?? process.pid), '-n', 'ip', 'link', 'del', portOf(number)])
  }

  async #plugIn(machine: Wired): Promise<void> {
    const router = this.router(machine.number)
    if (router === undefined) await this.#ownLine(machine.number).plugIn()
    else await ip(router.pid, `link set ${portOf(machine.number)} master lan`)
    await this.setLink(machine.number, machine.linkUp)
  }

  #addressCommands(number: number): readonly string[] {
    const { own, gateway } = this.addresses(number)
    return [
      `addr add ${own}/24 dev eth0`,
      ...this.#ipv6Commands('add', placeOf(this.#networks, number).host, 'eth0'),
      `route replace default via ${gateway}`,
    ]
  }

  /** As a cable that is pulled or plugged in. */
  setLink(number: number, up: boolean): Promise<void> {
    return ip(this.#portNamespace(number), `link set ${portOf(number)} ${up ? 'up' : 'down'}`)
  }

  /** Takes a machine, running or not, to the place that it has in `networks`. */
  async move(machine: Wired, networks: Networks): Promise<void> {
    const { number, init } = machine
    const left = this.router(number)
    const dropAddresses = [
      `addr del ${this.addresses(number).own}/24 dev eth0`,
      ...this.#ipv6Commands('del', placeOf(this.#networks, number).host, 'eth0'),
    ]
    if (init === undefined) await this.removeOldLink(number)
    await this.#adopt(networks)
    const entered = this.router(number)
    for (const router of new Set([left, entered])) await router?.writeRules(networks)
    if (left === undefined && entered !== undefined)
      await this.#ownLine(number).change({ ...goodLine, isUp: true }, false)
    if (init === undefined) return
    await ip(init, ...dropAddresses)
    if (left !== entered) {
      await ip(left?.pid, `link set ${portOf(number)} netns ${entered?.pid ?? process.pid}`)
      await this.#plugIn(machine)
    }
    // Another router may have the address of the last one.
    await ip(init, 'neigh flush dev eth0', ...this.#addressCommands(number))
  }

  /** Makes the router of `home` forget its flows. */
  restartRouter(home: number): Promise<void> {
    return this.#routerOf(home).restart(this.#networks)
  }

  /** Gives the router of `home` another public address. */
  async readdressRouter(home: number): Promise<void> {
    await this.#adopt(withReaddress(this.#networks, home))
    await this.#routerOf(home).readdress(this.#networks)
  }

  /** Changes the line of a machine's home, or its own. */
  changeLine({ number, init }: Wired, change: LineChange): Promise<void> {
    const hasPort = init !== undefined || this.router(number) !== undefined
    return this.line(number).change(change, hasPort)
  }
}
