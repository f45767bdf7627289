// The storage drivers that serve on this machine. They come and go by the plugin watcher; the API is told of them in
// the Node and its CSINode, in the background: a driver serves this machine's Pods also while nothing can be written.
import type { Clock, Timer } from '../../../base/clock.ts'
import { CoalescedRun } from '../../../base/coalesced-run.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Client } from '../../../client/client.ts'
import { ifNotFound } from '../../../client/errors.ts'
import { csiNodes, nodes } from '../../../client/resource-types.ts'
import type { Transport } from '../../../client/types.ts'
import type { Node } from '../../../objects/generated/core-v1.ts'
import type { CSIDriver, CSINode } from '../../../objects/generated/storage-v1.ts'
import { pluginRefused } from '../../errors.ts'
import { csiNodeRetryMs, csiNodeWaitMs } from '../../limits.ts'
import { readObject } from '../../objects-reader.ts'
import type { Plugin, PluginHandler } from '../../plugins/types.ts'
import { CsiDriver } from './driver.ts'
import type { NodeInfo } from './driver.ts'
import { driverEntries, nodeEntries, topologyConflict, withoutReplaced } from './node-entries.ts'

export interface CsiDriversDeps {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  /** This peer's Node, as far as it is known. */
  readonly node: () => Node | undefined
  /** The Pod need not wait out its back-off. */
  readonly wake: (podUid: string) => void
}

/** So often it is looked whether a driver has begun to ask for its limit of volumes to be kept up to date. */
const declarationLookMs = 10_000
/** Timers cannot wait for as long as the API allows. */
const periodMostMs = 86_400_000

/** How the driver wants to be treated, as far as anybody has said so. */
export function readDeclaration(transport: Transport, driver: string): Promise<CSIDriver | undefined> {
  return readObject<CSIDriver>(transport, `/apis/storage.k8s.io/v1/csidrivers/${encodeURIComponent(driver)}`)
}

interface Serving {
  readonly driver: CsiDriver
  readonly plugin: Plugin
}

/** Whether one of the versions is of CSI 1, which is all that Kubernetes speaks. */
const speaksVersion1 = ({ versions }: Plugin): boolean => versions.some((version) => /^v?1(\.|$)/.test(version))

export class CsiDrivers implements PluginHandler {
  readonly #deps: CsiDriversDeps
  readonly #nodeName: string
  readonly #serving = new Map<string, Serving>()
  readonly #present = new Map<string, NodeInfo>()
  readonly #gone = new Set<string>()
  /** Pods that have asked in vain, by driver. */
  readonly #missed = new Map<string, Set<string>>()
  readonly #entries: CoalescedRun
  /** By driver: when it is next asked how many volumes fit. */
  readonly #recounts = new Map<string, Timer>()
  /** The Node whose CSINode is right. */
  #writtenFor: string | undefined

