// What network policies mean for the Pods of one peer: which of them are isolated, in which direction, and what is let through all the
// same. Pure. Policies add up; a Pod that none selects takes and sends anything. Each peer looks at both directions of its own Pods only.
// Source: Kubernetes documentation, "Network Policies"; API reference, NetworkPolicy v1.
import { isolated, type NamedObject } from '../../base/exceptions.ts'
import { addressNumber, addressRange, contains, plainAddress, plainNetwork } from '../../objects/address-ranges.ts'
import type { Namespace, Pod } from '../../objects/generated/core-v1.ts'
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../objects/generated/networking-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { excludePodsAnnotation } from '../../objects/services/allowed-clients.ts'
import { isolatedLabel } from '../../objects/services/isolated.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { type PortRange, rangesOf } from '../../objects/services/policy-ports.ts'

export type { PortRange }

export interface PolicyInput {
  readonly policies: readonly NetworkPolicy[]
  readonly pods: readonly Pod[]
  readonly namespace: (name: string) => Namespace | undefined
  /** Name of this node. */
  readonly self: string
  /** Addresses of Pods of this node that their status does not have yet, by uid: it may still have those of a sandbox that is gone. */
  readonly early: ReadonlyMap<string, readonly string[]>
}

export type Direction = 'in' | 'out'

/** Who is let through; of both families, sorted, so that equal policies make equal rules. */
export type Peers =
  | { readonly kind: 'all' }
  | { readonly kind: 'addresses'; readonly addresses: readonly string[] }
  | { readonly kind: 'network'; readonly cidr: string; readonly except: readonly string[]; readonly excludesPods?: true }

export interface Allowance {
  readonly peers: Peers
  /** Undefined: all ports. */
  readonly ports: readonly PortRange[] | undefined
}

/** A Pod that takes, or sends, only what is allowed. */
export interface Isolation {
  readonly direction: Direction
  readonly addresses: readonly string[]
  readonly allowed: readonly Allowance[]
  /** Also closes what policies leave open: the Pod's own node, except for DNS, and protocols without ports. */
  readonly isStrict?: boolean
}

interface Placed {
  readonly pod: Pod
  readonly addresses: readonly string[]
}

/** Confines an exception to one policy. Each `fallback` is the one that lets less through. */
export const failingClosed = <T>(object: NamedObject, run: () => T, fallback: T): T =>
  isolated({ loop: 'network policies', object }, run, fallback)

/** Whether a policy speaks of the Pod; `inDoubt` if its selector throws. */
export const isSelected = (policy: NetworkPolicy, { metadata }: Pod, inDoubt = true): boolean =>
  policy.metadata.namespace === metadata.namespace
  && failingClosed(policy, () => selects(policy.spec?.podSelector, metadata.labels), inDoubt)

/** The policy without anything that it allows: it isolates the same Pods. */
export const withoutAllowances = (policy: NetworkPolicy): NetworkPolicy => (policy.spec === undefined ? policy : { ...policy, spec: { ...policy.spec, ingress: [], egress: [] } })

/** The isolated Pods of this node. */
export function isolations(input: PolicyInput): readonly Isolation[] {
  const { policies, pods, self, early } = input
  const byNamespace = Map.groupBy(policies, ({ metadata }) => metadata.namespace)
  const choices = new Choices(input)
  return placedOf(pods.filter((pod) => pod.spec?.nodeName === self), early).flatMap((one) => {
    const selecting = (byNamespace.get(one.pod.metadata.namespace) ?? []).filter((policy) => isSelected(policy, one.pod))
    const strict = selecting.some(({ metadata }) => metadata.name === isolatedLabel) ? { isStrict: true } : {}
    return (['in', 'out'] as const).flatMap((direction) => {
      const holding = selecting.filter((policy) => policy.spec?.policyTypes?.includes(direction === 'in' ? 'Ingress' : 'Egress') === true)
      const allowed = holding
        .filter((policy) => isSelected(policy, one.pod, false))
        .flatMap((policy) => failingClosed(policy, () => allowances(policy, direction, one, choices), []))
      return holding.length === 0 ? [] : [{ direction, addresses: one.addresses, allowed, ...strict }]
    })
  })
}

