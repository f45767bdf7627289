// Gives Pods the devices that they ask for, such as GPUs: chosen when the Pod is taken, made ready by the plugin that
// serves them, on record before a container starts, and free again when the Pod has ended. No two Pods have the same
// one, whoever dies in between. A plugin that hangs holds up only those who want its devices. Devices that come by
// claims are chosen by the scheduler; they join the others here.
import { status as codes } from '@grpc/grpc-js'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { isClaimedResource } from '../../objects/devices/claims.ts'
import type { Container, Pod, PodStatus, ResourceStatus } from '../../objects/generated/core-v1.ts'
import { failureCode } from '../../platform/failures.ts'
import { devicesFailed, pluginCallFailed } from '../errors.ts'
import { devicesLookMs } from '../limits.ts'
import { allocateSeconds } from '../metrics.ts'
import type { Refusal } from '../view.ts'
import { containersOf, identityOf } from '../view.ts'
import type { ClaimedDevices } from './claimed-devices.ts'
import { devicePartsOf } from './fitting-out.ts'
import type { DeviceParts } from './fitting-out.ts'
import { chooseDevices, reusableDevices, wishesOf } from './plan.ts'
import type { Wish } from './plan.ts'
import type { DevicePlugin } from './plugin.ts'
import { DeviceRecord } from './record.ts'
import type { Holding } from './record.ts'
import { withDeviceStatus } from './status.ts'
import { Stock } from './stock.ts'
import type { DeviceAmounts } from './stock.ts'
import type { Device, DeviceFittings } from './types.ts'

export interface DevicesDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** Whether the API has the Pod, and as one that has not ended. */
  readonly isActive: (podUid: string) => boolean
  /** The Node has more or fewer devices than before. */
  readonly onAmounts: () => void
  /** The status of the Pod would be another now. */
  readonly onStatus: (podUid: string) => void
  readonly claims: ClaimedDevices
}

/** A Pod has its devices, or will never get them here, or not yet. */
export type Giving =
  | { readonly kind: 'given' }
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  | { readonly kind: 'waits'; readonly message: string; readonly waitMs: number }

const given: Giving = { kind: 'given' }

export class Devices {
  readonly #deps: DevicesDeps
  readonly #stock: Stock
  readonly #record: DeviceRecord