  constructor(deps: CsiDriversDeps, nodeName: string) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#entries = new CoalescedRun(
      {
        clock: deps.clock,
        run: () => this.#write(),
        failed: (error) => deps.logger.debug('the CSINode could not be written and will be tried again', { error }),
      },
      csiNodeRetryMs,
    )
  }

  /** What they do is left to the next daemon, which asks them again. */
  async stop(): Promise<void> {
    for (const timer of this.#recounts.values()) timer.cancel()
    this.#recounts.clear()
    await this.#entries.stop()
    for (const { driver } of this.#serving.values()) driver.close()
  }

  /** The driver with that name, if it serves here now. */
  get(name: string): CsiDriver | undefined {
    return this.#serving.get(name)?.driver
  }

  /**
   * The Pod needs the driver: if it does not serve here yet, as after a start of the machine, the Pod is woken when it
   * does.
   */
  expect(name: string, podUid: string): void {
    if (!this.#serving.has(name)) this.#missed.set(name, (this.#missed.get(name) ?? new Set()).add(podUid))
  }

  async register(plugin: Plugin): Promise<void> {
    const { name, endpoint } = plugin
    const refuse = (reason: string): Error => pluginRefused.make({ plugin: name, reason })
    if (!speaksVersion1(plugin))
      throw refuse(`it supports CSI ${plugin.versions.join(', ') || '(no version)'}, but this kubelet needs 1.x`)
    const before = this.#serving.get(name)
    // One that only registers anew goes on with what it is doing.
    const driver = before?.driver.endpoint === endpoint ? before.driver : new CsiDriver(name, endpoint)
    try {
      const info = await driver.learn()
      if (info.nodeId === '') throw refuse('it did not report a node ID')
      const conflict = topologyConflict(this.#deps.node(), info)
      if (conflict !== undefined) throw refuse(conflict)
      this.#present.set(name, info)
    } catch (error) {
      if (driver !== before?.driver) driver.close()
      throw error
    }
    this.#serving.set(name, { driver, plugin })
    for (const podUid of this.#missed.get(name) ?? []) this.#deps.wake(podUid)
    this.#missed.delete(name)
    if (before !== undefined && before.driver !== driver) before.driver.retire()
    this.#gone.delete(name)
    this.#recountAfter(name, 0)
    this.#entries.changed()
    // Its own parts look for it there at once; without a majority it serves all the same.
    await Promise.race([
      this.#entries.whenDone().catch(() => undefined),
      new Promise<void>((resolve) => this.#deps.clock.after(csiNodeWaitMs, resolve)),
    ])
  }

  deregister({ name, socket }: Plugin): Promise<void> {
    const serving = this.#serving.get(name)
    // A newer one may have taken its place before it went.
    if (serving?.plugin.socket !== socket) return Promise.resolve()
    this.#serving.delete(name)
    this.#present.delete(name)
    this.#recounts.get(name)?.cancel()
    this.#recounts.delete(name)
    serving.driver.retire()
    this.#gone.add(name)
    this.#entries.changed()
    return Promise.resolve()
  }

  /**
   * Asks the driver anew how many volumes fit on this machine, and tells the API if that has changed. Rejects with
   * pluginCallFailed.
   */
  async recount(name: string): Promise<void> {
    const info = await this.get(name)?.learn()
    const known = this.#present.get(name)
    if (info === undefined || known === undefined || known.maxVolumesPerNode === info.maxVolumesPerNode) return
    this.#present.set(name, { ...known, maxVolumesPerNode: info.maxVolumesPerNode })
    this.#entries.changed()
  }

  #recountAfter(name: string, delayMs: number): void {
    const timer: Timer = this.#deps.clock.after(
      delayMs,
      () =>
        void this.#recountIfWanted(name).then((nextMs) => {
          if (this.#recounts.get(name) === timer) this.#recountAfter(name, nextMs)
        }),
    )
    this.#recounts.get(name)?.cancel()
    this.#recounts.set(name, timer)
  }

  /** Answers when to do it again. */
  async #recountIfWanted(name: string): Promise<number> {
    try {
      const seconds = (await readDeclaration(this.#deps.client.transport, name))?.spec
        .nodeAllocatableUpdatePeriodSeconds
      if (seconds === undefined) return declarationLookMs
      await this.recount(name)
      return Math.min(seconds * 1000, periodMostMs)
    } catch (error) {
      this.#deps.logger.warn('a storage driver could not be asked how many volumes fit', { driver: name, error })
      return declarationLookMs
    }
  }

  /** The Node has changed: others may have written there, or made it anew. */
  look(): void {
    const node = this.#deps.node()
    if (node === undefined || this.#present.size === 0) return
    if (
      node.metadata.uid !== this.#writtenFor ||
      nodeEntries(node, { present: this.#present, gone: this.#gone }) !== undefined
    )
      this.#entries.changed()
  }

  async #write(): Promise<void> {
    const node = this.#deps.node()
    // As soon as there is one, look() brings it back here.
    if (node === undefined) return
    const drivers = { present: this.#present, gone: this.#gone }
    const metadata = nodeEntries(node, drivers)
    if (metadata !== undefined) await this.#deps.client.resource(nodes).patch(this.#nodeName, undefined, { metadata })
    await this.#writeCsiNode(node, drivers)
    this.#writtenFor = node.metadata.uid
  }

  async #writeCsiNode(node: Node, drivers: Parameters<typeof driverEntries>[1]): Promise<void> {
    const client = this.#deps.client.resource(csiNodes)
    const name = this.#nodeName
    const found = await client.get(name).catch(ifNotFound(undefined))
    // One of a Node that had the name before goes with that Node.
    const isOurs = found?.metadata.ownerReferences?.some(({ uid }) => uid === node.metadata.uid) === true
    if (found !== undefined && !isOurs) await client.delete(name, undefined, { uid: found.metadata.uid })
    const entries = driverEntries(isOurs ? (found?.spec.drivers ?? []) : [], drivers)
    if (entries === undefined) return
    if (isOurs) {
      const possible = withoutReplaced(entries, found?.spec.drivers ?? [])
      await client.patch(name, undefined, {
        metadata: { resourceVersion: found?.metadata.resourceVersion },
        spec: { drivers: possible },
      })
      if (possible.length < entries.length) await this.#writeCsiNode(node, drivers)
      return
    }
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid: node.metadata.uid ?? '' }]
    const made: CSINode = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSINode',
      metadata: { name, ownerReferences },
      spec: { drivers: entries },
    }
    await client.create(made)
  }
}