/** Whether a change of a Pod may change what any policy means. Most do not: a Pod that waits for a node, or becomes Ready. */
export function concernsPolicies(before: Pod | undefined, after: Pod | undefined, early: PolicyInput['early']): boolean {
  const seen = (pod: Pod | undefined): unknown =>
    placedOf(pod === undefined ? [] : [pod], early).map(({ pod: { metadata, spec }, addresses }) => [metadata.uid, metadata.labels, spec?.nodeName, addresses])
  return !sameJson(seen(before), seen(after))
}

/** Those Pods that have an address in the Pod network. */
function placedOf(pods: readonly Pod[], early: PolicyInput['early']): readonly Placed[] {
  return pods.filter((pod) => pod.spec?.hostNetwork !== true && !isPodTerminal(pod))
    .map((pod): Placed => ({ pod, addresses: early.get(pod.metadata.uid ?? '') ?? addressesOf(pod) })).filter(({ addresses }) => addresses.length > 0)
}

const knownAddresses = new WeakMap<Pod, readonly string[]>()

function addressesOf(pod: Pod): readonly string[] {
  const known = knownAddresses.get(pod)
  if (known !== undefined) return known
  const { podIP = '', podIPs = [{ ip: podIP }] } = pod.status ?? {}
  const addresses = podIPs.flatMap(({ ip }) => plainAddress(ip) ?? [])
  knownAddresses.set(pod, addresses)
  return addresses
}

function allowances(policy: NetworkPolicy, direction: Direction, one: Placed, choices: Choices): readonly Allowance[] {
  const rules = direction === 'in'
    ? (policy.spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from ?? [], ports: ports ?? [] }))
    : (policy.spec?.egress ?? []).map(({ to, ports }) => ({ peers: to ?? [], ports: ports ?? [] }))
  const excludesPods = policy.metadata.annotations?.[excludePodsAnnotation] === 'true'
  return rules.flatMap(({ peers, ports }) => {
    const others = choices.of(peers.filter((peer) => peer.ipBlock === undefined), policy.metadata.namespace ?? '')
    const networks = peers.flatMap(({ ipBlock }) => (ipBlock === undefined ? [] : networkPeers(ipBlock, excludesPods)))
    const everybody: readonly Peers[] = peers.length === 0 ? [{ kind: 'all' }] : networks
    // Whose port a name means: that of the Pod that is connected to.
    if (direction === 'in') return withPorts([...everybody, ...others.peers], rangesOf(ports, [one.pod]))
    const toAll = rangesOf(ports, [])
    const named = ports.filter(isNamedPort)
    if (named.length === 0) return withPorts([...everybody, ...others.peers], toAll)
    const toPodsInNetworks = everybody.flatMap((network) => within(network, choices.of([everyPod], '').byPorts(named)))
    return [...withPorts(everybody, toAll), ...others.byPorts(ports), ...toPodsInNetworks]
  })
}

/** Selects all Pods of the cluster. */
export const everyPod: NetworkPolicyPeer = { namespaceSelector: {} }

/** Whether the port's number depends on the Pod that is connected to. */
export const isNamedPort = ({ port }: NetworkPolicyPort): boolean => typeof port === 'string'

