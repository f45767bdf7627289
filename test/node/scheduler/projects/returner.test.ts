// Displaced Pods come back: new Pod first, only to a stable machine, and only if their workload allows it.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { ApiError } from '../../../../node/client/errors.ts'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { isReturning, surgeElsewhereAnnotation } from '../../../../node/objects/pods/projects.ts'
import { isRetained } from '../../../../node/objects/pods/retention.ts'
import { pinnedTo, ProjectPlane, reserving } from '../../../support/controllers/project-plane.ts'

const withHostPort = { containers: [{ name: 'main', image: 'app', ports: [{ containerPort: 53, hostPort: 53 }] }] }

describe('scheduler / projects / returner', () => {
  let plane: ProjectPlane
  beforeEach(async () => {
    plane = new ProjectPlane()
    plane.addHomes()
    plane.addHost()
    await plane.start()
    await plane.addDatabase()
  })
  afterEach(() => plane.stop())

  const pathOf = (pod: Pod | undefined): string => `/api/v1/namespaces/default/pods/${pod?.metadata.name}`
  const names = (): readonly unknown[] => plane.podsOf('web').map(({ metadata }) => metadata.name)
  const isBack = (): boolean => plane.placesOf('web').includes('server')
  const withoutKubelets = (): Promise<void> => plane.run()

  /** Lets time pass, during all of which a Pod must serve. */
  async function pass(seconds: number, run = () => plane.runKubelets()): Promise<void> {
    const endMs = plane.clock.bootMs() + seconds * 1000
    while (plane.clock.bootMs() < endMs) {
      plane.clock.advance(5_000)
      await run()
      ok(plane.podsOf('web').some(isPodReady))
    }
  }

  async function cordon(unschedulable: boolean, name = 'server'): Promise<void> {
    plane.api.change(`/api/v1/nodes/${name}`, (node: Node) => ({ ...node, spec: { ...node.spec, unschedulable } }))
    await plane.run()
  }

  async function drainAndUncordon(name = 'server'): Promise<void> {
    await cordon(true, name)
    for (const pod of plane.podsOf('web').filter(({ spec }) => spec?.nodeName === name)) plane.api.remove(pathOf(pod))
    await plane.runKubelets()
    await cordon(false, name)
    ok(!plane.placesOf('web').includes(name))
  }

  async function displaced(replicas = 1, pod: Partial<PodSpec> = {}): Promise<void> {
    await plane.addService('web', replicas, pod)
    await drainAndUncordon()
  }

  async function assertStays(): Promise<void> {
    const before = names()
    await pass(90)
    deepEqual(names(), before)
  }

  it('starts the new Pod after a minute, and ends the old one later, also under another scheduler', async () => {
    await displaced()
    await pass(50)
    ok(!isBack())
    await pass(60, withoutKubelets)
    deepEqual([isBack(), names().length, plane.deployment('web')?.spec?.replicas], [true, 2, 1])
    await plane.stop()
    await plane.start()
    await pass(20)
    deepEqual(plane.placesOf('web'), ['server'])
    await assertStays()
  })

  it('waits anew after each suspicion, and twice as long after a return', async () => {
    await displaced()
    await pass(40)
    plane.membership.set('server', 'suspect')
    plane.membership.set('server', 'alive')
    await pass(50)
    ok(!isBack())
    await pass(40)
    deepEqual(plane.placesOf('web'), ['server'])
    await drainAndUncordon()
    await assertStays()
    await pass(60)
    deepEqual(plane.placesOf('web'), ['server'])
  })

  it('does not wait for a replica that is retained on a machine that stays away', async () => {
    await plane.addService('web', 4)
    plane.membership.set('server', 'dead')
    await pass(20)
    await drainAndUncordon('far')
    await pass(90)
    deepEqual([plane.placesOf('web').includes('far'), plane.pods().some(isRetained)], [true, true])
  })

  it('spreads replicas again that had to share a machine', async () => {
    await plane.addService('web', 4)
    await drainAndUncordon('far')
    await pass(90)
    deepEqual(plane.placesOf('web'), ['box-1', 'box-2', 'far', 'server'])
  })

  it('brings a Pod to the data whose predecessor took the room there', async () => {
    await plane.addService('web', 1, reserving('3Gi'))
    await plane.update('web', { version: '2' })
    ok(!isBack())
    await pass(90)
    deepEqual(plane.placesOf('web'), ['server'])
  })

  it('leaves a Pod without the mark, as earlier versions placed it', async () => {
    await displaced()
    const unmarked = (pod: Pod): Pod => ({ ...pod, metadata: { ...pod.metadata, annotations: {} } })
    plane.api.change(pathOf(plane.podsOf('web')[0]), unmarked)
    await assertStays()
  })

  it('leaves a Pod that is not safe to evict', async () => {
    await plane.addService('web')
    await plane.update('web', { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' })
    await drainAndUncordon()
    await assertStays()
  })

  it('leaves a Pod whose place was taken', async () => {
    await displaced(1, reserving('2Gi'))
    await plane.addService('worker', 1, { ...pinnedTo('server'), ...reserving('3Gi') })
    await assertStays()
  })

  it('leaves a Pod where the user prefers it, though no second one fits there', async () => {
    const preference = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['far'] }] }
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] }
    await cordon(true)
    await plane.addService('web', 1, { ...withHostPort, affinity: { nodeAffinity } })
    await cordon(false)
    await assertStays()
  })

  it('runs two Pods of a service that stops first only if that is for a port of the machine', async () => {
    await displaced(1, withHostPort)
    await plane.change('web', { strategy: { type: 'Recreate' } })
    await assertStays()
    await plane.change('web', {}, { [surgeElsewhereAnnotation]: 'true' })
    await pass(30)
    deepEqual(plane.placesOf('web'), ['server'])
  })

  it('gives up if the new Pod does not get ready, and does not try again at once', async () => {
    await displaced()
    await plane.change('web', { progressDeadlineSeconds: 40 })
    const before = names()
    await pass(80, withoutKubelets)
    ok(isBack())
    await pass(30, withoutKubelets)
    deepEqual(names(), before)
    await assertStays()
  })

  it('keeps the old Pod while a disruption budget refuses its eviction', async () => {
    await displaced()
    const send = plane.api.send.bind(plane.api)
    const refusal = new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code: 429 })
    plane.api.send = (request) => (request.path.endsWith('/eviction') ? Promise.reject(refusal) : send(request))
    await pass(100)
    equal(names().length, 2)
    plane.api.send = send
    await pass(40)
    deepEqual(plane.placesOf('web'), ['server'])
  })

  it('keeps a Pod in service if a rollout that never gets ready begins meanwhile', async () => {
    await displaced()
    await pass(70, withoutKubelets)
    await plane.runKubelets()
    equal(plane.podsOf('web').filter(isPodReady).length, 2)
    const template = plane.deployment('web')?.spec?.template
    await plane.change('web', { template: { ...template, spec: { containers: [], ...reserving('9Gi') } } })
    await pass(20)
    deepEqual([plane.placesOf('web'), plane.pods().some(isReturning)], [['', 'server'], false])
  })

  it('follows a change of the replicas meanwhile', async () => {
    await displaced()
    await pass(70, withoutKubelets)
    await plane.change('web', { replicas: 2 })
    await pass(30)
    deepEqual([isBack(), names().length], [true, 2])
  })
})
