// What disruption budgets mean for the reboot of a machine. Pods that others replace are evicted before it, one by one as their budget allows.
// The others go down with the machine, all at once, so their budget must allow that. Pure.
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../../objects/generated/policy-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { isPodActive, isPodReady } from '../../objects/pods/lifecycle.ts'
import { isReplaceable } from '../../objects/pods/shutdown.ts'

/** `pods` are those of the machine. `canMove`: another machine takes Pods. A Pod that is not ready helps no budget. */
export function judgeBudgets(pods: readonly Pod[], budgets: readonly PodDisruptionBudget[], canMove: boolean): { readonly toEvict: readonly Pod[]; readonly forbidding: string | undefined } {
  const serving = pods.filter((pod) => isPodActive(pod) && isPodReady(pod))
  const toEvict = new Set<Pod>()
  let forbidding: string | undefined
  for (const { metadata, spec, status } of budgets) {
    const covered = serving.filter((pod) => pod.metadata.namespace === metadata.namespace && selects(spec?.selector, pod.metadata.labels))
    const leaving = covered.filter((pod) => canMove && isReplaceable(pod))
    for (const pod of leaving) toEvict.add(pod)
    const needed = leaving.length > 0 ? 1 : covered.length
    if ((status?.disruptionsAllowed ?? 0) < needed) forbidding ??= `${metadata.namespace}/${metadata.name}`
  }
  return { toEvict: [...toEvict], forbidding }
}
