// Pods with devices, through the whole kubelet and a plugin's real sockets.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { ContainerConfig } from '../../../../node/kubelet/runtime/types.ts'
import type { Container, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { TestDevicePlugin } from '../../../support/devices/device-plugin.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const gpu = 'example.com/gpu'

const wanting = (count: number, name = 'main', resource = gpu): Container =>
  named(name, { resources: { limits: { [resource]: String(count) }, requests: { [resource]: String(count) } } })
const one: Partial<PodSpec> = { containers: [wanting(1)] }

describe('kubelet / devices', () => {
  let bench: KubeletBench
  let folder: string
  let plugin: TestDevicePlugin
  beforeEach(async () => {
    bench = new KubeletBench()
    folder = join(bench.folder, 'data/device-plugins')
    await bench.start()
    await eventually('the Node', () => bench.node())
    plugin = await TestDevicePlugin.start(folder, gpu, ['g0', 'g1'])
    await has('2 2')
  })
  afterEach(async () => {
    await bench.stop()
    await plugin.stop()
  })

  /** Waits until the Node has so many devices, and so many of them for Pods. */
  const has = (amounts: string, resource = gpu): Promise<unknown> =>
    eventually(`the Node has ${amounts}`, async () => {
      bench.clock.advance(20)
      const status = (await bench.node())?.status
      return `${status?.capacity?.[resource]} ${status?.allocatable?.[resource]}` === amounts
    })
  const config = (pod: string, container = 'main'): ContainerConfig | undefined =>
    [...bench.runtime.containers.values()]
      .filter((each) => each.name === container && each.labels['io.kubernetes.pod.name'] === pod)
      .map(({ id }) => bench.runtime.configs.get(id))
      .at(-1)
  const devicesOf = (pod: string, container = 'main'): string | undefined =>
    config(pod, container)?.envs.find(({ key }) => key === 'DEVICES')?.value
  const isFailed = (pod: Pod | undefined): boolean => pod?.status?.phase === 'Failed'

  it('gives each Pod its own, and none to those who ask for none', async () => {
    await bench.create('a', one)
    await bench.create('b', one)
    await bench.create('c')
    for (const name of ['a', 'b', 'c']) await bench.ready(name)
    deepEqual([[devicesOf('a'), devicesOf('b')].sort(), devicesOf('c')], [['g0', 'g1'], undefined])
  })

  it('refuses a Pod for which there is none left, and gives what an ended one had', async () => {
    await bench.create('a', { containers: [wanting(2)], restartPolicy: 'Never' })
    await bench.ready('a')
    await bench.create('b', one)
    await bench.until('the refusal', 'b', isFailed)
    const { reason, message } = (await bench.pod('b'))?.status ?? {}
    deepEqual(
      [reason, message],
      [
        'UnexpectedAdmissionError',
        `Pod was rejected: Allocate failed due to requested number of devices unavailable for ${gpu}. Requested: 1, Available: 0, which is unexpected`,
      ],
    )
    bench.runtime.endContainer('main', 0)
    // The scheduler binds the next one as soon as it hears of the end.
    await bench.until('the end', 'a', (pod) => pod?.status?.phase === 'Succeeded')
    await bench.create('c', { containers: [wanting(2)] })
    await bench.ready('c')
    equal(devicesOf('c'), 'g0,g1')
  })

  it('puts into the container what the plugin says, under what the Pod says itself', async () => {
    plugin.fittings = ([id]) => ({
      envs: { GPU: id, HOME: '/plugin' },
      mounts: [{ containerPath: '/lib/gpu', hostPath: '/usr/lib/gpu', readOnly: true }],
      devices: [{ containerPath: '/dev/gpu', hostPath: `/dev/${id}`, permissions: 'rw' }],
      annotations: { 'gpu/id': id },
      cdiDevices: [{ name: `example.com/gpu=${id}` }],
    })
    await bench.create('a', {
      containers: [{ ...wanting(1), env: [{ name: 'HOME', value: '/own' }], command: ['echo', '$(GPU)'] }],
    })
    await bench.ready('a')
    const found = config('a')
    deepEqual(
      [found?.command, found?.envs.filter(({ key }) => ['GPU', 'HOME'].includes(key)).map(({ value }) => value)],
      [
        ['echo', 'g0'],
        ['g0', '/own'],
      ],
    )
    // Here the kubelet is an ordinary user's, who gets devices as mounts.
    deepEqual(
      found?.mounts.filter(({ containerPath }) => /gpu/.test(containerPath)),
      [
        { containerPath: '/lib/gpu', hostPath: '/usr/lib/gpu', readonly: true, propagation: 'PROPAGATION_PRIVATE' },
        { containerPath: '/dev/gpu', hostPath: '/dev/g0', readonly: false, propagation: 'PROPAGATION_PRIVATE' },
      ],
    )
    deepEqual([found?.CDIDevices, found?.annotations['gpu/id']], [[{ name: 'example.com/gpu=g0' }], 'g0'])
  })

  it('starts no container without devices that its runtime does not know by name', async () => {
    plugin.fittings = ([id]) => ({ cdiDevices: [{ name: `${gpu}=${id}` }] })
    bench.runtime.deviceNames = false
    await bench.create('a', one)
    await bench.until('it says why', 'a', (pod) =>
      /does not know: containerd does from version 1.7 on/.test(
        pod?.status?.containerStatuses?.[0]?.state?.waiting?.message ?? '',
      ),
    )
    equal(config('a'), undefined)
  })

  it('follows the health of devices and the end of their plugin on the Node', async () => {
    plugin.set([{ ID: 'g0', health: 'Unhealthy' }, { ID: 'g1' }, { ID: 'g2' }])
    await has('3 2')
    await plugin.stop()
    await has('3 0')
    plugin = await TestDevicePlugin.start(folder, gpu, ['g0'])
    await has('1 1')
    await plugin.stop()
    await has('1 0')
    bench.clock.advance(300_000)
    await has('0 0')
  })

  it('tells a Pod the health of its devices', async () => {
    await bench.create('a', one)
    const is = (health: string): Promise<unknown> =>
      bench.until(health, 'a', (pod) =>
        isDeepStrictEqual(pod?.status?.containerStatuses?.[0]?.allocatedResourcesStatus, [
          { name: gpu, resources: [{ resourceID: 'g0', health }] },
        ]),
      )
    await is('Healthy')
    plugin.set([{ ID: 'g0', health: 'Unhealthy' }, { ID: 'g1' }])
    await is('Unhealthy')
    await plugin.stop()
    await is('Unknown')
  })

  it('knows after a restart who has what, and gives nothing twice', async () => {
    await bench.create('a', one)
    await bench.ready('a')
    await bench.create('gone', one)
    await bench.ready('gone')
    const had = devicesOf('gone')
    await bench.restart(() => bench.delete('gone', 0))
    await bench.create('b', one)
    await bench.ready('b')
    equal(devicesOf('b'), had)
    equal(plugin.calls.length, 3)
    // In the words of Kubernetes' kubelet, for tools that read it.
    const { Data } = JSON.parse(readFileSync(join(folder, 'kubelet_internal_checkpoint'), 'utf8'))
    const uid = (await bench.pod('b'))?.metadata.uid
    deepEqual(
      Data.PodDeviceEntries.find((each: { readonly PodUID: string }) => each.PodUID === uid),
      {
        PodUID: uid,
        ContainerName: 'main',
        ResourceName: gpu,
        DeviceIDs: { '-1': [had] },
        AllocResp: Buffer.from(`\n\r\n\x07DEVICES\x12\x02${had}`).toString('base64'),
      },
    )
    deepEqual(Data.RegisteredDevices, { [gpu]: ['g0', 'g1'] })
  })

  it('has a Pod that is there already wait for a plugin that is away, and start with the same devices', async () => {
    await bench.create('a', one)
    await bench.ready('a')
    await bench.restart(async () => {
      await plugin.stop()
      for (const id of bench.runtime.sandboxes.keys()) await bench.runtime.stopSandbox(id)
    })
    await bench.create('b', one)
    await bench.until(
      'it says what it waits for',
      'a',
      (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.message === `the device plugin of ${gpu} is away`,
    )
    await eventually('the event', async () =>
      (await bench.events()).includes(`WaitingForDevices the device plugin of ${gpu} is away`),
    )
    plugin = await TestDevicePlugin.start(folder, gpu, ['g0', 'g1'])
    await bench.ready('a')
    await bench.ready('b')
    deepEqual([devicesOf('a'), devicesOf('b')], ['g0', 'g1'])
  })

  it('has a Pod wait for a plugin that is back and has not said what it has', async () => {
    const { promise, resolve: list } = Promise.withResolvers<void>()
    plugin.listing = promise
    plugin.refusal = undefined
    await bench.restart()
    await eventually('the plugin is back', () => plugin.refusal === '')
    await bench.create('a', one)
    await eventually('it waits', async () =>
      (await bench.events()).includes(`WaitingForDevices the device plugin of ${gpu} has not said yet which there are`),
    )
    list()
    await bench.ready('a')
  })

  it('refuses a Pod whose plugin does not come back', async () => {
    await plugin.stop()
    await has('2 0')
    await bench.create('a', one)
    await eventually('the event', async () => {
      bench.clock.advance(20)
      return (await bench.events()).includes(`WaitingForDevices the device plugin of ${gpu} is away`)
    })
    bench.clock.advance(300_000)
    await bench.until('the refusal', 'a', isFailed)
    equal((await bench.pod('a'))?.status?.reason, `OutOf${gpu}`)
  })

  it('lets a plugin that hangs hold up nobody else, nor the end of the Pod', async () => {
    plugin.before = (method) => (method === 'Allocate' ? new Promise(() => undefined) : Promise.resolve())
    const other = await TestDevicePlugin.start(folder, 'example.com/fpga', ['f0'])
    await has('1 1', 'example.com/fpga')
    await bench.create('stuck', one)
    await bench.create('free')
    await bench.create('with-fpga', { containers: [wanting(1, 'main', 'example.com/fpga')] })
    await bench.ready('free')
    await bench.ready('with-fpga')
    await bench.delete('stuck', 0)
    await bench.until('the end', 'stuck', (pod) => pod === undefined)
    plugin.before = () => Promise.resolve()
    await bench.create('next', { containers: [wanting(2)] })
    await bench.ready('next')
    await other.stop()
  })

  it('refuses the Pod whose devices the plugin does not make ready', async () => {
    plugin.before = (method) => (method === 'Allocate' ? Promise.reject(new Error('it is on fire')) : Promise.resolve())
    await bench.create('a', one)
    await bench.until('the refusal', 'a', isFailed)
    match((await bench.pod('a'))?.status?.message ?? '', /Allocate failed due to .*it is on fire, which is unexpected/)
    plugin.before = () => Promise.resolve()
    await bench.create('b', { containers: [wanting(2)] })
    await bench.ready('b')
  })

  it('gives what an init container had to the next ones, but not what a sidecar has', async () => {
    const initContainers = [wanting(1, 'init'), { ...wanting(1, 'side'), restartPolicy: 'Always' }]
    await bench.create('a', { initContainers, containers: [wanting(1)] })
    await eventually('the init container', () => {
      bench.clock.advance(20)
      return [...bench.runtime.containers.values()].some((each) => each.name === 'init' && each.state === 'running')
    })
    bench.runtime.endContainer('init', 0)
    await bench.ready('a')
    deepEqual(
      ['init', 'side', 'main'].map((name) => devicesOf('a', name)),
      ['g0', 'g0', 'g1'],
    )
  })

  it('asks a plugin that wants it which devices it prefers, and before each start', async () => {
    await plugin.stop()
    plugin = new TestDevicePlugin(folder, gpu, ['g0', 'g1', 'g2'])
    plugin.options = { preStartRequired: true, getPreferredAllocationAvailable: true }
    plugin.preferred = ['g2', 'g1']
    await plugin.start()
    await has('3 3')
    await bench.create('a', { containers: [wanting(2)] })
    await bench.ready('a')
    bench.runtime.endContainer('main', 1)
    await bench.until(
      'the restart',
      'a',
      (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1 && pod.status.containerStatuses[0].ready,
    )
    deepEqual(plugin.calls, [
      'GetPreferredAllocation 2 of g0,g1,g2 with ',
      'Allocate g2,g1',
      'PreStartContainer g2,g1',
      'PreStartContainer g2,g1',
    ])
  })

  it('gives no device to two at a time and refuses nobody, however Pods come and go, plugins dawdle and daemons die', async () => {
    const ids = ['g0', 'g1', 'g2', 'g3', 'g4']
    plugin.set(ids.map((ID) => ({ ID })))
    await has('5 5')
    const random = seededRandom(19)
    plugin.before = () => new Promise((resolve) => setTimeout(resolve, random.integer(30)))
    const wants = new Map<string, number>()
    const check = (): void => {
      const used = [...bench.runtime.containers.values()]
        .filter(({ state }) => state === 'running')
        .flatMap(
          ({ id }) =>
            bench.runtime.configs
              .get(id)
              ?.envs.find(({ key }) => key === 'DEVICES')
              ?.value.split(',') ?? [],
        )
      deepEqual([...new Set(used)], used)
    }
    for (let step = 0; step < 60; step++) {
      // What the scheduler does: it counts those that the API has.
      const left = ids.length - [...wants.values()].reduce((sum, count) => sum + count, 0)
      const [first = ''] = [...wants.keys()].slice(random.integer(Math.max(1, wants.size)))
      if (random.chance(0.15)) await bench.restart()
      else if (left === 0 || (wants.size > 0 && random.chance(0.3))) {
        await bench.delete(first, random.integer(2))
        await bench.until('the end', first, (pod) => pod === undefined)
        wants.delete(first)
      } else {
        const count = 1 + random.integer(Math.min(left, 2))
        wants.set(`p${step}`, count)
        await bench.create(`p${step}`, { containers: [wanting(count)] })
        if (random.chance(0.7)) await bench.ready(`p${step}`)
      }
      bench.clock.advance(100)
      check()
    }
    for (const name of wants.keys()) await bench.ready(name)
    check()
  }).timeout(60_000)

  it('begins anew if the record of who has what is damaged', async () => {
    await bench.restart(async () => writeFileSync(join(folder, 'kubelet_internal_checkpoint'), '{"Data":{"PodDev'))
    await bench.create('a', one)
    await bench.ready('a')
  })

  it('removes the sockets of its last life, and those of plugins', async () => {
    await plugin.stop()
    await bench.restart()
    ok(existsSync(join(folder, 'kubelet.sock')) && !existsSync(join(folder, 'example.com-gpu.sock')))
  })
})
