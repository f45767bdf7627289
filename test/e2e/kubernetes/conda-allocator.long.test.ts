// Holds Shoal's allocator against Kubernetes' own scheduler on seeded random cases: each is a Node with devices, some
// of them taken, and a Pod with claims. Both must find the same devices, or none.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { delimiter, dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { deviceId, resultsOf } from '../../../node/objects/devices/claims.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import type {
  Device,
  DeviceRequest,
  DeviceRequestAllocationResult,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceSlice,
} from '../../../node/objects/generated/resource-v1.ts'
import { podCondition } from '../../../node/objects/pods/lifecycle.ts'
import { quantity } from '../../../node/objects/quantity.ts'
import { allocate, allocationOf } from '../../../node/scheduler/devices/allocator.ts'
import { Effort } from '../../../node/scheduler/devices/effort.ts'
import { Pools } from '../../../node/scheduler/devices/pools.ts'
import { SelectorCache } from '../../../node/scheduler/devices/selector-cache.ts'
import { type Random, seededRandom } from '../../../protocol/base/random.ts'
import { type ControlPlane, startControlPlane } from '../../bench/parts/control-plane.ts'
import { gates } from '../../compare/real-server.ts'
import { Server } from '../../compare/server.ts'
import { condaProgram } from '../../support/conda.ts'
import {
  devicesPath,
  gpuClass,
  gpuDriver,
  gpus,
  makeDeviceClaim,
  makeSlice,
  request,
  selecting,
  wanted,
} from '../../support/devices/device-fixtures.ts'
import { claimsPath, podsPath } from '../../support/devices/device-plane.ts'
import { eventually } from '../../support/eventually.ts'

const caseCount = 300
const gateFlags = [
  '--feature-gates',
  gates
    .filter((gate) => gate.startsWith('DRA'))
    .map((gate) => `${gate}=true`)
    .join(','),
]

/**
 * What the devices of a case have besides attributes. They are not mixed, and only whole devices meet taints,
 * constraints and administrators: release 1.34 does not give counters and capacity back when it tries a device in vain.
 * It also looks up a capacity at the wrong device of a slice, and may crash by that: so whole devices are of one size,
 * and a shared one is alone and wanted once by a request.
 */
const sorts = ['whole', 'partitions', 'shared'] as const
type Sort = (typeof sorts)[number]

interface Case {
  /** Also of its Node, its pool and its Pod. */
  readonly name: string
  readonly slice: ResourceSlice
  /** A claim that has some of the devices before the Pod comes. */
  readonly taken: ResourceClaim
  readonly claims: readonly ResourceClaim[]
}

const attribute = (name: string): string => `device.attributes["${gpuDriver}"].${name}`
const some = <T>(random: Random, most: number, make: (at: number) => T): readonly T[] =>
  Array.from({ length: 1 + random.integer(most) }, (_, at) => make(at))

function randomDevice(random: Random, sort: Sort): Partial<Device> {
  const attributes = { bus: { int: random.integer(3) }, firmware: { version: `1.${random.pick([2, 10, 11])}.0` } }
  if (sort === 'partitions')
    return {
      attributes,
      consumesCounters: [{ counterSet: 'card', counters: { memory: { value: random.pick(['1Gi', '2Gi', '4Gi']) } } }],
    }
  if (sort === 'whole') {
    const taints = random.chance(0.2)
      ? [{ key: random.pick(['hot', 'old']), effect: random.pick(['NoSchedule', 'NoExecute']) }]
      : undefined
    return { attributes, taints, capacity: { memory: { value: '4' } } }
  }
  const policies = [
    { default: '2', validValues: ['2', '5'] },
    { default: '3', validRange: { min: '1', max: '5', step: '2' } },
  ]
  const requestPolicy = random.chance(0.7) ? random.pick(policies) : undefined
  return { attributes, allowMultipleAllocations: true, capacity: { memory: { value: '8', requestPolicy } } }
}

function randomWish(random: Random, sort: Sort): Partial<ExactDeviceRequest> {
  const expression = random.pick([
    'true',
    'true',
    `${attribute('bus')} != ${random.integer(3)}`,
    `${attribute('firmware')}.isGreaterThan(semver("1.9.0"))`,
  ])
  return {
    count: sort === 'shared' ? 1 : 1 + random.integer(2),
    selectors: selecting(expression),
    tolerations: random.chance(0.3)
      ? [{ key: 'hot', operator: 'Exists', effect: random.pick(['', 'NoSchedule']) }]
      : undefined,
    capacity:
      sort !== 'partitions' && random.chance(sort === 'shared' ? 0.8 : 0.2)
        ? { requests: { memory: String(1 + random.integer(6)) } }
        : undefined,
  }
}

