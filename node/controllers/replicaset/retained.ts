// What a ReplicaSet does with Pods that are retained on unreachable Nodes: it does not count them, so that they are
// replaced, and deletes those that are no longer worth waiting for. Pure.
import type { ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodActive, isPodAvailable } from '../../objects/pods/lifecycle.ts'
import { isAwaited, retentionOf } from '../../objects/pods/retention.ts'

/** Whether the Pod is one of the replicas. */
export const countsAsReplica = (pod: Pod): boolean => isPodActive(pod) && !isAwaited(pod)

/** The awaited Pods to delete. No more stay than replicas are wanted, so scaling down and rollouts remove them too. */
export function needlessRetained({ spec, status }: ReplicaSet, pods: readonly Pod[], nowMs: number): readonly Pod[] {
  const awaited = pods.filter((pod) => isPodActive(pod) && isAwaited(pod))
  if (awaited.length === 0) return []
  const byRetention = Map.groupBy(awaited, retentionOf)
  const beyond = (count: number, some: readonly Pod[] = []): readonly Pod[] => some.slice(Math.max(0, count))
  const wanted = spec?.replicas ?? 1
  const available = pods.filter((pod) => isPodActive(pod) && isPodAvailable(pod, spec?.minReadySeconds ?? 0, nowMs))
  // A policy may refuse a replacement until the Pod itself is gone.
  const isRefused = status?.conditions?.some(({ reason }) => reason === 'FailedCreate') === true
  return [
    ...beyond(wanted, byRetention.get('until-return')),
    ...beyond(isRefused ? 0 : wanted - available.length, byRetention.get('until-replaced')),
  ]
}
