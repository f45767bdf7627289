// Pods with claims through the whole scheduler, in virtual time: what is written to claims, and what happens when
// writes fail, drivers take their time, or the work moves to another peer.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { failure } from '../../../../node/apiserver/status.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { claimFinalizer } from '../../../../node/objects/devices/claims.ts'
import type { Container, Node } from '../../../../node/objects/generated/core-v1.ts'
import type { ResourceClaim } from '../../../../node/objects/generated/resource-v1.ts'
import { guestLabel } from '../../../../node/objects/guest-nodes.ts'
import { deviceBindingMostMs } from '../../../../node/scheduler/devices/limits.ts'
import {
  devicesPath,
  gpuClass,
  gpuDriver,
  gpus,
  makeDeviceClaim,
  makeSlice,
  request,
  selecting,
  wanted,
} from '../../../support/devices/device-fixtures.ts'
import { claimsPath, DevicePlane, ownClaim, podsPath, sharedClaim } from '../../../support/devices/device-plane.ts'

describe('scheduler / devices / binder', () => {
  let plane: DevicePlane
  beforeEach(async () => {
    plane = new DevicePlane()
    await plane.start()
    plane.addNode('a')
    plane.addNode('b')
  })
  afterEach(() => plane.stop())

  /** From now on requests pass through `around`. */
  function intercept(around: (sent: ApiRequest, send: () => Promise<unknown>) => Promise<unknown>): void {
    const send = plane.api.send.bind(plane.api)
    plane.api.send = (sent) => around(sent, () => send(sent))
  }
  const isAllocation = ({ method, path }: ApiRequest): boolean =>
    method === 'PUT' && path.startsWith(claimsPath) && path.endsWith('/status')
  const boundPods = (): number => plane.pods().filter(({ spec }) => spec?.nodeName !== undefined).length

  it('says what a Pod waits for, and binds it when that has come', async () => {
    plane.addPod('p', sharedClaim('c'))
    await plane.waits('p', 'could not find ResourceClaim "default/c"')
    plane.api.put(claimsPath, makeDeviceClaim('c'))
    await plane.waits('p', 'request gpu: device class gpu does not exist')
    plane.api.put(`${devicesPath}/deviceclasses`, gpuClass())
    await plane.waits('p', '0/2 nodes are available: 2 cannot allocate all claims.')
    plane.addSlice(makeSlice('b', gpus(1)))
    equal(await plane.bound('p'), 'b')
    const [claim] = plane.claims()
    deepEqual(claim?.metadata.finalizers, [claimFinalizer])
    deepEqual(claim.status?.reservedFor, [{ resource: 'pods', name: 'p', uid: plane.pod('p')?.metadata.uid }])
    deepEqual(claim.status.allocation?.devices?.results, [
      { request: 'gpu', driver: gpuDriver, pool: 'b', device: 'gpu-0' },
    ])
  })

  it('keeps a Pod pending if its selector fails on any node but a guest', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('a', gpus(1)))
    plane.addSlice(makeSlice('b', [{ name: 'gpu-0', attributes: { fast: { bool: true } } }]))
    const selectors = selecting(`device.attributes["${gpuDriver}"].fast`)
    plane.api.put(claimsPath, makeDeviceClaim('c', [request('gpu', { selectors })]))
    plane.addPod('p', sharedClaim('c'))
    await plane.waits('p', 'CEL runtime error')
    const labels = { [guestLabel]: 'true' }
    plane.api.change('/api/v1/nodes/a', (node: Node) => ({ ...node, metadata: { ...node.metadata, labels } }))
    equal(await plane.bound('p'), 'b')
  })

  it('warns no Pod whose claim is made in a moment, and tells one whose template is missing', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('a', gpus(2)))
    plane.addPod('p', ownClaim)
    await plane.bound('p')
    const named = Promise.withResolvers<void>()
    intercept((sent, send) => (sent.method === 'PATCH' ? named.promise.then(send) : send()))
    plane.addPod('q', ownClaim)
    await plane.run()
    named.resolve()
    await plane.run()
    await plane.run()
    equal(boundPods(), 2)
    deepEqual(
      plane.events().filter((event) => event.includes('"default/q"')),
      [],
    )
    plane.addPod('r', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'missing' }] })
    await plane.waits('r', 'pod "default/r": ResourceClaim not created yet')
  })

  it('follows no kind of devices for Pods that need none', async () => {
    await plane.stop()
    const asked: string[] = []
    intercept((sent, send) => {
      asked.push(sent.path)
      return send()
    })
    await plane.start()
    asked.length = 0
    plane.addPod('p', {})
    await plane.bound('p')
    deepEqual(
      asked.filter((path) => path.startsWith(devicesPath)),
      [],
    )
  })

  it('gives a burst of Pods each their own device, and a freed one to one that waits', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('a', gpus(2)))
    plane.addSlice(makeSlice('b', gpus(1)))
    for (const name of 'pqrs') plane.addPod(name, ownClaim)
    await plane.until('three are bound', () => boundPods() === 3)
    deepEqual(plane.allocated(), ['a/gpu-0', 'a/gpu-1', 'b/gpu-0'])
    const [waiting, onB] = [undefined, 'b'].map(
      (node) => plane.pods().find(({ spec }) => spec?.nodeName === node)?.metadata.name ?? '',
    )
    await plane.waits(waiting ?? '', 'cannot allocate all claims')
    plane.api.remove(`${podsPath}/${onB}`)
    equal(await plane.bound(waiting ?? ''), 'b')
  })

  it('sends Pods that share a claim to its devices', async () => {
    plane.addClassAndTemplate()
    for (const node of 'ab') plane.addSlice(makeSlice(node, gpus(2)))
    plane.api.put(claimsPath, makeDeviceClaim('c'))
    for (const name of 'pqr') plane.addPod(name, sharedClaim('c'))
    equal(new Set([await plane.bound('p'), await plane.bound('q'), await plane.bound('r')]).size, 1)
    deepEqual([plane.allocated().length, plane.claims()[0]?.status?.reservedFor?.length], [1, 3])
  })

  it('prefers the Node that has the first choice', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('a', gpus(1)))
    plane.addSlice(makeSlice('b', gpus(2)))
    plane.api.put(
      claimsPath,
      makeDeviceClaim('c', [
        {
          name: 'x',
          firstAvailable: [
            { name: 'two', ...wanted({ count: 2 }) },
            { name: 'one', ...wanted() },
          ],
        },
      ]),
    )
    plane.addPod('load', { nodeName: 'b', containers: [{ name: 'main', resources: { requests: { cpu: '100m' } } }] })
    plane.addPod('p', sharedClaim('c'))
    equal(await plane.bound('p'), 'b')
  })

  it('keeps a device for an allocation whose answer was lost, and that arrives late', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('a', gpus(1)))
    let late: (() => Promise<unknown>) | undefined
    let isAway = true
    intercept((sent, send) => {
      if (!isAllocation(sent) || !isAway) return send()
      late ??= send
      return Promise.reject(failure(504, 'Timeout', 'no answer'))
    })
    plane.addPod('p', ownClaim)
    await plane.until('the write', () => late !== undefined)
    plane.addPod('q', ownClaim)
    await plane.waits('q', 'cannot allocate all claims')
    await late?.()
    isAway = false
    await plane.bound('p')
    deepEqual([plane.allocated(), boundPods()], [['a/gpu-0'], 1])
  })

  for (const writes of [1, 2, 3, 4, 5, 6, 8, 10, 12]) {
    it(`gives no device twice if the work moves after ${writes} writes`, async () => {
      plane.addClassAndTemplate()
      plane.addSlice(makeSlice('a', gpus(2)))
      const before = plane.api.writes.length
      plane.api.breakAfter(writes)
      for (const name of 'pqr') plane.addPod(name, ownClaim)
      await plane.until('the break-down', () => plane.api.writes.length >= before + writes)
      plane.works.move(undefined)
      await plane.run()
      plane.api.repair()
      plane.works.move(2)
      await plane.until('two are bound', () => boundPods() === 2)
      deepEqual([plane.allocated(), plane.claims().length], [['a/gpu-0', 'a/gpu-1'], 3])
    })
  }

  it('lets go of devices on a Node that the Pod cannot have', async () => {
    plane.addClassAndTemplate()
    plane.addSlice(makeSlice('b', gpus(1)))
    const claim = makeDeviceClaim('c')
    const allocation = {
      devices: { results: [{ request: 'gpu', driver: gpuDriver, pool: 'gone', device: 'gpu-0' }] },
      nodeSelector: {
        nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['gone'] }] }],
      },
    }
    plane.api.put(claimsPath, {
      ...claim,
      metadata: { ...claim.metadata, finalizers: [claimFinalizer] },
      status: { allocation },
    })
    plane.addPod('p', sharedClaim('c'))
    deepEqual([await plane.bound('p'), plane.allocated()], ['b', ['b/gpu-0']])
  })

  describe('binding conditions', () => {
    beforeEach(async () => {
      plane.addClassAndTemplate()
      plane.addSlice(
        makeSlice(
          'a',
          gpus(1, () => ({ bindingConditions: ['Attached'], bindingFailureConditions: ['Failed'] })),
        ),
      )
      plane.api.put(claimsPath, makeDeviceClaim('c', [request('gpu')]))
      plane.addPod('p', sharedClaim('c'))
      await plane.until('the wait', () =>
        plane.events().includes('BindingConditionsPending waiting for binding conditions for device on node a'),
      )
    })

    function driverSays(type: string): void {
      const conditions = [
        { type, status: 'True', reason: 'Cable', message: 'loose', lastTransitionTime: '2026-01-01T00:00:00Z' },
      ]
      const devices = [{ driver: gpuDriver, pool: 'a', device: 'gpu-0', conditions }]
      plane.api.change(`${claimsPath}/c`, (claim: ResourceClaim) => ({
        ...claim,
        status: { ...claim.status, devices },
      }))
    }

    it('hold a Pod back until its driver is done, also across a move of the work', async () => {
      plane.works.move(2)
      await plane.run()
      deepEqual([boundPods(), plane.pod('p')?.status?.nominatedNodeName], [0, 'a'])
      driverSays('Attached')
      equal(await plane.bound('p'), 'a')
    })

    it('give a device back that fails, and try anew', async () => {
      driverSays('Failed')
      await plane.waits('p', 'device binding failed: claim=c, reason=Cable, message="loose"')
      await plane.until(
        'another try',
        () => plane.allocated().length === 1 && plane.claims()[0]?.status?.devices === undefined,
      )
    })

    it('have an end', async () => {
      plane.clock.advance(deviceBindingMostMs)
      await plane.waits('p', 'device binding timeout: claim=c')
    })

    it('end for a Pod that is deleted', async () => {
      plane.api.remove(`${podsPath}/p`)
      await plane.until('the device is free', () => plane.allocated().length === 0)
    })
  })

  describe('extended resources', () => {
    const wanting = (name: string, count: number, resource = 'example.com/gpu'): Container => ({
      name,
      resources: { requests: { [resource]: String(count) } },
    })
    beforeEach(() => plane.addClassAndTemplate())

    it('come by a claim, of which init containers use what later containers get', async () => {
      plane.addSlice(makeSlice('b', gpus(3)))
      plane.addPod('p', { initContainers: [wanting('first', 3)], containers: [wanting('main', 2)] })
      equal(await plane.bound('p'), 'b')
      const { resourceClaimName, requestMappings = [] } = plane.pod('p')?.status?.extendedResourceClaimStatus ?? {}
      deepEqual(
        [plane.claims().map(({ metadata }) => metadata.name), plane.allocated().length],
        [[resourceClaimName], 3],
      )
      deepEqual(
        requestMappings.map(({ containerName, requestName }) => `${containerName} ${requestName}`),
        ['main container-1-request-0', 'first container-1-request-0', 'first container-0-request-0'],
      )
      plane.api.remove(`${podsPath}/p`)
      await plane.until('the claim is gone', () => plane.claims().length === 0)
    })

    it('may have the name of their class', async () => {
      plane.addSlice(makeSlice('b', gpus(1)))
      plane.addPod('p', { containers: [wanting('main', 1, 'deviceclass.resource.kubernetes.io/gpu')] })
      deepEqual([await plane.bound('p'), plane.allocated()], ['b', ['b/gpu-0']])
    })

    it('come from a device plugin where the Node has one', async () => {
      plane.api.change('/api/v1/nodes/a', (node: Node) => ({
        ...node,
        status: { ...node.status, allocatable: { ...node.status?.allocatable, 'example.com/gpu': '1' } },
      }))
      plane.addPod('p', { containers: [wanting('main', 1)] })
      deepEqual([await plane.bound('p'), plane.claims()], ['a', []])
      plane.addPod('q', { containers: [wanting('main', 1)] })
      await plane.waits('q', '1 Insufficient example.com/gpu, 1 cannot allocate all claims')
    })

    it('leave no claim behind of an attempt that failed', async () => {
      plane.addSlice(makeSlice('b', gpus(1)))
      let bindings = 0
      intercept((sent, send) =>
        sent.path.endsWith('/binding') && bindings++ === 0
          ? Promise.reject(failure(500, 'InternalError', 'broken'))
          : send(),
      )
      plane.addPod('p', { containers: [wanting('main', 1)] })
      await plane.bound('p')
      await plane.until('one claim is left', () => plane.claims().length === 1)
      ok(bindings > 1)
      equal(plane.claims()[0]?.metadata.name, plane.pod('p')?.status?.extendedResourceClaimStatus?.resourceClaimName)
    })

    it('tell a Pod whose claim is refused', async () => {
      plane.addSlice(makeSlice('b', gpus(1)))
      const refusal = failure(403, 'Forbidden', 'exceeded quota: gpus')
      intercept((sent, send) => (sent.method === 'POST' && sent.path === claimsPath ? Promise.reject(refusal) : send()))
      plane.addPod('p', { containers: [wanting('main', 1)] })
      await plane.waits('p', 'exceeded quota: gpus')
    })
  })
})
