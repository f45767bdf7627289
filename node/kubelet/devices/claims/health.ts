// The health of the devices of one driver, as it was told last. What is not repeated in time is unknown again. Pure:
// times are arguments.
// Source: Kubernetes documentation, "Dynamic Resource Allocation", device health monitoring.
import type { ResourceHealth } from '../../../objects/generated/core-v1.ts'
import type { HealthMessage } from './driver.ts'
import { healthMessageMostBytes, healthValidMs } from './limits.ts'

/** As a Pod's status has it. */
export type DeviceHealth = Omit<ResourceHealth, 'resourceID'>

/** Of a device of which nothing is said. */
export const unknownHealth: DeviceHealth = { health: 'Unknown' }

const words: ReadonlyMap<string, string> = new Map([
  ['HEALTHY', 'Healthy'],
  ['UNHEALTHY', 'Unhealthy'],
])

/** The API counts bytes, and would refuse the whole status for a longer message. */
function shortened(message: string): string {
  if (Buffer.byteLength(message) <= healthMessageMostBytes) return message
  const ellipsis = '...'
  const { read } = new TextEncoder().encodeInto(message, new Uint8Array(healthMessageMostBytes - ellipsis.length))
  return message.slice(0, read) + ellipsis
}

/** See the head of this file. The methods that change it answer whether a Pod could see a difference. */
export class HealthTable {
  /** By `pool/device`. */
  readonly #devices = new Map<string, { readonly said: DeviceHealth; readonly untilMs: number }>()

  of(pool: string, device: string): DeviceHealth {
    return this.#devices.get(`${pool}/${device}`)?.said ?? unknownHealth
  }

  /** Takes a report. Devices that it leaves out stay as they are until their time is over. */
  take(report: readonly HealthMessage[], nowMs: number): boolean {
    let isChanged = false
    for (const { device, health, message, healthCheckTimeoutSeconds: seconds } of report) {
      if (device === null) continue
      const before = this.of(device.poolName, device.deviceName)
      const said = {
        health: words.get(health) ?? 'Unknown',
        ...(message === '' ? {} : { message: shortened(message) }),
      }
      isChanged ||= said.health !== before.health || said.message !== before.message
      this.#devices.set(`${device.poolName}/${device.deviceName}`, {
        said,
        untilMs: nowMs + (seconds > 0 ? seconds * 1000 : healthValidMs),
      })
    }
    return isChanged
  }

  /** Forgets what is too old at this time. */
  expire(nowMs: number): boolean {
    const size = this.#devices.size
    for (const [key, { untilMs }] of this.#devices) if (untilMs <= nowMs) this.#devices.delete(key)
    return this.#devices.size < size
  }
}