function randomRequest(random: Random, sort: Sort, name: string): DeviceRequest {
  if (random.chance(0.3))
    return {
      name,
      firstAvailable: some(random, 3, (at) => ({ name: `choice-${at}`, ...wanted(randomWish(random, sort)) })),
    }
  const all = sort === 'whole' && random.chance(0.15) ? { allocationMode: 'All', count: undefined } : {}
  return request(name, { ...randomWish(random, sort), ...all })
}

function randomClaim(random: Random, sort: Sort, name: string): ResourceClaim {
  const requests = some(random, 2, (at) => randomRequest(random, sort, `request-${at}`))
  const isCounted = requests.every(({ exactly }) => exactly?.allocationMode !== 'All')
  // No distinctAttribute: 1.34.3 gives two devices with the same value all the same.
  const constraints =
    sort === 'whole' && isCounted && random.chance(0.5) ? [{ matchAttribute: `${gpuDriver}/bus` }] : undefined
  return makeDeviceClaim(name, requests, { constraints })
}

function randomCase(seed: number): Case {
  const random = seededRandom(seed)
  const name = `case-${seed}`
  const sort = random.pick(sorts)
  const devices = gpus(sort === 'shared' ? 1 : 3 + random.integer(4), () => randomDevice(random, sort))
  // 1.34 wants counters in the slice of their devices, where 1.36 wants them apart. The allocator reads both.
  const sharedCounters = sort === 'partitions' ? [{ name: 'card', counters: { memory: { value: '8Gi' } } }] : undefined
  const share =
    sort === 'shared' ? { shareID: '6ba7b810-9dad-41d1-80b4-00c04fd430c8', consumedCapacity: { memory: '2' } } : {}
  const results = devices
    .slice(0, random.integer(2))
    .map((device) => ({ request: 'gpu', driver: gpuDriver, pool: name, device: device.name, ...share }))
  const taken = { ...makeDeviceClaim(`${name}-taken`), status: { allocation: { devices: { results } } } }
  const claims = some(random, 2, (at) => randomClaim(random, sort, `${name}-${at}`))
  const looking =
    sort === 'whole' && random.chance(0.15)
      ? [makeDeviceClaim(`${name}-admin`, [request('look', { adminAccess: true, count: 2 })])]
      : []
  return { name, slice: makeSlice(name, devices, { sharedCounters }), taken, claims: [...claims, ...looking] }
}

const describeResult = ({ request: name, device, consumedCapacity }: DeviceRequestAllocationResult): string =>
  `${name}:${device}:${quantity(consumedCapacity?.['memory'] ?? '0').nanos}`

/** The devices of each claim, or undefined. */
function byShoal({ name, slice, taken, claims }: Case): readonly (readonly string[])[] | undefined {
  const holdings = (id: string): readonly DeviceRequestAllocationResult[] =>
    resultsOf(taken).filter((result) => deviceId(result) === id)
  const inventory = {
    pools: new Pools([slice]),
    selectors: new SelectorCache(),
    deviceClass: () => gpuClass(),
    holdings,
  }
  const outcome = allocate(claims, { metadata: { name } }, inventory, new Effort())
  if ('reason' in outcome) return undefined
  return claims.map((claim, at) =>
    (allocationOf(claim, outcome.choices[at] ?? [], name, inventory, () => '').devices?.results ?? []).map(
      describeResult,
    ),
  )
}

