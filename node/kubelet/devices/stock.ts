// Which devices this machine has, as their plugins tell it. If a plugin is away its devices still count as the
// machine's for a while, but nobody gets one. Who has which is recorded elsewhere.
import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { devicePluginAwayMs } from '../limits.ts'
import { devicePlugins } from '../metrics.ts'
import { DevicePlugin } from './plugin.ts'
import type { Device } from './types.ts'

export interface StockDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** There are others than before, or other ones are healthy. */
  readonly onChange: () => void
}

/** What there is of one resource. */
interface Supply {
  readonly devices: readonly Device[]
  readonly plugin: DevicePlugin | undefined
  /** Whether it is known how they are: a plugin that has just registered says so a moment later. */
  readonly isTold: boolean
  /** Since when there is no plugin (boot clock). */
  readonly awaySinceMs: number
}

/** How many there are of each resource, as a Node says it. */
export interface DeviceAmounts {
  readonly capacity: { readonly [resource: string]: string }
  readonly allocatable: { readonly [resource: string]: string }
}

const ailing = (devices: readonly Device[]): readonly Device[] => devices.map((each) => ({ ...each, isHealthy: false }))

export class Stock {
  readonly #deps: StockDeps
  readonly #supplies = new Map<string, Supply>()
  /** The newest plugin of each resource that has said it is there, whether or not it answers yet. */
  readonly #newest = new Map<string, DevicePlugin>()
  #stopped = false

  constructor(deps: StockDeps) {
    this.#deps = deps
  }

  /** Devices that the last daemon knew: their plugins are about to register again. */
  restore(registered: { readonly [resource: string]: readonly string[] }): void {
    const awaySinceMs = this.#deps.clock.bootMs()
    for (const [resource, ids] of Object.entries(registered)) {
      this.#supplies.set(resource, {
        devices: ids.map((id) => ({ id, isHealthy: false, nodes: [] })),
        plugin: undefined,
        isTold: false,
        awaySinceMs,
      })
    }
  }

  /**
   * Takes a plugin into service, in place of the one that served the resource before. Rejects with pluginCallFailed.
   */
  async connect(resource: string, socket: string): Promise<void> {
    const plugin = new DevicePlugin(resource, socket)
    this.#newest.set(resource, plugin)
    try {
      await plugin.connect()
    } catch (error) {
      plugin.close()
      throw error
    }
    // A later one may have been quicker.
    if (this.#stopped || this.#newest.get(resource) !== plugin) return plugin.close()
    const before = this.#supplies.get(resource)
    this.#supplies.set(resource, {
      devices: before?.devices ?? [],
      plugin,
      isTold: before?.isTold === true,
      awaySinceMs: 0,
    })
    before?.plugin?.close()
    this.#deps.metrics.counter(devicePlugins).add({ resource_name: resource })
    this.#deps.logger.info('a device plugin is registered', { resource, socket })
    void plugin
      .follow((devices) => this.#told(resource, plugin, devices))
      .then((reason) => this.#left(resource, plugin, reason))
  }

  stop(): void {
    this.#stopped = true
    for (const { plugin } of this.#supplies.values()) plugin?.close()
    for (const plugin of this.#newest.values()) plugin.close()
  }

  /** Whether a plugin serves the resource, or did until a short while ago. */
  isServed(resource: string): boolean {
    const supply = this.#supplies.get(resource)
    return supply !== undefined && !this.#isOver(supply)
  }

  /** Undefined while it is away. */
  plugin(resource: string): DevicePlugin | undefined {
    return this.#supplies.get(resource)?.plugin
  }

  /** The plugin, once it has said which devices it has. */
  serving(resource: string): DevicePlugin | undefined {
    const supply = this.#supplies.get(resource)
    return supply?.isTold === true ? supply.plugin : undefined
  }

  /** Healthy devices, in the order in which the plugin tells them. */
  healthy(resource: string): readonly Device[] {
    return this.#supplies.get(resource)?.devices.filter(({ isHealthy }) => isHealthy) ?? []
  }

  /** How a device is, as a Pod's status says it. */
  healthOf(resource: string, id: string): 'Healthy' | 'Unhealthy' | 'Unknown' {
    const supply = this.#supplies.get(resource)
    const device = supply?.isTold === true ? supply.devices.find((each) => each.id === id) : undefined
    if (device === undefined) return 'Unknown'
    return device.isHealthy ? 'Healthy' : 'Unhealthy'
  }

  resources(): readonly string[] {
    return [...this.#supplies.keys()]
  }

  /** Resources whose plugin is gone for good stay with none: the Node would keep the old number otherwise. */
  amounts(): DeviceAmounts {
    const supplies = [...this.#supplies]
    return {
      capacity: Object.fromEntries(
        supplies.map(([resource, supply]) => [resource, String(this.#isOver(supply) ? 0 : supply.devices.length)]),
      ),
      allocatable: Object.fromEntries(supplies.map(([resource]) => [resource, String(this.healthy(resource).length)])),
    }
  }

  /** What the next daemon should begin with. */
  registered(): { readonly [resource: string]: readonly string[] } {
    return Object.fromEntries(
      [...this.#supplies].flatMap(([resource, supply]) =>
        this.#isOver(supply) ? [] : [[resource, supply.devices.map(({ id }) => id)]],
      ),
    )
  }

  #isOver({ plugin, awaySinceMs }: Supply): boolean {
    return plugin === undefined && this.#deps.clock.bootMs() - awaySinceMs >= devicePluginAwayMs
  }

  #told(resource: string, plugin: DevicePlugin, devices: readonly Device[]): void {
    const supply = this.#supplies.get(resource)
    if (supply?.plugin !== plugin || this.#stopped) return
    // Each id counts once, as in Kubernetes, and what was said last of it.
    const told = [...new Map(devices.map((each) => [each.id, each])).values()]
    // Some plugins say the same every few seconds.
    if (supply.isTold && isDeepStrictEqual(told, supply.devices)) return
    this.#supplies.set(resource, { ...supply, devices: told, isTold: true })
    this.#deps.onChange()
  }

  #left(resource: string, plugin: DevicePlugin, reason: string): void {
    plugin.close()
    const supply = this.#supplies.get(resource)
    if (supply?.plugin !== plugin || this.#stopped) return
    this.#deps.logger.warn('a device plugin is gone: nobody gets its devices until it registers again', {
      resource,
      reason,
    })
    this.#supplies.set(resource, {
      devices: ailing(supply.devices),
      plugin: undefined,
      isTold: false,
      awaySinceMs: this.#deps.clock.bootMs(),
    })
    this.#deps.onChange()
  }
}
