// Claims of devices as their Pods come and go, and Pods whose devices get taints: the control loops in virtual time.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { podClaimAnnotation } from '../../../../node/objects/devices/claims.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { DeviceToleration, ResourceSlice } from '../../../../node/objects/generated/resource-v1.ts'
import { podCondition } from '../../../../node/objects/pods/lifecycle.ts'
import { devicesPath, gpus, makeDeviceClaim, makeSlice, request } from '../../../support/devices/device-fixtures.ts'
import { claimsPath, DevicePlane, ownClaim, podsPath, sharedClaim } from '../../../support/devices/device-plane.ts'

describe('controllers / resource claim', () => {
  let plane: DevicePlane
  beforeEach(async () => {
    plane = new DevicePlane()
    await plane.start()
    plane.addNode('a')
    plane.addSlice(makeSlice('a', gpus(3)))
  })
  afterEach(() => plane.stop())

  const finish = (name: string): void =>
    plane.api.change(`${podsPath}/${name}`, (pod: Pod) => ({ ...pod, status: { ...pod.status, phase: 'Succeeded' } }))

  it('makes a claim of a template once that is there, and deletes it when its Pod has ended', async () => {
    plane.addPod('p', ownClaim)
    await plane.until('the event', () =>
      plane
        .events()
        .some((event) => /^FailedResourceClaimCreation PodResourceClaim gpu: .* "gpu" not found/.test(event)),
    )
    plane.addClassAndTemplate()
    await plane.bound('p')
    const [claim] = plane.claims()
    match(claim?.metadata.name ?? '', /^p-gpu-\w{5}$/)
    deepEqual(
      [claim?.metadata.labels, claim?.metadata.annotations],
      [{ from: 'template' }, { [podClaimAnnotation]: 'gpu' }],
    )
    deepEqual(plane.pod('p')?.status?.resourceClaimStatuses, [{ name: 'gpu', resourceClaimName: claim?.metadata.name }])
    finish('p')
    await plane.until('the claim is gone', () => plane.claims().length === 0)
  })

  it('makes a claim again that somebody deleted before its Pod was bound', async () => {
    plane.addClassAndTemplate()
    plane.addPod('p', { ...ownClaim, schedulingGates: [{ name: 'example.com/wait' }] })
    const first = await plane.until('the claim', () => plane.claims()[0])
    plane.api.remove(`${claimsPath}/${first.metadata.name}`)
    await plane.until('another', () => plane.claims().some(({ metadata }) => metadata.uid !== first.metadata.uid))
  })

  it('frees the devices of a shared claim with its last Pod, and keeps the claim', async () => {
    plane.addClassAndTemplate()
    plane.api.put(claimsPath, makeDeviceClaim('c'))
    for (const name of 'pq') plane.addPod(name, sharedClaim('c'))
    await plane.bound('p')
    await plane.bound('q')
    plane.api.remove(`${podsPath}/p`)
    await plane.until('one consumer is left', () => plane.claims()[0]?.status?.reservedFor?.length === 1)
    equal(plane.allocated().length, 1)
    finish('q')
    await plane.until(
      'the claim is as new',
      () => plane.allocated().length === 0 && plane.claims()[0]?.metadata.finalizers?.length === 0,
    )
  })

  it('keeps a claim that is deleted for as long as a Pod uses it', async () => {
    plane.addClassAndTemplate()
    plane.api.put(claimsPath, makeDeviceClaim('c'))
    plane.addPod('p', sharedClaim('c'))
    await plane.bound('p')
    await plane.api.send({ method: 'DELETE', path: `${claimsPath}/c` })
    plane.addPod('q', sharedClaim('c'))
    await plane.waits('q', 'resourceclaim "c" is being deleted')
    equal(plane.allocated().length, 1)
    finish('p')
    await plane.until('the claim is gone', () => plane.claims().length === 0)
  })

  it('reserves an allocated claim for a Pod that was bound by hand', async () => {
    plane.addClassAndTemplate()
    plane.api.put(claimsPath, makeDeviceClaim('c'))
    plane.addPod('by-hand', { ...sharedClaim('c'), nodeName: 'a' })
    plane.addPod('p', sharedClaim('c'))
    await plane.until('both use it', () => plane.claims()[0]?.status?.reservedFor?.length === 2)
  })

  describe('taints', () => {
    const tolerations: { readonly [pod: string]: readonly DeviceToleration[] | undefined } = {
      never: undefined,
      minute: [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 }],
      always: [{ key: 'hot', operator: 'Exists' }],
    }
    const ending = (): readonly string[] =>
      Object.keys(tolerations).filter((name) => plane.pod(name)?.metadata.deletionTimestamp !== undefined)

    function taint(effect: string | undefined): void {
      const taints =
        effect === undefined ? undefined : [{ key: 'hot', effect, timeAdded: timestamp(plane.clock.wallMs()) }]
      plane.api.change(`${devicesPath}/resourceslices/a`, (slice: ResourceSlice) => ({
        ...slice,
        spec: { ...slice.spec, devices: gpus(3, () => ({ taints })) },
      }))
    }

    beforeEach(async () => {
      plane.addClassAndTemplate()
      for (const [name, own] of Object.entries(tolerations)) {
        plane.api.put(claimsPath, makeDeviceClaim(name, [request('gpu', { tolerations: own })]))
        plane.addPod(name, sharedClaim(name))
        await plane.bound(name)
      }
    })

    it('end Pods when their toleration is over', async () => {
      taint('NoExecute')
      await plane.until('the first ends', () => ending().length > 0)
      deepEqual(ending(), ['never'])
      equal(
        podCondition(plane.pod('never') ?? { metadata: {} }, 'DisruptionTarget')?.reason,
        'DeletionByDeviceTaintManager',
      )
      plane.clock.advance(60_000)
      await plane.until('the second ends', () => ending().length > 1)
      deepEqual(ending(), ['never', 'minute'])
      ok(plane.events().includes('DeviceTaintManagerEviction Marking for deletion'))
    })

    it('end nobody once they are gone, or only keep new Pods away', async () => {
      taint('NoExecute')
      await plane.until('the first ends', () => ending().length > 0)
      taint('NoSchedule')
      await plane.run()
      plane.clock.advance(120_000)
      await plane.run()
      deepEqual(ending(), ['never'])
    })
  })
})
