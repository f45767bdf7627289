// The devices of the cluster as the allocator wants them: read from the slices of each pool's newest generation, and
// found by Node. A pool whose slices are not all there, or contradict each other, gives no device. Pure. Source:
// Kubernetes API reference, ResourceSlice v1.
import { deviceId } from '../../objects/devices/claims.ts'
import { currentSlices, poolIdOf } from '../../objects/devices/slices.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { Device, ResourceSlice, ResourceSliceSpec } from '../../objects/generated/resource-v1.ts'
import { meetsNodeSelector } from '../../objects/pods/node-match.ts'
import { quantity } from '../../objects/quantity.ts'

/** Amounts in billionths, by name. */
export type Nanos = ReadonlyMap<string, bigint>

/** Which Nodes reach a device. */
export type Place = Pick<ResourceSliceSpec, 'nodeName' | 'nodeSelector' | 'allNodes'>

/** A device of a pool. */
export interface PoolDevice {
  readonly id: string
  readonly driver: string
  readonly pool: string
  readonly spec: Device
  readonly place: Place
  /** What it takes of its pool's counters while it is allocated, by the names of `Pool.counters`. */
  readonly consumes: Nanos
}

export interface Pool {
  /** `driver/pool`. */
  readonly id: string
  readonly devices: readonly PoolDevice[]
  /** By `driver/pool/set/counter`. */
  readonly counters: Nanos
  /** Why it gives no device, as the end of a sentence about the pool. */
  readonly problem: string | undefined
}

/** Whether the Node reaches what is in that place. */
export function reaches({ nodeName, nodeSelector, allNodes }: Place, node: Node): boolean {
  if (nodeName !== undefined) return nodeName === node.metadata.name
  return allNodes === true || (nodeSelector !== undefined && meetsNodeSelector(nodeSelector, node))
}

const inOrder = (one = '', other = ''): number => (one < other ? -1 : Number(one > other))

type Counters = { readonly [name: string]: { readonly value: string } }

const countersOf = (poolId: string, set: string, counters: Counters): (readonly [string, bigint])[] =>
  Object.entries(counters).map(([name, { value }]) => [`${poolId}/${set}/${name}`, quantity(value).nanos])

function devicesOf(slice: ResourceSlice): readonly PoolDevice[] {
  const {
    driver,
    pool: { name: pool },
    devices = [],
    perDeviceNodeSelection,
  } = slice.spec
  return devices.map((spec) => ({
    id: deviceId({ driver, pool, device: spec.name }),
    driver,
    pool,
    spec,
    place: perDeviceNodeSelection === true ? spec : slice.spec,
    consumes: new Map(
      (spec.consumesCounters ?? []).flatMap(({ counterSet, counters }) =>
        countersOf(poolIdOf(slice), counterSet, counters),
      ),
    ),
  }))
}

function firstRepeated(names: readonly string[]): string | undefined {
  const seen = new Set<string>()
  return names.find((name) => seen.size === seen.add(name).size)
}

/** How the slices of one generation contradict each other. */
function contradiction(
  devices: readonly PoolDevice[],
  setNames: readonly string[],
  counters: Nanos,
): string | undefined {
  const device = firstRepeated(devices.map(({ spec }) => spec.name))
  if (device !== undefined) return `it has the device ${device} twice`
  const set = firstRepeated(setNames)
  if (set !== undefined) return `it has the counter set ${set} twice`
  const greedy = devices.find(({ consumes }) => consumes.keys().some((counter) => !counters.has(counter)))
  return greedy === undefined ? undefined : `its device ${greedy.spec.name} consumes a counter that it does not have`
}

function poolOf(id: string, all: readonly ResourceSlice[]): Pool {
  const slices = currentSlices(all).toSorted((one, other) => inOrder(one.metadata.name, other.metadata.name))
  const devices = slices.flatMap(devicesOf)
  const sets = slices.flatMap(({ spec }) => spec.sharedCounters ?? [])
  const counters = new Map(sets.flatMap((set) => countersOf(id, set.name, set.counters)))
  if (slices.length !== slices[0]?.spec.pool.resourceSliceCount)
    return { id, devices, counters, problem: 'is currently being updated' }
  const why = contradiction(
    devices,
    sets.map(({ name }) => name),
    counters,
  )
  return { id, devices, counters, problem: why === undefined ? undefined : `is currently invalid: ${why}` }
}

/** Pools with devices that a Pod must wait for come last. */
function byPreference(one: Pool, other: Pool): number {
  const waits = ({ devices }: Pool): number => Number(devices.some(({ spec }) => spec.bindingConditions !== undefined))
  return waits(one) - waits(other) || inOrder(one.id, other.id)
}

/** All pools of a cluster. */
export class Pools {
  readonly #byNode = new Map<string, Pool[]>()
  /** Those with devices that Nodes reach by their labels, or all. */
  readonly #shared: Pool[] = []

  constructor(slices: readonly ResourceSlice[]) {
    for (const [id, own] of Map.groupBy(slices, poolIdOf)) this.#add(poolOf(id, own))
  }

  #add(pool: Pool): void {
    const names = new Set(pool.devices.map(({ place }) => place.nodeName))
    if (names.has(undefined)) {
      this.#shared.push(pool)
      return
    }
    for (const name of names) this.#byNode.set(name ?? '', [...(this.#byNode.get(name ?? '') ?? []), pool])
  }

  /** The pools of which the Node reaches a device, in the order in which their devices are tried. */
  on(node: Node): readonly Pool[] {
    const shared = this.#shared.filter(({ devices }) => devices.some(({ place }) => reaches(place, node)))
    return [...(this.#byNode.get(node.metadata.name ?? '') ?? []), ...shared].sort(byPreference)
  }
}
