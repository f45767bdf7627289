// How plugins come into service: by the kubelet's socket, through the watcher, and again after another one took their
// place.
import { equal } from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { TestDevicePlugin } from '../../../support/devices/device-plugin.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { PluginRegistrar } from '../../../support/kubelet/plugin-registrar.ts'

describe('kubelet / devices / registration', () => {
  let bench: KubeletBench
  let folder: string
  beforeEach(async () => {
    bench = new KubeletBench()
    folder = join(bench.folder, 'data/device-plugins')
    await bench.start()
    await eventually('the Node', () => bench.node())
  })
  afterEach(() => bench.stop())

  const has = (amount: string): Promise<unknown> =>
    eventually(`the Node has ${amount}`, async () => {
      bench.clock.advance(20)
      return (await bench.node())?.status?.allocatable?.['example.com/gpu'] === amount
    })

  it("refuses other versions, and resources that are not a plugin's to serve", async () => {
    const cases: readonly (readonly [resource: string, version: string, refusal: string])[] = [
      [
        'example.com/gpu',
        'v1alpha',
        'the plugin example.com/gpu is not registered: requested API version "v1alpha" is not supported by kubelet. Supported version is ["v1beta1"]',
      ],
      ['cpu', 'v1beta1', 'the plugin cpu is not registered: the ResourceName "cpu" is invalid'],
      [
        'kubernetes.io/gpu',
        'v1beta1',
        'the plugin kubernetes.io/gpu is not registered: the ResourceName "kubernetes.io/gpu" is invalid',
      ],
      [
        'example.com/g p u',
        'v1beta1',
        'the plugin example.com/g p u is not registered: the ResourceName "example.com/g p u" is invalid',
      ],
    ]
    for (const [resource, version, refusal] of cases) {
      const plugin = new TestDevicePlugin(folder, resource, ['g0'])
      await plugin.serve()
      await plugin.register(version)
      equal(plugin.refusal, refusal)
      await plugin.stop()
    }
  })

  it('takes a new plugin in the place of the old one', async () => {
    const old = await TestDevicePlugin.start(folder, 'example.com/gpu', ['g0'])
    await has('1')
    const newer = await TestDevicePlugin.start(folder, 'example.com/gpu', ['g0', 'g1'])
    await has('2')
    await old.stop()
    old.set([])
    bench.clock.advance(1_000)
    await has('2')
    await newer.stop()
    await has('0')
  })

  it('serves those that the watcher of plugins finds', async () => {
    const registry = join(bench.folder, 'data/plugins_registry')
    mkdirSync(registry, { recursive: true })
    const plugin = new TestDevicePlugin(folder, 'example.com/gpu', ['g0'])
    const endpoint = await plugin.serve()
    const registrar = await PluginRegistrar.at(join(registry, 'gpu.sock'), {
      type: 'DevicePlugin',
      name: 'example.com/gpu',
      endpoint,
      supportedVersions: ['v1beta1'],
    })
    await has('1')
    await eventually('the plugin hears of it', () => registrar.isRegistered)
    registrar.stop()
    await has('0')
    await plugin.stop()
  })
})
