// When a Pod must end because a device of its claims has a taint with the effect NoExecute. Pure.
// Source: Kubernetes documentation, "Dynamic Resource Allocation", device taints and tolerations.
import { deviceId, isReservedFor, resultsOf } from '../../objects/devices/claims.ts'
import { currentSlices } from '../../objects/devices/slices.ts'
import { evictionMs } from '../../objects/devices/taints.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { DeviceTaint, ResourceClaim, ResourceSlice } from '../../objects/generated/resource-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'

/** The ids of the slice's devices that have taints. */
export const taintedDevicesOf = ({ spec }: ResourceSlice): readonly string[] =>
  (spec.devices ?? [])
    .filter(({ taints }) => taints !== undefined)
    .map(({ name }) => deviceId({ driver: spec.driver, pool: spec.pool.name, device: name }))

const taintsOf = (device: string, slices: readonly ResourceSlice[]): readonly DeviceTaint[] =>
  currentSlices(slices)
    .flatMap(({ spec }) => spec.devices ?? [])
    .flatMap(({ name, taints = [] }) => (name === device ? taints : []))

/** The time by the wall clock; Infinity for never. `slicesOf` takes `driver/pool`. */
export function planEviction(
  pod: Pod,
  claims: readonly ResourceClaim[],
  slicesOf: (pool: string) => readonly ResourceSlice[],
): number {
  if ((pod.spec?.nodeName ?? '') === '' || pod.metadata.deletionTimestamp !== undefined || isPodTerminal(pod))
    return Infinity
  const results = claims.filter((claim) => isReservedFor(claim, pod)).flatMap(resultsOf)
  return Math.min(
    ...results.map(({ driver, pool, device, tolerations = [] }) =>
      evictionMs(tolerations, taintsOf(device, slicesOf(`${driver}/${pool}`))),
    ),
  )
}
