// Which devices claims get on a Node, and what they are told where they get none.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { deviceId } from '../../../../node/objects/devices/claims.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import type {
  AllocationResult,
  Device,
  DeviceClass,
  ResourceClaim,
  ResourceSlice,
} from '../../../../node/objects/generated/resource-v1.ts'
import { allocate, allocationOf } from '../../../../node/scheduler/devices/allocator.ts'
import { Effort } from '../../../../node/scheduler/devices/effort.ts'
import { Pools } from '../../../../node/scheduler/devices/pools.ts'
import { SelectorCache } from '../../../../node/scheduler/devices/selector-cache.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import {
  gpuClass,
  gpuDriver,
  gpus,
  makeDeviceClaim,
  makeSlice,
  request,
  selecting,
  wanted,
} from '../../../support/devices/device-fixtures.ts'

const node: Node = { metadata: { name: 'a', labels: { rack: '1' } } }
const none = 'cannot allocate all claims'
const bus = `${gpuDriver}/bus`

/** A Node's devices, and what has been allocated of them. */
class Machine {
  readonly allocations: AllocationResult[] = []
  readonly #pools: Pools
  readonly #class: DeviceClass
  #uids = 0

  constructor(slices: readonly ResourceSlice[], deviceClass = gpuClass()) {
    this.#pools = new Pools(slices)
    this.#class = deviceClass
  }

  /** Allocates the claims of one Pod; answers `request:device` for each device, or the reason. */
  take(...claims: readonly ResourceClaim[]): string {
    const held = this.allocations.flatMap(({ devices }) => devices?.results ?? [])
    const inventory = {
      pools: this.#pools,
      selectors: new SelectorCache(),
      deviceClass: () => this.#class,
      holdings: (id: string) => held.filter((one) => deviceId(one) === id),
    }
    const outcome = allocate(claims, node, inventory, new Effort())
    if ('reason' in outcome) return outcome.reason
    const made = claims.map((claim, at) =>
      allocationOf(claim, outcome.choices[at] ?? [], 'a', inventory, () => `share-${this.#uids++}`),
    )
    this.allocations.push(...made)
    return made
      .flatMap(({ devices }) => devices?.results ?? [])
      .map((one) => `${one.request}:${one.device}`)
      .join(' ')
  }
}

const machineOf = (devices: readonly Device[]): Machine => new Machine([makeSlice('a', devices)])
const claim = (...requests: Parameters<typeof makeDeviceClaim>[1] & {}): ResourceClaim => makeDeviceClaim('c', requests)
const onBus = (...buses: readonly number[]): readonly Device[] =>
  gpus(buses.length, (at) => ({ attributes: { bus: { int: buses[at] } } }))

