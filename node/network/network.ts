// The network of one peer, composed: overlay, proxy, DNS, load balancer addresses and Ingress, started in the order in which they depend on each other.
// It decides nothing itself.
import { dirname, resolve } from 'node:path'
import { required } from '../../protocol/base/assert.ts'
import { BackOff, shortBackOff } from '../base/back-off.ts'
import type { Clock, Timer } from '../base/clock.ts'
import type { PortRange } from '../base/cluster-network.ts'
import { broken, onNodes, type ReportedFinding } from '../base/findings/finding.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { HealthView, MembershipView } from '../base/views.ts'
import type { EventRecorder } from '../client/event-recorder.ts'
import type { Informers } from '../client/informers.ts'
import { configMaps, nodes, pods, services } from '../client/resource-types.ts'
import { slicesByService } from '../client/slices-by-service.ts'
import { listeningPorts, socketsAt } from '../platform/kernel/listening-ports.ts'
import { ClientAddresses } from './clients/keeper.ts'
import { FollowedZone } from './dns/followed-zone.ts'
import { isAtFormerPort, whenAtNewPort } from './dns/port.ts'
import { fencedPods } from '../objects/pods/fence.ts'
import { customDnsMap } from '../objects/services/custom-dns.ts'
import { familyOf, podNetworkIpv6 } from '../objects/services/ip-families.ts'
import { serviceNetworkIpv6 } from '../objects/services/service-ranges.ts'
import type { EdgeProcess } from './edge-process.ts'
import type { Entrances } from './entrances.ts'
import { probeFailed } from './errors.ts'
import { findings, isTaken, waysFrom } from './examination.ts'
import { hasIpv6 } from './ipv6.ts'
import { addDnsAddress, keepKernel } from './kernel/reconcile.ts'
import { retryDelayMs } from './limits.ts'
import type { OverlayBackend } from './overlay/backend.ts'
import { bridgeName, type NextAddresses, nextAddresses } from './overlay/cni.ts'
import { outsideInterface } from './overlay/outside.ts'
import { Overlay } from './overlay/overlay.ts'
import { VxlanBackend } from './overlay/vxlan/vxlan.ts'
import type { Probe } from './probe/probe.ts'
import { FlowsDriver } from './proxy/flows-driver.ts'
import { HealthPorts } from './proxy/health-ports.ts'
import { PeerPorts } from './proxy/peer-ports.ts'
import { PolicyEnforcer } from './policy/enforcer.ts'
import { NftDriver } from './proxy/nft-driver.ts'
import type { PortClaimant } from './proxy/port-claims.ts'
import { PortFile } from './proxy/port-file.ts'
import { Proxy } from './proxy/proxy.ts'
import { RehearsalFilter } from './rehearsal-filter.ts'
import { afterStart } from './starting.ts'
import { stopEach } from './stopping.ts'
import { onRulesetChange } from './tables/monitor.ts'

export interface NetworkDeps {
  /** Over this peer's own copy of the state. */
  readonly informers: Informers
  readonly membership: MembershipView
  readonly health?: HealthView | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** For what people must put right in objects. */
  readonly events: EventRecorder
  readonly openEdge: () => Promise<EdgeProcess>
  readonly edgePorts: PortClaimant
  /** VXLAN, unless there is another. */
  readonly backend?: OverlayBackend | undefined
  readonly nodePorts?: PortRange
  /** False once this machine has left, was removed, or was made a guest. */
  readonly isTrustedMember?: () => boolean
}

export interface NetworkOptions {
  readonly nodeName: string
  readonly address: string
  /** As the overlay's. */
  readonly outsideAddress?: () => string
  readonly cniDirectory: string
  /** In the daemon's data directory. */
  readonly ipamDirectory: string
  readonly clusterCidr: string
  readonly serviceCidr?: string
  readonly dnsAddress: string
  readonly domain: string
  /** Whether load balancer addresses, Ingresses and Gateways are served here; not by a guest. */
  readonly entrances: boolean
}

/** What tells who has opened a port of this machine. */
export interface Served {
  readonly informers: Informers
  readonly rulesByOwner: Proxy['rulesByOwner']
  readonly podCidrs: readonly string[]
  readonly hasEntrances: boolean
}

