// Deletes Pods whose devices have a taint that they do not tolerate, or not any longer, see taint-plan.ts. Keys are
// Pods.
import { timestamp } from '../../base/clock.ts'
import { ifNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import {
  pods as podType,
  resourceClaims as claimType,
  resourceSlices as sliceType,
} from '../../client/resource-types.ts'
import { deviceClaimKeysOf, deviceId, hasClaims, resultsOf } from '../../objects/devices/claims.ts'
import { poolIdOf } from '../../objects/devices/slices.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { withPodCondition } from '../../objects/pods/lifecycle.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { deleteObject, patchStatus } from '../writing.ts'
import { planEviction, taintedDevicesOf } from './taint-plan.ts'

const deviceIndex = 'device'
const poolIndex = 'pool'
/** A Pod that tolerates a taint for longer is looked at again after this time: timers do not reach over weeks. */
const waitMostMs = 3_600_000

const disruption = {
  type: 'DisruptionTarget',
  status: 'True',
  reason: 'DeletionByDeviceTaintManager',
  message: 'Device Taint manager: deleting due to NoExecute taint',
}

/** The controller of taints of devices. */
export function taintController({ informers, client, clock, events }: ControllerDeps): Controller {
  const pods = informers.of(podType)
  const claims = informers.of(claimType)
  const slices = informers.of(sliceType)
  const recorder = events('device-taint-eviction-controller')
  claims.addIndex(deviceIndex, (claim) => resultsOf(claim).map(deviceId))
  slices.addIndex(poolIndex, (slice) => [poolIdOf(slice)])

  function addConsumers(sink: KeySink, { metadata, status }: ResourceClaim): void {
    for (const { name } of status?.reservedFor ?? []) sink.add(`${metadata.namespace}/${name}`)
  }

  async function evict(pod: Pod): Promise<void> {
    const condition = { ...disruption, observedGeneration: pod.metadata.generation }
    await patchStatus(client, pods, pod, {
      conditions: withPodCondition(pod.status?.conditions, condition, timestamp(clock.wallMs())),
    })
    if (await deleteObject(client, pods, pod))
      recorder.event(referenceTo(podType, pod), 'Normal', 'DeviceTaintManagerEviction', 'Marking for deletion')
  }

  return {
    name: 'devicetainteviction',
    watch: (sink) =>
      together(
        pods.onChange(({ object }) => {
          if (hasClaims(object)) sink.add(keyOf(object))
        }),
        claims.onChange(({ object }) => addConsumers(sink, object)),
        slices.onChange(({ object }) => {
          for (const claim of taintedDevicesOf(object).flatMap((id) => claims.cache.byIndex(deviceIndex, id)))
            addConsumers(sink, claim)
        }),
      ),
    reconcile: async (key) => {
      const pod = pods.cache.get(key)
      if (pod === undefined) return settled
      const own = deviceClaimKeysOf(pod).flatMap((claimKey) => claims.cache.get(claimKey) ?? [])
      const leftMs = planEviction(pod, own, (pool) => slices.cache.byIndex(poolIndex, pool)) - clock.wallMs()
      if (leftMs === Infinity) return settled
      if (leftMs > 0) return { againAfterMs: Math.min(leftMs, waitMostMs) }
      await evict(pod).catch(ifNotFound(undefined))
      return settled
    },
  }
}
