// Taints of devices: which keep a request from getting a device, and when they end the Pods that have it. Pure.
// Source: Kubernetes documentation, "Dynamic Resource Allocation", device taints and tolerations.
import type { DeviceTaint, DeviceToleration } from '../generated/resource-v1.ts'

/** Unlike a Pod's toleration, one without a key may also ask for a value. */
function tolerates({ key = '', operator, value = '', effect = '' }: DeviceToleration, taint: DeviceTaint): boolean {
  const isMeant = (effect === '' || effect === taint.effect) && (key === '' || key === taint.key)
  return isMeant && (operator === 'Exists' || value === (taint.value ?? ''))
}

/** Whether a request with these tolerations may get a device with these taints. */
export const toleratesAll = (tolerations: readonly DeviceToleration[], taints: readonly DeviceTaint[]): boolean =>
  taints.every((taint) => taint.effect === 'None' || tolerations.some((toleration) => tolerates(toleration, taint)))

/**
 * When the Pods that have a device must end, by the wall clock; Infinity for never. Of several limits the shortest
 * counts.
 */
export function evictionMs(tolerations: readonly DeviceToleration[], taints: readonly DeviceTaint[]): number {
  const times = taints
    .filter(({ effect }) => effect === 'NoExecute')
    .map((taint) => {
      const matching = tolerations.filter((toleration) => tolerates(toleration, taint))
      if (matching.length === 0) return 0
      const seconds = Math.min(...matching.map(({ tolerationSeconds = Infinity }) => Math.max(0, tolerationSeconds)))
      return (taint.timeAdded === undefined ? 0 : Date.parse(taint.timeAdded)) + seconds * 1000
    })
  return Math.min(...times)
}
