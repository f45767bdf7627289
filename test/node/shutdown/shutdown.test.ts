// A shutdown on the real kubelet, with a fake API and runtime: the order in which Pods stop, what becomes of each, and
// a cancelled one.
import { deepEqual, equal } from 'node:assert/strict'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { withMachineState } from '../../../node/kubelet/node/node-conditions.ts'
import { Shutdown } from '../../../node/shutdown/shutdown.ts'
import type { Node, NodeStatus, Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../../node/objects/generated/discovery-v1.ts'
import { isPodReady, podCondition } from '../../../node/objects/pods/lifecycle.ts'
import { grantedTie, tieAnnotation } from '../../../node/objects/pods/tie.ts'
import { eventually } from '../../support/eventually.ts'
import { KubeletBench } from '../../support/kubelet/kubelet-bench.ts'

const ready: NodeStatus = { conditions: [{ type: 'Ready', status: 'True' }] }
const own: Node = {
  metadata: { name: 'n1' },
  spec: { taints: [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }] },
}

describe('shutdown', () => {
  let bench: KubeletBench
  let shutdown: Shutdown
  let nodes: readonly Node[]
  let slices: readonly EndpointSlice[]
  let hasQuorum: boolean

  beforeEach(async () => {
    bench = new KubeletBench()
    nodes = [own, { metadata: { name: 'n2' }, status: ready }]
    slices = []
    hasQuorum = true
    shutdown = new Shutdown(
      {
        clock: bench.clock,
        logger: silentLogger,
        client: createClient(bench.api),
        name: 'n1',
        pods: () => bench.kubelet.pods(),
        nodes: () => nodes,
        slices: () => slices,
        hasQuorum: () => hasQuorum,
        hasRoles: () => false,
        changed: () => Promise.resolve(),
      },
      join(bench.folder, 'no-mark'),
    )
    bench.isShuttingDown = () => shutdown.isUnderWay
    await bench.start()
  })
  afterEach(() => bench.stop())

  async function run(name: string, spec: Partial<PodSpec> = {}, ownerKind?: string): Promise<void> {
    await bench.create(name, { containers: [{ name, image: 'busybox' }], ...spec })
    const ownerReferences =
      ownerKind === undefined ? [] : [{ apiVersion: 'apps/v1', kind: ownerKind, name, uid: name, controller: true }]
    bench.api.change(`/api/v1/namespaces/default/pods/${name}`, (pod: Pod) => ({
      ...pod,
      metadata: { ...pod.metadata, ownerReferences },
    }))
    await bench.ready(name)
  }
  async function shutDown(): Promise<void> {
    let isDone = false
    void shutdown.begin().then(() => {
      isDone = true
    })
    await eventually('the shutdown', () => {
      bench.clock.advance(100)
      return isDone
    })
  }
  const stops = (): readonly string[] =>
    bench.runtime.calls.filter((call) => call.startsWith('stopContainer')).map((call) => call.split(' ')[1] ?? '')
  const waitsFor = (pod: Pod | undefined): string | undefined =>
    pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason

  it('stops ordinary Pods, then those of DaemonSets, then critical ones, none in more than the time of its stage', async () => {
    await run('critical', { priority: 2_000_000_000, terminationGracePeriodSeconds: 3600 })
    await run('daemon', {}, 'DaemonSet')
    await run('web', {}, 'ReplicaSet')
    await shutDown()
    deepEqual(stops(), ['web', 'daemon', 'critical'])
    equal(
      bench.runtime.calls.findLast((call) => call.startsWith('stopContainer')),
      'stopContainer critical 30',
    )
    deepEqual([await bench.pod('web'), waitsFor(await bench.pod('daemon'))], [undefined, 'NodeShutdown'])
  })

  it('a Pod that runs once ends as in Kubernetes, though it exits with success, and stays ended', async () => {
    await run('job', { restartPolicy: 'OnFailure' }, 'Job')
    await shutDown()
    await shutdown.cancel()
    await bench.restart()
    await run('later')
    const pod = await bench.pod('job')
    deepEqual(
      [pod?.status?.phase, pod?.status?.reason, pod?.status?.message],
      ['Failed', 'Terminated', 'Pod was terminated in response to imminent node shutdown.'],
    )
    equal(pod && podCondition(pod, 'DisruptionTarget')?.reason, 'TerminationByKubelet')
  })

  it('it has failed after the boot too, if that could not be written for want of a majority', async () => {
    await run('job', { restartPolicy: 'Never' }, 'Job')
    hasQuorum = false
    bench.api.breakAfter(0)
    await shutDown()
    bench.isShuttingDown = () => false
    await bench.restart(() => Promise.resolve(bench.api.repair()))
    await bench.until('its end', 'job', (pod) => pod?.status?.phase !== 'Running')
    const pod = await bench.pod('job')
    deepEqual(
      [pod?.status?.phase, pod?.status?.reason, pod?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode],
      ['Failed', 'Terminated', 0],
    )
    equal(pod && podCondition(pod, 'DisruptionTarget')?.reason, 'TerminationByKubelet')
  })

  it('Pods serve until the node has left DNS and the TTL has passed', async () => {
    await run('web')
    nodes = [{ ...own, metadata: { name: 'n1', annotations: { 'shoal.dev/dns-ttl': '40' } } }]
    void shutdown.begin()
    nodes = [own]
    const expiryMs = bench.clock.bootMs() + 40_000
    await bench.until('its end', 'web', () => stops().length > 0, 1_000)
    equal(bench.clock.bootMs() >= expiryMs, true)
  })

  it('goes on if the node does not leave DNS', async () => {
    await run('web')
    nodes = [{ ...own, metadata: { name: 'n1', annotations: { 'shoal.dev/dns-ttl': '40' } } }]
    void shutdown.begin()
    await bench.until('its end', 'web', () => stops().length > 0, 1_000)
  })

  it('the only Pod of a Service serves until another one does', async () => {
    await run('web', {}, 'ReplicaSet')
    const endpoint = {
      addresses: ['10.244.0.2'],
      nodeName: 'n1',
      targetRef: { uid: (await bench.pod('web'))?.metadata.uid },
    }
    const slice = {
      metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
      addressType: 'IPv4',
      endpoints: [endpoint],
    }
    slices = [slice]
    void shutdown.begin()
    await bench.until('its deletion', 'web', (pod) => pod?.metadata.deletionTimestamp !== undefined)
    const untilMs = bench.clock.bootMs() + 40_000
    await bench.until('more than its grace period', 'web', () => bench.clock.bootMs() >= untilMs, 2_000)
    deepEqual(stops(), [])
    slices = [{ ...slice, endpoints: [endpoint, { addresses: ['10.244.1.2'], nodeName: 'n2' }] }]
    await bench.until('its end', 'web', (pod) => pod === undefined)
  })

  for (const [where, arrange] of [
    [
      'without another Node',
      () => {
        nodes = [own]
      },
    ],
    [
      'without a majority',
      () => {
        hasQuorum = false
      },
    ],
  ] as const) {
    it(`${where} no Pod is deleted`, async () => {
      await run('web', {}, 'ReplicaSet')
      arrange()
      await shutDown()
      const pod = await bench.pod('web')
      deepEqual([stops(), pod?.metadata.deletionTimestamp, pod?.status?.phase], [['web'], undefined, 'Running'])
    })
  }

  it('a tied Pod and the rest of its application are not deleted', async () => {
    for (const [name, application] of [
      ['db', 'shop'],
      ['web', 'shop'],
      ['blog', 'blog'],
    ] as const) {
      await run(name, {}, 'ReplicaSet')
      bench.api.change(`/api/v1/namespaces/default/pods/${name}`, (pod: Pod) => {
        const annotations = name === 'db' ? { [tieAnnotation]: grantedTie(pod) } : {}
        return {
          ...pod,
          metadata: { ...pod.metadata, annotations, labels: { 'app.kubernetes.io/part-of': application } },
        }
      })
    }
    await eventually('the labels', () => bench.kubelet.pods()?.every(({ pod }) => pod.metadata.labels !== undefined))
    await shutDown()
    deepEqual(
      bench.api.all<Pod>('/api/v1/pods').map(({ metadata }) => metadata.name),
      ['db', 'web'],
    )
  })

  it('starts nothing meanwhile; once it is cancelled all runs, and no Pod says that it is disrupted', async () => {
    await run('bare')
    await shutDown()
    await bench.create('late')
    await bench.until('the new Pod to wait', 'late', (pod) => waitsFor(pod) === 'NodeShutdown')
    await bench.until(
      'the old one to say why',
      'bare',
      (pod) => pod !== undefined && !isPodReady(pod) && podCondition(pod, 'DisruptionTarget') !== undefined,
    )
    await shutdown.cancel()
    await bench.ready('late')
    await bench.until(
      'the old one to run',
      'bare',
      (pod) => pod !== undefined && isPodReady(pod) && podCondition(pod, 'DisruptionTarget') === undefined,
    )
  })

  it('the Node says so until it has been Ready again', () => {
    const said = (status: NodeStatus): readonly string[] =>
      status.conditions?.map(({ type, status: holds }) => `${type} ${holds}`).sort() ?? []
    const after = (old: NodeStatus, isShuttingDown: boolean): NodeStatus => {
      const kept = old.conditions?.filter(({ type }) => type !== 'Ready') ?? []
      return withMachineState({ conditions: [...kept, ...(ready.conditions ?? [])] }, old, {
        isShuttingDown,
        fullDisk: undefined,
        nowMs: 0,
      })
    }
    const down = after(ready, true)
    const booted = after(down, false)
    deepEqual([down, booted, after(booted, false)].map(said), [
      ['Ready False', 'Shutdown True'],
      ['Ready True', 'Shutdown True'],
      ['Ready True'],
    ])
  })
})
