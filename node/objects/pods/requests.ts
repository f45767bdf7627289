// What a Pod asks of a node, as plain numbers for those who compare many Pods with many nodes: CPU in thousandths, all else in units.
// How containers, the Pod's own resources and a resize add up says totals.ts.
import type { Pod, PodSpec } from '../generated/core-v1.ts'
import { quantityMillis, quantityUnits } from '../quantity.ts'
import { podTotals, type ResourceList, type Totals, totalsOf } from './totals.ts'

/** Amounts by resource name; `cpu` in thousandths of a CPU, others in units (bytes for memory). */
export type Amounts = ReadonlyMap<string, number>

/** CPU and memory that a container without requests counts as when nodes are scored, never when they are filtered. */
export const unstatedMilliCpu = 100
export const unstatedMemoryBytes = 200 * 1024 * 1024

const unstated = totalsOf({ cpu: `${unstatedMilliCpu}m`, memory: String(unstatedMemoryBytes) })

const asAmounts = (totals: Totals): Map<string, number> =>
  new Map([...totals].map(([name, amount]) => [name, name === 'cpu' ? quantityMillis(amount) : quantityUnits(amount)]))

/** Amounts of a field such as `requests`, `capacity` or `allocatable`; what is no quantity counts as nothing. */
export const amountsOf = (list: ResourceList | undefined): Map<string, number> => asAmounts(totalsOf(list))

/** Answers as `totals` does, and computes it once for each version of a Pod. */
function remembered(totals: (pod: Pod) => Totals): (pod: Pod) => Amounts {
  const known = new WeakMap<Pod, Amounts>()
  return (pod) => {
    const amounts = known.get(pod) ?? asAmounts(totals(pod))
    known.set(pod, amounts)
    return amounts
  }
}

/** What the Pod reserves on its node. In the middle of a resize that is the larger of the old and the new size. */
export const podRequests = remembered((pod) => podTotals(pod, 'requests'))

/** The same for scoring: containers that state no request for CPU or memory count with a small one. */
export const podScoringRequests = remembered((pod) => podTotals(pod, 'requests', unstated))

/** What a spec requests, whatever has been granted so far. */
export const specRequests = (spec: PodSpec): Amounts => asAmounts(podTotals({ spec }, 'requests'))

/** The limits of a spec together. A container without a limit adds nothing, so this bounds the Pod only if all have one, or the Pod itself. */
export const specLimits = (spec: PodSpec): Amounts => asAmounts(podTotals({ spec }, 'limits'))
