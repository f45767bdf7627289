// Whether disruption budgets allow several machines to be away at once. A budget never keeps one machine alone from its
// turn here; it keeps a second one with its Pods from joining. Pure.
import type { Pod } from '../objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../objects/generated/policy-v1.ts'
import { selects } from '../objects/pods/label-match.ts'
import { isPodActive, isPodReady } from '../objects/pods/lifecycle.ts'

/** The Pods of a machine that each budget counts; budgets without any are left out. */
export type Shares = ReadonlyMap<PodDisruptionBudget, readonly Pod[]>

/** `pods` are those of the machine. A Pod that is not ready helps no budget. */
export function sharesOf(pods: readonly Pod[], budgets: readonly PodDisruptionBudget[]): Shares {
  const serving = Map.groupBy(
    pods.filter((pod) => isPodActive(pod) && isPodReady(pod)),
    ({ metadata }) => metadata.namespace,
  )
  return new Map(
    budgets.flatMap((budget) => {
      const covered =
        serving.get(budget.metadata.namespace)?.filter((pod) => selects(budget.spec?.selector, pod.metadata.labels)) ??
        []
      return covered.length === 0 ? [] : [[budget, covered] as const]
    }),
  )
}

/** Whether a machine may go beside the others. Undefined stands for a machine without such Pods. */
export function fitsBeside(own: Shares | undefined, others: readonly (Shares | undefined)[]): boolean {
  return [...(own ?? [])].every(([budget, pods]) => {
    const taken = others.reduce((sum, shares) => sum + (shares?.get(budget)?.length ?? 0), 0)
    return taken === 0 || taken + pods.length <= (budget.status?.disruptionsAllowed ?? 0)
  })
}
