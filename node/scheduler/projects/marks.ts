// The annotations that a project's Pod gets with its binding: whether it is displaced, or is the replica to keep. Pure.
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { deletionCostAnnotation } from '../../objects/pods/lifecycle.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { displacedAnnotation } from '../../objects/pods/projects.ts'
import type { ClusterState, NodeState } from '../types.ts'
import { followsProject, nameOf, Ranking } from './ranking.ts'

/** The taints that follow from a Node's conditions begin with this. */
const conditionTaintPrefix = 'node.kubernetes.io/'

/** Whether the Node is not ready, under pressure or cordoned. */
export function isInTrouble({ spec }: Node): boolean {
  return spec?.unschedulable === true || (spec?.taints ?? []).some(({ key }) => key.startsWith(conditionTaintPrefix))
}

/** Whether the node is in trouble or suspected. */
export function isUnavailable(state: NodeState, { suspects }: ClusterState): boolean {
  return isInTrouble(state.node) || suspects.has(nameOf(state))
}

/** The annotations for a Pod that goes to this node. */
export function marksOf(pod: Pod, nodeName: string, cluster: ClusterState): Pod['metadata']['annotations'] {
  const chosen = followsProject(pod) ? cluster.nodes.find((state) => nameOf(state) === nodeName) : undefined
  if (chosen === undefined) return undefined
  const ranking = new Ranking(pod, cluster)
  const better = cluster.nodes.filter((state) => ranking.isBetter(state, chosen) && allowsNode(pod, state.node))
  // A predecessor holds its memory and its ports only until it has ended.
  const closedForNow = better.filter((state) => isUnavailable(state, cluster) || ranking.hasPredecessorOn(state))
  const [missed] = ranking.best(closedForNow)
  if (missed !== undefined) return { [displacedAnnotation]: nameOf(missed) }
  const hasOwnCost = pod.metadata.annotations?.[deletionCostAnnotation] !== undefined
  return ranking.isAnchoredOn(chosen) && !hasOwnCost ? { [deletionCostAnnotation]: '1' } : undefined
}
