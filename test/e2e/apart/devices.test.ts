// Devices on real containers: each Pod has its own, a third one waits, and nothing is given twice though the plugin and
// the daemon die.
import { deepEqual, equal, match } from 'node:assert/strict'
import { join } from 'node:path'
import type { Node, Pod, ResourceQuota } from '../../../node/objects/generated/core-v1.ts'
import { TestCluster, report } from '../../support/clusters/cluster.ts'
import { TestDevicePlugin } from '../../support/devices/device-plugin.ts'
import { eventually } from '../../support/eventually.ts'

const gpu = 'example.com/gpu'

const pod = (name: string): string => `---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: render } }
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: busybox
    command: [sh, -c, 'while :; do sleep 1; done']
    resources: { limits: { ${gpu}: 1 } }
`

/** It mounts the folders by the names that charts have for them. */
const monitor = `---
apiVersion: v1
kind: Pod
metadata: { name: monitor }
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: busybox
    command: [sh, -c, 'while :; do sleep 1; done']
    volumeMounts: [{ name: plugins, mountPath: /kubelet/device-plugins }, { name: resources, mountPath: /kubelet/pod-resources }]
  volumes:
  - { name: plugins, hostPath: { path: /var/lib/kubelet/device-plugins, type: Directory } }
  - { name: resources, hostPath: { path: /var/lib/kubelet/pod-resources, type: Directory } }
`

describe('e2e / devices', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  let plugin: TestDevicePlugin

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up('--peers', '1')
  })
  after(async function () {
    this.timeout(60_000)
    await plugin?.stop()
    await cluster?.purge()
  })

  it('gives each Pod its own device, also after the plugin and the daemon were killed', async () => {
    const [name = ''] = cluster.names
    const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
    const folder = join(cluster.dataDirectory(name), 'kubelet/device-plugins')
    const start = async (): Promise<void> => {
      plugin = new TestDevicePlugin(folder, gpu, ['null', 'zero'])
      // Both are real devices, and what a container reads from them tells which one it has.
      plugin.fittings = ([id]) => ({
        envs: { GPU: id },
        devices: [{ containerPath: '/dev/gpu', hostPath: `/dev/${id}`, permissions: 'rw' }],
      })
      await plugin.start()
    }
    const has = (amounts: string): Promise<unknown> =>
      eventually(
        `the Node has ${amounts}`,
        async () => {
          const { capacity, allocatable } = (await cluster.get<Node>('node', name)).status ?? {}
          return `${capacity?.[gpu]} ${allocatable?.[gpu]}` === amounts
        },
        20_000,
      )
    /** Which device a Pod sees, by its variable and by the device itself. */
    const seenBy = async (each: string): Promise<string> =>
      (await kubectl('exec', each, '--', 'sh', '-c', 'echo $GPU $(head -c 3 /dev/gpu | wc -c)')).trim()

    let startMs = performance.now()
    await start()
    await has('2 2')
    report('a plugin begins until the Node has its devices', startMs)

    await cluster.apply(pod('one') + pod('two') + monitor)
    await kubectl('wait', '--for=condition=Ready', 'pod/one', 'pod/two', 'pod/monitor', '--timeout=20s')
    const seen = [await seenBy('one'), await seenBy('two')]
    deepEqual([...seen].sort(), ['null 0', 'zero 3'])
    await kubectl('create', 'quota', 'gpus', `--hard=requests.${gpu}=2`)
    await eventually(
      'the quota to be counted',
      async () => (await cluster.get<ResourceQuota>('quota', 'gpus')).status?.used?.[`requests.${gpu}`] === '2',
    )
    match(
      (await cluster.kubectl.run(['apply', '-f', '-'], pod('three'))).stderr,
      /exceeded quota: gpus, requested: requests.example.com\/gpu=1, used: requests.example.com\/gpu=2, limited: requests.example.com\/gpu=2/,
    )
    await kubectl('delete', 'quota', 'gpus')
    await cluster.apply(pod('three'))
    const waits = await eventually(
      'the third to wait',
      async () =>
        (await cluster.get<Pod>('pod', 'three')).status?.conditions?.find((each) => each.type === 'PodScheduled')
          ?.message,
    )
    match(waits, /^0\/1 nodes are available: 1 Insufficient example.com\/gpu/)

    startMs = performance.now()
    await plugin.stop()
    await has('2 0')
    report('the plugin is killed until the Node says so', startMs)
    await start()
    await has('2 2')

    startMs = performance.now()
    await cluster.local.killDaemon(name)
    await cluster.member(name)
    await has('2 2')
    report('the daemon is killed until the Node has its devices again', startMs)
    deepEqual([await seenBy('one'), await seenBy('two')], seen)
    // New ones in the same folders: so plugins and monitors find them.
    await kubectl(
      'exec',
      'monitor',
      '--',
      'sh',
      '-c',
      'test -S /kubelet/device-plugins/kubelet.sock && test -S /kubelet/pod-resources/kubelet.sock',
    )

    await kubectl('delete', 'pod', 'one')
    await kubectl('wait', '--for=condition=Ready', 'pod/three', '--timeout=20s')
    deepEqual([await seenBy('two'), await seenBy('three')], [seen[1], seen[0]])
    equal(
      (await cluster.pods('app=render')).some((each) => each.status?.phase === 'Failed'),
      false,
    )
  })
})
