// Decides when a displaced Pod is replaced by one on a better node, and when the old one may end.
// Pure but for the chance that breaks ties.
import type { Random } from '../../../protocol/base/random.ts'
import type { Deployment, ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodAvailable } from '../../objects/pods/lifecycle.ts'
import { allowsSurge, displacedAnnotation, returningAnnotation } from '../../objects/pods/projects.ts'
import { isRetained } from '../../objects/pods/retention.ts'
import { claimsOf } from '../../objects/volumes/claims.ts'
import { decide } from '../cycle.ts'
import { returnPlacingMostMs, returnReadySeconds } from '../limits.ts'
import { without } from '../snapshot.ts'
import type { ClusterState, NodeState, Plugin } from '../types.ts'
import { isUnavailable } from './marks.ts'
import { nameOf, Ranking } from './ranking.ts'

/** The usual way to say that a Pod must not be moved for the sake of a better placement. */
const safeToEvictAnnotation = 'cluster-autoscaler.kubernetes.io/safe-to-evict'
const defaultProgressSeconds = 600
/** Timestamps are whole seconds, and come from different machines. */
const timestampSlackMs = 2_000

/** What is known of one ReplicaSet's Pods. */
export interface ReturnView {
  /** Those that are not ending. */
  readonly pods: readonly Pod[]
  readonly cluster: ClusterState
  readonly nowMs: number
}

/** The owners of these Pods. */
export interface Workload {
  readonly replicaSet: ReplicaSet
  readonly deployment: Deployment
}

/** A Pod that is worth replacing, and where its replacement would go. */
export interface Move {
  readonly pod: Pod
  readonly nodeName: string
}

/** What becomes of a return that has begun. */
export type ReturnStep =
  | { readonly kind: 'wait' }
  | { readonly kind: 'evict' }
  | { readonly kind: 'cancel'; readonly reason: string }

/** Whether the Pod is displaced, and nothing of its own keeps it where it is. */
export function wantsToReturn(pod: Pod): boolean {
  const annotations = pod.metadata.annotations ?? {}
  const isKept = annotations[safeToEvictAnnotation] === 'false' || claimsOf(pod).length > 0
  return annotations[displacedAnnotation] !== undefined && !isKept
}

function nodeNamed(name: string | undefined, { nodes }: ClusterState): NodeState | undefined {
  return nodes.find((state) => nameOf(state) === name)
}

/** The first displaced Pod that the scheduler would now put on a better node that is stable. */
export function findMove(
  { pods, cluster }: ReturnView,
  isStable: (nodeName: string) => boolean,
  plugins: readonly Plugin[],
  random: Random,
): Move | undefined {
  // A retained Pod whose node is back is about to serve again, and then its ReplicaSet removes the displaced one.
  const retaining = pods.filter(isRetained).flatMap(({ spec }) => nodeNamed(spec?.nodeName, cluster) ?? [])
  if (retaining.some((state) => !isUnavailable(state, cluster))) return undefined
  for (const pod of pods.filter((one) => wantsToReturn(one) && !isRetained(one))) {
    const current = nodeNamed(pod.spec?.nodeName, cluster)
    if (current === undefined) continue
    const ranking = new Ranking(pod, cluster)
    const better = cluster.nodes.filter((state) => ranking.isBetter(state, current) && !isUnavailable(state, cluster))
    const targets = better.map(nameOf).filter(isStable)
    if (targets.length === 0) continue
    const replacement: Pod = { metadata: pod.metadata, spec: { containers: [], ...pod.spec, nodeName: undefined } }
    const targetAmong = (nodes: readonly NodeState[]): string | undefined => {
      const decision = decide(replacement, { ...cluster, nodes }, plugins, random)
      return decision.kind === 'node' && targets.includes(decision.name) ? decision.name : undefined
    }
    const nodeName = targetAmong(cluster.nodes)
    // The user may prefer the current node, which only the Pod itself closes to a second one.
    const itself = new Set([pod.metadata.uid ?? ''])
    const vacated = cluster.nodes.map((state) => (state === current ? without(state, itself) : state))
    if (nodeName !== undefined && targetAmong(vacated) !== undefined) return { pod, nodeName }
  }
  return undefined
}

/** Why the workload cannot run one more Pod now; undefined if it can. */
export function obstacleOf({ replicaSet, deployment }: Workload): string | undefined {
  const { spec, status } = deployment
  if (!allowsSurge(deployment)) return 'its Deployment allows no additional Pod'
  if (spec?.paused === true) return 'its Deployment is paused'
  const isOnlyRevision = status?.updatedReplicas === status?.replicas && replicaSet.spec?.replicas === spec?.replicas
  return isOnlyRevision ? undefined : 'its Deployment is being updated or scaled'
}

/** The next step for `old`, which is being replaced. */
export function planReturn(old: Pod, view: ReturnView, workload: Workload | undefined): ReturnStep {
  const { pods, cluster, nowMs } = view
  const cancel = (reason: string): ReturnStep => ({ kind: 'cancel', reason })
  const current = nodeNamed(old.spec?.nodeName, cluster)
  if (workload === undefined || current === undefined || !wantsToReturn(old)) return cancel('it cannot be moved')
  const obstacle = obstacleOf(workload)
  if (obstacle !== undefined) return cancel(obstacle)

  const sinceMs = Date.parse(old.metadata.annotations?.[returningAnnotation] ?? '')
  // False also for a time that cannot be read, or lies far ahead.
  const isWithin = (limitMs: number): boolean => Math.abs(nowMs - sinceMs) < limitMs
  const isNew = (pod: Pod): boolean => Date.parse(pod.metadata.creationTimestamp ?? '') >= sinceMs - timestampSlackMs
  const isPlacedBetter = (pod: Pod): boolean => {
    const place = nodeNamed(pod.spec?.nodeName, cluster)
    return place !== undefined && !isUnavailable(place, cluster) && new Ranking(pod, cluster).isBetter(place, current)
  }
  const replacement = pods.filter(isNew).find(isPlacedBetter)
  if (replacement === undefined) {
    return isWithin(returnPlacingMostMs) ? { kind: 'wait' } : cancel('no new Pod runs on a better node')
  }

  const { spec } = workload.deployment
  const isAvailable = isPodAvailable(replacement, Math.max(spec?.minReadySeconds ?? 0, returnReadySeconds), nowMs)
  if (isWithin((spec?.progressDeadlineSeconds ?? defaultProgressSeconds) * 1000)) {
    return { kind: isAvailable ? 'evict' : 'wait' }
  }
  return cancel(isAvailable ? 'its eviction was refused' : 'the new Pod did not get ready')
}
