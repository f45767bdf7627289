// What the proxy should do, computed from Services, EndpointSlices and soft membership: a list of frontends, each with its
// backends. Pure. Suspected peers' endpoints are subtracted; where that would leave nothing, nothing is (fail open). A peer
// that suspects more than half of the others may be the odd one: it trusts its suspicion only as far as its own endpoints go.
import { isolated } from '../../base/exceptions.ts'
import type { Service, ServicePort } from '../../objects/generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import type { MemberView } from '../../base/views.ts'
import { addressRange, addressText, plainAddress } from '../../objects/address-ranges.ts'
import { unhonouredOn } from '../../objects/foreign/annotations.ts'
import { allowsSite, siteRanges, type SiteView } from '../../objects/services/allowed-clients.ts'
import { endpointsIn, hasOtherProxy, headlessLabel } from '../../objects/services/endpoints.ts'
import { servesEveryPort } from '../../objects/services/every-port.ts'
import { familiesOf, type Family, familyOf } from '../../objects/services/ip-families.ts'
import { sourceRangesOf } from '../../objects/services/load-balancer.ts'

/** Kubernetes API reference, ClientIPConfig: three hours. */
const defaultStickySeconds = 10_800
const mostPort = 65_535

export type Protocol = 'tcp' | 'udp' | 'sctp'

/** In a frontend: every port that has no frontend of its own. In its backends: the port that the client asked for. */
export const everyPort = 0

/** How `ProxyInput.peerPorts` names a port. */
export const peerPortKey = (port: number, protocol: Protocol): string => `${port}/${protocol}`

/** Where a connection arrives. `node` means any IPv4 address of this machine, `node6` any IPv6 one. */
export interface Frontend {
  readonly address: string | 'node' | 'node6'
  readonly protocol: Protocol
  readonly port: number
  /** Only for what comes from this machine and its Pods, and then before the frontend for everybody. */
  readonly inside?: true | undefined
}

export interface Backend {
  readonly address: string
  readonly port: number
}

export interface Rule {
  readonly frontend: Frontend
  /** Empty: connections are refused. Sorted, so that equal sets make equal rules. */
  readonly backends: readonly Backend[]
  /** Connections of one client go to one backend until it has made none for so long; undefined: each goes anywhere. */
  readonly stickySeconds: number | undefined
  /** Only clients of these networks, of the frontend's family, may connect; undefined: all may. */
  readonly sources?: readonly string[] | undefined
}

/** A port that a Pod of this node wants on the node itself. */
export interface HostPortRule {
  /** As a frontend has it: one address of the node, or all of a family. */
  readonly address: string
  readonly protocol: Protocol
  readonly hostPort: number
  readonly backend: Backend
}

export interface ProxyInput {
  readonly services: readonly Service[]
  /** EndpointSlices of a Service, by `namespace/name`. */
  readonly slicesOf: (key: string) => readonly EndpointSlice[]
  readonly members: readonly MemberView[]
  /** Name of this node. */
  readonly self: string
  /** The zone of this node, where it has one. */
  readonly zone?: string | undefined
  /** Node name by node address, for endpoints that name no node. */
  readonly nodeByAddress: ReadonlyMap<string, string>
  /** Without it, a Service that admits its site admits only its source ranges. */
  readonly nodeOf?: SiteView['nodeOf']
  readonly hostPorts: readonly HostPortRule[]
  /** Ports of this machine that lead to a Service, each with its `namespace/name` (peer-ports.ts). */
  readonly peerPorts?: ReadonlyMap<string, string> | undefined
}

/** Whose endpoints are out for now. */
export interface Suspension {
  readonly nodes: ReadonlySet<string>
  /** More than half of the others are suspected: this peer may be the one that is cut off. */
  readonly odd: boolean
}

/** A list of members is never changed, and in a large cluster it is long. */
const suspensions = new WeakMap<readonly MemberView[], { readonly self: string; readonly out: Suspension }>()

/** What the members' states take away, as seen from the node `self`. */
export function suspension(members: readonly MemberView[], self: string): Suspension {
  const known = suspensions.get(members)
  if (known?.self === self) return known.out
  const others = members.filter((member) => member.name !== self)
  const away = others.filter((member) => member.state !== 'alive')
  const out = { nodes: new Set(away.map((member) => member.name)), odd: away.length * 2 > others.length && others.length > 1 }
  suspensions.set(members, { self, out })
  return out
}

/** What is left of some endpoints: those of trusted nodes, or all of them where nothing (or, for the odd one, nothing local) would be. */
export function trusted<E extends { readonly node: string }>(all: readonly E[], { nodes, odd }: Suspension, self: string): readonly E[] {
  const left = all.filter((endpoint) => !nodes.has(endpoint.node))
  const enough = odd ? left.some((endpoint) => endpoint.node === self) : left.length > 0
  return enough ? left : all
}

