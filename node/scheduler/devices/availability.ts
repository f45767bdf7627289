// What is left of the devices that one Node reaches, while a search takes some and gives them back: whole devices,
// capacities of shared ones, and the counters that the partitions of one piece of hardware have in common. It knows
// nothing of requests.
import type { DeviceRequestAllocationResult } from '../../objects/generated/resource-v1.ts'
import { type Quantity, quantity } from '../../objects/quantity.ts'
import type { Nanos, Pool, PoolDevice } from './pools.ts'

/** What claims have of a device, by its id. */
export type Holdings = (deviceId: string) => readonly DeviceRequestAllocationResult[]

/** What is taken of a device. */
export interface Share {
  readonly device: PoolDevice
  /** Of each capacity; counts only where the device is shared. */
  readonly consumed: ReadonlyMap<string, Quantity>
}

interface Use {
  /** Claims that have it, or a share of it. */
  holders: number
  /** Nobody else may have it. */
  isExclusive: boolean
  /** What is left of each capacity. */
  readonly left: Map<string, bigint>
}

/** Whether several requests may have the device at once. */
export const isShareable = ({ spec }: PoolDevice): boolean => spec.allowMultipleAllocations === true

function add(amounts: Map<string, bigint>, name: string, nanos: bigint): void {
  amounts.set(name, (amounts.get(name) ?? 0n) + nanos)
}

/** See the head of this file. */
export class Availability {
  readonly #holdings: Holdings
  readonly #uses = new Map<PoolDevice, Use>()
  readonly #counters = new Map<string, bigint>()

  constructor(pools: readonly Pool[], holdings: Holdings) {
    this.#holdings = holdings
    for (const { counters, devices } of pools) {
      if (counters.size === 0) continue
      for (const [name, nanos] of counters) this.#counters.set(name, nanos)
      // Also those that only other Nodes reach.
      for (const device of devices) if (this.#useOf(device).holders > 0) this.#count(device.consumes, -1n)
    }
  }

  /** Whether the share can be had besides all that is taken. */
  allows({ device, consumed }: Share): boolean {
    const { holders, isExclusive, left } = this.#useOf(device)
    if (isExclusive) return false
    if (isShareable(device) && consumed.entries().some(([name, { nanos }]) => nanos > (left.get(name) ?? 0n)))
      return false
    // A shared device consumes its counters once.
    return holders > 0 || device.consumes.entries().every(([name, nanos]) => nanos <= (this.#counters.get(name) ?? 0n))
  }

  /** Takes a share that is allowed. */
  take({ device, consumed }: Share): void {
    const use = this.#useOf(device)
    if (use.holders++ === 0) this.#count(device.consumes, -1n)
    use.isExclusive = !isShareable(device)
    for (const [name, { nanos }] of consumed) add(use.left, name, -nanos)
  }

  /** Gives back a share that was taken here. */
  giveBack({ device, consumed }: Share): void {
    const use = this.#useOf(device)
    if (--use.holders === 0) this.#count(device.consumes, 1n)
    use.isExclusive = false
    for (const [name, { nanos }] of consumed) add(use.left, name, nanos)
  }

  #count(amounts: Nanos, sign: bigint): void {
    for (const [name, nanos] of amounts) add(this.#counters, name, sign * nanos)
  }

  #useOf(device: PoolDevice): Use {
    const known = this.#uses.get(device)
    if (known !== undefined) return known
    // Administrators only look: they take nothing from anybody.
    const held = this.#holdings(device.id).filter(({ adminAccess }) => adminAccess !== true)
    const left = new Map(
      Object.entries(device.spec.capacity ?? {}).map(([name, { value }]) => [name, quantity(value).nanos]),
    )
    for (const { consumedCapacity = {} } of held) {
      for (const [name, text] of Object.entries(consumedCapacity)) add(left, name, -quantity(text).nanos)
    }
    // A driver may have changed its mind about sharing since.
    const isExclusive = held.some(({ shareID }) => shareID === undefined || !isShareable(device))
    const use = { holders: held.length, isExclusive, left }
    this.#uses.set(device, use)
    return use
  }
}