  constructor(deps: DevicesDeps, folder: string) {
    this.#deps = deps
    this.#stock = new Stock({
      ...deps,
      onChange: () => {
        deps.onAmounts()
        for (const uid of this.#record.pods()) deps.onStatus(uid)
        this.#saveSoon()
      },
    })
    this.#record = new DeviceRecord(folder, () => this.#stock.registered())
  }

  /** Remembers who has what. */
  async start(): Promise<void> {
    await this.#deps.claims.start()
    try {
      this.#stock.restore(await this.#record.load())
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      this.#deps.logger.warn(
        'the record of who has which devices is damaged: what runs keeps its devices, but others may get them too',
        { error },
      )
    }
  }

  stop(): void {
    this.#stock.stop()
    this.#deps.claims.stop()
  }

  /** Takes a plugin into service. Rejects with pluginCallFailed. */
  connect(resource: string, socket: string): Promise<void> {
    return this.#stock.connect(resource, socket)
  }

  /** The plugin says that it is gone. */
  disconnect(resource: string, socket: string): void {
    const plugin = this.#stock.plugin(resource)
    if (plugin?.socket === socket) plugin.close()
  }

  /** Whether the Pod gets the resource piece by piece, here or by a claim, so that the Node's numbers say nothing. */
  isServed(resource: string, pod: Pod): boolean {
    return this.#stock.isServed(resource) || isClaimedResource(pod, resource)
  }

  amounts(): DeviceAmounts {
    return this.#stock.amounts()
  }

  /** Healthy devices, by resource. */
  healthy(): ReadonlyMap<string, readonly Device[]> {
    return new Map(this.#stock.resources().map((resource) => [resource, this.#stock.healthy(resource)]))
  }

  /** What a Pod has. */
  heldBy(podUid: string): readonly Holding[] {
    return this.#record.of(podUid)
  }

  /** Pods that have something. */
  holders(): readonly string[] {
    return [...this.#record.pods(), ...this.#deps.claims.holders()]
  }

  /**
   * Gives the Pod all devices for all its containers, or none. Safe to repeat: what it has it keeps. The signal ends
   * the wait for a plugin.
   */
  async give(pod: Pod, signal: AbortSignal): Promise<Giving> {
    const { uid } = identityOf(pod)
    const isOfPlugin = (resource: string): boolean =>
      this.#stock.isServed(resource) && !isClaimedResource(pod, resource)
    const missing = wishesOf(pod, isOfPlugin).filter((wish) => this.#heldFor(uid, wish) === undefined)
    if (missing.length === 0) return given
    const before = this.#record.of(uid)
    try {
      for (const wish of missing) await this.#giveOne(pod, wish, signal)
      await this.#record.save()
      return given
    } catch (error) {
      this.#record.free(uid)
      for (const holding of before) this.#record.put(holding)
      this.#saveSoon()
      return failed(error, signal)
    }
  }

  async #giveOne(pod: Pod, wish: Wish, signal: AbortSignal): Promise<void> {
    const { uid } = identityOf(pod)
    const { container, resource, count } = wish
    const plugin = this.#pluginOf(resource)
    const reusable = reusableDevices(pod, wish, this.#record.of(uid)).slice(0, count)
    const free = this.#free(resource)
    const isOpen = reusable.length < count && free.length > count - reusable.length
    const preferred = isOpen ? await this.#preferred(plugin, wish, free, reusable, signal) : []
    // Others may have taken some while the plugin was thinking.
    const ids = chooseDevices(count, reusable, preferred, this.#free(resource))
    if (ids === undefined) throw this.#shortage(resource, count - reusable.length)
    const known = new Map(this.#stock.healthy(resource).map((each) => [each.id, each]))
    const holding: Holding = {
      podUid: uid,
      container,
      resource,
      devices: ids.map((id) => ({ id, nodes: known.get(id)?.nodes ?? [] })),
      fittings: undefined,
    }
    this.#record.put(holding)
    const startMs = this.#deps.clock.bootMs()
    this.#record.put({ ...holding, fittings: await plugin.allocate(ids, signal) })
    this.#deps.metrics
      .histogram(allocateSeconds)
      .observe({ resource_name: resource }, (this.#deps.clock.bootMs() - startMs) / 1000)
  }

  /** What the plugin says of it is only advice. */
  #preferred(
    plugin: DevicePlugin,
    { resource, count }: Wish,
    free: readonly string[],
    reusable: readonly string[],
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    return plugin.preferred(free, reusable, count, signal).catch((error: unknown) => {
      this.#deps.logger.warn('a device plugin does not say which of its devices it prefers', { resource, error })
      return []
    })
  }

  #free(resource: string): readonly string[] {
    const holders = this.#record.holders(resource)
    return this.#stock
      .healthy(resource)
      .map(({ id }) => id)
      .filter((id) => !holders.has(id))
  }

  #shortage(resource: string, wanted: number): Error {
    const available = this.#free(resource).length
    const ending = [...this.#record.holders(resource).values()].filter((uid) => !this.#deps.isActive(uid)).length
    // The scheduler counts on what has ended before it is cleared away here.
    return devicesFailed.make({
      reason: `requested number of devices unavailable for ${resource}. Requested: ${wanted}, Available: ${available}`,
      mayWait: available + ending >= wanted,
    })
  }

  #pluginOf(resource: string): DevicePlugin {
    const plugin = this.#stock.serving(resource)
    if (plugin === undefined) {
      const why = this.#stock.plugin(resource) === undefined ? 'is away' : 'has not said yet which there are'
      throw devicesFailed.make({ reason: `the device plugin of ${resource} ${why}`, mayWait: true })
    }
    return plugin
  }

  #heldFor(podUid: string, { container, resource }: Pick<Wish, 'container' | 'resource'>): DeviceFittings | undefined {
    return this.#record.of(podUid).find((each) => each.container === container && each.resource === resource)?.fittings
  }

  /**
   * Has the Pod's claims prepared, before its sandbox is made; answers why not, which the Pod is told by an event too.
   */
  prepare(pod: Pod, signal: AbortSignal): Promise<string | undefined> {
    return this.#deps.claims.prepare(pod, signal)
  }

  /**
   * What a container that is about to start needs for its devices; undefined if it has none. Rejects with devicesFailed
   * and pluginCallFailed.
   */
  async fit(pod: Pod, container: string, signal: AbortSignal): Promise<DeviceParts | undefined> {
    // All of them are on record, unless a machine that lost power has lost that too.
    const giving = await this.give(pod, signal)
    if (giving.kind !== 'given')
      throw devicesFailed.make({
        reason: giving.kind === 'waits' ? giving.message : giving.refusal.message,
        mayWait: true,
      })
    const held = this.#record.of(identityOf(pod).uid).filter((each) => each.container === container)
    const spec = containersOf(pod).find((each) => each.container.name === container)?.container
    const cdiNames = spec === undefined ? [] : await this.#deps.claims.cdiNames(pod, spec, signal)
    if (held.length === 0 && cdiNames.length === 0) return undefined
    for (const { resource, devices } of held)
      await this.#pluginOf(resource).preStart(
        devices.map(({ id }) => id),
        signal,
      )
    return devicePartsOf(
      held.flatMap(({ fittings }) => (fittings === undefined ? [] : [fittings])),
      cdiNames,
    )
  }

  /** The Pod's status with what its devices add to it. */
  reported(pod: Pod, status: PodStatus): PodStatus {
    const { uid } = identityOf(pod)
    const hasClaims = this.#deps.claims.holders().includes(uid)
    if (!hasClaims && this.#record.of(uid).length === 0) return status
    const healthOf = (container: Container): readonly ResourceStatus[] => [
      ...this.#healthOf(uid, container),
      ...this.#deps.claims.healthOf(pod, container),
    ]
    return withDeviceStatus(pod, status, { healthOf, hasClaims })
  }

  #healthOf(podUid: string, container: Container): readonly ResourceStatus[] {
    return this.#record
      .of(podUid)
      .filter((each) => each.container === container.name)
      .map(({ resource, devices }) => ({
        name: resource,
        resources: devices.map(({ id }) => ({ resourceID: id, health: this.#stock.healthOf(resource, id) })),
      }))
  }

  /**
   * Nothing of the Pod runs any more. Rejects, and tells the Pod why, while a driver has not let go of one of its
   * claims.
   */
  async release(pod: Pod): Promise<void> {
    if (this.#record.free(identityOf(pod).uid)) this.#saveSoon()
    await this.#deps.claims.free(pod)
  }

  /**
   * The same for a Pod that the API has no more. Nobody waits for a driver: while it has not let go, the Pod stays
   * among the holders.
   */
  free(podUid: string): void {
    if (this.#record.free(podUid)) this.#saveSoon()
    void this.#deps.claims.abandon(podUid)
  }

  /** What a container has of its Pod's claims. */
  claimedBy(pod: Pod, container: Container): ReturnType<ClaimedDevices['usesOf']> {
    return this.#deps.claims.usesOf(pod, container)
  }

  /**
   * What is not on disk now comes there with the next change: until then the record says that more is in use than there
   * is.
   */
  #saveSoon(): void {
    this.#record
      .save()
      .catch((error: unknown) =>
        this.#deps.logger.warn('the record of who has which devices could not be written', { error }),
      )
  }
}

/**
 * Whether it helps to try again: a plugin that is replaced, or has crashed, is back in a moment, and so is room on a
 * full disk.
 */
function isPassing(error: unknown): boolean {
  if (devicesFailed.is(error)) return error.details.mayWait
  if (pluginCallFailed.is(error)) return error.details.code === codes.UNAVAILABLE
  if (failureCode(error) === undefined) throw error
  return true
}

function failed(error: unknown, signal: AbortSignal): Giving {
  const message = messageOf(error)
  if (signal.aborted || isPassing(error)) return { kind: 'waits', message, waitMs: devicesLookMs }
  return {
    kind: 'refused',
    refusal: { reason: 'UnexpectedAdmissionError', message: `Allocate failed due to ${message}, which is unexpected` },
  }
}