/** A protocol as the API names it. */
export const protocolOf = (name: string | undefined): Protocol => (name === 'UDP' ? 'udp' : name === 'SCTP' ? 'sctp' : 'tcp')

interface Candidate {
  readonly backend: Backend
  readonly node: string
  readonly ready: boolean
  readonly serving: boolean
  /** Zones that it is meant for; empty: for all. */
  readonly zones: readonly string[]
  /** The same for Nodes. */
  readonly nodes: readonly string[]
}

/** An address that somebody wrote, as it may stand in rules: text that is none must never become part of them. Undefined when it is not of the family. */
function addressOf(text: string | undefined, family: Family): string | undefined {
  const address = plainAddress(text ?? '')
  return address !== undefined && familyOf(address) === family ? address : undefined
}

function candidates(port: ServicePort, family: Family, slices: readonly EndpointSlice[], nodeByAddress: ReadonlyMap<string, string>): readonly Candidate[] {
  const found = new Map<string, Candidate>()
  for (const slice of slices) {
    if (slice.addressType !== family) continue
    const target = (slice.ports ?? []).find((p) => (p.name ?? '') === (port.name ?? '') && protocolOf(p.protocol) === protocolOf(port.protocol))
    const number = target?.port ?? 0
    // The API takes any number here, as the reference does, and nft would refuse all rules for one that is no port.
    if (number < 1 || number > mostPort) continue
    for (const endpoint of endpointsIn(slice)) {
      const address = addressOf(endpoint.addresses[0], family)
      if (address === undefined) continue
      const node = endpoint.nodeName ?? nodeByAddress.get(address) ?? ''
      found.set(`${address}:${number}`, { backend: { address, port: number }, node, ...conditions(endpoint), ...hints(endpoint) })
    }
  }
  return [...found.values()]
}

const conditions = (endpoint: Endpoint): { readonly ready: boolean; readonly serving: boolean } => ({
  ready: endpoint.conditions?.ready !== false,
  serving: endpoint.conditions?.serving !== false && endpoint.conditions?.terminating === true,
})

const hints = (endpoint: Endpoint): Pick<Candidate, 'zones' | 'nodes'> => ({
  zones: (endpoint.hints?.forZones ?? []).map(({ name }) => name),
  nodes: (endpoint.hints?.forNodes ?? []).map(({ name }) => name),
})

type Here = Pick<ProxyInput, 'self' | 'zone'>

/** Those that are meant for the place; undefined if none is, or if not all say for which they are. */
function meantFor(all: readonly Candidate[], scope: 'zones' | 'nodes', place: string | undefined): readonly Candidate[] | undefined {
  if (place === undefined || all.some((one) => one[scope].length === 0)) return undefined
  const own = all.filter((one) => one[scope].includes(place))
  return own.length > 0 ? own : undefined
}

/** Those for this node, else those for its zone, else all. Kubernetes, Service, "Traffic distribution". */
const near = (all: readonly Candidate[], { self, zone }: Here): readonly Candidate[] => meantFor(all, 'nodes', self) ?? meantFor(all, 'zones', zone) ?? all

/** Ready ones; where there are none, those that end but still serve (as kube-proxy does); suspended nodes subtracted unless nothing is left, and of the rest the near ones. */
function choose(all: readonly Candidate[], out: Suspension, here: Here): readonly Backend[] {
  const ready = all.filter((c) => c.ready)
  const usable = ready.length > 0 ? ready : all.filter((c) => c.serving)
  return near(trusted(usable, out, here.self), here)
    .map((c) => c.backend)
    .sort((a, b) => (a.address === b.address ? a.port - b.port : a.address < b.address ? -1 : 1))
}

/** What the backends of a Service depend on. */
export type ServingInput = Pick<ProxyInput, 'slicesOf' | 'members' | 'self' | 'zone' | 'nodeByAddress' | 'nodeOf'>

/** Where a connection to a port of the Service may go now, from anywhere in the cluster: what Ingress shares with the proxy. */
export function servingBackends(service: Service, port: ServicePort, input: ServingInput): readonly Backend[] {
  const key = `${service.metadata.namespace ?? ''}/${service.metadata.name ?? ''}`
  const family = familiesOf(service).includes('IPv4') ? 'IPv4' : 'IPv6'
  return choose(candidates(port, family, input.slicesOf(key), input.nodeByAddress), suspension(input.members, input.self), input)
}

/**
 * Those of the Services that may have other backends since their surroundings have changed: mostly those with an endpoint on a peer
 * that is suspected now, or is no more. `keys` is not gone through if nothing has changed.
 */
