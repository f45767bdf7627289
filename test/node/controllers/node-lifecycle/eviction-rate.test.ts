// Machines that die together lose their Pods a few at a time, unless the cluster is small.
import { deepEqual, equal } from 'node:assert/strict'
import type { MemberView } from '../../../../node/base/views.ts'
import { brakeHoldMs, evictionRate, heldReadyMs } from '../../../../node/controllers/limits.ts'
import { EvictionRate } from '../../../../node/controllers/node-lifecycle/eviction-rate.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const names = (count: number): readonly string[] => Array.from({ length: count }, (_, at) => `n${at}`)

describe('controllers / node lifecycle / eviction rate', () => {
  let plane: ControlPlane
  beforeEach(() => {
    plane = new ControlPlane()
  })
  afterEach(() => plane.stop())

  /** The first `dead` machines die. Each of them has one Pod, but for the first `empty`. */
  async function lose(machines: number, dead: number, empty = 0): Promise<void> {
    for (const name of names(machines)) plane.addNode(name)
    await plane.start()
    for (const name of names(dead).slice(empty)) {
      const pod: Pod = { metadata: { name }, spec: { nodeName: name, containers: [{ name: 'main', image: 'nginx' }] } }
      plane.api.put('/api/v1/namespaces/default/pods', pod)
    }
    await plane.runKubelets()
    for (const name of names(dead)) plane.membership.set(name, 'dead')
    await plane.run()
  }

  async function stayingAfter(ms: number): Promise<number> {
    // Long delays of a work queue end at whole seconds.
    plane.clock.advance(ms + 1_000)
    await plane.run()
    return plane.pods().filter(({ metadata }) => metadata.deletionTimestamp === undefined).length
  }

  it('evicts in turns, and leaves the Pods of machines that return before theirs untouched', async () => {
    await lose(30, 8)
    deepEqual([await stayingAfter(0), await stayingAfter(evictionRate.periodMs)], [5, 2])
    for (const name of names(8)) plane.membership.set(name, 'alive')
    equal(await stayingAfter(evictionRate.periodMs), 2)
    equal(plane.pods().filter(isPodReady).length, 2)
  })

  it('also holds after the minute that follows the death of more than a third', async () => {
    await lose(10, 5)
    equal(plane.pods().filter(isPodReady).length, 5)
    equal(await stayingAfter(heldReadyMs), 5)
    equal(plane.pods().filter(isPodReady).length, 0)
    equal(await stayingAfter(brakeHoldMs - heldReadyMs), 2)
    equal(await stayingAfter(evictionRate.periodMs), 0)
  })

  it('spares a machine that returns while its Node is being marked', async () => {
    const send = plane.api.send.bind(plane.api)
    plane.api.send = (request) => {
      if (request.path === '/api/v1/nodes/n0/status') plane.membership.set('n0', 'alive')
      return send(request)
    }
    await lose(3, 1)
    equal(await stayingAfter(0), 1)
    equal(plane.pods().filter(isPodReady).length, 1)
  })

  it('does not slow a small cluster', async () => {
    await lose(9, 4)
    equal(await stayingAfter(0), 0)
  })

  it('spends no turns on machines without Pods', async () => {
    await lose(30, 8, 5)
    equal(await stayingAfter(0), 0)
  })

  it('gives more turns in a larger cluster, each for one death', () => {
    const rate = new EvictionRate()
    const admitted = (sinceMs: number): number => {
      const members = names(1_000).map((name): MemberView => ({ name, peerId: name, state: 'dead', sinceMs }))
      return members.filter((member) => rate.heldUntilMs(member, members, sinceMs) === undefined).length
    }
    deepEqual([admitted(0), admitted(0), admitted(1)], [10, 10, 0])
  })
})