describe('scheduler / devices / allocator', () => {
  it('gives each device once, and only those that the Node reaches', () => {
    const machine = new Machine([makeSlice('a', gpus(3)), makeSlice('b', gpus(5))])
    equal(machine.take(claim(request('x', { count: 2 }))), 'x:gpu-0 x:gpu-1')
    equal(machine.take(claim(request('x')), claim(request('y'))), none)
    equal(machine.take(claim(request('x'))), 'x:gpu-2')
  })

  it('selects by attributes, versions and capacities', () => {
    const machine = machineOf(
      gpus(3, (at) => ({
        attributes: { firmware: { version: `1.${at * 5}.0` }, 'other.example.com/fast': { bool: at > 0 } },
        capacity: { memory: { value: `${8 * (at + 1)}Gi` } },
      })),
    )
    const own = `device.attributes["${gpuDriver}"]`
    equal(
      machine.take(claim(request('x', { selectors: selecting(`${own}.firmware.isGreaterThan(semver("1.9.0"))`) }))),
      'x:gpu-2',
    )
    equal(
      machine.take(
        claim(
          request('x', {
            selectors: selecting(`device.capacity["${gpuDriver}"].memory.compareTo(quantity("10Gi")) > 0`),
          }),
        ),
      ),
      'x:gpu-1',
    )
    equal(
      machine.take(claim(request('x', { selectors: selecting('device.attributes["other.example.com"].fast') }))),
      none,
    )
    equal(
      machine.take(
        claim(request('x', { selectors: selecting('cel.bind(a, device.attributes["unknown"], !has(a.b))') })),
      ),
      'x:gpu-0',
    )
  })

  it('names a selector that fails, and does not fall back on what it would have hidden', () => {
    const failing = wanted({ selectors: selecting(`device.attributes["${gpuDriver}"].modell == "a"`) })
    const alternatives = [
      { name: 'best', ...failing },
      { name: 'any', ...wanted() },
    ]
    equal(
      machineOf(gpus(2)).take(claim({ name: 'x', firstAvailable: alternatives })),
      'claim default/c: selector #0: CEL runtime error: no such key: modell',
    )
  })

  it('takes back a choice that leaves a later request without a device', () => {
    const picky = request('y', { selectors: selecting(`device.attributes["${gpuDriver}"].bus == 0`) })
    equal(machineOf(onBus(0, 1)).take(claim(request('x')), claim(picky)), 'x:gpu-1 y:gpu-0')
  })

  it('keeps constraints, for the requests that they name', () => {
    const two = [request('x', { count: 2 }), request('y')]
    equal(
      machineOf(onBus(0, 1, 1)).take(
        makeDeviceClaim('c', two, { constraints: [{ requests: ['x'], matchAttribute: bus }] }),
      ),
      'x:gpu-1 x:gpu-2 y:gpu-0',
    )
    equal(machineOf(onBus(0, 1, 1)).take(makeDeviceClaim('c', two, { constraints: [{ matchAttribute: bus }] })), none)
    equal(
      machineOf(onBus(0, 0, 1, 1, 2)).take(makeDeviceClaim('c', two, { constraints: [{ distinctAttribute: bus }] })),
      'x:gpu-0 x:gpu-2 y:gpu-4',
    )
    equal(machineOf(gpus(3)).take(makeDeviceClaim('c', two, { constraints: [{ matchAttribute: bus }] })), none)
  })

  it('tries alternatives in their order, and hands the driver the configurations of the chosen one', () => {
    const opaque = (parameters: string) => ({ driver: gpuDriver, parameters: { of: parameters } })
    const machine = new Machine([makeSlice('a', gpus(3))], gpuClass({ config: [{ opaque: opaque('class') }] }))
    const either = makeDeviceClaim(
      'c',
      [
        {
          name: 'x',
          firstAvailable: [
            { name: 'two', ...wanted({ count: 2 }) },
            { name: 'one', ...wanted() },
          ],
        },
      ],
      {
        config: [
          { requests: ['x/two'], opaque: opaque('two') },
          { requests: ['x'], opaque: opaque('both') },
        ],
      },
    )
    deepEqual(
      [machine.take(either), machine.take(either), machine.take(either)],
      ['x/two:gpu-0 x/two:gpu-1', 'x/one:gpu-2', none],
    )
    deepEqual(machine.allocations[1]?.devices?.config, [
      { source: 'FromClass', requests: ['x/one'], opaque: opaque('class') },
      { source: 'FromClaim', requests: ['x'], opaque: opaque('both') },
    ])
  })

  it('gives all devices or none, and an administrator also those that are taken', () => {
    const machine = machineOf(gpus(2))
    const all = { allocationMode: 'All' }
    equal(machine.take(claim(request('x', { ...all, adminAccess: true }))), 'x:gpu-0 x:gpu-1')
    equal(machine.take(claim(request('x'))), 'x:gpu-0')
    equal(machine.take(claim(request('x', all))), none)
    equal(machine.take(claim(request('x', { ...all, adminAccess: true }))), 'x:gpu-0 x:gpu-1')
    equal(machineOf([]).take(claim(request('x', all))), none)
    equal(machineOf(gpus(33)).take(claim(request('x', all))), none)
    match(
      machineOf(gpus(40)).take(claim(request('x', { count: 33 }))),
      /number of requested devices 33 exceeds the claim limit of 32/,
    )
  })

  it('keeps requests off devices whose taints they do not tolerate', () => {
    const machine = machineOf(
      gpus(3, (at) => ({ taints: [{ key: 'hot', effect: ['NoSchedule', 'NoExecute', 'None'][at] ?? '' }] })),
    )
    deepEqual([machine.take(claim(request('x'))), machine.take(claim(request('x')))], ['x:gpu-2', none])
    equal(
      machine.take(claim(request('x', { tolerations: [{ key: 'hot', operator: 'Exists', effect: 'NoExecute' }] }))),
      'x:gpu-1',
    )
  })

  it('counts what partitions take of the same hardware, also those of other Nodes', () => {
    const pool = { name: 'card', generation: 1, resourceSliceCount: 2 }
    const part = (name: string, memory: string, nodeName = 'a'): Device => ({
      name,
      nodeName,
      consumesCounters: [{ counterSet: 'card', counters: { memory: { value: memory } } }],
    })
    const machine = new Machine([
      makeSlice(
        'a',
        undefined,
        { pool, sharedCounters: [{ name: 'card', counters: { memory: { value: '8Gi' } } }] },
        'counters',
      ),
      makeSlice('a', [part('whole', '8Gi'), part('half-0', '4Gi'), part('half-1', '4Gi'), part('far', '4Gi', 'b')], {
        pool,
        nodeName: undefined,
        perDeviceNodeSelection: true,
      }),
    ])
    machine.allocations.push({
      devices: { results: [{ request: 'x', driver: gpuDriver, pool: 'card', device: 'far' }] },
    })
    deepEqual([machine.take(claim(request('x'))), machine.take(claim(request('x')))], ['x:half-0', none])
  })

  it('shares a device by its capacity, rounded up as its policy says', () => {
    const policy = { default: '2G', validRange: { min: '1G', max: '6G', step: '1G' } }
    const machine = machineOf([
      { name: 'nic', allowMultipleAllocations: true, capacity: { bandwidth: { value: '10G', requestPolicy: policy } } },
    ])
    const take = (bandwidth: string): string =>
      machine.take(claim(request('x', { capacity: { requests: { bandwidth } } })))
    deepEqual(
      [take('7G'), take('4500M'), machine.take(claim(request('x'))), take('4G'), take('3G'), take('1')],
      [none, 'x:nic', 'x:nic', none, 'x:nic', none],
    )
    deepEqual(
      machine.allocations.map(({ devices }) => [
        devices?.results?.[0]?.shareID,
        devices?.results?.[0]?.consumedCapacity,
      ]),
      [
        ['share-0', { bandwidth: '5G' }],
        ['share-1', { bandwidth: '2G' }],
        ['share-2', { bandwidth: '3G' }],
      ],
    )
  })

  it('takes an amount as the least size of a device that is not shared, and no amount below zero', () => {
    const sized = gpus(2, (at) => ({ capacity: { memory: { value: `${8 * (at + 1)}Gi` } } }))
    const asking = (memory: string): ResourceClaim => claim(request('x', { capacity: { requests: { memory } } }))
    deepEqual(
      [
        machineOf(sized).take(asking('10Gi')),
        machineOf(sized).take(asking('-1')),
        machineOf(gpus(1)).take(asking('1')),
      ],
      ['x:gpu-1', none, none],
    )
  })

  it('uses only the newest generation of a pool, once that is whole, and says so', () => {
    const pool = { name: 'a', generation: 2, resourceSliceCount: 2 }
    const [old, first] = [makeSlice('a', gpus(1)), makeSlice('a', [{ name: 'new' }], { pool }, 'first')]
    equal(
      new Machine([old, first]).take(claim(request('x'))),
      `${none} (resource pool ${gpuDriver}/a is currently being updated)`,
    )
    equal(new Machine([old, first, makeSlice('a', [], { pool }, 'second')]).take(claim(request('x'))), 'x:new')
    match(
      new Machine([first, makeSlice('a', [{ name: 'new' }], { pool }, 'second')]).take(claim(request('x'))),
      /invalid: it has the device new twice/,
    )
  })

  it('says which Nodes reach the devices', () => {
    const nodeSelector = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'rack', operator: 'In', values: ['1'] }] }] }
    const selectorOf = (more: Partial<ResourceSlice['spec']>, devices = gpus(2)): unknown => {
      const machine = new Machine([makeSlice('a', devices, more)])
      machine.take(claim(request('x', { count: 2 })))
      return JSON.parse(JSON.stringify(machine.allocations[0]?.nodeSelector ?? null))
    }
    const byName = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] }] }
    deepEqual(selectorOf({}), byName)
    deepEqual(selectorOf({ nodeName: undefined, nodeSelector }), nodeSelector)
    deepEqual(selectorOf({ nodeName: undefined, allNodes: true }), null)
    deepEqual(
      selectorOf(
        { nodeName: undefined, allNodes: true },
        gpus(2, () => ({ bindsToNode: true })),
      ),
      byName,
    )
  })

  it('sees within its steps that equal devices are too few, and gives up on a search that would not end', () => {
    equal(machineOf(gpus(31)).take(claim(request('x', { count: 16 }), request('y', { count: 16 }))), none)
    const different = onBus(...Array.from({ length: 31 }, (_, at) => at))
    const hard = makeDeviceClaim('c', [request('x', { count: 16 }), request('y', { count: 16 })], {
      constraints: [{ distinctAttribute: bus }],
    })
    equal(machineOf(different).take(hard), 'timed out trying to allocate devices')
  })

  it('gives a Pod as many devices as it may have, and says so of more', () => {
    const singles = claim(...Array.from({ length: 32 }, (_, at) => request(`r${at}`)))
    const take = (claims: number): string =>
      machineOf([{ name: 'any', allowMultipleAllocations: true }]).take(
        ...Array.from({ length: claims }, () => singles),
      )
    equal(take(16).split(' ').length, 512)
    match(take(1_000), /at most 512 devices/)
  })

  it('finds a solution whenever trying every assignment finds one', () => {
    const random = seededRandom(43)
    let solved = 0
    for (let round = 0; round < 300; round++) {
      const buses = Array.from({ length: 2 + random.integer(4) }, () => random.integer(3))
      const bounds = Array.from({ length: 1 + random.integer(4) }, () => random.integer(3))
      const bound = bounds.flatMap((_, at) => (random.chance(0.6) ? [at] : []))
      const isMatch = random.chance(0.5)
      const holds = (chosen: readonly number[]): boolean => {
        const values = new Set(bound.map((at) => buses[chosen[at] ?? 0]))
        return isMatch ? values.size <= 1 : values.size === bound.length
      }
      const exists = (chosen: readonly number[]): boolean =>
        chosen.length === bounds.length
          ? holds(chosen)
          : buses.some(
              (value, at) => !chosen.includes(at) && value >= (bounds[chosen.length] ?? 0) && exists([...chosen, at]),
            )
      const requests = bounds.map((least, at) =>
        request(`r${at}`, { selectors: selecting(`device.attributes["${gpuDriver}"].bus >= ${least}`) }),
      )
      const constraint = {
        requests: bound.map((at) => `r${at}`),
        [isMatch ? 'matchAttribute' : 'distinctAttribute']: bus,
      }
      const found = machineOf(onBus(...buses)).take(
        makeDeviceClaim('c', requests, { constraints: bound.length === 0 ? [] : [constraint] }),
      )
      equal(found !== none, exists([]), JSON.stringify({ buses, bounds, constraint, found }))
      if (found === none) continue
      solved++
      ok(holds(found.split(' ').map((one) => Number(one.split('-')[1]))), found)
    }
    ok(solved > 60 && solved < 240, `${solved} of 300 had a solution`)
  })
})
