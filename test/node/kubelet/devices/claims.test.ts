// Pods with claims of devices, through the whole kubelet and a driver's real sockets.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { driverAwayMs, healthValidMs } from '../../../../node/kubelet/devices/claims/limits.ts'
import { readDefinitions, RpcClient } from '../../../../node/kubelet/rpc.ts'
import { resultsOf } from '../../../../node/objects/devices/claims.ts'
import type { Container, Pod, PodSpec, ResourceStatus } from '../../../../node/objects/generated/core-v1.ts'
import type { ResourceClaim } from '../../../../node/objects/generated/resource-v1.ts'
import { type ClaimDriverOptions, TestClaimDriver } from '../../../support/devices/claim-driver.ts'
import { devicesPath, gpuDriver, makeDeviceClaim } from '../../../support/devices/device-fixtures.ts'
import { claimsPath, podsPath } from '../../../support/devices/device-plane.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { PluginRegistrar } from '../../../support/kubelet/plugin-registrar.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const using = (name = 'main', request?: string): Container =>
  named(name, { resources: { claims: [{ name: 'gpu', request }] } })

describe('kubelet / devices / claims', () => {
  let bench: KubeletBench
  let registry: string
  let drivers: TestClaimDriver[]
  beforeEach(async () => {
    bench = new KubeletBench()
    drivers = []
    await bench.start()
    registry = join(bench.folder, 'data/plugins_registry')
    await eventually('the folder of plugins', () => existsSync(registry))
  })
  afterEach(async () => {
    await bench.stop()
    for (const driver of drivers) driver.stop()
  })

  async function startDriver(options: Partial<ClaimDriverOptions> = {}): Promise<TestClaimDriver> {
    const devicesOf: ClaimDriverOptions['devicesOf'] = ({ name }) =>
      resultsOf(bench.api.get<ResourceClaim>(`${claimsPath}/${name}`) ?? makeDeviceClaim(name)).map(
        ({ request, pool, device }) => ({
          requestNames: [request],
          poolName: pool,
          deviceName: device,
          cdiDeviceIds: [`example.com/gpu=${device}`],
        }),
      )
    const driver = await new TestClaimDriver({ registry, devicesOf, ...options }).start()
    drivers.push(driver)
    await until('the registration', () => driver.isRegistered)
    return driver
  }

  /** A claim with a device for each request, as a scheduler leaves it. */
  function addClaim(name: string, devices: { readonly [request: string]: string } = { gpu: 'gpu-0' }): void {
    const results = Object.entries(devices).map(([request, device]) => ({
      request,
      driver: gpuDriver,
      pool: 'n1',
      device,
    }))
    bench.api.put(claimsPath, { ...makeDeviceClaim(name), status: { allocation: { devices: { results } } } })
  }

  /** Makes a Pod as a scheduler does: its claim is reserved for it before it is bound. */
  async function addPod(
    name: string,
    claimName: string,
    spec: Partial<PodSpec> = {},
    status: Pod['status'] = {},
  ): Promise<void> {
    const claims =
      status.extendedResourceClaimStatus === undefined
        ? { resourceClaims: [{ name: 'gpu', resourceClaimName: claimName }] }
        : {}
    const {
      metadata: { uid = '' },
    } = await bench.create(name, { ...claims, containers: [using()], ...spec, nodeName: undefined })
    bench.api.change(`${claimsPath}/${claimName}`, (claim: ResourceClaim) => ({
      ...claim,
      metadata: {
        ...claim.metadata,
        ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
      },
      status: { ...claim.status, reservedFor: [...(claim.status?.reservedFor ?? []), { resource: 'pods', name, uid }] },
    }))
    bench.api.change(`${podsPath}/${name}`, (pod: Pod) => ({
      ...pod,
      spec: { ...pod.spec, nodeName: 'n1' },
      status: { ...pod.status, ...status },
    }))
  }

  const until = (what: string, holds: () => unknown, stepMs = 20): Promise<unknown> =>
    eventually(what, () => {
      bench.clock.advance(stepMs)
      return holds()
    })
  const told = (text: string): Promise<unknown> =>
    until(text, async () => (await bench.events()).some((event) => event.includes(text)))
  const gone = (name: string): Promise<unknown> => bench.until(`${name} is gone`, name, (pod) => pod === undefined)
  const cdiOf = (container: string): readonly string[] | undefined =>
    [...bench.runtime.containers.values()]
      .filter(({ name }) => name === container)
      .map(({ id }) => bench.runtime.configs.get(id)?.CDIDevices?.map(({ name }) => name) ?? [])
      .at(-1)
  const healthOf = (pod: Pod | undefined): readonly ResourceStatus[] | undefined =>
    pod?.status?.containerStatuses?.[0]?.allocatedResourcesStatus

  for (const version of ['v1', 'v1beta1'] as const) {
    it(`gives each container the devices that it names, with a driver of ${version}`, async () => {
      const driver = await startDriver({ version })
      addClaim('c', { first: 'gpu-0', 'second/small': 'gpu-1' })
      await addPod('p', 'c', { containers: [using('all'), using('second', 'second'), named('none')] })
      await bench.ready('p')
      deepEqual(['all', 'second', 'none'].map(cdiOf), [
        ['example.com/gpu=gpu-0', 'example.com/gpu=gpu-1'],
        ['example.com/gpu=gpu-1'],
        [],
      ])
      await bench.delete('p')
      await gone('p')
      deepEqual(driver.calls, ['prepare c', 'unprepare c'])
    })
  }

  it('refuses a driver that speaks no known version', async () => {
    const old = await PluginRegistrar.at(join(registry, 'old.sock'), {
      type: 'DRAPlugin',
      name: 'old',
      endpoint: '',
      supportedVersions: ['v1alpha3'],
    })
    await until('the answer', () => old.heard[0])
    old.stop()
    match(old.heard[0] ?? '', /none of the services supported by the plugin \(v1alpha3\)/)
  })

  it('makes no sandbox before the driver is there and has prepared, and says so', async () => {
    addClaim('c')
    await addPod('p', 'c')
    await told(
      `FailedPrepareDynamicResources Failed to prepare dynamic resources: DRA driver ${gpuDriver} is not registered`,
    )
    let isBroken = true
    await startDriver({ devicesOf: () => (isBroken ? Promise.reject(new Error('no firmware')) : []) })
    await bench.until(
      'the reason',
      'p',
      (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.message?.endsWith('no firmware') === true,
    )
    equal(bench.runtime.sandboxes.size, 0)
    isBroken = false
    await bench.ready('p')
  })

  it('lets a Pod go that never had a driver', async () => {
    addClaim('c')
    await addPod('p', 'c')
    await told('is not registered')
    await bench.delete('p')
    await gone('p')
  })

  it('gives a Pod no claim that is not reserved for it', async () => {
    const driver = await startDriver()
    addClaim('c')
    await bench.create('p', { resourceClaims: [{ name: 'gpu', resourceClaimName: 'c' }], containers: [using()] })
    await told('is not allowed to use ResourceClaim c')
    deepEqual([driver.calls, bench.runtime.sandboxes.size], [[], 0])
  })

  it('starts no container without its device if the runtime knows no names of devices', async () => {
    bench.runtime.knowsDeviceNames = () => Promise.resolve(false)
    await startDriver()
    addClaim('c')
    await addPod('p', 'c')
    await told('Container Device Interface')
    equal(bench.runtime.containers.size, 0)
  })

  it('prepares a shared claim once, and undoes that with its last Pod, also after a restart', async () => {
    const driver = await startDriver()
    addClaim('c')
    for (const name of 'pq') await addPod(name, 'c')
    for (const name of 'pq') await bench.ready(name)
    await bench.restart()
    await bench.delete('p')
    await gone('p')
    bench.runtime.endContainer('main', 1)
    await bench.until('a restart', 'q', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1, 500)
    deepEqual([driver.calls, cdiOf('main')], [['prepare c'], ['example.com/gpu=gpu-0']])
    await bench.delete('q')
    await gone('q')
    deepEqual(driver.calls, ['prepare c', 'unprepare c'])
  })

  it('prepares anew for a new sandbox after a restart of the machine', async () => {
    const driver = await startDriver()
    addClaim('c')
    await addPod('p', 'c')
    await bench.ready('p')
    await bench.restart(async () => {
      for (const id of [...bench.runtime.sandboxes.keys()]) await bench.runtime.stopSandbox(id)
    })
    await bench.until('a restart', 'p', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1, 500)
    deepEqual(driver.calls, ['prepare c', 'prepare c'])
  })

  it('undoes what a driver was doing when the daemon ended, for a Pod that went meanwhile', async () => {
    const driver = await startDriver()
    driver.before = (call) => (call === 'prepare c' ? new Promise(() => undefined) : Promise.resolve())
    addClaim('c')
    await addPod('p', 'c')
    await until('the call', () => driver.calls.length === 1)
    await bench.restart(() => Promise.resolve(bench.api.remove(`${podsPath}/p`)))
    await until('the undoing', () => driver.calls.includes('unprepare c'), 1_000)
  })

  it('lets a Pod end only when its driver has let go', async () => {
    const driver = await startDriver()
    addClaim('c')
    await addPod('p', 'c', { restartPolicy: 'Never' })
    await bench.ready('p')
    driver.before = () => Promise.reject(new Error('busy'))
    bench.runtime.endContainer('main', 0)
    await told('FailedUnprepareDynamicResources')
    equal((await bench.pod('p'))?.status?.phase, 'Running')
    driver.before = () => Promise.resolve()
    await bench.until('the end', 'p', (pod) => pod?.status?.phase === 'Succeeded', 200)
  })

  it('frees the disk of an ended Pod without waiting for its driver, which may need that room to come back', async () => {
    const driver = await startDriver()
    addClaim('c')
    const containers = [{ ...using(), volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] }]
    await addPod('p', 'c', { restartPolicy: 'Never', containers, volumes: [{ name: 'scratch', emptyDir: {} }] })
    await bench.ready('p')
    const volumes = join(bench.folder, 'data/pods', (await bench.pod('p'))?.metadata.uid ?? '', 'volumes')
    equal(existsSync(volumes), true)
    driver.before = () => Promise.reject(new Error('busy'))
    bench.runtime.endContainer('main', 1)
    await told('FailedUnprepareDynamicResources')
    equal(existsSync(volumes), false)
  })

  it('gives a device to nobody else while it is prepared for a Pod that was deleted by force', async () => {
    const driver = await startDriver()
    addClaim('old')
    await addPod('p', 'old')
    await bench.ready('p')
    driver.before = () => Promise.reject(new Error('busy'))
    bench.api.remove(`${podsPath}/p`)
    addClaim('new')
    await addPod('q', 'new')
    await told('an earlier Pod still has devices of ResourceClaim default/old')
    driver.before = () => Promise.resolve()
    await until('the next claim', () => driver.calls.includes('prepare new'), 1_000)
    deepEqual(driver.calls.slice(-2), ['unprepare old', 'prepare new'])
  })

  it('prepares a claim only after an earlier claim of its name is unprepared', async () => {
    const driver = await startDriver()
    addClaim('c')
    await addPod('p', 'c')
    await bench.ready('p')
    driver.before = () => Promise.reject(new Error('busy'))
    bench.api.remove(`${podsPath}/p`)
    bench.api.remove(`${claimsPath}/c`)
    addClaim('c', { gpu: 'gpu-1' })
    await addPod('q', 'c')
    await told('old ResourceClaim with same name c and different UID')
    driver.before = () => Promise.resolve()
    await until('the next claim', () => driver.calls.lastIndexOf('prepare c') > 0, 1_000)
    deepEqual(driver.calls.slice(-2), ['unprepare c', 'prepare c'])
  })

  it('asks the newer of two drivers of one name, and the older when that has gone', async () => {
    const [older, newer] = [await startDriver(), await startDriver({ instance: 'second' })]
    addClaim('c')
    await addPod('p', 'c')
    await bench.ready('p')
    newer.stop()
    await bench.delete('p')
    await bench.until('p is gone', 'p', (pod) => pod === undefined, 200)
    deepEqual([older.calls, newer.calls], [['unprepare c'], ['prepare c']])
  })

  for (const [how, isKilled, restarts] of [
    ['has ended', false, false],
    ['was killed', true, false],
    ['went while the daemon was away', false, true],
  ] as const) {
    it(`removes the slices of a driver that ${how}, and no others`, async () => {
      const driver = await startDriver()
      const removals: unknown[] = []
      const send = bench.api.send.bind(bench.api)
      bench.api.send = (sent) => {
        if (sent.method === 'DELETE') removals.push([sent.path, sent.query?.['fieldSelector']])
        return send(sent)
      }
      const stoppedMs = bench.clock.bootMs()
      if (restarts) await bench.restart(() => Promise.resolve(driver.stop()))
      else driver.stop({ isKilled })
      await until('the removal', () => removals.length > 0, 2_000)
      deepEqual(removals, [[`${devicesPath}/resourceslices`, `spec.nodeName=n1,spec.driver=${gpuDriver}`]])
      ok(bench.clock.bootMs() - stoppedMs >= driverAwayMs)
    })
  }

  it('tells the health of a device in the status of its container, for as long as it is known', async () => {
    const driver = await startDriver()
    addClaim('c')
    await addPod('p', 'c')
    const is = (health: string, stepMs?: number): Promise<unknown> =>
      bench.until(health, 'p', (pod) => healthOf(pod)?.[0]?.resources?.[0]?.health === health, stepMs)
    await is('Unknown')
    await until('the stream', () => driver.isFollowed)
    driver.tell('n1', 'gpu-0', { health: 'UNHEALTHY', message: 'ä'.repeat(600) })
    await is('Unhealthy')
    deepEqual(healthOf(await bench.pod('p')), [
      {
        name: 'claim:gpu',
        resources: [{ resourceID: 'example.com/gpu=gpu-0', health: 'Unhealthy', message: `${'ä'.repeat(510)}...` }],
      },
    ])
    await is('Unknown', healthValidMs / 10)
    driver.tell('n1', 'gpu-0', { health: 'HEALTHY' })
    await is('Healthy')
    driver.stop({ isKilled: true })
    await is('Unknown', 0)
  })

  it('gives extended resources that came by a claim, also where the Node counts none of them', async () => {
    await startDriver()
    await until('the Node', () => bench.node())
    bench.api.change('/api/v1/nodes/n1', (node: { status: { capacity: object; allocatable: object } }) => ({
      ...node,
      status: {
        ...node.status,
        capacity: { ...node.status.capacity, 'example.com/gpu': '0' },
        allocatable: { ...node.status.allocatable, 'example.com/gpu': '0' },
      },
    }))
    addClaim('c', { 'container-0-request-0': 'gpu-0' })
    const amounts = { 'example.com/gpu': '1' }
    const requestMappings = [
      { containerName: 'main', resourceName: 'example.com/gpu', requestName: 'container-0-request-0' },
    ]
    const containers = [named('main', { resources: { limits: amounts, requests: amounts } }), named('none')]
    await addPod('p', 'c', { containers }, { extendedResourceClaimStatus: { resourceClaimName: 'c', requestMappings } })
    await bench.ready('p')
    deepEqual(
      [cdiOf('main'), cdiOf('none'), healthOf(await bench.pod('p'))?.[0]?.name],
      [['example.com/gpu=gpu-0'], [], 'example.com/gpu'],
    )
  })

  it('tells monitors which container has which device', async () => {
    await startDriver()
    addClaim('c')
    await addPod('p', 'c')
    await bench.ready('p')
    const client = new RpcClient(join(bench.folder, 'data/pod-resources/kubelet.sock'), {
      timeoutMs: 10_000,
      failed: ({ reason }) => new Error(reason),
    })
    const call = client.service(
      readDefinitions(new URL('../../../../node/kubelet/devices/pod-resources.proto', import.meta.url)).lookupService(
        'v1.PodResourcesLister',
      ),
    )
    try {
      const { podResources } = await call<{ podResources: { containers: { dynamicResources: unknown }[] } }>('Get', {
        podName: 'p',
        podNamespace: 'default',
      })
      const device = {
        cdiDevices: [{ name: 'example.com/gpu=gpu-0' }],
        driverName: gpuDriver,
        poolName: 'n1',
        deviceName: 'gpu-0',
        shareId: '',
      }
      deepEqual(podResources.containers[0]?.dynamicResources, [
        { claimName: 'c', claimNamespace: 'default', claimResources: [device] },
      ])
      await rejects(call('Get', { podName: 'other', podNamespace: 'default' }))
    } finally {
      client.close()
    }
  })
})
