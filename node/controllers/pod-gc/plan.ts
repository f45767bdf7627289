// Which Pods nobody will end: those on nodes that are no more, those being deleted that never got a node, and the oldest
// of too many that have ended. Pure. Source: Kubernetes concepts, Pod lifecycle (Pod garbage collection).
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { endedPodsKept, evictedPodsKept } from '../limits.ts'

/** Why a Pod may be collected, or undefined; `ask`: only when its node is really gone from the API. */
export function reasonToCollect(pod: Pod, isNodeKnown: (name: string) => boolean): 'unscheduled' | 'ask' | undefined {
  const nodeName = pod.spec?.nodeName ?? ''
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata
  // One without grace waits for its finalizers: to delete it again changes nothing.
  if (nodeName === '') return deletionTimestamp === undefined || deletionGracePeriodSeconds === 0 ? undefined : 'unscheduled'
  return isNodeKnown(nodeName) ? undefined : 'ask'
}

/** Those beyond the number that is kept, oldest first. */
function oldestBeyond(pods: readonly Pod[], kept: number): readonly Pod[] {
  if (pods.length <= kept) return []
  const created = (pod: Pod): string => `${pod.metadata.creationTimestamp ?? ''} ${pod.metadata.namespace}/${pod.metadata.name}`
  return pods.toSorted((a, b) => (created(a) < created(b) ? -1 : 1)).slice(0, pods.length - kept)
}

/** The ended Pods that are too many: of all, and of those that were evicted from one ReplicaSet, which never looks at them again. */
export function surplusEnded(pods: readonly Pod[]): readonly Pod[] {
  const ended = pods.filter(isPodTerminal)
  const evicted = ended.filter(({ metadata, status }) => status?.reason === 'Evicted' && controllerOf(metadata)?.kind === 'ReplicaSet')
  const byOwner = Map.groupBy(evicted, ({ metadata }) => controllerOf(metadata)?.uid)
  return [...new Set([...oldestBeyond(ended, endedPodsKept), ...[...byOwner.values()].flatMap((own) => oldestBeyond(own, evictedPodsKept))])]
}
