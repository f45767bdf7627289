// Pods that must be unique on a node that is gone: they stay until the leader says that its lease is over, then go at once and
// in the version that was seen before, and their addresses are fenced. All others go as their tolerations say.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { fencedPods } from '../../../../node/objects/pods/fence.ts'
import type { Job } from '../../../../node/objects/generated/batch-v1.ts'
import type { Node, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { taintNotReady } from '../../../../node/objects/pods/tolerations.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { eventually } from '../../../support/eventually.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const podPath = '/api/v1/namespaces/default/pods/db-0'

describe('controllers / node lifecycle / controller', () => {
  let plane: ControlPlane
  beforeEach(async () => {
    plane = new ControlPlane()
    plane.addNode('n1')
    await plane.start()
    plane.api.put('/apis/apps/v1/namespaces/default/statefulsets', {
      metadata: { name: 'db' },
      spec: { replicas: 1, serviceName: 'db', selector: { matchLabels: { app: 'db' } }, template: { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'main', image: 'nginx' }] } } },
    } as never)
    plane.deploy('web', 1)
    await plane.runKubelets()
    plane.addNode('n2')
  })
  afterEach(() => plane.stop())

  const db = (): Pod | undefined => plane.api.get<Pod>(podPath)
  const wait = async (ms: number): Promise<void> => {
    plane.clock.advance(ms)
    await plane.runKubelets()
  }

  for (const conditions of [[], [{ type: 'Shutdown', status: 'True' }]]) {
    it(`a Pod that nobody would replace ${conditions.length === 0 ? 'is evicted from a machine that died' : 'waits for a machine that was shut down'}`, async () => {
      const bare: Pod = { metadata: { name: 'bare' }, spec: { nodeName: 'n1', containers: [{ name: 'main', image: 'nginx' }] } }
      plane.api.put('/api/v1/namespaces/default/pods', bare)
      plane.api.change('/api/v1/nodes/n1', (node: Node) => ({ ...node, status: { ...node.status, conditions: [...node.status?.conditions ?? [], ...conditions] } }))
      await plane.run()
      plane.membership.set('n1', 'dead')
      await wait(5_000)
      await wait(3_600_000)
      const left = plane.pods().filter((pod) => pod.spec?.nodeName === 'n1' && pod.metadata.deletionTimestamp === undefined)
      deepEqual(left.map(({ metadata }) => metadata.name).sort(), conditions.length === 0 ? ['db-0'] : ['bare', 'db-0'])
    })
  }

  it('the time in which a machine was off with the whole cluster does not count against its Pods; the time after its boot does', async () => {
    const staying = (): number => plane.pods().filter((pod) => pod.spec?.nodeName === 'n1' && pod.metadata.deletionTimestamp === undefined).length
    const tolerations = [{ key: taintNotReady, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }]
    for (const { metadata } of plane.pods()) {
      plane.api.change(`/api/v1/namespaces/default/pods/${metadata.name}`, (pod: Pod): Pod => ({ ...pod, spec: { containers: [], ...pod.spec, tolerations } }))
    }
    const lastNight = timestamp(plane.clock.wallMs() - 8 * 3_600_000)
    plane.api.change('/api/v1/nodes/n1', (node: Node): Node => ({
      ...node,
      spec: { ...node.spec, taints: [{ key: taintNotReady, effect: 'NoExecute', timeAdded: lastNight }] },
      status: { ...node.status, conditions: [{ type: 'Ready', status: 'False' }, { type: 'Shutdown', status: 'True' }] },
    }))
    await wait(100)
    await wait(200_000)
    equal(staying(), 2)
    await wait(200_000)
    equal(staying(), 0)
  })

  it('a node that is not ready keeps its Pods until another node is ready', async () => {
    const staying = (): number => plane.pods().filter((pod) => pod.spec?.nodeName === 'n1' && pod.metadata.deletionTimestamp === undefined).length
    const report = (name: string, status: string): void => {
      plane.api.change(`/api/v1/nodes/${name}`, (node: Node): Node => ({ ...node, status: { ...node.status, conditions: [{ type: 'Ready', status }] } }))
    }
    report('n2', 'False')
    report('n1', 'False')
    await wait(100)
    await wait(400_000)
    equal(staying(), 2)
    report('n2', 'True')
    await wait(100)
    await wait(60_000)
    equal(staying(), 0)
  })

  it('waits for the end of the lease, and never asks about what may move at once', async () => {
    const before = db()?.metadata.uid
    equal(db()?.spec?.nodeName, 'n1')
    plane.membership.set('n1', 'dead')
    await wait(5_000)
    equal(db()?.metadata.uid, before)
    equal(db()?.metadata.deletionTimestamp, undefined)
    ok(plane.pods().some((pod) => pod.metadata.name?.startsWith('web-') === true && pod.spec?.nodeName === 'n2'), 'the Deployment has its Pod elsewhere')
    const address = db()?.status?.podIP ?? ''
    plane.takeover.over.add('n1')
    await wait(1_000)
    ok(db()?.metadata.uid !== before)
    equal(db()?.spec?.nodeName, 'n2')
    equal(db()?.status?.phase, 'Running')
    deepEqual(fencedPods(plane.api.get<Node>('/api/v1/nodes/n1') ?? { metadata: {} }), [{ uid: before, address }])
  })

  it('leaves it alone when the node is back before', async () => {
    const before = db()?.metadata.uid
    plane.membership.set('n1', 'dead')
    await wait(5_000)
    plane.membership.set('n1', 'alive')
    await wait(100)
    equal(db()?.metadata.uid, before, 'not before its kubelet has told the API that it is back either')
    plane.api.change('/api/v1/nodes/n1', (node: Node) => ({ ...node, status: { ...node.status, conditions: [{ type: 'Ready', status: 'True' }] } }))
    await wait(20_000)
    equal(db()?.metadata.uid, before)
    equal(db()?.metadata.deletionTimestamp, undefined)
  })

  it('keeps the Pods of a peer that is back, also before its kubelet has reported', async () => {
    const web = (): Pod | undefined => plane.pods().find((pod) => pod.metadata.name?.startsWith('web-'))
    const before = web()?.metadata
    const patient = [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', tolerationSeconds: 60 }]
    plane.api.change(`/api/v1/namespaces/default/pods/${before?.name}`, (pod: Pod) => ({ ...pod, spec: { ...pod.spec, tolerations: patient } }))
    plane.membership.set('n1', 'dead')
    await wait(5_000)
    plane.membership.set('n1', 'alive')
    await wait(100_000)
    deepEqual([web()?.metadata.uid, web()?.metadata.deletionTimestamp], [before?.uid, undefined])
    plane.membership.set('n1', 'dead')
    await wait(1_000)
    ok(web()?.metadata.uid !== before?.uid)
  })

  it('leaves Pods where only the daemon is down, for a minute, and replaces them at once when the machine falls silent', async () => {
    plane.api.change('/api/v1/nodes/n1', (node: Node) => ({ ...node, status: { ...node.status, addresses: [{ type: 'InternalIP', address: '10.0.0.1' }], daemonEndpoints: { kubeletEndpoint: { Port: 10250 } } } }))
    await plane.run()
    const web = (): Pod | undefined => plane.pods().find((pod) => pod.metadata.name?.startsWith('web-'))
    const isReady = (pod: Pod | undefined): boolean => pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true
    plane.refusing.add('10.0.0.1')
    const before = web()?.metadata.uid
    for (const _ of ['killed', 'killed again']) {
      plane.membership.set('n1', 'dead')
      await wait(40_000)
      deepEqual([web()?.metadata.uid, web()?.metadata.deletionTimestamp, isReady(web())], [before, undefined, true])
      plane.membership.set('n1', 'alive')
      await wait(1_000)
    }
    plane.membership.set('n1', 'dead')
    await wait(1_000)
    equal(web()?.metadata.uid, before)
    plane.refusing.clear()
    await wait(1_000)
    equal(web()?.spec?.nodeName, 'n2')
  })

  it('says that it is not ready before the machine has been given time to answer', async () => {
    plane.api.change('/api/v1/nodes/n1', (node: Node) => ({ ...node, status: { ...node.status, addresses: [{ type: 'InternalIP', address: '10.0.0.1' }], daemonEndpoints: { kubeletEndpoint: { Port: 10250 } } } }))
    await plane.run()
    const answer = Promise.withResolvers<void>()
    plane.signOfLife = answer.promise
    plane.membership.set('n1', 'dead')
    try {
      await eventually('the Pod to be not ready', () => db()?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'False'), 1_000)
      deepEqual(plane.pods().filter(isPodReady).map((pod) => pod.metadata.labels?.app), ['web'])
    } finally {
      answer.resolve()
    }
  })

  it('does not take away what was claimed while it asked (P24)', async () => {
    const before = db()?.metadata.uid
    plane.membership.set('n1', 'dead')
    await wait(1_000)
    let claims = 0
    plane.takeover.asked = () => {
      // The kubelet got a lease again, just when the leader has said that the old one was over.
      if (claims++ === 0) plane.api.change(podPath, (pod: Pod) => ({ ...pod, metadata: { ...pod.metadata, annotations: { claimed: 'again' } } }))
      plane.membership.set('n1', 'alive')
    }
    plane.takeover.over.add('n1')
    await wait(1_000)
    ok(claims > 0)
    equal(db()?.metadata.uid, before)
  })

  it('tells the owner that it was no failure of the Pod', async () => {
    plane.api.put('/api/v1/persistentvolumes', makeVolume('v') as never)
    plane.api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim() as never)
    const path = '/apis/batch/v1/namespaces/default/jobs'
    plane.api.put(path, {
      metadata: { name: 'import' },
      spec: {
        completions: 1, parallelism: 1, backoffLimit: 0, selector: { matchLabels: { job: 'import' } },
        podFailurePolicy: { rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }] },
        template: { metadata: { labels: { job: 'import' } }, spec: { nodeSelector: { 'kubernetes.io/hostname': 'n2' }, restartPolicy: 'Never', containers: [{ name: 'main', image: 'nginx' }], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } },
      },
    } as never)
    await plane.runKubelets()
    const own = (): readonly Pod[] => plane.pods().filter((pod) => pod.metadata.labels?.['job'] === 'import')
    const [before] = own()
    equal(before?.status?.phase, 'Running')
    plane.takeover.over.add('n2')
    plane.membership.set('n2', 'dead')
    await wait(5_000)
    const [after] = own()
    ok(after !== undefined && after.metadata.uid !== before?.metadata.uid, 'another one takes its place')
    equal(plane.api.get<Job>(`${path}/import`)?.status?.failed ?? 0, 0)
  })

  for (const phase of ['Running', 'Succeeded']) {
    it(`one that its user deleted is forgotten at the end of the lease as well (${phase})`, async () => {
      const before = db()?.metadata.uid
      plane.membership.set('n1', 'dead')
      await plane.api.send({ method: 'DELETE', path: podPath, body: {} })
      plane.api.change(podPath, (pod: Pod) => ({ ...pod, status: { ...pod.status, phase } }))
      await wait(2_000)
      equal(db()?.metadata.uid, before)
      ok(db()?.metadata.deletionTimestamp !== undefined)
      plane.takeover.over.add('n1')
      await wait(1_000)
      equal(db()?.spec?.nodeName, 'n2')
    })
  }
})
