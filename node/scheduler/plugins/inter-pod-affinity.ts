// Pods that want to be near other Pods, or far from them. What existing Pods want of newcomers counts as well.
// Source: Kubernetes concepts, Assigning Pods to Nodes, inter-pod affinity and anti-affinity.
import type { Pod, PodAffinityTerm } from '../../objects/generated/core-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { askingAbout, candidatesOf } from '../node-indexes.ts'
import { type NodeState, perNode, type Plugin, reject, type Surroundings } from '../types.ts'
import { rejectionTexts } from '../../objects/scheduling/rejections.ts'

/** What a term finds among some nodes: how many Pods it selects, by the value of its topology key. */
interface Found {
  readonly term: PodAffinityTerm
  readonly domains: ReadonlyMap<string, number>
}

/** What it counts for to come near a Pod that requires Pods like the newcomer nearby (the reference's hardPodAffinityWeight). */
const requiredWeight = 1

export const interPodAffinity: Plugin = {
  name: 'InterPodAffinity', weight: 2,
  prepare: (pod, surroundings) => {
    const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {}
    const finder = (term: PodAffinityTerm): ((nodes: readonly NodeState[]) => Found) => {
      const candidates = candidatesOf(term.labelSelector)
      const meant = perNode((state) => candidates(state).filter((other) => isMeant(term, pod, other, surroundings)).length)
      const count = (state: NodeState): number => (candidates(state).length === 0 ? 0 : meant(state))
      return (nodes) => ({ term, domains: domainsOf(term, nodes, count) })
    }
    const near = (podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map(finder)
    const far = (podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map(finder)
    const asking = askingAbout(pod)
    const refusals = perNode((state) => refusalsOn(state, asking(state), pod, surroundings))
    const wishes = [
      ...(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm, weight }) => ({ weight, find: finder(podAffinityTerm) })),
      ...(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm, weight }) => ({ weight: -weight, find: finder(podAffinityTerm) })),
    ]
    return {
      filter: (nodes) => {
        const wanted = near.map((find) => find(nodes))
        const unwanted = far.map((find) => find(nodes))
        const refused = new Set(nodes.filter((state) => asking(state).length > 0).flatMap(refusals))
        return (state) => {
          if (!wanted.every((found) => isNear(found, state, pod, surroundings)))
            return reject(rejectionTexts.podAffinity, false)
          if (unwanted.some((found) => countAt(found, state) > 0)) return reject(rejectionTexts.antiAffinity, true)
          const isRefused = refused.size > 0 && labelsOf(state).some((label) => refused.has(label))
          return isRefused ? reject(rejectionTexts.othersAntiAffinity, true) : undefined
        }
      },
      score: (nodes) => {
        const granted = wishes.map(({ weight, find }) => ({ weight, found: find(nodes) }))
        const points = pointsByLabel(nodes, asking, pod, surroundings)
        return (state) => granted.reduce((sum, { weight, found }) => sum + weight * countAt(found, state), 0)
          + (points.size === 0 ? 0 : labelsOf(state).reduce((sum, label) => sum + (points.get(label) ?? 0), 0))
      },
      isExplicit: true,
      scale: 'highestBest',
      hasFavourites: wishes.some(({ weight }) => weight > 0),
    }
  },
}

function domainsOf(term: PodAffinityTerm, nodes: readonly NodeState[], count: (state: NodeState) => number): Found['domains'] {
  const domains = new Map<string, number>()
  for (const state of nodes) {
    const here = count(state)
    const value = here === 0 ? undefined : state.node.metadata.labels?.[term.topologyKey]
    if (value !== undefined) domains.set(value, (domains.get(value) ?? 0) + here)
  }
  return domains
}

function isMeant(term: PodAffinityTerm, owner: Pod, other: Pod, surroundings: Surroundings): boolean {
  const namespace = other.metadata.namespace ?? ''
  const named = term.namespaces ?? []
  const isDefault = named.length === 0 && term.namespaceSelector === undefined
  const isInNamespace = isDefault ? namespace === owner.metadata.namespace
    : named.includes(namespace) || (term.namespaceSelector !== undefined && selects(term.namespaceSelector, surroundings.namespaceLabels(namespace)))
  return isInNamespace && selects(term.labelSelector, other.metadata.labels)
    && (term.matchLabelKeys ?? []).every((key) => owner.metadata.labels?.[key] === undefined || other.metadata.labels?.[key] === owner.metadata.labels[key])
    && (term.mismatchLabelKeys ?? []).every((key) => owner.metadata.labels?.[key] === undefined || other.metadata.labels?.[key] !== owner.metadata.labels[key])
}

const countAt = ({ term, domains }: Found, state: NodeState): number => domains.get(state.node.metadata.labels?.[term.topologyKey] ?? '') ?? 0

/** The first Pod of a group that wants to be near itself may go anywhere with the label. */
function isNear(found: Found, state: NodeState, pod: Pod, surroundings: Surroundings): boolean {
  if (state.node.metadata.labels?.[found.term.topologyKey] === undefined) return false
  return countAt(found, state) > 0 || (found.domains.size === 0 && isMeant(found.term, pod, pod, surroundings))
}

const labelsOf = ({ node }: NodeState): readonly string[] => Object.entries(node.metadata.labels ?? {}).map(([key, value]) => `${key}=${value}`)

/** The label, as `key=value`, of all nodes that the term of a Pod on this node speaks of; none when it does not mean the newcomer. */
function labelMeant(term: PodAffinityTerm, { node }: NodeState, owner: Pod, pod: Pod, surroundings: Surroundings): readonly string[] {
  const value = node.metadata.labels?.[term.topologyKey]
  return value === undefined || !isMeant(term, owner, pod, surroundings) ? [] : [`${term.topologyKey}=${value}`]
}

/** The labels of whose nodes the Pods on this one refuse the newcomer. */
function refusalsOn(state: NodeState, asking: readonly Pod[], pod: Pod, surroundings: Surroundings): readonly string[] {
  return asking.flatMap((other) => (other.spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [])
    .flatMap((term) => labelMeant(term, state, other, pod, surroundings)))
}

/** What the Pods that run would like of the newcomer: points for the nodes with a label. Plain loops, as it may be thousands that each decision asks. */
function pointsByLabel(nodes: readonly NodeState[], asking: (state: NodeState) => readonly Pod[], pod: Pod, surroundings: Surroundings): ReadonlyMap<string, number> {
  const points = new Map<string, number>()
  for (const state of nodes) {
    for (const other of asking(state)) {
      const { podAffinity, podAntiAffinity } = other.spec?.affinity ?? {}
      const add = (term: PodAffinityTerm, weight: number): void => {
        for (const label of labelMeant(term, state, other, pod, surroundings)) points.set(label, (points.get(label) ?? 0) + weight)
      }
      for (const term of podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []) add(term, requiredWeight)
      for (const { podAffinityTerm, weight } of podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []) add(podAffinityTerm, weight)
      for (const { podAffinityTerm, weight } of podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []) add(podAffinityTerm, -weight)
    }
  }
  return points
}
