// The listeners of the cluster's own Gateways and of their ListenerSets, and what is wrong with each. Most Gateways
// share the addresses of the peers, so what they ask of a port is decided together: the older one has it. The proxy
// opens the ports of those that are sound, the controller tells the rest; both decide here. Pure. Source: Gateway API
// reference, Listener, ListenerSet, and the reasons of ListenerStatus.
import { earlierNetwork, type PortRange } from '../../../base/cluster-network.ts'
import type { Labels } from '../../../objects/selector.ts'
import {
  type Authorities,
  type CertificateWorld,
  noAuthority,
  resolveAuthorities,
  resolvePair,
} from './certificates.ts'
import { isDedicated } from './dedicated.ts'
import { admitsNamespace, fullName, gatewayGroup, hasOwnController, keyOfReference } from './names.ts'
import type { ClientValidation, Fault, Gateway, GatewayClass, Listener, ListenerSet, RouteKind } from './types.ts'

export type { Fault }

export interface GatewayWorld extends CertificateWorld {
  readonly classes: readonly GatewayClass[]
  readonly gateways: readonly Gateway[]
  readonly listenerSets?: readonly ListenerSet[] | undefined
  /** For Gateways that choose their ListenerSets by them. */
  readonly labelsOfNamespace?: ((name: string) => Labels | undefined) | undefined
  /** The cluster's, which no listener may have; those of `earlierNetwork` when absent. */
  readonly nodePorts?: PortRange | undefined
}

/** A listener and whose it is. */
interface Entry {
  readonly gateway: Gateway
  /** Undefined for the Gateway's own. */
  readonly set: ListenerSet | undefined
  readonly listener: Listener
  /** The Gateway has its own addresses. */
  readonly isDedicated?: boolean
}

/** One listener, and why it is not served. */
export interface ListenerView extends Entry {
  /** Its configuration cannot be served at all. */
  readonly unacceptable: Fault | undefined
  /** A listener that goes before it has its port or its host. */
  readonly conflict: Fault | undefined
  /** A certificate or a kind of route cannot be had. */
  readonly unresolved: Fault | undefined
  /** Those of its kinds that are served. */
  readonly kinds: readonly RouteKind[]
  /** Secrets with its certificates, `namespace/name`. */
  readonly certificates: readonly string[]
  /** Who signs the certificates of its clients; undefined if it asks for none. */
  readonly clients: (Authorities & { readonly isOptional: boolean }) | undefined
}

/** Whether TLS ends at the listener. */
export const terminatesTls = ({ protocol, tls }: Listener): boolean =>
  protocol === 'HTTPS' || (protocol === 'TLS' && tls?.mode !== 'Passthrough')

/** Whether requests are served by it. Kinds of routes that are not there keep no other route from it. */
export const isServed = ({ unacceptable, conflict, listener, certificates }: ListenerView): boolean =>
  unacceptable === undefined && conflict === undefined && (!terminatesTls(listener) || certificates.length > 0)

/**
 * Whether it lacks nothing but certificates. Its requests are refused then, and do not fall to a listener for more
 * hosts.
 */
export const lacksCertificates = (view: ListenerView): boolean =>
  !isServed(view) && view.conflict === undefined && (view.unacceptable === undefined || view.clients?.pem === '')

/** In the order in which they may choose: age, then name. */
export const byAge = (
  a: { readonly metadata: Gateway['metadata'] },
  b: { readonly metadata: Gateway['metadata'] },
): number => (order(a.metadata) < order(b.metadata) ? -1 : 1)
const order = ({ creationTimestamp = '', namespace = '', name = '' }: Gateway['metadata']): string =>
  `${creationTimestamp}/${namespace}/${name}`

/** The Gateways of Shoal's classes, the oldest first. */
export function ownGateways({ classes, gateways }: Pick<GatewayWorld, 'classes' | 'gateways'>): readonly Gateway[] {
  const own = new Set(classes.filter(({ spec }) => hasOwnController(spec)).map(({ metadata }) => metadata.name))
  return gateways
    .filter(({ metadata, spec }) => metadata.deletionTimestamp === undefined && own.has(spec.gatewayClassName))
    .sort(byAge)
}

/** A ListenerSet that names a Gateway. */
export interface SetView {
  readonly set: ListenerSet
  readonly isAllowed: boolean
}

/** The Gateway that a ListenerSet names, `namespace/name`; undefined if it names something else. */
export function gatewayOfSet({ metadata, spec: { parentRef } }: ListenerSet): string | undefined {
  const { group = gatewayGroup, kind = 'Gateway' } = parentRef
  return group === gatewayGroup && kind === 'Gateway'
    ? keyOfReference({ kind: 'ListenerSet', namespace: metadata.namespace ?? '' }, parentRef)
    : undefined
}