export class Network implements Startable {
  readonly #deps: NetworkDeps
  readonly #options: NetworkOptions
  readonly #backend: OverlayBackend
  readonly #overlay: Overlay
  readonly #policies: PolicyEnforcer
  readonly #rehearsal: RehearsalFilter
  #driver: NftDriver | undefined
  #proxy: Proxy | undefined
  #clients: ClientAddresses | undefined
  #zone: FollowedZone | undefined
  #healthPorts: HealthPorts | undefined
  #edge: EdgeProcess | undefined
  #entrances: Entrances | undefined
  readonly #endings: (() => void)[] = []
  readonly #proxyWaiters: (() => void)[] = []
  readonly #inForce = Promise.withResolvers<void>()
  #serving = Promise.resolve()
  #retry: Timer | undefined
  readonly #backOff: BackOff
  #startedMs: number
  #stopped = false
  #ready = false

  constructor(deps: NetworkDeps, options: NetworkOptions) {
    this.#deps = deps
    this.#options = options
    this.#startedMs = deps.clock.bootMs()
    this.#backOff = new BackOff(deps.clock, shortBackOff(retryDelayMs))
    this.#backend = deps.backend ?? new VxlanBackend()
    this.#overlay = new Overlay({ nodes: deps.informers.of(nodes), backend: this.#backend, clock: deps.clock, logger: deps.logger, ready: ({ name }) => this.#begin(name) }, options)
    this.#rehearsal = new RehearsalFilter(deps)
    this.#policies = new PolicyEnforcer(deps, options.nodeName, () => this.#overlay.podCidrs(), options.clusterCidr)
  }

  /** Whether Pods can be wired and Services be reached. */
  ready(): boolean {
    return this.#ready && this.#edge?.hasServedDns === true && !this.#edge.keepsFailing
  }

  /** Whether the edge process of this build has yet to start or to take over. An update is not complete until then. */
  awaitsEdge(): boolean {
    return this.#edge?.isUp !== true
  }

