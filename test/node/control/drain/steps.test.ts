// The drain of a leaving node, with the real controllers and scheduler in virtual time.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { DrainReport } from '../../../../node/base/control.ts'
import { createClient } from '../../../../node/client/client.ts'
import { ApiError } from '../../../../node/client/errors.ts'
import { nodes } from '../../../../node/client/resource-types.ts'
import { budgetObstacles } from '../../../../node/control/drain/obstacles.ts'
import { drainStep } from '../../../../node/control/drain/steps.ts'
import type { DrainRequest } from '../../../../node/control/routes.ts'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { isPodActive, isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { publishedAnnotation } from '../../../../node/public-dns/model/status.ts'
import { planNodes } from '../../../../node/public-dns/node-plan.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { nodeAt } from '../../../support/public-dns/nodes.ts'

const withPod = (spec: Partial<PodSpec>): object => ({
  template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'main', image: 'web' }], ...spec } },
})

const withHostPath = (path: string, readOnly: boolean): object =>
  withPod({
    volumes: [{ name: 'files', hostPath: { path } }],
    containers: [{ name: 'main', image: 'web', volumeMounts: [{ name: 'files', mountPath: '/files', readOnly }] }],
  })

describe('control / drain', () => {
  let plane: ControlPlane
  let report: DrainReport
  let fewestReady: number
  let mostPods: number
  beforeEach(async () => {
    plane = new ControlPlane()
    report = {}
    fewestReady = Number.POSITIVE_INFINITY
    mostPods = 0
    plane.addNode('old')
    await plane.start()
  })
  afterEach(() => plane.stop())

  const active = (): readonly Pod[] => plane.pods().filter(isPodActive)
  const places = (): readonly string[] =>
    active()
      .map(({ spec }) => spec?.nodeName ?? 'none')
      .sort()
  const waits = (): string => (report.waits ?? []).map(({ what }) => what).join('\n')
  const oldNode = (): Promise<Node> => createClient(plane.api).resource(nodes).get('old')
  const patchNode = (name: string, patch: object) =>
    createClient(plane.api).resource(nodes).patch(name, undefined, patch)
  const fillNewNode = (): void =>
    plane.api.change('/api/v1/nodes/new', (node: Node) => ({
      ...node,
      status: { ...node.status, allocatable: { pods: '0' } },
    }))

  async function deployed(replicas: number, more: object = {}): Promise<void> {
    plane.deploy('web', replicas, 'web', more)
    await plane.runKubelets()
    plane.addNode('new')
  }

  async function take(step: DrainRequest['step']): Promise<DrainReport> {
    report = await drainStep(createClient(plane.api), plane.clock, 'old', { step, serving: report.serving })
    await plane.run()
    fewestReady = Math.min(fewestReady, active().filter(isPodReady).length)
    mostPods = Math.max(mostPods, active().length)
    return report
  }

  /** Proceeds for half a minute, or until the drain is complete. */
  async function proceed(podsStart = true): Promise<void> {
    for (let round = 0; round < 10; round++) {
      if ((await take('proceed')).waits?.length === 0) return
      if (podsStart) await plane.runKubelets()
      plane.clock.advance(3_000)
    }
  }

  for (const replicas of [1, 3]) {
    it(`keeps ${replicas} Ready until their successors are`, async () => {
      await deployed(replicas)
      await proceed(false)
      match(waits(), /^Pod default\/web-\S+ to become Ready on new$/)
      await proceed()
      deepEqual([waits(), fewestReady, places()], ['', replicas, Array.from({ length: replicas }, () => 'new')])
    })
  }

  it('moves Pods that must not run twice one at a time', async () => {
    await deployed(2, { strategy: { type: 'Recreate' } })
    await proceed()
    deepEqual([waits(), fewestReady, mostPods, places()], ['', 1, 2, ['new', 'new']])
  })

  it('is not complete until the successor of the last Pod is Ready', async () => {
    await deployed(1, { strategy: { type: 'Recreate' } })
    await proceed(false)
    match(waits(), /to become Ready on new/)
  })

  it('waits for a disruption budget', async () => {
    await deployed(1)
    const send = plane.api.send.bind(plane.api)
    const refusal = new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code: 429 })
    plane.api.send = (request) => (request.path.endsWith('/eviction') ? Promise.reject(refusal) : send(request))
    await proceed()
    match(waits(), /the disruption budget of Pod default\/web/)
    deepEqual(places(), ['new', 'old'])
  })

  it('says why a successor has no place, and a cancellation leaves all as it was', async () => {
    await deployed(1)
    fillNewNode()
    await proceed()
    match(waits(), /a Pod of default\/web on another node: .*Too many pods/)
    await take('cancel')
    await plane.runKubelets()
    deepEqual([fewestReady, places(), (await oldNode()).spec?.unschedulable], [1, ['old'], undefined])
  })

  it('refuses beforehand if a Pod that must stop first has no room elsewhere', async () => {
    await deployed(1, { strategy: { type: 'Recreate' } })
    deepEqual((await take('check')).obstacles, [])
    fillNewNode()
    match(String((await take('check')).obstacles), /no other node can run default\/web: .*Too many pods/)
  })

  it("a cancellation keeps the owner's own cordon", async () => {
    await patchNode('old', { spec: { unschedulable: true } })
    await proceed()
    await take('cancel')
    equal((await oldNode()).spec?.unschedulable, true)
  })

  it('evicts nothing until the address has left DNS and its TTL has passed', async () => {
    const publish = (ttl: string | null) =>
      patchNode('old', { metadata: { annotations: { [publishedAnnotation]: ttl } } })
    await deployed(1)
    await publish('50')
    await proceed()
    match(waits(), /to leave DNS/)
    const node = { ...(await oldNode()), status: nodeAt('old', ['198.51.100.1']).status }
    equal(planNodes([], { nodes: [node], nowMs: 0, needsLexicon: false, declared: () => undefined })[0]?.state, 'down')
    await publish(null)
    await proceed()
    deepEqual([waits(), places()], ['cached DNS records to expire (50 s)', ['new', 'old']])
    await proceed()
    deepEqual([waits(), places()], ['', ['new']])
  })

  const refused: readonly (readonly [string, object, RegExp])[] = [
    [
      'a node selector',
      withPod({ nodeSelector: { 'kubernetes.io/hostname': 'old' } }),
      /no other node can run default\/web/,
    ],
    ['a node name', withPod({ nodeName: 'old' }), /no other node can run default\/web/],
    ['data in a host folder', withHostPath('/srv/data', false), /writes to the host path \/srv\/data/],
  ]
  for (const [name, spec, reason] of refused) {
    it(`refuses a workload with ${name}, and changes nothing`, async () => {
      await deployed(1, spec)
      for (const step of ['check', 'proceed'] as const) match(String((await take(step)).obstacles), reason)
      deepEqual([places(), (await oldNode()).spec?.unschedulable], [['old'], undefined])
    })
  }

  for (const [path, readOnly] of [
    ['/srv/data', true],
    ['/var/run/docker.sock', false],
  ] as const) {
    it(`takes ${path}${readOnly ? ', read-only,' : ''} for no data`, async () => {
      await deployed(1, withHostPath(path, readOnly))
      deepEqual((await take('check')).obstacles, [])
    })
  }

  it('moves no volume whose Pod a budget does not allow to stop', () => {
    const metadata = { namespace: 'shop', name: 'db' }
    const pod: Pod = {
      metadata,
      spec: {
        containers: [],
        volumes: ['data', 'log'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
      },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    }
    const obstacles = (claim: string, disruptionsAllowed: number): readonly string[] => {
      const status = { disruptionsAllowed, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 }
      return budgetObstacles([pod], [claim], [{ metadata, spec: { selector: {} }, status }])
    }
    ok(obstacles('shop/data', 0)[0]?.includes('shop/db'))
    deepEqual([obstacles('shop/data', 1), obstacles('shop/other', 0)], [[], []])
  })
})