export function movedServices(keys: Iterable<string>, before: ServingInput, after: ServingInput): readonly string[] {
  const wasOut = suspension(before.members, before.self)
  const isOut = suspension(after.members, after.self)
  if (before.self !== after.self || before.zone !== after.zone || wasOut.odd !== isOut.odd) return [...keys]
  const changed = wasOut === isOut ? new Set<string>() : wasOut.nodes.symmetricDifference(isOut.nodes)
  if (changed.size === 0 && before.nodeByAddress === after.nodeByAddress) return []
  // One that names no node is found by its address, whose node may be another now.
  const isConcerned = ({ nodeName }: Endpoint): boolean => nodeName === undefined || changed.has(nodeName)
  return [...keys].filter((key) => after.slicesOf(key).some((slice) => endpointsIn(slice).some(isConcerned)))
}

/** Networks of the family that lie in no other of them, since nft takes no overlapping ones; undefined when everybody may come. */
function sourcesOf(service: Service, family: Family, slices: readonly EndpointSlice[], view: SiteView): readonly string[] | undefined {
  if (unhonouredOn('Service', service).some(({ closesAddress }) => closesAddress)) return []
  const hasSite = allowsSite(service.metadata)
  const texts = [...sourceRangesOf(service), ...(hasSite ? siteRanges(slices, view) : [])]
  if (texts.length === 0 && !hasSite) return undefined
  const ranges = texts.filter((text) => familyOf(text) === family).flatMap((text) => addressRange(text) ?? [])
  const widest = ranges.filter((range, at) => !ranges.some((other, i) => i !== at && other.first <= range.first && range.last <= other.last && (i < at || other.first !== range.first || other.last !== range.last)))
  if (widest.some(({ first, last }) => last - first + 1n === (family === 'IPv4' ? 1n << 32n : 1n << 128n))) return undefined
  return widest.map(({ first, last }) => (first === last ? addressText(first) : `${addressText(first)}-${addressText(last)}`)).sort()
}

function rulesOf(service: Service, port: ServicePort, family: Family, input: ProxyInput, out: Suspension): readonly Rule[] {
  const spec = service.spec
  const key = `${service.metadata.namespace ?? ''}/${service.metadata.name ?? ''}`
  const slices = input.slicesOf(key).filter(({ metadata }) => metadata.labels?.[headlessLabel] === undefined)
  const all = candidates(port, family, slices, input.nodeByAddress)
  const local = all.filter((c) => c.node === input.self)
  const inner = choose(spec?.internalTrafficPolicy === 'Local' ? local : all, out, input)
  const everywhere = choose(all, out, input)
  const isLocal = spec?.externalTrafficPolicy === 'Local'
  const outer = isLocal ? choose(local, out, input) : everywhere
  const protocol = protocolOf(port.protocol)
  const stickySeconds = spec?.sessionAffinity === 'ClientIP' ? spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? defaultStickySeconds : undefined
  const sources = sourcesOf(service, family, slices, input)
  const rules: Rule[] = []
  // The policy keeps the addresses of clients outside. Those inside would find a peer without an endpoint closed for no reason.
  const fromOutside = (rule: Omit<Rule, 'backends' | 'stickySeconds'>): void => {
    rules.push({ ...rule, backends: outer, stickySeconds })
    if (isLocal) rules.push({ ...rule, frontend: { ...rule.frontend, inside: true }, backends: everywhere, stickySeconds })
  }
  for (const text of spec?.clusterIPs ?? [spec?.clusterIP]) {
    const address = addressOf(text, family)
    if (address !== undefined) rules.push({ frontend: { address, protocol, port: port.port }, backends: inner, stickySeconds })
  }
  for (const ingress of service.status?.loadBalancer?.ingress ?? []) {
    // With `Proxy` the balancer sends to node ports or Pods itself, and wants to see all traffic.
    const address = addressOf(ingress.ip, family)
    if (address !== undefined && ingress.ipMode !== 'Proxy') fromOutside({ frontend: { address, protocol, port: port.port }, sources })
  }
  const onNode = family === 'IPv4' ? 'node' : 'node6'
  if (port.nodePort !== undefined && port.nodePort > 0) fromOutside({ frontend: { address: onNode, protocol, port: port.nodePort } })
  if (input.peerPorts?.get(peerPortKey(port.port, protocol)) === key) fromOutside({ frontend: { address: onNode, protocol, port: port.port }, sources })
  return rules
}

/** The ports of the cluster IPs that the Service does not list lead to the endpoints of its first port. */
function everyPortRules(service: Service, input: ProxyInput, out: Suspension): readonly Rule[] {
  const [first] = service.spec?.ports ?? []
  if (first === undefined || !servesEveryPort(service)) return []
  const clusterIps = (service.spec?.clusterIPs ?? [service.spec?.clusterIP]).map((text) => plainAddress(text ?? ''))
  const listed = familiesOf(service).flatMap((family) => rulesOf(service, first, family, input, out))
  return listed.filter(({ frontend }) => clusterIps.includes(frontend.address)).flatMap(({ frontend: { address }, backends }) => {
    const anyPort = backends.map((backend) => ({ ...backend, port: everyPort }))
    return (['tcp', 'udp'] as const).map((protocol) => ({ frontend: { address, protocol, port: everyPort }, backends: anyPort, stickySeconds: undefined }))
  })
}

