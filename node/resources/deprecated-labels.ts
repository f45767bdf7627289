// Labels of Nodes that have been given other names, and the warnings for those who still select by them.
// Source: Kubernetes reference, Well-Known Labels; messages are the reference's.
import { objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { LabelSelector } from '../objects/generated/meta-v1.ts'
import type { JsonOf } from '../objects/typed-json.ts'

const renamed = new Map([
  ['beta.kubernetes.io/arch', { since: 'v1.14', now: 'kubernetes.io/arch' }],
  ['beta.kubernetes.io/os', { since: 'v1.14', now: 'kubernetes.io/os' }],
  ['beta.kubernetes.io/instance-type', { since: 'v1.17', now: 'node.kubernetes.io/instance-type' }],
  ['failure-domain.beta.kubernetes.io/region', { since: 'v1.17', now: 'topology.kubernetes.io/region' }],
  ['failure-domain.beta.kubernetes.io/zone', { since: 'v1.17', now: 'topology.kubernetes.io/zone' }],
])

/** The name that a label has now. */
export const presentLabel = (key: string): string => renamed.get(key)?.now ?? key

/** What is said of a label that is deprecated; nothing of others. */
export function labelDeprecation(key: string): readonly string[] {
  if (key === 'node-role.kubernetes.io/master') return ['use "node-role.kubernetes.io/control-plane" instead']
  const change = renamed.get(key)
  return change === undefined ? [] : [`deprecated since ${change.since}; use "${change.now}" instead`]
}

/** Warnings for the `matchExpressions` of a selector of Nodes, or of one of its terms, which lies at `path`. */
export function expressionWarnings(
  selector: JsonOf<Pick<LabelSelector, 'matchExpressions'>>,
  path: string,
): readonly string[] {
  return objectsIn(selector, 'matchExpressions').flatMap((expression, at) => {
    const key = stringIn(expression, 'key')
    return labelDeprecation(key).map((text) => `${path}.matchExpressions[${at}].key: ${key} is ${text}`)
  })
}

/** Warnings for a label selector that chooses Nodes. */
export function nodeLabelSelectorWarnings(selector: JsonOf<LabelSelector>, path: string): readonly string[] {
  const ofLabels = Object.keys(objectIn(selector, 'matchLabels')).flatMap((key) =>
    labelDeprecation(key).map((text) => `${path}.matchLabels.${key}: ${text}`),
  )
  return [...expressionWarnings(selector, path), ...ofLabels]
}
