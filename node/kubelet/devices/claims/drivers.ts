// The drivers for dynamic resource allocation on this machine. During an upgrade two of one name may run; the newer is
// asked. The slices of a driver that stays away are removed, since it cannot do that itself, and Pods would be sent
// here to wait for it. It makes them anew when it is back. Source: Kubernetes documentation, "Dynamic Resource
// Allocation", and its good practices for drivers.
import { every, type Timer } from '../../../base/clock.ts'
import { ifNotFound } from '../../../client/errors.ts'
import { resourceSlices } from '../../../client/resource-types.ts'
import { devicesFailed } from '../../errors.ts'
import type { Plugin } from '../../plugins/types.ts'
import { ClaimDriver } from './driver.ts'
import { type DeviceHealth, HealthTable, unknownHealth } from './health.ts'
import { driverAwayMs, driverLookMs } from './limits.ts'
import type { ClaimsDeps } from './types.ts'

export interface DriversDeps extends Pick<ClaimsDeps, 'clock' | 'logger' | 'client' | 'nodeName'> {
  /** A driver can be asked that could not be before. */
  readonly onArrival: () => void
  readonly onHealth: (driver: string) => void
  /** `names` answers something else than before. */
  readonly onNames: () => Promise<void>
}

/** One registration. */
interface Instance {
  readonly driver: ClaimDriver
  readonly health: HealthTable
  isListening: boolean
  /** Whether its health is to be asked for with the next look. */
  isHealthDue: boolean
}

/** See the head of this file. */
export class Drivers {
  readonly #deps: DriversDeps
  /** By the socket at which each has registered, the newest last. */
  readonly #instances = new Map<string, Instance>()
  /** When each driver that may have slices was last seen (boot clock), by name. */
  readonly #seenMs = new Map<string, number>()
  #timer: Timer | undefined
  #isLooking = false

  constructor(deps: DriversDeps) {
    this.#deps = deps
  }

  /** Begins with the drivers that the last daemon knew; they are about to register again. */
  start(known: readonly string[]): void {
    for (const name of known) this.#seenMs.set(name, this.#deps.clock.bootMs())
    this.#timer = every(this.#deps.clock, driverLookMs, () => void this.#look())
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const { driver } of this.#instances.values()) driver.close()
    this.#instances.clear()
  }

  /** Of those that may have slices. */
  names(): readonly string[] {
    return [...this.#seenMs.keys()]
  }

  /** Takes a driver into service. Rejects with pluginRefused. */
  async register(plugin: Plugin): Promise<void> {
    const instance = {
      driver: new ClaimDriver(plugin),
      health: new HealthTable(),
      isListening: true,
      isHealthDue: true,
    }
    this.deregister(plugin)
    this.#instances.set(plugin.socket, instance)
    this.#seenMs.set(plugin.name, this.#deps.clock.bootMs())
    this.#followHealth(instance)
    this.#deps.onArrival()
    await this.#deps.onNames()
  }

  deregister({ socket, name }: Plugin): void {
    const instance = this.#instances.get(socket)
    if (instance === undefined) return
    instance.driver.close()
    this.#instances.delete(socket)
    this.#deps.onHealth(name)
  }

  /** Throws devicesFailed if there is none of that name. */
  named(name: string): ClaimDriver {
    const driver = this.#serving(name)?.driver
    if (driver === undefined)
      throw devicesFailed.make({ reason: `DRA driver ${name} is not registered`, mayWait: true })
    return driver
  }

  healthOf(driver: string, pool: string, device: string): DeviceHealth {
    return this.#serving(driver)?.health.of(pool, device) ?? unknownHealth
  }

  /** One that did not listen at the last look may do so by now. */
  #serving(name: string): Instance | undefined {
    const instances = [...this.#instances.values()].filter(({ driver }) => driver.name === name)
    return instances.findLast(({ isListening }) => isListening) ?? instances.at(-1)
  }

  #followHealth(instance: Instance): void {
    const { driver, health } = instance
    let hasReported = false
    instance.isHealthDue = false
    void driver
      .followHealth((report) => {
        hasReported = true
        if (health.take(report, this.#deps.clock.bootMs())) this.#deps.onHealth(driver.name)
      })
      .then(() => {
        instance.isHealthDue = driver.tellsHealth || hasReported
        if (health.expire(Infinity)) this.#deps.onHealth(driver.name)
      })
  }

  async #look(): Promise<void> {
    if (this.#isLooking) return
    this.#isLooking = true
    try {
      await Promise.all([...this.#instances].map(([socket, instance]) => this.#lookAt(socket, instance)))
      for (const [name, seenMs] of this.#seenMs)
        if (this.#deps.clock.bootMs() - seenMs >= driverAwayMs) await this.#removeSlices(name, seenMs)
    } catch (error) {
      this.#deps.logger.debug('the slices of a driver that is gone could not be removed yet', { error })
    } finally {
      this.#isLooking = false
    }
  }

  async #lookAt(socket: string, instance: Instance): Promise<void> {
    const { driver, health } = instance
    const wasListening = instance.isListening
    instance.isListening = await driver.isListening()
    if (this.#instances.get(socket) !== instance) return
    if (health.expire(this.#deps.clock.bootMs())) this.#deps.onHealth(driver.name)
    if (!instance.isListening) return
    const isKnown = this.#seenMs.has(driver.name)
    this.#seenMs.set(driver.name, this.#deps.clock.bootMs())
    if (instance.isHealthDue) this.#followHealth(instance)
    if (!wasListening) this.#deps.onArrival()
    if (!isKnown) await this.#deps.onNames()
  }

  async #removeSlices(name: string, seenMs: number): Promise<void> {
    if (this.#timer === undefined) return
    const fieldSelector = `spec.nodeName=${this.#deps.nodeName},spec.driver=${name}`
    await this.#deps.client.resource(resourceSlices).deleteCollection({ fieldSelector }).catch(ifNotFound(undefined))
    this.#deps.logger.info('a driver of devices is gone, and its slices are removed', { driver: name })
    if (this.#seenMs.get(name) !== seenMs) return
    this.#seenMs.delete(name)
    await this.#deps.onNames()
  }
}