/** Every rule of a Service. */
function serviceRules(service: Service, input: ProxyInput, out: Suspension): readonly Rule[] {
  if (service.spec?.type === 'ExternalName' || hasOtherProxy(service)) return []
  const listed = (service.spec?.ports ?? []).flatMap((port) => familiesOf(service).flatMap((family) => rulesOf(service, port, family, input, out)))
  return [...listed, ...everyPortRules(service, input, out)]
}

const hostPortRules = ({ hostPorts }: ProxyInput): readonly Rule[] =>
  hostPorts.map(({ address, protocol, hostPort, backend }): Rule => ({ frontend: { address, protocol, port: hostPort }, backends: [backend], stickySeconds: undefined }))

/** A Service that changed, or whose EndpointSlices did: what it is now, or that it is gone. */
export interface TouchedService {
  /** `namespace/name`. */
  readonly key: string
  readonly service: Service | undefined
}

/** The rules that a Service, or the host ports, had and have. */
export interface OwnerChange {
  /** The key of the Service; empty for the host ports. */
  readonly owner: string
  readonly gone: readonly Rule[]
  readonly come: readonly Rule[]
}

/** No Service has this key. */
const hostPortsOwner = ''

/** The Services that have got or lost a port of this machine. */
function newPortOwners(before: ProxyInput['peerPorts'], after: ProxyInput['peerPorts']): readonly string[] {
  const notIn = (ports: typeof before, others: typeof before): readonly string[] =>
    [...ports ?? []].flatMap(([port, owner]) => (others?.get(port) === owner ? [] : [owner]))
  return before === after ? [] : [...notIn(before, after), ...notIn(after, before)]
}

/** The model over time. It is all rules that should be in force; those of a Service that nothing has touched stay the same objects. */
export class ProxyModel implements Iterable<Rule> {
  /** In the order in which the Services came. */
  readonly #known = new Map<string, { readonly service: Service; readonly rules: readonly Rule[] }>()
  #hostPorts: readonly Rule[] = []
  /** Each update makes the rules of these Services again: they could not be made, or depend on where the Nodes are. */
  readonly #unsettled = new Set<string>()
  #before: ProxyInput | undefined

  /**
   * Answers what has changed. `touched` names every Service that is another than at the last call, or has other EndpointSlices;
   * `input.services` is read by the first call only.
   */
  update(input: ProxyInput, touched: readonly TouchedService[]): readonly OwnerChange[] {
    const out = suspension(input.members, input.self)
    const due = this.#untouchedButDue(input)
    for (const { key, service } of touched) due.set(key, service)
    this.#before = input
    this.#unsettled.clear()
    const changes = [...due].map(([owner, service]): OwnerChange => {
      const gone = this.#known.get(owner)?.rules ?? []
      const come = service === undefined ? [] : this.#rulesOf(owner, service, input, out)
      if (service === undefined) this.#known.delete(owner)
      else this.#known.set(owner, { service, rules: come })
      return { owner, gone, come }
    })
    const gone = this.#hostPorts
    this.#hostPorts = hostPortRules(input)
    return [...changes, { owner: hostPortsOwner, gone, come: this.#hostPorts }]
  }

  /** The same, for a caller who wants all rules. */
  next(input: ProxyInput, touched: readonly TouchedService[]): readonly Rule[] {
    this.update(input, touched)
    return [...this]
  }

  *[Symbol.iterator](): Iterator<Rule> {
    for (const { rules } of this.#known.values()) yield* rules
    yield* this.#hostPorts
  }

  /** None after an exception: the former rules may admit sources or lead to addresses that are wrong by now. */
  #rulesOf(key: string, service: Service, input: ProxyInput, out: Suspension): readonly Rule[] {
    const site = { loop: 'service proxy', object: service }
    const rules = isolated(site, () => serviceRules(service, input, out), undefined)
    if (rules === undefined || allowsSite(service.metadata)) this.#unsettled.add(key)
    return rules ?? []
  }

  #untouchedButDue(input: ProxyInput): Map<string, Service | undefined> {
    const before = this.#before
    if (before === undefined) return new Map(input.services.map((service) => [`${service.metadata.namespace ?? ''}/${service.metadata.name ?? ''}`, service]))
    const keys = [...movedServices(this.#known.keys(), before, input), ...newPortOwners(before.peerPorts, input.peerPorts)]
    return new Map([...keys, ...this.#unsettled].map((key) => [key, this.#known.get(key)?.service]))
  }
}
