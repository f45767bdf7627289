// Decides which Pods of an unreachable Node are not evicted, because they may be serving behind a line that is down.
// A deletion cannot be taken back: the kubelet would end them at the moment the line returns. Pure.
import type { Node, Pod, Taint } from '../../objects/generated/core-v1.ts'
import { readySinceMs } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import type { Retention } from '../../objects/pods/retention.ts'
import { isTied } from '../../objects/pods/tie.ts'
import { taintUnreachable } from '../../objects/pods/tolerations.ts'
import { placeOf } from '../../objects/node-address.ts'
import { retainedAfterReturnMs, retainedWhileReadyMs } from '../limits.ts'
import { taintsAgainstTied } from './plan.ts'

/** What the cluster has lost with an unreachable Node. */
export interface Absence {
  /** No other public machine answers, so visitors reach this one or none. */
  readonly isLastPublic: boolean
  /** No machine of its site answers, as when the site's line is down. */
  readonly isWholeSite: boolean
  /** Namespaces with a Pod that is tied to it. A replacement may be ready and still useless without that Pod. */
  readonly tiedNamespaces: ReadonlySet<string | undefined>
}

/** `pods` are those of the Node; `answering` are the Nodes that have answered all through its absence. */
export function absenceOf(node: Node, pods: readonly Pod[], answering: readonly Node[]): Absence {
  const place = placeOf(node)
  const others = answering.map(placeOf)
  const takesVisitors = ({ isPublic, isGuest }: typeof place): boolean => isPublic && !isGuest
  return {
    isLastPublic: takesVisitors(place) && !others.some(takesVisitors),
    isWholeSite: place.site !== undefined && !others.some(({ site }) => site === place.site),
    tiedNamespaces: new Set(pods.filter(isTied).map(({ metadata }) => metadata.namespace)),
  }
}

/** Whether the scheduler might find no Node for a replacement as long as this Pod exists. */
function mayBlockReplacement({ spec }: Pod): boolean {
  const near = spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  const apart = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  const excludesOtherNodes = apart.some(({ topologyKey }) => topologyKey !== 'kubernetes.io/hostname')
  return near.length > 0 || excludesOtherNodes || (spec?.resourceClaims ?? []).length > 0
}

/** How long a Pod that need not be unique is retained; undefined if it is not. Only ReplicaSets know the mark. */
export function planRetention(pod: Pod, absence: Absence): Retention | undefined {
  const owner = controllerOf(pod.metadata)
  const isReplica = ['apps/v1/ReplicaSet', 'v1/ReplicationController'].includes(`${owner?.apiVersion}/${owner?.kind}`)
  if (!isReplica || pod.status?.phase !== 'Running') return undefined
  if (absence.isLastPublic) return 'until-return'
  if (mayBlockReplacement(pod)) return undefined
  if (absence.tiedNamespaces.has(pod.metadata.namespace)) return 'until-return'
  return absence.isWholeSite ? 'until-replaced' : undefined
}

/** Of these taints, those for which the Pod is deleted. `defaultSeconds` is the cluster's default toleration. */
export function deletingTaints(
  pod: Pod,
  taints: readonly Taint[],
  absence: Absence,
  defaultSeconds: number,
): readonly Taint[] {
  if (planRetention(pod, absence) !== undefined) return taints.filter(({ key }) => key !== taintUnreachable)
  const isIrreplaceable = controllerOf(pod.metadata) === undefined && pod.status?.phase === 'Running'
  const mayBeCutOff = absence.isLastPublic || absence.isWholeSite
  return isIrreplaceable && mayBeCutOff ? taintsAgainstTied(pod, taints, defaultSeconds) : taints
}

/** 0 if the retained Pods of a Node lose their marks now, else when to ask again; undefined while it is not Ready. */
export function releaseInMs(node: Node, retained: readonly Pod[], nowMs: number): number | undefined {
  const ready = node.status?.conditions?.find(({ type }) => type === 'Ready')
  if (ready?.status !== 'True') return undefined
  // The kubelet's clock may be ahead, and it may have named no time.
  const readyForMs = Math.abs(nowMs - Date.parse(ready.lastTransitionTime ?? ''))
  if (Number.isNaN(readyForMs) || readyForMs >= retainedAfterReturnMs) return 0
  const leastReadyMs = Math.min(readyForMs, ...retained.map((pod) => nowMs - (readySinceMs(pod) ?? nowMs)))
  return Math.max(0, Math.min(retainedWhileReadyMs - leastReadyMs, retainedAfterReturnMs - readyForMs))
}
