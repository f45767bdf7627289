// Finds the reasons why a node cannot leave without taking a service down or leaving its data behind. Pure.
import { keyOf } from '../../client/object-cache.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../../objects/generated/policy-v1.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { hasOtherNode, isReplaceable } from '../../objects/pods/shutdown.ts'
import { untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { sharesOf } from '../../upgrade/budget-shares.ts'
import type { DrainView, Workload } from './view.ts'

/** Every machine has its own of these, and they hold no data of an application. */
const systemPath = /^\/(dev|proc|sys|run|var\/run|var\/log|lib\/modules|etc\/localtime|etc\/timezone)(\/|$)/

function writableHostPaths({ spec }: Pod): readonly string[] {
  const mounts = (spec?.containers ?? []).flatMap(({ volumeMounts }) => volumeMounts ?? [])
  const writable = new Set(mounts.filter(({ readOnly }) => readOnly !== true).map(({ name }) => name))
  const volumes = (spec?.volumes ?? []).filter(({ name }) => writable.has(name))
  return volumes.flatMap(({ hostPath }) => hostPath?.path ?? []).filter((path) => !systemPath.test(path))
}

function isStuck({ pods, isPinned }: Workload, { name, nodes }: DrainView): boolean {
  const pod = pods.find((one) => one.spec?.nodeName === name && isPodActive(one))
  if (pod === undefined) return false
  const admits = (node: Node): boolean =>
    allowsNode(pod, node) && untoleratedTaint(pod, node.spec?.taints, ['NoSchedule', 'NoExecute']) === undefined
  return isPinned || !hasOtherNode(nodes.filter(admits), name)
}

/** Workloads that no other node admits, and those that would start there without their files. */
export function obstaclesOf(view: DrainView): readonly string[] {
  const stuck = view.workloads.filter((workload) => isStuck(workload, view))
  const folders = (pod: Pod): readonly string[] =>
    writableHostPaths(pod).map(
      (path) => `Pod ${keyOf(pod)} writes to the host path ${path}, which does not move: copy it, and move the Pod`,
    )
  return [
    ...stuck.map(({ name }) => `no other node can run ${name}: check its placement, and \`kubectl get nodes\``),
    ...view.pods.filter(isReplaceable).flatMap(folders),
  ]
}

/** The Pods of volumes that move all stop at about the same time, so their budgets must allow that beforehand. */
export function budgetObstacles(
  pods: readonly Pod[],
  movingClaims: readonly string[],
  budgets: readonly PodDisruptionBudget[],
): readonly string[] {
  const stopping = pods.filter((pod) => claimKeysOf(pod).some((key) => movingClaims.includes(key)))
  return [...sharesOf(stopping, budgets)]
    .filter(([{ status }, covered]) => covered.length > (status?.disruptionsAllowed ?? 0))
    .map(
      ([budget]) => `the disruption budget ${keyOf(budget)} does not allow its Pods to stop while their volumes move`,
    )
}