/** Allowances for the addresses of Pods, narrowed to those in the network, if it is one. */
function within(network: Peers, allowed: readonly Allowance[]): readonly Allowance[] {
  if (network.kind !== 'network') return allowed
  const included = addressRange(network.cidr)
  const excluded = network.except.flatMap((cidr) => addressRange(cidr) ?? [])
  const isInside = (address: string): boolean => {
    const number = addressNumber(address)
    if (number === undefined || included === undefined || familyOf(address) !== familyOf(network.cidr)) return false
    return contains([included], number) && !contains(excluded, number)
  }
  return allowed.flatMap(({ peers, ports }) => {
    const addresses = peers.kind === 'addresses' ? peers.addresses.filter(isInside) : []
    return addresses.length === 0 ? [] : [{ peers: { kind: 'addresses', addresses }, ports }]
  })
}

/** The Pods that the selectors of a rule choose. */
interface Choice {
  readonly peers: readonly Peers[]
  readonly byPorts: (ports: readonly NetworkPolicyPort[]) => readonly Allowance[]
}

/** The value under the key; it is made if there is none. */
function kept<T>(known: Map<string, T>, key: string, make: () => T): T {
  const value = known.get(key) ?? make()
  known.set(key, value)
  return value
}

/** Whom selectors choose. A hundred Pods of a node often have the same rule, such as "from all namespaces": it is looked at once. */
class Choices {
  readonly #input: PolicyInput
  readonly #known = new Map<string, Choice>()
  readonly #placed = new Map<string, readonly Placed[]>()
  #byNamespace: ReadonlyMap<string, readonly Pod[]> | undefined

  constructor(input: PolicyInput) {
    this.#input = input
  }

  /** `own` is the namespace of the policy. */
  of(peers: readonly NetworkPolicyPeer[], own: string): Choice {
    return kept(this.#known, JSON.stringify(peers.map(({ namespaceSelector = own, podSelector }) => [namespaceSelector, podSelector])), () => {
      const pods = [...new Set(peers.flatMap((peer) => this.#chosenBy(peer, own)))]
      const groups = new Map<string, readonly Allowance[]>()
      return { peers: addressPeers(pods), byPorts: (ports) => kept(groups, JSON.stringify(ports), () => byPorts(ports, pods)) }
    })
  }

  #chosenBy({ podSelector, namespaceSelector }: NetworkPolicyPeer, own: string): readonly Placed[] {
    const { pods, namespace, early } = this.#input
    const byNamespace = (this.#byNamespace ??= Map.groupBy(pods, ({ metadata }) => metadata.namespace ?? ''))
    const names = namespaceSelector === undefined ? [own] : [...byNamespace.keys()].filter((name) => selects(namespaceSelector, namespace(name)?.metadata.labels))
    const near = names.flatMap((name) => kept(this.#placed, name, () => placedOf(byNamespace.get(name) ?? [], early)))
    return podSelector === undefined ? near : near.filter(({ pod }) => selects(podSelector, pod.metadata.labels))
  }
}

function networkPeers({ cidr: text, except = [] }: IPBlock, excludesPods: boolean): readonly Peers[] {
  const cidr = plainNetwork(text)
  return cidr === undefined ? [] : [{ kind: 'network', cidr, except: except.flatMap((one) => plainNetwork(one) ?? []), ...(excludesPods ? { excludesPods } : {}) }]
}

const addressPeers = (pods: readonly Placed[]): readonly Peers[] => (pods.length === 0 ? [] : [{ kind: 'addresses', addresses: pods.flatMap(({ addresses }) => addresses).sort() }])

/** One allowance for each; none where ports are asked for that nobody has. */
const withPorts = (peers: readonly Peers[], ports: readonly PortRange[] | undefined): readonly Allowance[] => (ports?.length === 0 ? [] : peers.map((one) => ({ peers: one, ports })))

/** Pods that have the same numbers for the names go together. */
function byPorts(ports: readonly NetworkPolicyPort[], pods: readonly Placed[]): readonly Allowance[] {
  const groups = Map.groupBy(pods, ({ pod }) => JSON.stringify(rangesOf(ports, [pod]) ?? null))
  return [...groups.values()].flatMap((group) => withPorts(addressPeers(group), rangesOf(ports, group.slice(0, 1).map(({ pod }) => pod))))
}
