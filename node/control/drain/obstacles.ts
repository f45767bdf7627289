// Finds the reasons why a node cannot leave without taking a service down or leaving its data behind. Pure.
import { keyOf } from '../../client/object-cache.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../../objects/generated/policy-v1.ts'
import { lonePublicMachine } from '../../objects/node-address.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { awaitsSuccessor, hasOtherNode, isReplaceable } from '../../objects/pods/shutdown.ts'
import { untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isSystemPath } from '../../objects/volumes/writers.ts'
import { forecaster } from '../../scheduler/placing/forecast.ts'
import { sharesOf } from '../../upgrade/budget-shares.ts'
import type { DrainView, Workload } from './view.ts'

function writableHostPaths({ spec }: Pod): readonly string[] {
  const mounts = (spec?.containers ?? []).flatMap(({ volumeMounts }) => volumeMounts ?? [])
  const writable = new Set(mounts.filter(({ readOnly }) => readOnly !== true).map(({ name }) => name))
  const volumes = (spec?.volumes ?? []).filter(({ name }) => writable.has(name))
  return volumes.flatMap(({ hostPath }) => hostPath?.path ?? []).filter((path) => !isSystemPath(path))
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

/** Pods that must stop first, and whose successors would not be scheduled. `pods` are those of the whole cluster. */
export function roomObstacles({ name, nodes, workloads }: DrainView, pods: readonly Pod[]): readonly string[] {
  const moving = ({ pods: own }: Workload): readonly Pod[] =>
    own.filter((pod) => pod.spec?.nodeName === name && isPodActive(pod) && !awaitsSuccessor(pod))
  const others = nodes.filter(({ metadata }) => metadata.name !== name)
  const stopping = pods.filter(({ spec }) => spec?.nodeName === name)
  // Volumes are left out, since they move too.
  const forecast = forecaster({ nodes: others, pods, claims: [], volumes: [] }, stopping)
  const inOrder = workloads.toSorted((a, b) => Number(b.startsFirst) - Number(a.startsFirst))
  return inOrder.flatMap((workload) =>
    moving(workload).flatMap(({ metadata, spec }) => {
      const result = forecast({ metadata, spec: { containers: [], ...spec, nodeName: undefined } })
      return 'why' in result && !workload.startsFirst ? [`no other node can run ${workload.name}: ${result.why}`] : []
    }),
  )
}

/** What does not keep the node from leaving: a router may forward ports to the others without Shoal's knowledge. */
export function warningsOf({ name, nodes }: DrainView): readonly string[] {
  if (lonePublicMachine(nodes) !== name) return []
  return [`${name} is the only node with a public address. Visitors from the Internet may not reach the others.`]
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
