// Pods on a Node that may only be cut off, with the real controllers and scheduler: which are retained, and for how
// long.
import { deepEqual, equal } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { createClient } from '../../../../node/client/client.ts'
import { deployments, nodes, pods } from '../../../../node/client/resource-types.ts'
import { retainedAfterReturnMs, retainedWhileReadyMs } from '../../../../node/controllers/limits.ts'
import { absenceOf, planRetention } from '../../../../node/controllers/node-lifecycle/retention.ts'
import { needlessRetained } from '../../../../node/controllers/replicaset/retained.ts'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { zoneLabel } from '../../../../node/objects/node-address.ts'
import { isPodActive, isPodReady, podCondition } from '../../../../node/objects/pods/lifecycle.ts'
import { isRetained } from '../../../../node/objects/pods/retention.ts'
import { grantedTie, tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import { taintUnreachable } from '../../../../node/objects/pods/tolerations.ts'
import { servingLevel } from '../../../../protocol/base/levels.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const containers = [{ name: 'main', image: 'nginx' }]

describe('controllers / node lifecycle / retention', () => {
  let plane: ControlPlane
  /** The first Pod of the Deployment, as it was before the fault. */
  let first: Pod
  beforeEach(() => {
    plane = new ControlPlane()
  })
  afterEach(() => plane.stop())

  const client = () => createClient(plane.api)
  const original = (): Pod | undefined => plane.pods().find(({ metadata }) => metadata.uid === first.metadata.uid)
  const readyOn = (): readonly unknown[] =>
    plane
      .pods()
      .filter(isPodReady)
      .map(({ spec }) => spec?.nodeName)

  function addMachine(name: string): void {
    const [zone, address] = name === 'server' ? ['cloud', '203.0.113.7'] : ['home', '192.168.1.7']
    plane.addNode(name)
    plane.api.change(`/api/v1/nodes/${name}`, (node: Node): Node => ({
      ...node,
      metadata: { ...node.metadata, labels: { ...node.metadata.labels, [zoneLabel]: zone } },
      status: { ...node.status, addresses: [{ type: 'ExternalIP', address }] },
    }))
  }

  async function deployOn(machine: string, others: readonly string[], spec: Partial<PodSpec> = {}): Promise<void> {
    addMachine(machine)
    await plane.start()
    plane.deploy('web', 1, 'nginx', {
      template: { metadata: { labels: { app: 'web' } }, spec: { containers, ...spec } },
    })
    await plane.runKubelets()
    first = plane.pods()[0] ?? { metadata: {} }
    others.forEach(addMachine)
    await plane.run()
  }

  async function wait(ms: number): Promise<void> {
    plane.clock.advance(ms)
    await plane.runKubelets()
  }

  async function lose(...machines: readonly string[]): Promise<void> {
    for (const name of machines) plane.membership.set(name, 'dead')
    await plane.run()
    await wait(5_000)
  }

  /** Its kubelet reports the Node first, and then its Pods. */
  async function bringBack(name: string, arePodsReady = true): Promise<void> {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: timestamp(plane.clock.wallMs()) }]
    const ready = [{ status: { conditions } }, { subresource: 'status' }] as const
    plane.membership.set(name, 'alive')
    await wait(1_000)
    await client()
      .resource(nodes)
      .patch(name, undefined, ...ready)
    await wait(1_000)
    for (const { metadata } of plane.pods().filter(({ spec }) => arePodsReady && spec?.nodeName === name)) {
      await client()
        .resource(pods)
        .patch(metadata.name ?? '', 'default', ...ready)
    }
    await wait(1_000)
  }

  it('a Pod of the only public machine is replaced and stays; at each return the replacement goes', async () => {
    await deployOn('server', ['box'])
    for (const absentMs of [20_000, 86_400_000]) {
      await lose('server')
      await wait(absentMs)
      deepEqual([readyOn(), plane.deployment('web')?.status?.replicas], [['box'], 1])
      deepEqual(
        plane.pods().map((pod) => podCondition(pod, 'DisruptionTarget')),
        [undefined, undefined],
      )
      await bringBack('server')
      deepEqual(plane.pods(), [original()])
    }
    await wait(retainedWhileReadyMs)
    deepEqual(plane.pods().map(isRetained), [false])
  })

  it('one that does not become ready after the return gives way to its replacement', async () => {
    await deployOn('server', ['box'])
    await lose('server')
    await bringBack('server', false)
    await wait(retainedWhileReadyMs)
    equal(plane.pods().length, 2)
    await wait(retainedAfterReturnMs)
    deepEqual([original(), readyOn()], [undefined, ['box']])
  })

  it('the mark needs no update of the Pod that a webhook could refuse', async () => {
    await deployOn('server', ['box'])
    await lose('server')
    equal(plane.pods().filter(isRetained).length, 1)
    deepEqual(
      plane.api.writes.filter((write) => write.endsWith(`/pods/${first.metadata.name}`)),
      [],
    )
  })

  it('is replaced only when its toleration has run out', async () => {
    const toleration = { key: taintUnreachable, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 }
    await deployOn('server', ['box'], { tolerations: [toleration] })
    await lose('server')
    equal(plane.pods().length, 1)
    await wait(60_000)
    deepEqual([plane.pods().length, readyOn()], [2, ['box']])
  })

  const patchWeb = (spec: object) => client().resource(deployments).patch('web', 'default', { spec })
  const template = { metadata: { annotations: { version: '2' } } }
  const outOfService = { spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] } }
  for (const [what, act] of Object.entries({
    'a deletion': () =>
      client()
        .resource(pods)
        .delete(first.metadata.name ?? '', 'default'),
    'scaling down': () => patchWeb({ replicas: 0 }),
    'a rolling update': () => patchWeb({ template }),
    'an update by Recreate': () => patchWeb({ template, strategy: { type: 'Recreate', rollingUpdate: null } }),
    'a taint of the user': () => client().resource(nodes).patch('server', undefined, outOfService),
  })) {
    it(`${what} is not held up`, async () => {
      await deployOn('server', ['box'])
      await lose('server')
      await act()
      await wait(1_000)
      deepEqual([original(), readyOn()], [undefined, what === 'scaling down' ? [] : ['box']])
    })
  }

  it('a Pod of a home that is cut off goes when its replacement is available', async () => {
    await deployOn('box', ['server'])
    await patchWeb({ minReadySeconds: 30 })
    await lose('box')
    equal(plane.pods().filter(isPodActive).length, 2)
    await wait(30_000)
    deepEqual([original(), readyOn()], [undefined, ['server']])
  })

  it('Pods that nothing can replace stay, also while the machines of their home return one by one', async () => {
    await deployOn('box', ['other-box', 'server'], { nodeSelector: { 'kubernetes.io/hostname': 'box' } })
    const bare: Pod = { metadata: { name: 'bare' }, spec: { nodeName: 'box', containers } }
    plane.api.put('/api/v1/namespaces/default/pods', bare)
    await wait(0)
    const uids = () => plane.pods().map(({ metadata }) => metadata.uid)
    const before = uids()
    await lose('box', 'other-box')
    await bringBack('other-box')
    await bringBack('box')
    deepEqual(uids(), before)
  })

  it('a Pod of a home makes room if its replacement is refused', async () => {
    await deployOn('box', [])
    await lose('box')
    const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate' }]
    deepEqual(needlessRetained({ metadata: {}, status: { replicas: 0, conditions } }, plane.pods(), 0), [original()])
  })

  it('a Pod beside a tied one of its namespace is retained, unless it would block its replacement', async () => {
    await deployOn('box', [])
    const besideTied = (namespace: string) => {
      const metadata = { ...first.metadata, namespace, annotations: { [tieAnnotation]: grantedTie(first) } }
      return absenceOf({ metadata: {} }, [{ metadata }], [])
    }
    equal(planRetention(first, besideTied('default')), 'until-return')
    equal(planRetention(first, besideTied('other')), undefined)
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: zoneLabel }] }
    const onePerZone = { ...first, spec: { containers, affinity: { podAntiAffinity } } }
    equal(planRetention(onePerZone, besideTied('default')), undefined)
  })

  it('a machine that dies beside living ones of its site loses its Pods at once', async () => {
    await deployOn('box', ['other-box'], { nodeSelector: { 'kubernetes.io/hostname': 'box' } })
    await lose('box')
    equal(original(), undefined)
  })

  it('nothing is retained while some peers do not know the mark', async () => {
    plane.featureLevel = servingLevel - 1
    await deployOn('server', ['box'])
    await lose('server')
    deepEqual([original(), readyOn()], [undefined, ['box']])
  })
})
