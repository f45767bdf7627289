// Pods that were bound by hand, through the whole kubelet: refused ones never start and say why, once and for all.
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { eventually } from '../../../support/eventually.ts'
import { settle } from '../../../support/api/fake-api.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / pod / admitter', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
    await eventually('the Node', () => bench.node())
  })
  afterEach(() => bench.stop())

  const onPort: Partial<PodSpec> = {
    containers: [named('main', { ports: [{ containerPort: 80, hostPort: 8080, protocol: 'TCP' }] })],
  }
  const choosy: Partial<PodSpec> = { nodeSelector: { disk: 'fast' } }
  const isFailed = (pod: Pod | undefined): boolean => pod?.status?.phase === 'Failed'
  const label = (disk: string): void =>
    bench.api.change('/api/v1/nodes/n1', (node: Node) => ({
      ...node,
      metadata: { ...node.metadata, labels: { ...node.metadata.labels, disk } },
    }))

  it('refuses a port that another Pod has, and takes it once that one is gone', async () => {
    await bench.create('first', onPort)
    await bench.ready('first')
    await bench.create('second', onPort)
    await bench.until('the refusal', 'second', isFailed)
    const message = "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports"
    const { startTime, ...status } = (await bench.pod('second'))?.status ?? {}
    deepEqual(status, {
      phase: 'Failed',
      reason: 'NodePorts',
      message: `Pod was rejected: ${message}`,
      qosClass: 'BestEffort',
      observedGeneration: 1,
    })
    ok(startTime !== undefined)
    await eventually('the event', async () => (await bench.events()).includes(`NodePorts ${message}`))
    equal(bench.runtime.sandboxes.size, 1)
    await bench.delete('first')
    await bench.until('the end', 'first', (pod) => pod === undefined)
    await bench.create('third', onPort)
    await bench.ready('third')
  })

  it('of two that come at once takes one', async () => {
    await Promise.all([bench.create('one', onPort), bench.create('two', onPort)])
    const phases = async (): Promise<readonly (string | undefined)[]> =>
      [(await bench.pod('one'))?.status?.phase, (await bench.pod('two'))?.status?.phase].sort()
    await bench.until('both are decided', 'one', () => true)
    await eventually('one runs and one has failed', async () => {
      bench.clock.advance(20)
      return (await phases()).join() === 'Failed,Running'
    })
  })

  it('keeps to what it has decided, whatever becomes of the node and the daemon', async () => {
    label('fast')
    await bench.create('taken', choosy)
    await bench.ready('taken')
    label('slow')
    await bench.create('refused', choosy)
    await bench.until('the refusal', 'refused', isFailed)
    const before = (await bench.pod('refused'))?.status
    label('slower')
    await bench.restart()
    for (let turn = 0; turn < 50; turn++) {
      bench.clock.advance(100)
      await settle(2)
    }
    deepEqual([(await bench.pod('taken'))?.status?.phase, (await bench.pod('refused'))?.status], ['Running', before])
    await bench.delete('refused')
    await bench.until('it goes', 'refused', (pod) => pod === undefined)
  })

  it('asks the API for the node before it refuses: the scheduler may have seen a newer one', async () => {
    const send = bench.api.send.bind(bench.api)
    let asked = 0
    bench.api.send = async (request) => {
      const answer = await send(request)
      if (request.method !== 'GET' || request.path !== '/api/v1/nodes/n1' || request.query?.['resourceVersion'] === '0')
        return answer
      asked++
      const node = answer as Node
      return { ...node, metadata: { ...node.metadata, labels: { disk: 'fast' } } }
    }
    await bench.create('choosy', choosy)
    await bench.ready('choosy')
    equal(asked, 1)
  })

  it('goes by what it knows itself as long as there is no Node', async () => {
    await bench.kubelet.stop()
    bench.api.remove('/api/v1/nodes/n1')
    bench.runtime.listImages = () => Promise.reject(new RangeError('not now'))
    bench.kubelet = bench.make()
    await bench.kubelet.start()
    await bench.create('here', { nodeSelector: { 'kubernetes.io/hostname': 'n1' } })
    await bench.create('elsewhere', choosy)
    await bench.ready('here')
    await bench.until('the refusal', 'elsewhere', isFailed)
    equal(await bench.node(), undefined)
  })

  it('is no mill for controllers that replace what it refuses', async () => {
    const controller = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'set-1', controller: true }
    let made = 0
    const replace = async (): Promise<void> => {
      const body = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: `web-${made++}`, namespace: 'default', ownerReferences: [controller] },
        spec: { nodeName: 'n1', restartPolicy: 'Always', containers: [named('main')], ...choosy },
      }
      await bench.api.send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body })
    }
    await replace()
    for (let second = 0; second < 120; second++) {
      if (isFailed(await bench.pod(`web-${made - 1}`))) await replace()
      bench.clock.advance(1_000)
      await settle(5)
    }
    ok(made >= 5 && made <= 9, `${made} Pods in two minutes`)
    // The one that waits is not forgotten when the node comes to fit.
    label('fast')
    await bench.until('the last one runs', `web-${made - 1}`, (pod) => pod?.status?.phase === 'Running', 1_000)
  })
})
