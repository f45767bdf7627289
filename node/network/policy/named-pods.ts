// Which Pods of other machines the policies of one peer need: those that are named by a rule that holds for one of its
// own Pods. Pure.
import type { Namespace, Pod } from '../../objects/generated/core-v1.ts'
import type { LabelSelector } from '../../objects/generated/meta-v1.ts'
import type {
  NetworkPolicy,
  NetworkPolicyEgressRule,
  NetworkPolicyPeer,
} from '../../objects/generated/networking-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { formatLabelSelector, parseLabelSelector, selectorOf } from '../../objects/selector.ts'
import { namespacesWatchedApart } from '../limits.ts'
import type { Narrowing } from '../selection.ts'
import { everyPod, failingClosed, isNamedPort, isSelected } from './model.ts'

/** Watches that take in every Pod which `isolations` may choose for the `own` Pods. */
export function namedPods(
  policies: readonly NetworkPolicy[],
  own: readonly Pod[],
  namespaces: readonly Namespace[],
): readonly Narrowing[] {
  const running = own.filter((pod) => pod.spec?.hostNetwork !== true && !isPodTerminal(pod))
  const byNamespace = Map.groupBy(running, ({ metadata }) => metadata.namespace)
  const holding = policies.filter(
    (policy) => byNamespace.get(policy.metadata.namespace)?.some((pod) => isSelected(policy, pod)) === true,
  )
  const namedBy = (policy: NetworkPolicy): readonly Narrowing[] =>
    peersOf(policy).flatMap((peer) => narrowingsOf(peer, policy.metadata.namespace, namespaces))
  return holding.flatMap((policy) => failingClosed(policy, () => namedBy(policy), []))
}

/** A named port of any destination, or of a network, may be that of any Pod. */
function destinationsOf({ to = [], ports = [] }: NetworkPolicyEgressRule): readonly NetworkPolicyPeer[] {
  const isByAddress = to.length === 0 || to.some(({ ipBlock }) => ipBlock !== undefined)
  return isByAddress && ports.some(isNamedPort) ? [everyPod] : to
}

function peersOf({ spec }: NetworkPolicy): readonly NetworkPolicyPeer[] {
  const from = spec?.policyTypes?.includes('Ingress') === true ? spec.ingress?.flatMap((rule) => rule.from ?? []) : []
  const to = spec?.policyTypes?.includes('Egress') === true ? spec.egress?.flatMap(destinationsOf) : []
  return [...(from ?? []), ...(to ?? [])].filter(({ ipBlock }) => ipBlock === undefined)
}

function narrowingsOf(
  { podSelector, namespaceSelector }: NetworkPolicyPeer,
  own: string | undefined,
  namespaces: readonly Namespace[],
): readonly Narrowing[] {
  const labelSelector = textOf(podSelector)
  if (namespaceSelector === undefined) return [{ namespace: own, labelSelector }]
  const chosen = namespaces.filter(({ metadata }) => selects(namespaceSelector, metadata.labels))
  const isEverywhere =
    chosen.length === namespaces.length || (labelSelector !== undefined && chosen.length > namespacesWatchedApart)
  return isEverywhere
    ? [{ labelSelector }]
    : chosen.map(({ metadata }) => ({ namespace: metadata.name, labelSelector }))
}

/**
 * Undefined for all Pods, and for a selector that the API would refuse as text: it would never answer, and the model
 * chooses anyway.
 */
function textOf(selector: LabelSelector | undefined): string | undefined {
  const matchExpressions = selector?.matchExpressions?.map((one) => ({ ...one }))
  const text = formatLabelSelector(selectorOf({ matchLabels: selector?.matchLabels, matchExpressions }) ?? [])
  return text !== '' && parseLabelSelector(text).ok ? text : undefined
}
