// Whether a NetworkPolicy lets the proxy in. Its requests come from the nodes, and not from Pods. Pure.
import { addressRange, overlaps } from '../../../objects/address-ranges.ts'
import type { Node } from '../../../objects/generated/core-v1.ts'
import type { NetworkPolicyIngressRule, NetworkPolicyPeer } from '../../../objects/generated/networking-v1.ts'

/** Whether a rule lets peers in. Each has addresses of its own, and one in its range of Pods. */
export function admitsPeers({ from = [] }: NetworkPolicyIngressRule, nodes: readonly Node[] | undefined): boolean {
  const blocks = from.flatMap(({ ipBlock }) => addressRange(ipBlock?.cidr ?? '') ?? [])
  if (from.length === 0 || (nodes === undefined && blocks.length > 0)) return true
  const texts = (nodes ?? []).flatMap(({ spec, status }) => [
    ...(spec?.podCIDRs ?? []),
    ...(status?.addresses ?? []).map(({ address }) => address),
  ])
  return texts.flatMap((text) => addressRange(text) ?? []).some((own) => blocks.some((block) => overlaps(own, block)))
}

/** How to let the proxy reach a port. `port`: as in `port 80`. */
export const proxyRemedy = (port: string): string =>
  'Requests through the proxy come from the nodes, which no selector matches. ' +
  `Add an ingress rule for ${port} without \`from\`, or with an ipBlock.`

/** The label values that a peer asks for. */
function valuesOf({ namespaceSelector, podSelector }: NetworkPolicyPeer): readonly string[] {
  return [namespaceSelector, podSelector].flatMap(({ matchLabels = {}, matchExpressions = [] } = {}) => [
    ...Object.values(matchLabels),
    ...matchExpressions.flatMap(({ operator, values = [] }) => (operator === 'In' ? values : [])),
  ])
}

const sharePort = ({ ports: own = [] }: NetworkPolicyIngressRule, { ports = [] }: NetworkPolicyIngressRule): boolean =>
  own.length === 0 || ports.length === 0 || own.some(({ port }) => ports.some((other) => other.port === port))

/** The label values by which rules admit senders to ports that are closed to the proxy. */
export function labelsAdmittedInstead(
  rules: readonly NetworkPolicyIngressRule[],
  nodes: readonly Node[],
): readonly string[] {
  const open = rules.filter((rule) => admitsPeers(rule, nodes))
  return rules
    .filter((rule) => !open.some((other) => sharePort(rule, other)))
    .flatMap(({ from = [] }) => from.flatMap(valuesOf))
}
