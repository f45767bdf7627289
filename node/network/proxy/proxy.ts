// The proxy of one peer: watches Services, endpoints, Nodes and members, and keeps the rules equal to the model. Changes that
// come while a transaction runs are taken together in the next one. It reads this peer's own copy, so it goes on alone. A changed
// endpoint costs its Service only: nothing on that way goes through all Services, Nodes or members.
import { type Clock, every, type Timer } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import { ExceptionRetries, isolated } from '../../base/exceptions.ts'
import type { Logger } from '../../base/logger.ts'
import type { Gauge, Histogram, Metrics } from '../../base/metrics.ts'
import type { MembershipView } from '../../base/views.ts'
import type { Informer } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import type { Informers } from '../../client/informers.ts'
import { endpointSlices, nodes, pods, services } from '../../client/resource-types.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import { serviceKeys } from '../../objects/services/endpoints.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { fencedPods } from '../../objects/pods/fence.ts'
import { hostPorts } from '../../objects/pods/host-ports.ts'
import type { ContainerPort, Node, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { interfacesNow } from '../../platform/kernel/interfaces.ts'
import { retryDelayMs, rulesCheckEveryMs } from '../limits.ts'
import { frontends, loadSeconds, programmingSeconds, syncSeconds } from '../metrics.ts'
import type { FlowsDriver } from './flows-driver.ts'
import { type HostPortRule, type OwnerChange, protocolOf, ProxyModel, type ServingInput } from './model.ts'
import type { NftDriver } from './nft-driver.ts'
import type { PeerPorts } from './peer-ports.ts'
import { Reach, type Served } from './reach.ts'
import { Surroundings } from './surroundings.ts'

export interface ProxyDeps {
  readonly informers: Informers
  readonly membership: MembershipView
  readonly driver: NftDriver
  readonly flows: FlowsDriver
  /** Without it, every host port is opened. */
  readonly peerPorts?: PeerPorts | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

interface Waiter {
  readonly address: string
  readonly resolve: (gone: boolean) => void
  readonly timer: Timer
}

export class Proxy {
  /** By the key of their Service; host ports under the empty key. */
  readonly rulesByOwner = new Map<string, OwnerChange['come']>()
  readonly #deps: ProxyDeps
  readonly #services: Informer<Service>
  readonly #slices: Informer<EndpointSlice>
  readonly #surroundings: Surroundings
  readonly #nodes: Informer<Node>
  /** Those of this machine. */
  readonly #pods: Informer<Pod>
  readonly #loading: CoalescedRun
  readonly #retries: ExceptionRetries
  /** Of the time since a change, and of that for the rules alone. */
  readonly #seconds: readonly Histogram<never>[]
  readonly #loadSeconds: Histogram<never>
  readonly #frontends: Gauge<never>
  readonly #endings: (() => void)[] = []
  readonly #waiters = new Set<Waiter>()
  readonly #rules = new ProxyModel()
  /** Services that changed, or whose EndpointSlices did, since the model was made. */
  readonly #touched = new Set<string>()
  /** By owner, what the model has and the kernel not yet. */
  readonly #unloaded = new Map<string, Served>()
  readonly #reach = new Reach()
  #ruleCount = 0
  /** Addresses of fenced Pods; undefined after a change. */
  #fenced: readonly string[] | undefined
  /** Who has which port of this machine; undefined after a change of anything that may want one. */
  #portOwners: Promise<ReadonlyMap<string, string>> | undefined
  #dirtySinceMs: number | undefined
  /** False until every kind has its first list: rules from a part of them would take away what is still in force. */
  #synced = false
  #loaded = false

  constructor(deps: ProxyDeps, self: string) {
    this.#deps = deps
    this.#services = deps.informers.of(services)
    this.#slices = deps.informers.of(endpointSlices)
    this.#nodes = deps.informers.of(nodes)
    this.#pods = deps.informers.of(pods, `spec.nodeName=${self}`)
    this.#surroundings = new Surroundings(deps, self)
    this.#seconds = [deps.metrics.histogram(syncSeconds), deps.metrics.histogram(programmingSeconds)]
    this.#loadSeconds = deps.metrics.histogram(loadSeconds)
    this.#frontends = deps.metrics.gauge(frontends)
    this.#retries = new ExceptionRetries(deps.clock)
    this.#loading = new CoalescedRun({
      clock: deps.clock,
      run: () => this.#load(),
      failed: (error) => deps.logger.error('the rules of the proxy could not be loaded', { error }),
    }, retryDelayMs)
  }

  /** Starts to follow changes; the first rules are in force when it resolves. Rejects when they are refused. */
  async start(): Promise<void> {
    const dirty = (): void => this.#changed()
    const portsChanged = (): void => {
      this.#portOwners = undefined
      dirty()
    }
    const { peerPorts } = this.#deps
    const checking = every(this.#deps.clock, rulesCheckEveryMs, () => {
      peerPorts?.forgetListeners()
      if (peerPorts?.isAsked === true) portsChanged()
    })
    this.#endings.push(
      () => checking.cancel(),
      this.#services.onChange(({ object }) => {
        this.#touched.add(keyOf(object))
        peerPorts?.note(keyOf(object), this.#services.cache.get(keyOf(object)))
        portsChanged()
      }),
      this.#slices.onChange(({ object, previous }) => {
        for (const key of [...serviceKeys(object), ...(previous === undefined ? [] : serviceKeys(previous))]) this.#touched.add(key)
        dirty()
      }),
      this.#nodes.onChange(({ kind, object, previous }) => {
        const before = previous === undefined ? [] : fencedPods(previous)
        if (sameJson(before, kind === 'deleted' ? [] : fencedPods(object))) return
        this.#fenced = undefined
        dirty()
      }),
      this.#pods.onChange((change) => {
        if (hostPorts(change.object).length + (change.previous === undefined ? 0 : hostPorts(change.previous).length) > 0) portsChanged()
      }),
      this.#surroundings.follow(dirty),
    )
    if (peerPorts !== undefined) this.#endings.push(peerPorts.follow(portsChanged))
    await this.#deps.informers.whenSynced()
    this.#synced = true
    this.#changed()
    await this.#loading.whenDone()
    this.check()
  }

  /** Loads the rules again if they are gone. It looks beside the loading, so that no change of endpoints waits for it. */
  check(): void {
    void this.#deps.driver.isIntact().then((isIntact) => isIntact || this.#changed())
  }

  async stop(): Promise<void> {
    for (const end of this.#endings.splice(0)) end()
    for (const waiter of this.#waiters) this.#answer(waiter, false)
    await this.#loading.stop()
    this.#retries.cancel()
    this.#deps.driver.close()
    await this.#deps.flows.stop()
  }

  /**
   * Resolves true when no rule in force leads to the address, false after `timeoutMs`. Before the first rules are loaded
   * those of the daemon's last life are in force, and nobody knows where they lead.
   */
  waitEndpointOut(address: string, timeoutMs: number): Promise<boolean> {
    if (this.#loaded && !this.#reach.leadsTo(address) && this.#dirtySinceMs === undefined) return Promise.resolve(true)
    return new Promise((resolve) => {
      const waiter: Waiter = { address, resolve, timer: this.#deps.clock.after(timeoutMs, () => this.#answer(waiter, false)) }
      this.#waiters.add(waiter)
    })
  }

  #answer(waiter: Waiter, gone: boolean): void {
    waiter.timer.cancel()
    this.#waiters.delete(waiter)
    waiter.resolve(gone)
  }

  #changed(): void {
    this.#dirtySinceMs ??= this.#deps.clock.bootMs()
    if (this.#synced) this.#loading.changed()
  }

  async #load(): Promise<void> {
    const sinceMs = this.#dirtySinceMs ?? this.#deps.clock.bootMs()
    this.#dirtySinceMs = undefined
    const startMs = this.#deps.clock.bootMs()
    try {
      await this.#apply()
    } catch (error) {
      this.#dirtySinceMs = sinceMs
      throw error
    }
    const nowMs = this.#deps.clock.bootMs()
    this.#deps.logger.debug('the rules of the proxy are in force', { tookMs: Math.round(nowMs - sinceMs) })
    for (const histogram of this.#seconds) histogram.observe({}, (nowMs - sinceMs) / 1000)
    this.#loadSeconds.observe({}, (nowMs - startMs) / 1000)
    this.#frontends.set({}, this.#ruleCount)
    const purges = this.#reach.change(this.#unloaded)
    this.#unloaded.clear()
    const isFirst = !this.#loaded
    this.#loaded = true
    for (const waiter of this.#waiters) if (!this.#reach.leadsTo(waiter.address)) this.#answer(waiter, true)
    // Connections of the daemon's last life may lead to what is gone by now; the others are not to be disturbed.
    const { flows } = this.#deps
    flows.purge(isFirst ? this.#reach.leftOver(await flows.targets()) : purges)
  }

  async #apply(): Promise<void> {
    const peerPorts = await this.#peerPorts()
    const serving = this.#surroundings.now()
    const changes = this.#retries.attempt('rules', () => this.#update(serving, peerPorts), () => this.#changed())
    for (const { owner, come } of changes) this.#unloaded.set(owner, { rules: come, slices: serving.slicesOf(owner) })
    for (const { owner, come } of changes) {
      if (come.length > 0) this.rulesByOwner.set(owner, come)
      else this.rulesByOwner.delete(owner)
    }
    const news = { gone: changes.flatMap(({ gone }) => gone), come: changes.flatMap(({ come }) => come) }
    this.#ruleCount += news.come.length - news.gone.length
    this.#fenced ??= this.#nodes.cache.list().flatMap(fencedPods).map(({ address }) => address)
    this.#deps.driver.loopbackPrograms = this.#deps.peerPorts?.loopbackPrograms ?? []
    await this.#deps.driver.apply(this.#rules, this.#fenced, this.#ownAddresses(), news)
  }

  async #peerPorts(): Promise<ReadonlyMap<string, string> | undefined> {
    const { peerPorts } = this.#deps
    if (peerPorts === undefined) return undefined
    try {
      this.#portOwners ??= peerPorts.owners(this.#pods.cache.list())
      return await this.#portOwners
    } catch (error) {
      this.#portOwners = undefined
      throw error
    }
  }

  /** Of this machine's Pods; an endpoint of a Service is noted in its Pod first. */
  #ownAddresses(): readonly string[] {
    return this.#pods.cache.list().filter((pod) => pod.spec?.hostNetwork !== true)
      .flatMap((pod) => (pod.status?.podIPs ?? []).flatMap(({ ip }) => plainAddress(ip) ?? []))
  }

  #hostPorts(): readonly HostPortRule[] {
    const given = (pod: Pod): readonly HostPortRule[] => hostPortsOf(pod, isHere, (port) => this.#deps.peerPorts?.isGiven(pod, port) ?? true)
    return this.#pods.cache.list()
      .flatMap((object) => isolated({ loop: 'service proxy', object }, () => given(object), []))
  }

  #update(serving: ServingInput, peerPorts: ReadonlyMap<string, string> | undefined): readonly OwnerChange[] {
    const touched = [...this.#touched].map((key) => ({ key, service: this.#services.cache.get(key) }))
    this.#touched.clear()
    // Each Service was touched when this began to follow them.
    return this.#rules.update({ ...serving, services: [], hostPorts: this.#hostPorts(), peerPorts }, touched)
  }
}

const everyAddress = { IPv4: 'node', IPv6: 'node6' }

/** Whether this machine has the address. */
const isHere = (address: string): boolean => Object.values(interfacesNow()).some((list) => list?.some((one) => one.address === address))

/** Where a host port is open for an address of its Pod. Nowhere, when the Pod names one that is not the machine's: it would take the traffic of others. */
function hostAddress(hostIP: string, podIP: string, isOwn: (address: string) => boolean): string | undefined {
  const family = familyOf(podIP)
  if (hostIP === '') return everyAddress[family]
  const address = plainAddress(hostIP)
  if (address === undefined || familyOf(address) !== family) return undefined
  if (address === '0.0.0.0' || address === '::') return everyAddress[family]
  return isOwn(address) ? address : undefined
}

/** Host ports of a running Pod with an address of its own. */
export function hostPortsOf(pod: Pod, isOwn = isHere, isGiven: (port: ContainerPort) => boolean = () => true): readonly HostPortRule[] {
  const { podIP = '', podIPs = [{ ip: podIP }] } = pod.status ?? {}
  if (podIP === '' || pod.spec?.hostNetwork === true || pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return []
  return (pod.spec?.containers ?? []).flatMap((container) =>
    (container.ports ?? []).filter(isGiven).flatMap(({ hostPort = 0, hostIP = '', protocol, containerPort }) =>
      (hostPort === 0 ? [] : podIPs).flatMap(({ ip }) => plainAddress(ip) ?? []).flatMap((target) => {
        const address = hostAddress(hostIP, target, isOwn)
        return address === undefined ? [] : [{ address, protocol: protocolOf(protocol), hostPort, backend: { address: target, port: containerPort } }]
      }),
    ),
  )
}