describe('e2e / kubernetes / the allocator against the real scheduler', () => {
  let plane: ControlPlane
  let server: Server
  let scheduler: ChildProcess | undefined
  before(async () => {
    process.env['PATH'] = [dirname(condaProgram('kube-apiserver')), process.env['PATH']].join(delimiter)
    // With taints of devices the scheduler of 1.34 waits for a kind of that version.
    plane = await startControlPlane({
      replicas: 1,
      controllers: false,
      flags: [...gateFlags, '--runtime-config', 'resource.k8s.io/v1alpha3=true'],
    })
    server = new Server(readFileSync(plane.kubeconfig, 'utf8'))
    const isServing = (): Promise<boolean> =>
      server.send({ method: 'GET', path: '/api/v1/namespaces/default' }).then(
        ({ code }) => code === 200,
        () => false,
      )
    await eventually('kube-apiserver', isServing, 120_000).catch((error: unknown) => {
      throw new Error(plane.lastWords().join('\n'), { cause: error })
    })
  })
  after(async () => {
    if (scheduler?.kill('SIGKILL') === true) await once(scheduler, 'exit')
    server?.close()
    await plane?.end()
  })

  const send = (method: string, path: string, body: object): Promise<unknown> =>
    server.must({
      method,
      path,
      body: JSON.parse(JSON.stringify(body)),
      contentType: method === 'PATCH' ? 'application/merge-patch+json' : undefined,
    })
  const list = async <T>(path: string): Promise<readonly T[]> =>
    JSON.parse(JSON.stringify(await server.must({ method: 'GET', path }))).items

  async function setUp({ name, slice, taken, claims }: Case): Promise<void> {
    await send('POST', '/api/v1/nodes', {
      metadata: { name, labels: { case: name } },
      status: { capacity: { pods: '1' } },
    })
    await send('POST', `${devicesPath}/resourceslices`, slice)
    for (const claim of [taken, ...claims]) await send('POST', claimsPath, claim)
    await send('PATCH', `${claimsPath}/${taken.metadata.name}/status`, { status: taken.status })
    const resourceClaims = claims.map(({ metadata }) => ({ name: metadata.name, resourceClaimName: metadata.name }))
    const spec = {
      nodeSelector: { case: name },
      tolerations: [{ operator: 'Exists' }],
      resourceClaims,
      containers: [{ name: 'main', image: 'none' }],
    }
    await send('POST', podsPath, { metadata: { name }, spec })
  }

  it('finds the same devices, or none', async () => {
    const cases = Array.from({ length: caseCount }, (_, seed) => randomCase(seed))
    await send('PATCH', '/api/v1/namespaces/default', {
      metadata: { labels: { 'resource.kubernetes.io/admin-access': 'true' } },
    })
    await send('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
    await send('POST', `${devicesPath}/deviceclasses`, gpuClass())
    for (const one of cases) await setUp(one)
    const flags = [
      '--kubeconfig',
      plane.kubeconfig,
      '--secure-port=0',
      '--leader-elect=false',
      '--kube-api-qps=500',
      '--kube-api-burst=1000',
      ...gateFlags,
    ]
    scheduler = spawn('setpriv', ['--pdeathsig', 'KILL', condaProgram('kube-scheduler'), ...flags], { stdio: 'ignore' })
    const pods = await eventually(
      'a decision for each Pod',
      async () => {
        equal(scheduler?.exitCode, null, 'kube-scheduler has ended')
        const all = await list<Pod>(podsPath)
        return all.every((pod) => podCondition(pod, 'PodScheduled') !== undefined) ? all : undefined
      },
      180_000,
    )
    const reasons = pods.flatMap((pod) => podCondition(pod, 'PodScheduled')?.message ?? [])
    deepEqual(
      reasons.filter((reason) => !reason.includes('cannot allocate all claims')),
      [],
    )

    const written = new Map(
      (await list<ResourceClaim>(claimsPath)).map((claim) => [
        claim.metadata.name,
        resultsOf(claim).map(describeResult),
      ]),
    )
    const byKubernetes = ({ claims }: Case): ReturnType<typeof byShoal> => {
      const results = claims.map(({ metadata }) => written.get(metadata.name) ?? [])
      return results.flat().length === 0 ? undefined : results
    }
    const answers = cases.map((one) => ({ ...one, shoal: byShoal(one), kubernetes: byKubernetes(one) }))
    const different = answers.filter(({ shoal, kubernetes }) => !isDeepStrictEqual(shoal, kubernetes))
    deepEqual(
      different.map(({ name }) => name),
      [],
      different
        .slice(0, 5)
        .map((one) => JSON.stringify(one))
        .join('\n'),
    )
    const solved = cases.filter((one) => byShoal(one) !== undefined).length
    ok(solved > caseCount / 4 && solved < (caseCount * 3) / 4, `${solved} of ${caseCount} cases have a solution`)
  })
})
