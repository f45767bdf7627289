// The Pod network of one machine: follows the Nodes of the cluster, has the back end lead packets to the machines of the others, and
// tells CNI which addresses Pods get, once this machine's Node has its Pod CIDR.
import type { Clock } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import type { Logger } from '../../base/logger.ts'
import type { Informer } from '../../client/informer.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { internalAddress } from '../../objects/node-address.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import { onNetworkChange } from '../kernel/monitor.ts'
import { retryDelayMs, rulesCheckEveryMs } from '../limits.ts'
import type { OutsideInterface, OverlayBackend, OverlayNode } from './backend.ts'
import { addIpv6, makeBridge, missingOfBridge, routeServices } from './bridge.ts'
import { bridgeName, type CniDirectories, configureCni, preferAddress, toldBefore } from './cni.ts'
import { forward } from './forwarding.ts'
import { interfaceWith, outsideInterface } from './outside.ts'
import { podRanges } from './ranges.ts'

export interface OverlayDeps {
  readonly nodes: Informer<Node>
  readonly backend: OverlayBackend
  readonly clock: Clock
  readonly logger: Logger
  /** Told whenever Pods can be wired, and again when this machine's address has moved to another interface. */
  readonly ready: (outside: OutsideInterface) => void
}

export interface OverlayOptions extends CniDirectories {
  readonly nodeName: string
  readonly address: string
  readonly serviceCidr?: string
  /** Of a machine in the tunnel, which may get another one: an address of the interface towards other networks now. */
  readonly outsideAddress?: () => string
}

const overlayNode = (node: Node): OverlayNode => ({ name: node.metadata.name ?? '', address: internalAddress(node) ?? '', podCidr: node.spec?.podCIDR ?? '' })

/** Most changes of a Node are of its status, and a sync goes through all Nodes. */
function isSameWay(before: Node, after: Node): boolean {
  const [one, other] = [overlayNode(before), overlayNode(after)]
  return one.address === other.address && one.podCidr === other.podCidr
}

export class Overlay {
  readonly #deps: OverlayDeps
  readonly #options: OverlayOptions
  readonly #syncing: CoalescedRun
  readonly #checking: CoalescedRun
  /** Counts the runs of `#syncing`. */
  #syncs = 0
  /** The Pods' IPv6 range, if the bridge has taken it. */
  #rangeIpv6: string | undefined
  readonly #endings: (() => void)[] = []
  #podCidr: string | undefined
  #outside: OutsideInterface | undefined
  #mtu = 0
  #families: readonly Family[] = ['IPv4']
  /** Something that was set up is gone. */
  #isBroken = false
  /** What `ready` was told last. */
  #told: string | undefined

  constructor(deps: OverlayDeps, options: OverlayOptions) {
    this.#deps = deps
    this.#options = options
    this.#syncing = new CoalescedRun({
      clock: deps.clock,
      run: () => this.#sync(),
      failed: (error) => deps.logger.error('the overlay could not be set up', { error }),
    }, retryDelayMs)
    const failed = (error: unknown): void => deps.logger.error('the overlay could not be checked', { error })
    this.#checking = new CoalescedRun({ clock: deps.clock, run: () => this.#check(), failed }, rulesCheckEveryMs)
  }

  /** Follows the Nodes. `families`: what this machine has. */
  start(families: readonly Family[]): void {
    this.#families = families
    const endChecking = onNetworkChange(this.#deps, () => this.#checking.changed())
    const endFollowing = this.#deps.nodes.onChange(({ kind, object, previous }) => {
      if (kind === 'deleted' || previous === undefined || !isSameWay(previous, object)) this.#syncing.changed()
    })
    this.#endings.push(endChecking, endFollowing)
    this.#syncing.changed()
  }

  async stop(): Promise<void> {
    for (const end of this.#endings.splice(0)) end()
    await this.#syncing.stop()
    await this.#checking.stop()
  }

  /** Interfaces come and go while the daemon runs. Without one that has this machine's address there is nothing to be done. */
  async #check(): Promise<void> {
    await this.#syncing.whenIdle()
    const name = interfaceWith(this.#options.outsideAddress?.() ?? this.#options.address)
    // A repair that has failed is tried again with its own back-off.
    if (this.#podCidr === undefined || name === undefined || this.#isBroken) return
    const syncs = this.#syncs
    const missing = [
      ...await this.#deps.backend.missing(),
      ...await missingOfBridge(this.#podCidr, this.#rangeIpv6, this.#options.serviceCidr),
    ]
    // What is wanted has changed meanwhile.
    if (syncs !== this.#syncs) return this.#checking.changed()
    if (name === this.#outside?.name && missing.length === 0) return
    this.#deps.logger.warn('the way to the Pods of other machines is gone; making it again', { outside: name, missing })
    this.#isBroken = true
    this.#syncing.changed()
  }

  /** This machine's Pod CIDRs once they are set up, one a family. */
  podCidrs(): readonly string[] {
    return this.#podCidr === undefined ? [] : podRanges(this.#podCidr, this.#families)
  }

  /** The MTU that Pods get, once their network is set up. */
  podMtu(): number {
    return this.#mtu
  }

  /** Makes the address manager give this address next, if it is free and one of this machine's. */
  preferAddress(address: string): void {
    preferAddress(this.#options.ipamDirectory, this.podCidrs(), address)
  }

  async #sync(): Promise<void> {
    this.#syncs++
    const nodes = this.#deps.nodes.cache.list().map(overlayNode)
    const own = nodes.find((node) => node.name === this.#options.nodeName)?.podCidr
    if (own === undefined || own === '') return
    if (this.#podCidr !== own || this.#isBroken) await this.#setUp(own)
    await this.#deps.backend.connect(nodes)
    this.#isBroken = false
    if (this.#outside === undefined || (this.#podCidr === own && this.#told === this.#outside.name)) return
    this.#podCidr = own
    this.#told = this.#outside.name
    this.#deps.ready(this.#outside)
  }

  async #setUp(podCidr: string): Promise<void> {
    const { nodeName, address, cniDirectory, serviceCidr } = this.#options
    const families = this.#families
    const outside = await outsideInterface(this.#options.outsideAddress?.() ?? address)
    const { mtu } = await this.#deps.backend.setUp({ name: nodeName, address, podCidr, outside, families })
    await makeBridge(podCidr, mtu, toldBefore(cniDirectory))
    if (serviceCidr !== undefined) await routeServices(serviceCidr)
    const [, rangeIpv6] = podRanges(podCidr, families)
    this.#rangeIpv6 = undefined
    try {
      if (rangeIpv6 !== undefined) await addIpv6(rangeIpv6)
      this.#rangeIpv6 = rangeIpv6
    } catch (error) {
      // Pods start without it.
      this.#deps.logger.warn('this machine has no route to IPv6 Services', { error })
    }
    forward(families, [bridgeName, outside.name])
    configureCni(this.#options, podRanges(podCidr, families), mtu)
    this.#outside = outside
    this.#mtu = mtu
  }
}