/** The ListenerSets that name the Gateway, the oldest first. */
export function setsOf(
  gateway: Gateway,
  { listenerSets = [], labelsOfNamespace }: Pick<GatewayWorld, 'listenerSets' | 'labelsOfNamespace'>,
): readonly SetView[] {
  const namesIt = (set: ListenerSet): boolean =>
    set.metadata.deletionTimestamp === undefined && gatewayOfSet(set) === fullName(gateway)
  const allowed = gateway.spec.allowedListeners?.namespaces ?? {}
  return listenerSets
    .filter(namesIt)
    .sort(byAge)
    .map((set) => {
      const { namespace = '' } = set.metadata
      return {
        set,
        isAllowed: admitsNamespace(allowed, gateway.metadata.namespace, namespace, labelsOfNamespace?.(namespace)),
      }
    })
}

interface Protocol {
  /** Listeners that agree in this can share a port, and are told apart by their hosts. */
  readonly sharing: string | undefined
  readonly routeKinds: readonly string[]
}

const protocols: ReadonlyMap<string, Protocol> = new Map([
  ['HTTP', { sharing: 'HTTP', routeKinds: ['HTTPRoute', 'GRPCRoute'] }],
  ['HTTPS', { sharing: 'TLS', routeKinds: ['HTTPRoute', 'GRPCRoute'] }],
  ['TLS', { sharing: 'TLS', routeKinds: ['TLSRoute'] }],
  ['TCP', { sharing: undefined, routeKinds: ['TCPRoute'] }],
  ['UDP', { sharing: undefined, routeKinds: ['UDPRoute'] }],
])

const sharingOf = ({ protocol }: Listener): string | undefined => protocols.get(protocol)?.sharing
const socketOf = ({ port, protocol }: Listener): string => `${port}/${protocol === 'UDP' ? 'udp' : 'tcp'}`

/** Ports of a peer itself, see docs/install.md, and those of its DNS server and its tunnel. */
const portsOfPeers: ReadonlySet<string> = new Set([
  '6443/tcp',
  '7447/tcp',
  '7453/tcp',
  '10250/tcp',
  '7447/udp',
  '7448/udp',
  '7449/udp',
  '7453/udp',
  '8472/udp',
])
/** Ingress has these for every host, each for one protocol. */
const usualPorts: ReadonlyMap<string, { readonly sharing: string; readonly use: string }> = new Map([
  ['80/tcp', { sharing: 'HTTP', use: 'HTTP' }],
  ['443/tcp', { sharing: 'TLS', use: 'HTTPS and TLS' }],
])

function unacceptableIn(listener: Listener, nodePorts: PortRange): Fault | undefined {
  const { port, protocol, tls } = listener
  if (!protocols.has(protocol))
    return {
      reason: 'UnsupportedProtocol',
      message: `Shoal serves ${[...protocols.keys()].join(', ')}, not ${protocol}.`,
    }
  const isNodePort = port >= nodePorts.first && port <= nodePorts.last
  if (isNodePort || portsOfPeers.has(socketOf(listener))) {
    return {
      reason: 'PortUnavailable',
      message: `The nodes use port ${port} themselves, or keep it for node ports. Choose another one.`,
    }
  }
  const usual = usualPorts.get(socketOf(listener))
  if (usual !== undefined && usual.sharing !== sharingOf(listener))
    return { reason: 'PortUnavailable', message: `Port ${port} is for ${usual.use}. Choose another one.` }
  if (protocol === 'HTTPS' && tls?.mode === 'Passthrough')
    return {
      reason: 'UnsupportedValue',
      message: 'HTTPS ends at the Gateway. To pass TLS through, choose the protocol TLS.',
    }
  return undefined
}

/** Whether two listeners of one port are at the same address. A shared UDP socket occupies all addresses. */
function shareAddress(a: Entry, b: Entry): boolean {
  const shared = [a, b].filter((one) => one.isDedicated !== true).length
  return a.gateway === b.gateway || shared === 2 || (shared === 1 && a.listener.protocol === 'UDP')
}

/** Why a listener cannot be beside those that have its port already. */
function conflictWith(holders: readonly Entry[], { gateway, set, listener }: Entry): Fault | undefined {
  const [first] = holders
  if (first === undefined) return undefined
  const sharing = sharingOf(listener)
  if (sharing === undefined || sharing !== sharingOf(first.listener)) {
    const message = `The Gateway ${fullName(first.gateway)} has port ${listener.port} for ${first.listener.protocol}. Choose another port.`
    return { reason: 'ProtocolConflict', message }
  }
  // Several Gateways may listen for one host: their routes claim it. Twins of one protocol in one object the API has
  // refused.
  const isApart = (one: Entry): boolean => one.set !== set || one.listener.protocol !== listener.protocol
  const twin = holders.find(
    (one) => one.gateway === gateway && one.listener.hostname === listener.hostname && isApart(one),
  )
  if (twin === undefined) return undefined
  const reason = twin.listener.protocol === listener.protocol ? 'HostnameConflict' : 'ProtocolConflict'
  return {
    reason,
    message: `Another listener of the Gateway has port ${listener.port} for ${listener.hostname ?? 'all hosts'}. Choose another hostname or port.`,
  }
}

