// Spreads Pods over zones and nodes: constraints of the Pod that must hold, constraints that should, and, for Pods that have
// none, the cluster's own wish that the Pods of one owner do not sit together.
// Source: Kubernetes concepts, Pod Topology Spread Constraints (default constraints: hostname 3, zone 5, ScheduleAnyway).
import type { Pod, TopologySpreadConstraint } from '../../objects/generated/core-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { candidatesOf, ownedBy } from '../node-indexes.ts'
import { type Look, type NodeState, perNode, type Plugin, reject, type Rejection, type Scoring } from '../types.ts'
import { rejectionTexts } from '../../objects/scheduling/rejections.ts'

interface Spread {
  readonly key: string
  readonly maxSkew: number
  readonly minDomains: number
  /** Matching Pods by domain, over those of the nodes that count. */
  readonly count: (nodes: readonly NodeState[]) => ReadonlyMap<string, number>
  /** Whether the node may have a matching Pod. */
  readonly mayMatch: (state: NodeState) => boolean
  readonly isSelf: boolean
}

const hostname = 'kubernetes.io/hostname'
const zone = 'topology.kubernetes.io/zone'

export const podTopologySpread: Plugin = {
  name: 'PodTopologySpread', weight: 2,
  prepare: (pod) => {
    const constraints = pod.spec?.topologySpreadConstraints ?? []
    const hard = constraints.filter((one) => one.whenUnsatisfiable === 'DoNotSchedule').map((one) => spreadOf(pod, one))
    const soft = constraints.filter((one) => one.whenUnsatisfiable === 'ScheduleAnyway').map((one) => spreadOf(pod, one))
    const scored = constraints.length === 0 ? defaultSpreads(pod) : soft
    return {
      ...(hard.length === 0 ? {} : { filter: filterOf(hard) }),
      ...(scored.length === 0 ? {} : { score: scoreOf(scored), scale: 'lowestBest', isExplicit: soft.length > 0 }),
    }
  },
}

const filterOf = (hard: readonly Spread[]): Look<Rejection | undefined> => (nodes) => {
  const spreads = hard.map((spread) => {
    const domains = spread.count(nodes)
    return { ...spread, domains, least: domains.size < spread.minDomains ? 0 : Math.min(...domains.values()) }
  })
  return ({ node }) => {
    for (const { key, maxSkew, isSelf, domains, least } of spreads) {
      const domain = node.metadata.labels?.[key]
      if (domain === undefined) return reject(rejectionTexts.spreadLabel, false)
      const after = (domains.get(domain) ?? 0) + (isSelf ? 1 : 0)
      if (after - least > maxSkew) return reject(rejectionTexts.spread, true)
    }
    return undefined
  }
}

const scoreOf = (scored: readonly Spread[]): Scoring => (nodes, sample) => {
  const useful = scored.flatMap(({ key, count, mayMatch }) => {
    // A node outside the sample matters only by the Pods that it adds to its domain.
    const domains = count(sample === undefined ? nodes : [...new Set([...sample, ...nodes.filter(mayMatch)])])
    return domains.size > 1 ? [{ key, domains, most: Math.max(...domains.values()) }] : []
  })
  // Few domains weigh less: their counts are higher by nature.
  return ({ node }) => useful.reduce((sum, { key, domains, most }) => {
    const domain = node.metadata.labels?.[key]
    const count = domain === undefined ? most : (domains.get(domain) ?? 0)
    return sum + count * Math.log(domains.size + 2)
  }, 0)
}

function spreadOf(pod: Pod, constraint: TopologySpreadConstraint): Spread {
  const labels = pod.metadata.labels ?? {}
  // The API server puts these keys into the selector when a Pod is made. Pods from earlier releases do not have them there.
  const merged = new Set(constraint.labelSelector?.matchExpressions?.map(({ key }) => key))
  const unmerged = (constraint.matchLabelKeys ?? []).filter((key) => !merged.has(key))
  const extra = Object.fromEntries(unmerged.flatMap((key) => (labels[key] === undefined ? [] : [[key, labels[key]]])))
  const isCounted = (other: Pod): boolean => selects(constraint.labelSelector, other.metadata.labels)
    && Object.entries(extra).every(([key, value]) => other.metadata.labels?.[key] === value)
  const counts = (state: NodeState): boolean => ((constraint.nodeAffinityPolicy ?? 'Honor') !== 'Honor' || allowsNode(pod, state.node))
    && (constraint.nodeTaintsPolicy !== 'Honor' || untoleratedTaint(pod, state.node.spec?.taints, ['NoSchedule', 'NoExecute']) === undefined)
  const candidates = candidatesOf(constraint.labelSelector)
  const mayMatch = (state: NodeState): boolean => candidates(state).length > 0
  const matching = perNode((state) => candidates(state).filter((other) => other.metadata.namespace === pod.metadata.namespace && stays(other) && isCounted(other)).length)
  return {
    key: constraint.topologyKey, maxSkew: constraint.maxSkew, minDomains: constraint.minDomains ?? 1, isSelf: isCounted(pod),
    mayMatch, count: counter(constraint.topologyKey, counts, (state) => (mayMatch(state) ? matching(state) : 0)),
  }
}

const stays = ({ metadata }: Pod): boolean => metadata.deletionTimestamp === undefined

/** Pods of the same owner count as belonging together. */
function defaultSpreads(pod: Pod): readonly Spread[] {
  const owner = controllerOf(pod.metadata)?.uid
  if (owner === undefined) return []
  const owned = ownedBy(owner)
  const siblings = (state: NodeState): number => owned(state).filter(stays).length
  const counts = (state: NodeState): boolean => allowsNode(pod, state.node)
  return [{ key: hostname, maxSkew: 3 }, { key: zone, maxSkew: 5 }].map(({ key, maxSkew }) => ({
    key, maxSkew, minDomains: 1, isSelf: true, mayMatch: (state) => owned(state).length > 0, count: counter(key, counts, siblings),
  }))
}

function counter(key: string, nodeCounts: (state: NodeState) => boolean, here: (state: NodeState) => number): Spread['count'] {
  const isCounted = perNode(nodeCounts)
  return (nodes) => {
    const domains = new Map<string, number>()
    for (const state of nodes) {
      const domain = state.node.metadata.labels?.[key]
      if (domain !== undefined && isCounted(state)) domains.set(domain, (domains.get(domain) ?? 0) + here(state))
    }
    return domains
  }
}
