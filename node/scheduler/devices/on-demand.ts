// Stands in for the scheduler's part for devices until a Pod needs it. A cluster without claims loads none of it and
// follows none of its kinds; one with device plugins only follows the classes, which may stand for the same resources.
import type { Informer } from '../../client/informer.ts'
import { deviceClasses } from '../../client/resource-types.ts'
import { hasClaims, referenceOf } from '../../objects/devices/claims.ts'
import { classOfResource } from '../../objects/devices/extended-resources.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { DeviceClass } from '../../objects/generated/resource-v1.ts'
import type { DeviceBinder } from './binder.ts'
import { claimsAwaitedMs } from './limits.ts'
import type { DeviceAttempt, DeviceSchedulingDeps } from './types.ts'

function extendedResourcesOf({ spec }: Pod): readonly string[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  return containers
    .flatMap(({ resources }) => Object.keys(resources?.requests ?? {}))
    .filter((name) => name.includes('/'))
}

const mayNeedDevices = (pod: Pod): boolean => hasClaims(pod) || extendedResourcesOf(pod).length > 0

/** See the head of this file. It ends with the scheduler's informers. */
export class DevicesOnDemand {
  readonly #deps: DeviceSchedulingDeps
  #classes: Informer<DeviceClass> | undefined
  #binder: DeviceBinder | undefined
  #isLoading = false

  constructor(deps: DeviceSchedulingDeps) {
    this.#deps = deps
  }

  /**
   * Undefined if the Pod needs no claim. `later` while that is not known, or the devices are not: `changed` is called
   * when they are.
   */
  attempt(pod: Pod): DeviceAttempt | 'later' | undefined {
    if (!mayNeedDevices(pod)) return undefined
    const classes = this.#followClasses()
    if (!classes.hasSynced()) return 'later'
    const isNeeded =
      hasClaims(pod) ||
      extendedResourcesOf(pod).some((resource) => classOfResource(resource, classes.cache.list()) !== undefined)
    if (!isNeeded) return undefined
    if (this.#binder === undefined && !this.#isLoading) void this.#load()
    return this.#binder === undefined || this.#awaitsClaims(pod) ? 'later' : this.#binder.attempt(pod)
  }

  /** Every Pod with a template lacks its claim for a moment, which is worth no warning. */
  #awaitsClaims(pod: Pod): boolean {
    const { uid = '', creationTimestamp = '' } = pod.metadata
    const isLacking = (pod.spec?.resourceClaims ?? []).some((entry) => referenceOf(pod, entry).kind === 'notMade')
    const leftMs = Date.parse(creationTimestamp) + claimsAwaitedMs - this.#deps.clock.wallMs()
    // A creation in the future is that of another clock.
    if (!isLacking || !(leftMs > 0 && leftMs <= claimsAwaitedMs)) return false
    this.#deps.clock.after(leftMs, () => this.#changed((one) => one.metadata.uid === uid))
    return true
  }

  /** Pods that have nothing to do but wait for a driver. */
  get waitingPods(): number {
    return this.#binder?.waitingPods ?? 0
  }

  #changed(concerns = mayNeedDevices): void {
    if (!this.#deps.signal.aborted) this.#deps.changed(concerns)
  }

  #followClasses(): Informer<DeviceClass> {
    if (this.#classes !== undefined) return this.#classes
    this.#classes = this.#deps.informers.of(deviceClasses)
    this.#classes.onChange(() => this.#changed())
    void this.#classes.whenSynced(this.#deps.signal).then(() => this.#changed())
    return this.#classes
  }

  async #load(): Promise<void> {
    this.#isLoading = true
    try {
      const { DeviceBinder } = await import('./binder.ts')
      if (this.#deps.signal.aborted) return
      const binder = new DeviceBinder(this.#deps, () => this.#changed())
      await this.#deps.informers.whenSynced(this.#deps.signal)
      this.#binder = binder
      this.#changed()
    } catch (error) {
      this.#deps.logger.warn(
        'the scheduler could not load its part for devices, and tries again with the next Pod that needs it',
        { error },
      )
    } finally {
      this.#isLoading = false
    }
  }
}
