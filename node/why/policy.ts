// Whether network policies keep requests from a Pod's port. Who sends them is not known, so this finds ports that are
// closed to all, or to the proxy, and senders that a rule names and that may not send. Pure.
// Source: Kubernetes documentation, "Network Policies"; docs/services.md for where the proxy's requests come from.
import { broken, note } from '../base/findings/finding.ts'
import { admitsPeers, proxyRemedy } from '../ingress/model/ingress/network-policies.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import type { NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer } from '../objects/generated/networking-v1.ts'
import { selects } from '../objects/pods/label-match.ts'
import { isPodActive } from '../objects/pods/lifecycle.ts'
import { rangesOf } from '../objects/services/policy-ports.ts'
import type { Cause } from './answer.ts'
import { kinds } from './kinds.ts'
import type { Item } from './kinds.ts'
import { listed } from './words.ts'
import { ifThere } from './world.ts'
import type { World } from './world.ts'

/** A port of a Pod. */
export interface PodPort {
  readonly number: number
  readonly protocol: string
}

const namesOf = (items: readonly Item[]): string => listed(items.map(({ metadata }) => metadata.name ?? ''))

/** The policies that isolate a Pod in one direction. */
function policiesOf(
  { metadata, spec: own }: Pod,
  direction: 'Ingress' | 'Egress',
  world: World,
): readonly NetworkPolicy[] {
  const all = own?.hostNetwork === true ? [] : (world.list(kinds.policies, metadata.namespace) ?? [])
  return all.filter(
    ({ spec }) => spec?.policyTypes?.includes(direction) === true && selects(spec.podSelector, metadata.labels),
  )
}

function opens(
  { ports = [] }: Pick<NetworkPolicyIngressRule, 'ports'>,
  pod: Pod,
  { number, protocol }: PodPort,
): boolean {
  const ranges = rangesOf(ports, [pod])
  return (
    ranges?.some(
      (range) => range.protocol === protocol.toLowerCase() && range.first <= number && number <= range.last,
    ) ?? true
  )
}

/** Whether a peer in a rule of the Pod's own namespace may mean it. What cannot be told counts as a yes. */
function mayMean(
  { ipBlock, namespaceSelector, podSelector = {} }: NetworkPolicyPeer,
  { metadata }: Pod,
  world: World,
): boolean {
  if (ipBlock !== undefined) return true
  const home =
    namespaceSelector === undefined ? undefined : ifThere(world.get(kinds.namespaces, '', metadata.namespace ?? ''))
  return (
    (home === undefined || selects(namespaceSelector, home.metadata.labels)) && selects(podSelector, metadata.labels)
  )
}

/** The policies that keep a Pod from sending to the port of another one in its namespace. */
function barring(sender: Pod, pod: Pod, port: PodPort, world: World): readonly NetworkPolicy[] {
  const policies = policiesOf(sender, 'Egress', world)
  const rules = policies.flatMap(({ spec }) => spec?.egress ?? []).filter((rule) => opens(rule, pod, port))
  return rules.some(({ to = [] }) => to.length === 0 || to.some((peer) => mayMean(peer, pod, world))) ? [] : policies
}

/**
 * Whether it chooses some Pods of the rule's own namespace by their labels. Whoever writes that wants those to get
 * through.
 */
function namesPods({ namespaceSelector, podSelector }: NetworkPolicyPeer): boolean {
  const { matchLabels = {}, matchExpressions = [] } = podSelector ?? {}
  return namespaceSelector === undefined && Object.keys(matchLabels).length + matchExpressions.length > 0
}

/** Of the Pods that these rules let in by name, those whose own policies do not let them out. */
function egressCauses(
  rules: readonly NetworkPolicyIngressRule[],
  pod: Pod,
  port: PodPort,
  world: World,
): readonly Cause[] {
  const peers = rules.flatMap(({ from = [] }) => from)
  const named = peers.filter(namesPods)
  const others =
    named.length === 0
      ? []
      : (world.list(kinds.pods, pod.metadata.namespace) ?? []).filter((one) => one !== pod && isPodActive(one))
  const senders = others.filter((one) => named.some(({ podSelector }) => selects(podSelector, one.metadata.labels)))
  const barred = senders.filter((sender) => barring(sender, pod, port, world).length > 0)
  if (barred.length === 0) return []
  const isClosed =
    barred.length === senders.length && named.length === peers.length && rules.every(({ from = [] }) => from.length > 0)
  const which = namesOf(barred.flatMap((sender) => barring(sender, pod, port, world)))
  const what = `Port ${port.number} of its Pods is open to ${namesOf(barred)}, but the NetworkPolicy ${which} blocks their egress to it`
  return [
    (isClosed ? broken : note)('policy-egress', what, `Add an egress rule for port ${port.number} of these Pods.`),
  ]
}

/** What may explain why a Pod fails: it cannot reach all that it may need. */
export function egressNotes(pod: Pod, world: World): readonly Cause[] {
  const policies = policiesOf(pod, 'Egress', world)
  const rules = policies.flatMap(({ spec }) => spec?.egress ?? [])
  if (policies.length === 0 || rules.some(({ to = [], ports = [] }) => to.length + ports.length === 0)) return []
  const where = rules.length === 0 ? 'nowhere' : 'only where its egress rules say'
  return [
    note(
      'policy-egress',
      `The NetworkPolicy ${namesOf(policies)} lets it connect ${where}`,
      'If it waits for a database or another site, add an egress rule for that.',
    ),
  ]
}

/** What policies do to requests for the port. `isProxied`: they come through an Ingress or a Gateway. */
export function policyCauses(pod: Pod, port: PodPort, isProxied: boolean, world: World): readonly Cause[] {
  const policies = policiesOf(pod, 'Ingress', world)
  if (policies.length === 0) return []
  const which = `the NetworkPolicy ${namesOf(policies)}`
  const rules = policies.flatMap(({ spec }) => spec?.ingress ?? []).filter((rule) => opens(rule, pod, port))
  if (rules.length === 0)
    return [
      broken(
        'policy-ingress',
        `Port ${port.number} of its Pods is closed by ${which}`,
        `Add an ingress rule for port ${port.number}: policies name the port of the Pod, not that of the Service.`,
      ),
    ]
  const ofEgress = isProxied ? [] : egressCauses(rules, pod, port, world)
  if (ofEgress.length > 0 || rules.some(({ from = [] }) => from.length === 0)) return ofEgress
  if (!isProxied)
    return [note('policy-ingress', `Port ${port.number} of its Pods is open only to those that ${which} names`)]
  const nodes = world.list(kinds.nodes)
  // What comes from a Pod's own machine is always let in.
  if (nodes?.length === 1 || rules.some((rule) => admitsPeers(rule, nodes))) return []
  return [
    broken(
      'policy-ingress',
      `Port ${port.number} of its Pods is closed to the proxies of other nodes by ${which}`,
      proxyRemedy(`port ${port.number}`),
    ),
  ]
}
