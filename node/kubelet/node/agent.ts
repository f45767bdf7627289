// Keeps this peer's Node and its lease: registers the Node, writes its status when it changes and now and then anyway, and
// renews the lease. The agreed log and not the lease tells who is dead; the lease is there for tools that look at it.
import { BackOff, retryAfterOf, shortBackOff } from '../../base/back-off.ts'
import { afterAbout, type Clock, microTimestamp, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import { ifAlreadyExists, ifNotFound, isNotFound } from '../../client/errors.ts'
import { versionOf } from '../../client/object-cache.ts'
import { leases, nodes } from '../../client/resource-types.ts'
import type { Lease } from '../../objects/generated/coordination-v1.ts'
import type { Node, NodeStatus } from '../../objects/generated/core-v1.ts'
import type { DeviceAmounts } from '../devices/stock.ts'
import { runtimeError } from '../errors.ts'
import type { NodePressure } from '../eviction/pressure.ts'
import type { Images } from '../images/images.ts'
import { leaseAgainMs, nodeImagesMs, nodeStatusCheckMs, nodeStatusDroppedMs, unreadyGraceMs } from '../limits.ts'
import type { Machine } from '../machine.ts'
import type { Runtime, RuntimeHealth } from '../runtime/types.ts'
import type { NodePlace } from '../types.ts'
import { leaseSecondsAmong, reportEveryMs, untilRenewalMs } from './heartbeats.ts'
import { newNode, nodeAnnotations, nodeAllocatable, nodeLabels, nodeStatus, nodeStatusChanged, nodeStatusPatch, placeMetadata } from './node-status.ts'
import type { NodeFacts, NodeOptions } from './node-status.ts'

export interface AgentDeps {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly runtime: Pick<Runtime, 'status' | 'version'>
  readonly images: Pick<Images, 'list'>
  /** How many machines the cluster has; few when absent. */
  readonly machines?: () => number
  /** The Node as a watch shows it. While that is as it should be, the API is not asked. */
  readonly node?: () => Node | undefined
  readonly networkReady: () => boolean
  readonly place?: () => NodePlace
  /** Adds what only the daemon knows of the machine. */
  readonly amendNode?: (status: NodeStatus, old: NodeStatus | undefined) => NodeStatus
  /** Further annotations of the Node. */
  readonly annotations?: () => { readonly [name: string]: string | null }
  /** What device plugins bring to the machine. */
  readonly devices: () => DeviceAmounts
  /** What the machine has left, and is short of. */
  readonly pressure: Pick<NodePressure, 'readings' | 'pressures'>
  /** Whether the listing of the runtime works. */
  readonly runtimeHealthy: () => boolean
}

const leaseNamespace = 'kube-node-lease'
/** While something is not as it should be, the status is looked at this often. */
const impatientMs = 500
/** Wait before it is written again at once: what changes all the time must not keep all peers busy. */
const hurriedMs = 200
/** Nothing in Shoal waits for a Lease, so its retries may become rare. */
const leaseBackOffMaxMs = 30_000

export class NodeAgent {
  readonly #deps: AgentDeps
  readonly #options: NodeOptions
  readonly #statusBackOff: BackOff
  readonly #leaseBackOff: BackOff
  /** The API server has named a time to wait, which no news shortens. */
  #isToldToWait = false
  #machine: Machine | undefined
  #kubeletPort = 0
  #reportedMs = 0
  /** The last write, and what the API made of it. */
  #written: { readonly sent: NodeStatus; readonly stored: NodeStatus; readonly version: number } | undefined
  #statusTimer: Timer | undefined
  #leaseTimer: Timer | undefined
  #running: Promise<unknown> = Promise.resolve()
  #stopped = true
  #warned = false
  #isHurried = false
  /** When the runtime is asked next what `#seen` has. */
  #lookDueMs = 0
  #unreadySinceMs: number | undefined
  /** What the runtime said when it answered last: its images do not vanish because it restarts. */
  #seen: Pick<NodeFacts, 'images' | 'handlers' | 'hasGroupsPolicy'> & { readonly version: { readonly name: string; readonly version: string } } = {
    version: { name: 'containerd', version: 'unknown' }, images: [], handlers: [], hasGroupsPolicy: false,
  }

  constructor(deps: AgentDeps, options: NodeOptions) {
    this.#deps = deps
    this.#options = options
    this.#statusBackOff = new BackOff(deps.clock, shortBackOff(impatientMs * 2))
    this.#leaseBackOff = new BackOff(deps.clock, { firstMs: leaseAgainMs, maxMs: leaseBackOffMaxMs })
  }

  start(machine: Machine, kubeletPort: number): void {
    this.#stopped = false
    this.#machine = machine
    this.#kubeletPort = kubeletPort
    this.#status()
    this.#lease()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#statusTimer?.cancel()
    this.#leaseTimer?.cancel()
    await this.#running
  }

  /** What Pods may take of this machine. */
  allocatable(): { readonly [name: string]: string } {
    return this.#machine === undefined ? {} : nodeAllocatable(this.#options, this.#machine, this.#diskBytes())
  }

  #diskBytes(): number {
    return this.#deps.pressure.readings.find(({ signal }) => signal === 'nodefs.available')?.capacity ?? 0
  }

  /** Something worth reporting may have changed. */
  hurry(): void {
    if (this.#stopped) return
    this.#lookDueMs = 0
    // What is being written now may have been looked up before.
    if (this.#statusTimer === undefined || this.#isToldToWait) this.#isHurried = true
    else {
      this.#statusTimer.cancel()
      this.#status()
    }
  }

  #status(): void {
    this.#statusTimer = undefined
    this.#isHurried = false
    this.#isToldToWait = false
    this.#running = this.#writeStatus().then(
      (isReady) => this.#statusWritten(isReady),
      (error: unknown) => this.#statusFailed(error),
    )
  }

  #statusWritten(isReady: boolean): void {
    this.#statusBackOff.reset()
    if (this.#stopped) return
    const delayMs = isReady ? nodeStatusCheckMs : impatientMs
    this.#statusTimer = afterAbout(this.#deps.clock, this.#isHurried ? hurriedMs : delayMs, () => this.#status())
  }

  #statusFailed(error: unknown): void {
    if (!this.#warned) this.#deps.logger.warn('the Node status could not be written and will be tried again', { error })
    this.#warned = true
    if (this.#stopped) return
    this.#isToldToWait = retryAfterOf(error) > 0
    const delayMs = this.#isHurried && !this.#isToldToWait ? hurriedMs : this.#statusBackOff.nextMs(error)
    this.#statusTimer = this.#deps.clock.after(delayMs, () => this.#status())
  }

  async #facts(machine: Machine): Promise<NodeFacts> {
    const { runtime } = this.#deps
    const status = await runtime.status().catch((error: unknown) => {
      if (!runtimeError.is(error)) throw error
      return { runtimeReady: false, networkReady: false, message: error.message, handlers: [], hasGroupsPolicy: false }
    })
    if (!status.runtimeReady) this.#lookDueMs = 0
    else if (this.#deps.clock.bootMs() >= this.#lookDueMs) await this.#look(status)
    const hasNetwork = this.#deps.networkReady()
    return {
      machine,
      diskBytes: this.#diskBytes(),
      pressures: this.#deps.pressure.pressures,
      images: this.#seen.images,
      handlers: this.#seen.handlers,
      hasGroupsPolicy: this.#seen.hasGroupsPolicy,
      devices: this.#deps.devices(),
      kubeletPort: this.#kubeletPort,
      place: this.#deps.place?.(),
      nowMs: this.#deps.clock.wallMs(),
      runtime: {
        ...this.#seen.version,
        ready: status.runtimeReady,
        networkReady: status.networkReady && hasNetwork,
        message: hasNetwork ? status.message : 'the Pod network of this node is not set up yet',
      },
    }
  }

  async #look({ handlers, hasGroupsPolicy }: RuntimeHealth): Promise<void> {
    const { clock, images, runtime } = this.#deps
    // Before the questions: whoever hurries meanwhile gets another look.
    this.#lookDueMs = clock.bootMs() + nodeImagesMs
    try {
      const [version, listed] = await Promise.all([runtime.version(), images.list()])
      this.#seen = { version, images: listed, handlers, hasGroupsPolicy }
    } catch (error) {
      this.#lookDueMs = 0
      throw error
    }
  }

  /** True when the Node is ready and its status is written. */
  async #writeStatus(): Promise<boolean> {
    const machine = this.#machine
    if (machine === undefined) return false
    const facts = await this.#facts(machine)
    const client = this.#deps.client.resource(nodes)
    const old = this.#watchedIfSettled(facts) ?? await this.#read()
    const status = this.#statusOf(facts, old)
    const isReady = facts.runtime.ready && facts.runtime.networkReady
    if (old === undefined) {
      await client.create(newNode(this.#options, machine, status)).catch(ifAlreadyExists(undefined))
      return false
    }
    const metadata = this.#missingMetadata(old, facts)
    if (metadata !== undefined) await client.patch(this.#options.nodeName, undefined, { metadata })
    if (!isReady && this.#mayRecover(old, facts.nowMs)) return false
    if (isReady) this.#unreadySinceMs = undefined
    if (this.#isDue(facts) || (nodeStatusChanged(old.status, status) && !this.#wasJustDropped(old, status, facts.nowMs))) {
      const answer = await client.patch(this.#options.nodeName, undefined, nodeStatusPatch(status, old.status), { subresource: 'status' })
      this.#written = { sent: status, stored: answer.status ?? {}, version: versionOf(answer) }
      this.#reportedMs = facts.nowMs
    }
    this.#warned = false
    return isReady
  }

  #statusOf(facts: NodeFacts, old: Node | undefined): NodeStatus {
    const own = nodeStatus(this.#options, facts, old?.status)
    return this.#deps.amendNode?.(own, old?.status) ?? own
  }

  #isDue({ nowMs }: NodeFacts): boolean {
    return nowMs - this.#reportedMs >= reportEveryMs(this.#options.nodeName, this.#machines)
  }

  get #machines(): number {
    return this.#deps.machines?.() ?? 1
  }

  /** The watched Node if it leaves nothing to write. A write goes by a fresh read, as the watch may lag. */
  #watchedIfSettled(facts: NodeFacts): Node | undefined {
    const node = this.#deps.node?.()
    if (node === undefined || this.#written === undefined || versionOf(node) < this.#written.version) return undefined
    if (this.#isDue(facts) || this.#missingMetadata(node, facts) !== undefined) return undefined
    return nodeStatusChanged(node.status, this.#statusOf(facts, node)) ? undefined : node
  }

  /** While a cluster is upgraded, its API drops the fields that are new: it is not told the same with every look. */
  #wasJustDropped(old: Node, status: NodeStatus, nowMs: number): boolean {
    if (this.#written === undefined || nowMs - this.#reportedMs >= nodeStatusDroppedMs) return false
    return !nodeStatusChanged(this.#written.sent, status) && !nodeStatusChanged(old.status, this.#written.stored)
  }

  /** A daemon or a runtime that restarts is back in a moment; a Node that turned NotReady would lose its Pods for it. */
  #mayRecover(old: Node, nowMs: number): boolean {
    if (old.status?.conditions?.find((condition) => condition.type === 'Ready')?.status !== 'True') return false
    this.#unreadySinceMs ??= nowMs
    return nowMs - this.#unreadySinceMs < unreadyGraceMs
  }

  /** From the local copy: the same object is read every few seconds. */
  #read(): Promise<Node | undefined> {
    const path = this.#deps.client.resource(nodes).path(undefined, this.#options.nodeName)
    // The path names the kind of the answer.
    return this.#deps.client.transport.send({ method: 'GET', path, query: { resourceVersion: '0' } }).then((answer) => answer as Node, ifNotFound(undefined))
  }

  /** The patch of its labels and annotations, if it lacks any. */
  #missingMetadata(node: Node, { machine, place }: NodeFacts): object | undefined {
    const placed = placeMetadata(node, place)
    const labels = { ...nodeLabels(this.#options, machine), ...placed.labels }
    const annotations = { ...nodeAnnotations(this.#options), ...placed.annotations, ...this.#deps.annotations?.() }
    const isMissing = Object.entries(labels).some(([name, value]) => (node.metadata.labels?.[name] ?? null) !== value)
      || Object.entries(annotations).some(([name, value]) => (node.metadata.annotations?.[name] ?? null) !== value)
    return isMissing ? { labels, annotations } : undefined
  }

  #lease(): void {
    const machines = this.#machines
    const { clock } = this.#deps
    const work = this.#renewLease(leaseSecondsAmong(machines)).then((isRenewed) => {
      this.#leaseBackOff.reset()
      return isRenewed ? untilRenewalMs(this.#options.nodeName, machines, clock.wallMs()) : leaseAgainMs
    }, (error: unknown) => {
      this.#deps.logger.debug('the Node lease could not be renewed', { error })
      return this.#leaseBackOff.nextMs(error)
    })
    void work.then((delayMs) => {
      if (!this.#stopped) this.#leaseTimer = clock.after(delayMs, () => this.#lease())
    })
  }

  /** False as long as there is no Node: the lease goes with it. */
  async #renewLease(leaseDurationSeconds: number): Promise<boolean> {
    const client = this.#deps.client.resource(leases)
    const name = this.#options.nodeName
    const spec = { holderIdentity: name, leaseDurationSeconds, renewTime: microTimestamp(this.#deps.clock.wallMs()) }
    try {
      await client.patch(name, leaseNamespace, { spec })
    } catch (error) {
      if (!isNotFound(error)) throw error
      const uid = (await this.#read())?.metadata.uid
      if (uid === undefined) return false
      const metadata = { name, namespace: leaseNamespace, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] }
      const lease: Lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec }
      await client.create(lease)
    }
    return true
  }
}