function certificatesOf(
  { gateway, set, listener }: Entry,
  world: GatewayWorld,
): { readonly found: readonly string[]; readonly fault: Fault | undefined } {
  if (!terminatesTls(listener)) return { found: [], fault: undefined }
  const from = {
    kind: set === undefined ? 'Gateway' : 'ListenerSet',
    namespace: (set ?? gateway).metadata.namespace ?? '',
  }
  const all = (listener.tls?.certificateRefs ?? []).map((reference) =>
    resolvePair(from, reference, 'InvalidCertificateRef', world),
  )
  if (all.length === 0)
    return {
      found: [],
      fault: { reason: 'InvalidCertificateRef', message: 'It names no certificate: tls.certificateRefs is empty.' },
    }
  return { found: all.flatMap(({ found }) => found ?? []), fault: all.find(({ fault }) => fault !== undefined)?.fault }
}

function validationOf({ gateway, listener }: Entry): ClientValidation | undefined {
  const frontend = listener.protocol === 'HTTPS' ? gateway.spec.tls?.frontend : undefined
  return (frontend?.perPort?.find(({ port }) => port === listener.port)?.tls ?? frontend?.default)?.validation
}

function clientsOf(entry: Entry, world: GatewayWorld): ListenerView['clients'] {
  const validation = validationOf(entry)
  if (validation === undefined) return undefined
  const from = { kind: 'Gateway', namespace: entry.gateway.metadata.namespace ?? '' }
  const authorities = resolveAuthorities(from, validation.caCertificateRefs ?? [], 'InvalidCACertificateKind', world)
  return { ...authorities, isOptional: validation.mode === 'AllowInsecureFallback' }
}

function kindsOf({ allowedRoutes, protocol }: Listener): {
  readonly kinds: readonly RouteKind[]
  readonly fault: Fault | undefined
} {
  const possible = protocols.get(protocol)?.routeKinds ?? []
  const wanted = allowedRoutes?.kinds ?? []
  const isPossible = ({ group = gatewayGroup, kind }: RouteKind): boolean =>
    group === gatewayGroup && possible.includes(kind)
  const served = possible.filter(
    (kind) => wanted.length === 0 || wanted.some((one) => isPossible(one) && one.kind === kind),
  )
  const unknown = wanted.find((kind) => !isPossible(kind))
  return {
    kinds: served.map((kind) => ({ group: gatewayGroup, kind })),
    fault: unknown && {
      reason: 'InvalidRouteKinds',
      message: `A listener for ${protocol} serves ${possible.join(' and ') || 'no routes'}, not ${unknown.kind}.`,
    },
  }
}

function entriesOf(gateway: Gateway, world: GatewayWorld): readonly Entry[] {
  const sets = setsOf(gateway, world)
    .filter(({ isAllowed }) => isAllowed)
    .map(({ set }) => set)
  return [undefined, ...sets].flatMap((set) =>
    (set ?? gateway).spec.listeners.map((listener) => ({
      gateway,
      set,
      listener,
      isDedicated: isDedicated(gateway, world.classes),
    })),
  )
}

/**
 * Every listener of the cluster's own Gateways, the oldest Gateway first, and those of its ListenerSets behind its own.
 */
export function viewListeners(world: GatewayWorld): readonly ListenerView[] {
  const holders = new Map<string, readonly Entry[]>()
  return ownGateways(world)
    .flatMap((gateway) => entriesOf(gateway, world))
    .map((entry): ListenerView => {
      const { listener } = entry
      const before = holders.get(socketOf(listener)) ?? []
      const rivals = before.filter((one) => shareAddress(one, entry))
      const conflict = protocols.has(listener.protocol) ? conflictWith(rivals, entry) : undefined
      const impossible =
        conflict === undefined ? unacceptableIn(listener, world.nodePorts ?? earlierNetwork.nodePorts) : undefined
      if ((conflict ?? impossible) === undefined) holders.set(socketOf(listener), [...before, entry])
      const clients = clientsOf(entry, world)
      const { found: certificates, fault } = certificatesOf(entry, world)
      const { kinds, fault: kindFault } = kindsOf(listener)
      // Whoever asks for clients' certificates must not be served without that check.
      const unacceptable = clients?.pem === '' ? noAuthority(clients) : impossible
      return {
        ...entry,
        unacceptable,
        conflict,
        kinds,
        certificates,
        clients,
        unresolved: fault ?? clients?.fault ?? kindFault,
      }
    })
}