  /** Begins; the rest follows once this machine's Node has its Pod CIDR, which `ready` tells. */
  async start(): Promise<void> {
    this.#startedMs = this.#deps.clock.bootMs()
    // An address that this machine does not have is told at once.
    const [, ipv6] = await Promise.all([outsideInterface(this.#options.outsideAddress?.() ?? this.#options.address), hasIpv6()])
    await this.#startEdge()
    this.#overlay.start(ipv6 ? ['IPv4', 'IPv6'] : ['IPv4'])
  }

  /** The process loads while the rules are made. */
  async #startEdge(): Promise<void> {
    const edge = await this.#deps.openEdge()
    if (this.#stopped) return
    this.#edge = edge
    this.#edge.start()
  }

  /** Serves by this interface from now on, and no more by the one before. */
  #begin(outside: string): void {
    this.#retry?.cancel()
    this.#serving = this.#serving.then(() => this.#stopServices()).then(() => this.#serve(outside))
  }

  /** Proxy and DNS; tried again until they run, since a port or a rule may be taken for a moment. */
  async #serve(outside: string): Promise<void> {
    if (this.#stopped) return
    try {
      await this.#startServices(outside)
      this.#ready = true
      this.#backOff.reset()
    } catch (error) {
      if (this.#stopped) return this.#end()
      this.#deps.logger.error('the proxy or the DNS could not be started', { error })
      await this.#stopServices()
      this.#retry = this.#deps.clock.after(this.#backOff.nextMs(), () => this.#begin(outside))
    }
    // What has begun since this was stopped would keep the daemon's process for ever.
    if (this.#stopped) await this.#end()
  }

  async #startServices(outside: string): Promise<void> {
    const { clusterCidr, serviceCidr, dnsAddress } = this.#options
    const families = this.#overlay.podCidrs().map((podCidr) => ({ family: familyOf(podCidr), podCidr, outside, ...(familyOf(podCidr) === 'IPv4' ? { clusterCidr, serviceCidr, dnsAddress } : { clusterCidr: podNetworkIpv6, serviceCidr: serviceNetworkIpv6 }) }))
    const flows = new FlowsDriver(families.map(({ clusterCidr }) => clusterCidr), this.#deps.logger)
    // A resolver that keeps its socket, as nginx does, would stay with port 53 if it has asked while no rule was there.
    const dns = { address: dnsAddress, protocol: 'udp', port: 53 } as const
    const driver = new NftDriver(families, this.#deps.logger, {
      before: () => this.#policies.check(),
      after: () => flows.purge([{ kind: 'frontend', frontend: dns, backend: dns }]),
    })
    this.#driver = driver
    const peerPorts = new PeerPorts({
      ...this.#deps,
      listeningPorts,
      socketsAt: (ports) => socketsAt(ports, this.#edge?.pid),
      file: new PortFile(resolve(dirname(this.#options.ipamDirectory), 'port-users.json'), this.#deps.logger),
      isGuest: !this.#options.entrances,
    }, this.#options.nodeName)
    // Before the proxy starts, which waits for all first lists: a partial zone must not replace the last daemon's.
    const zone = this.#followZone()
    this.#zone = zone
    const edge = required(this.#edge, 'the supervisor of the edge process')
    await this.#moveDns(edge, zone)
    if (this.#stopped) return
    const proxy = new Proxy({ ...this.#deps, driver, flows, peerPorts }, this.#options.nodeName)
    this.#proxy = proxy
    for (const begun of this.#proxyWaiters.splice(0)) begun()
    this.#endings.push(onRulesetChange(this.#deps, () => this.#checkRules()))
    await this.#policies.start()
    if (this.#stopped) return
    await proxy.start()
    this.#clients = new ClientAddresses(this.#deps, { nodeName: this.#options.nodeName, ranges: families, podMtu: this.#overlay.podMtu() })
    this.#clients.start()
    this.#endings.push(this.#rehearsal.follow())
    this.#inForce.resolve()
    this.#healthPorts = new HealthPorts(this.#deps, this.#options.nodeName)
    this.#healthPorts.start()
    await addDnsAddress(dnsAddress)
    const networks = families.flatMap(({ family, clusterCidr }) => [clusterCidr, ...this.#backend.networks ?? []].filter((network) => familyOf(network) === family))
    // After the proxy: the kernel has the settings of conntrack once a rule asks for connections.
    const ofServices = { networks: families.flatMap((one) => one.serviceCidr ?? []), bridge: bridgeName }
    this.#endings.push(keepKernel(this.#deps, { dnsAddress, networks, services: ofServices }))
    this.#endings.push(edge.serveZone(zone))
    if (!this.#options.entrances) {
      // It may have been trusted before.
      this.#endings.push(edge.closeEntrances())
      return
    }
    const { Entrances } = await import('./entrances.ts')
    const routing = await edge.loadRouting()
    if (this.#stopped) return
    this.#entrances = new Entrances(this.#deps, routing(), this.#options.nodeName, outside, families.map(({ family }) => family))
    await this.#entrances.start()
  }

  #followZone(): FollowedZone {
    const { namespace, name } = customDnsMap
    const customDns = this.#deps.informers.apart(configMaps, { namespace, fieldSelector: `metadata.name=${name}` })
    customDns.start()
    this.#endings.push(() => void customDns.stop())
    return new FollowedZone({ ...this.#deps, customDns }, this.#options.nodeName, this.#options.dnsAddress)
  }

  /** Keeps the rules of 0.2.0 until the new DNS server listens. The old one serves until Ingress is handed over, after the new rules. */
  async #moveDns(edge: EdgeProcess, zone: FollowedZone): Promise<void> {
    const { dnsAddress } = this.#options
    if (!await isAtFormerPort(dnsAddress)) return
    await this.#deps.informers.whenSynced()
    const stopServing = edge.serveZone(zone)
    try {
      await whenAtNewPort(this.#deps.clock, dnsAddress, () => this.#stopped)
    } finally {
      stopServing()
    }
  }

  #checkRules(): void {
    void this.#policies.check()
    this.#rehearsal.renew()
    this.#proxy?.check()
  }

  /** What keeps Pods from each other, as far as this machine can tell; for `shoal doctor`. It tries the ways to the Nodes that `isExamined` chooses. */
  async examine(isExamined: (node: string) => boolean = () => true): Promise<readonly ReportedFinding[]> {
    const { nodeName } = this.#options
    const isSettled = (): boolean => this.ready() || this.#stopped || this.#edge?.problem !== undefined
    await afterStart(this.#deps.clock, this.#startedMs, isSettled)
    const problem = this.#edge?.problem
    const remedy = 'Run `journalctl -u shoal` on that node.'
    if (problem !== undefined) return [onNodes([nodeName], broken('edge-down', `on ${nodeName}, ${problem}`, remedy))]
    if (!this.ready()) return [onNodes([nodeName], broken('pod-network-down', `the Pod network of ${nodeName} is not up`, remedy))]
    const { informers } = this.#deps
    const ways = waysFrom(nodeName, informers.of(nodes).cache.list(), slicesByService(informers)('default/kubernetes')).filter(({ node }) => isExamined(node))
    const closed = await Promise.all(ways.map(async (way) => (await isTaken(way) ? [] : [way])))
    return findings(nodeName, closed.flat(), this.#driver?.obstacles() ?? [], this.#backend.carrier)
  }

  /** For `shoal doctor`. Undefined while the rules in force are not known. */
  served(): Served | undefined {
    if (!this.#ready || this.#proxy === undefined) return undefined
    const { rulesByOwner } = this.#proxy
    return { informers: this.#deps.informers, rulesByOwner, podCidrs: this.#overlay.podCidrs(), hasEntrances: this.#options.entrances }
  }

  /** Starts a process that is wired as a Pod is, for `shoal doctor`. Throws SHOAL_NETWORK_PROBE_FAILED. */
  async startProbe(): Promise<Probe> {
    const { startProbe } = await import('./probe/probe.ts')
    const { informers } = this.#deps
    const { nodeName, domain } = this.#options
    const [podCidr] = this.#overlay.podCidrs()
    const address = informers.of(services).cache.get('default/kubernetes')?.spec?.clusterIP
    if (this.#stopped || !this.ready() || podCidr === undefined || address === undefined) throw probeFailed.make({ reason: 'the Pod network is not up' })
    const ofPods = informers.of(pods, `spec.nodeName=${nodeName}`).cache.list().flatMap(({ status }) => status?.podIP ?? [])
    const fenced = informers.of(nodes).cache.list().flatMap(fencedPods).map((pod) => pod.address)
    const service = { name: `kubernetes.default.svc.${domain}`, address, port: 443 }
    return startProbe({ ...this.#options, podCidr, mtu: this.#overlay.podMtu(), service, avoided: [...ofPods, ...fenced] })
  }

  /** Makes the address plugin give this address to the next Pod, if it is free and one of this machine's. */
  preferAddress(address: string): void {
    this.#overlay.preferAddress(address)
  }

  /** Chooses the next Pod's addresses: the `wanted` ones if they are free, else others that are not `avoided`. */
  nextAddresses(wanted: readonly string[], avoided: readonly string[]): NextAddresses {
    return nextAddresses(this.#options.ipamDirectory, this.#overlay.podCidrs(), wanted, avoided)
  }

  /** Resolves once the rules are those of this life of the daemon, not of its last one; or after `timeoutMs`. */
  async whenInForce(timeoutMs: number): Promise<void> {
    const limit = Promise.withResolvers<void>()
    const timer = this.#deps.clock.after(timeoutMs, limit.resolve)
    await Promise.race([this.#inForce.promise, limit.promise])
    timer.cancel()
  }

  /** Resolves true once no rule in force leads to a Pod's address, false after `timeoutMs`. */
  async waitEndpointOut(address: string, timeoutMs: number): Promise<boolean> {
    const { clock } = this.#deps
    const untilMs = clock.bootMs() + timeoutMs
    if (this.#proxy === undefined) {
      const begun = Promise.withResolvers<void>()
      this.#proxyWaiters.push(begun.resolve)
      const timer = clock.after(timeoutMs, begun.resolve)
      await begun.promise
      timer.cancel()
    }
    return this.#proxy?.waitEndpointOut(address, Math.max(0, untilMs - clock.bootMs())) ?? false
  }

  /** Resolves to undefined when the network policies hold for a new Pod of this node with these addresses, and to why they don't otherwise. */
  async admitPod(uid: string, addresses: readonly string[], needsIsolation: boolean): Promise<string | undefined> {
    this.#zone?.admit(uid, addresses[0])
    return await this.#policies.admit(uid, addresses, needsIsolation) ?? this.#rehearsal.admit()
  }

  /** Whether Pods are cut off from the outside, because the cluster rehearses a restore. */
  isRehearsal(): Promise<boolean> {
    return this.#rehearsal.isActive()
  }

  /** Stops following changes and gives up load balancer addresses. Rules stay in force and the edge process serves on: Pods outlive the daemon. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#retry?.cancel()
    this.#edge?.stop()
    await this.#overlay.stop()
    await this.#end()
  }

  async #end(): Promise<void> {
    await this.#policies.stop()
    await this.#rehearsal.stop()
    await this.#stopServices()
  }

  async #stopServices(): Promise<void> {
    // A start that is still under way may make new ones while these stop. Those must remain for the next call.
    const healthPorts = this.#healthPorts
    const clients = this.#clients
    this.#healthPorts = undefined
    this.#clients = undefined
    await stopEach([
      ...this.#endings.splice(0),
      () => this.#entrances?.stop(this.#stopped && this.#deps.isTrustedMember?.() === true),
      () => healthPorts?.stop(),
      () => clients?.stop(),
      () => this.#proxy?.stop(),
    ], this.#deps.logger)
    this.#entrances = undefined
    this.#proxy = undefined
    this.#zone = undefined
  }
}
