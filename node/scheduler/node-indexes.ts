// The Pods of a node, found by what plugins ask about: their labels, their owners, and the labels that their affinities
// ask for. Each index is made when it is first needed, and holds until a Pod of that node changes. So a decision costs
// a few look-ups for each node, however many Pods there are.
import type { Pod, PodAffinityTerm } from '../objects/generated/core-v1.ts'
import type { LabelSelector } from '../objects/generated/meta-v1.ts'
import { controllerOf } from '../objects/pods/owners.ts'
import type { NodeState } from './types.ts'

type Labels = { readonly [key: string]: string }
type Finder = (state: NodeState) => readonly Pod[]

const none: readonly Pod[] = []
/** Where a term is filed that asks for no label with one value. */
const anyLabel = ''

function indexOf(
  podsOf: Finder,
  keysOf: (pod: Pod) => readonly string[],
): (state: NodeState, key: string) => readonly Pod[] {
  const indexes = new WeakMap<NodeState, ReadonlyMap<string, readonly Pod[]>>()
  const make = (state: NodeState): ReadonlyMap<string, readonly Pod[]> => {
    const index = new Map<string, Pod[]>()
    for (const pod of podsOf(state)) {
      for (const key of new Set(keysOf(pod))) {
        const filed = index.get(key)
        if (filed === undefined) index.set(key, [pod])
        else filed.push(pod)
      }
    }
    indexes.set(state, index)
    return index
  }
  return (state, key) => (indexes.get(state) ?? make(state)).get(key) ?? none
}

const labelKeys = (labels: Labels = {}): readonly string[] =>
  Object.entries(labels).map(([key, value]) => `${key}=${value}`)

/** One label that all have whom the selector selects: that with the longest value, which few others share. */
function requiredLabel(selector: LabelSelector | undefined): string {
  const single = (selector?.matchExpressions ?? []).filter(
    ({ operator, values }) => operator === 'In' && values?.length === 1,
  )
  const pairs = [
    ...Object.entries(selector?.matchLabels ?? {}),
    ...single.map(({ key, values }) => [key, values?.[0] ?? ''] as const),
  ]
  const [rarest] = pairs.sort(([, a], [, b]) => b.length - a.length)
  return rarest === undefined ? anyLabel : rarest.join('=')
}

function termsOf({ spec }: Pod): readonly PodAffinityTerm[] {
  return [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity].flatMap((affinity) => [
    ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ])
}

const byLabel = indexOf(
  ({ pods }) => pods,
  ({ metadata }) => labelKeys(metadata.labels),
)
const byOwner = indexOf(
  ({ pods }) => pods,
  ({ metadata }) => [controllerOf(metadata)?.uid ?? ''],
)
const byAskedLabel = indexOf(
  ({ podsWithAffinity }) => podsWithAffinity,
  (pod) => termsOf(pod).map(({ labelSelector }) => requiredLabel(labelSelector)),
)

/** Finds all Pods of a node that the selector selects, and perhaps others. */
export function candidatesOf(selector: LabelSelector | undefined): Finder {
  const label = requiredLabel(selector)
  return label === anyLabel ? ({ pods }) => pods : (state) => byLabel(state, label)
}

/** Finds the Pods of a node that this owner controls. */
export const ownedBy =
  (uid: string): Finder =>
  (state) =>
    byOwner(state, uid)

/** Finds all Pods of a node whose affinities mean this one, and perhaps others. */
export function askingAbout(pod: Pod): Finder {
  const labels = [anyLabel, ...labelKeys(pod.metadata.labels)]
  return (state) => {
    if (state.podsWithAffinity.length === 0) return none
    let found = none
    for (const label of labels) {
      const more = byAskedLabel(state, label)
      if (more.length > 0) found = [...new Set([...found, ...more])]
    }
    return found
  }
}
