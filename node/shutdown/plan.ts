// Decides about a shutdown of this machine: in which order Pods stop, and when others serve in their place. Pure.
import type { Pod } from '../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../objects/generated/discovery-v1.ts'
import { isPodReady, priorityOf } from '../objects/pods/lifecycle.ts'
import { belongsToMachine } from '../objects/pods/shutdown.ts'
import { endpointsIn, serviceKeys } from '../objects/services/endpoints.ts'

/** Pods stop in this order, those of one stage together. */
export const stages = ['ordinary', 'daemons', 'critical'] as const

export type Stage = (typeof stages)[number]

/** The priority of the class system-cluster-critical. */
const criticalPriority = 2_000_000_000

/** When the Pod stops. Drivers of volumes and collectors of logs are DaemonSets, whatever their priority. */
export function stageOf(pod: Pod): Stage {
  if (priorityOf(pod) >= criticalPriority) return 'critical'
  return belongsToMachine(pod) ? 'daemons' : 'ordinary'
}

/** Whether a Service would have no ready endpoint without the Pods of this one's machine. */
export function isNeeded(pod: Pod, slices: readonly EndpointSlice[]): boolean {
  if (!isPodReady(pod)) return false
  const hasPod = (slice: EndpointSlice): boolean =>
    endpointsIn(slice).some(({ targetRef }) => targetRef?.uid === pod.metadata.uid)
  const hasOther = (slice: EndpointSlice): boolean =>
    endpointsIn(slice).some(
      ({ nodeName, conditions }) => nodeName !== pod.spec?.nodeName && conditions?.ready !== false,
    )
  const servedElsewhere = new Set(slices.filter(hasOther).flatMap(serviceKeys))
  return slices
    .filter(hasPod)
    .flatMap(serviceKeys)
    .some((service) => !servedElsewhere.has(service))
}
