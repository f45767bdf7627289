// What disruption budgets mean for the reboot of a machine. Pods that others replace are evicted before it, one by one
// as their budget allows. The others go down with the machine, all at once, so their budget must allow that. Pure.
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isReplaceable } from '../../objects/pods/shutdown.ts'
import type { Shares } from '../budget-shares.ts'

/** `canMove`: another machine takes Pods. */
export function judgeBudgets(
  shares: Shares,
  canMove: boolean,
): { readonly toEvict: readonly Pod[]; readonly forbidding: string | undefined } {
  const toEvict = new Set<Pod>()
  let forbidding: string | undefined
  for (const [{ metadata, status }, covered] of shares) {
    const leaving = covered.filter((pod) => canMove && isReplaceable(pod))
    for (const pod of leaving) toEvict.add(pod)
    const needed = leaving.length > 0 ? 1 : covered.length
    if ((status?.disruptionsAllowed ?? 0) < needed) forbidding ??= `${metadata.namespace}/${metadata.name}`
  }
  return { toEvict: [...toEvict], forbidding }
}
