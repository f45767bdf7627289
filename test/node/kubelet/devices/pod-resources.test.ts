// What monitors hear of Pods and their devices.
import { deepEqual, match } from 'node:assert/strict'
import { join } from 'node:path'
import { pluginCallFailed } from '../../../../node/kubelet/errors.ts'
import { readDefinitions, RpcClient } from '../../../../node/kubelet/rpc.ts'
import { TestDevicePlugin } from '../../../support/devices/device-plugin.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const proto = (name: string): ReturnType<typeof readDefinitions> =>
  readDefinitions(new URL(`../../../../node/kubelet/devices/${name}.proto`, import.meta.url))

describe('kubelet / devices / pod resources', () => {
  it('names the devices of each container of Pods that have not ended, those that are healthy, and one Pod alone', async () => {
    const bench = new KubeletBench()
    await bench.start()
    const plugin = await TestDevicePlugin.start(join(bench.folder, 'data/device-plugins'), 'example.com/gpu', [])
    plugin.set([
      { ID: 'g0', topology: { nodes: [{ ID: 0 }, { ID: 1 }] } },
      { ID: 'g1', health: 'Unhealthy' },
      { ID: 'g2' },
    ])
    const client = new RpcClient(join(bench.folder, 'data/pod-resources/kubelet.sock'), {
      timeoutMs: 5_000,
      failed: (failure, cause) => pluginCallFailed.make({ ...failure, plugin: 'the kubelet' }, cause),
    })
    const call = client.service(proto('pod-resources').lookupService('v1.PodResourcesLister'))
    const old = client.service(proto('pod-resources-old').lookupService('v1alpha1.PodResourcesLister'))
    try {
      await eventually('the Node has them', async () => {
        bench.clock.advance(20)
        return (await bench.node())?.status?.allocatable?.['example.com/gpu'] === '2'
      })
      await bench.create('ended', { restartPolicy: 'Never' })
      await bench.ready('ended')
      bench.runtime.endContainer('main', 0)
      await bench.until('the end', 'ended', (pod) => pod?.status?.phase === 'Succeeded')
      await bench.create('plain')
      await bench.ready('plain')
      await bench.create('with', {
        initContainers: [],
        containers: [named('main', { resources: { limits: { 'example.com/gpu': '1' } } }), named('beside')],
      })
      await bench.ready('with')
      const at = (ID: number): object => ({
        resourceName: 'example.com/gpu',
        deviceIds: ['g0'],
        topology: { nodes: [{ ID }] },
      })
      const none = { devices: [], cpuIds: [], memory: [], dynamicResources: [] }
      const described = {
        name: 'with',
        namespace: 'default',
        containers: [
          { ...none, name: 'main', devices: [at(0), at(1)] },
          { ...none, name: 'beside' },
        ],
      }
      deepEqual(await call('List', {}), {
        podResources: [{ name: 'plain', namespace: 'default', containers: [{ ...none, name: 'main' }] }, described],
      })
      deepEqual(await call('Get', { podName: 'with', podNamespace: 'default' }), { podResources: described })
      deepEqual(await call('GetAllocatableResources', {}), {
        cpuIds: [],
        memory: [],
        devices: [at(0), at(1), { resourceName: 'example.com/gpu', deviceIds: ['g2'], topology: null }],
      })
      const { podResources } = await old<{
        readonly podResources: readonly { readonly containers: readonly object[] }[]
      }>('List', {})
      deepEqual(podResources[1]?.containers[0], {
        name: 'main',
        devices: [
          { resourceName: 'example.com/gpu', deviceIds: ['g0'] },
          { resourceName: 'example.com/gpu', deviceIds: ['g0'] },
        ],
      })
      match(
        await call('Get', { podName: 'other', podNamespace: 'default' }).then(
          () => '',
          (error: Error) => error.message,
        ),
        /pod other in namespace default not found/,
      )
    } finally {
      client.close()
      await bench.stop()
      await plugin.stop()
    }
  })
})
