// What Gateways ask of the proxy before any HTTP is read: which certificate a name is shown, whether clients must show
// one, and where TLSRoutes, TCPRoutes and UDPRoutes lead. All Gateways share their ports, so a handshake is decided by
// the hosts of routes, which are claimed (node/ingress/model/hosts), before those of listeners, which are not. Pure.
// Source: Gateway API reference, Listener and these routes.
import { covers } from '../../model/gateway/hostnames.ts'
import { isServed, lacksCertificates, type ListenerView, terminatesTls } from '../../model/gateway/listeners.ts'
import { fullName } from '../../model/gateway/names.ts'
import { kindOf, type RouteView } from '../../model/gateway/routes.ts'
import type { Secret } from '../../../objects/generated/core-v1.ts'
import type { HostClaims } from '../../model/hosts/claims.ts'
import type { DatagramRoute } from '../gateway-table.ts'
import { pairOf } from '../named.ts'
import type { ServedCertificate, StreamRoute } from '../routing.ts'
import type { Reach, Targets } from './targets.ts'

/** What this part of the table is made of. */
export interface PortInput {
  readonly listeners: readonly ListenerView[]
  /** The oldest first. */
  readonly routes: readonly RouteView[]
  readonly targets: Targets
  readonly claims: HostClaims | undefined
  readonly secret: (key: string) => Secret | undefined
}

/** A host as the table has it: what a wildcard stands for is every name that ends so, and no host is every host. */
export const tableHost = (host = ''): string => host.toLowerCase().replace(/^\*/, '')

/** The port that Ingress has for TLS. */
const usualTlsPort = 443
const portOf = ({ listener: { port } }: ListenerView): { readonly port?: number } =>
  port === usualTlsPort ? {} : { port }

const isTls = ({ listener }: ListenerView): boolean => listener.protocol === 'TLS' || listener.protocol === 'HTTPS'

/** The other listeners that the Gateway has for TLS on the same port. */
const siblingsOf = (view: ListenerView, { listeners }: PortInput): readonly ListenerView[] =>
  listeners.filter(
    (one) =>
      one !== view &&
      one.gateway === view.gateway &&
      one.listener.port === view.listener.port &&
      one.conflict === undefined &&
      isTls(one),
  )

/**
 * Each route of a listener with its hosts there, the oldest first. Hosts that a more specific listener of the Gateway
 * has are left out.
 */
function routesAt(
  view: ListenerView,
  input: PortInput,
): readonly { readonly route: RouteView; readonly hosts: readonly string[] }[] {
  const own = view.listener.hostname ?? ''
  const narrower = siblingsOf(view, input)
    .map(({ listener }) => listener.hostname ?? '')
    .filter((host) => covers(own, host))
  const isLeft = (host: string): boolean => !narrower.some((other) => covers(other, host))
  return input.routes.flatMap((route) => {
    const hosts = route.parents
      .flatMap(({ attachments }) => attachments.filter(({ at }) => at === view))
      .flatMap((one) => one.hosts.filter(isLeft))
    return hosts.length === 0 ? [] : [{ route, hosts: hosts.map(tableHost) }]
  })
}

const routeHostsAt = (view: ListenerView, input: PortInput): readonly string[] =>
  routesAt(view, input).flatMap(({ hosts }) => hosts)

/** Whether the listener's own host is one that no other namespace has. */
function mayKeepHost({ gateway, listener }: ListenerView, { claims }: PortInput): boolean {
  const owner = claims?.ownerOf(tableHost(listener.hostname), listener.port === usualTlsPort ? 0 : listener.port)
  return owner === undefined || owner.namespace === gateway.metadata.namespace
}

const sharesOf = ({ rules }: RouteView, reach: Reach): StreamRoute['shares'] =>
  rules
    .flatMap(({ backends }) => backends)
    .map((backend) => {
      const { target } = reach(backend)
      return { weight: backend.reference.weight ?? 1, ...(target === undefined ? {} : { target }) }
    })

/** Connections for these hosts are closed. */
const closed = (view: ListenerView, hosts: readonly string[]): readonly StreamRoute[] =>
  hosts.filter((host) => host !== '').map((host) => ({ mode: 'passthrough', ...portOf(view), host, shares: [] }))

function tlsStreams(view: ListenerView, input: PortInput): readonly StreamRoute[] {
  const mode = terminatesTls(view.listener) ? 'terminate' : 'passthrough'
  return routesAt(view, input).flatMap(({ route, hosts }) => {
    const shares = sharesOf(
      route,
      mode === 'terminate' ? input.targets.of(view.gateway, kindOf(route.route)) : input.targets.plain,
    )
    return hosts.map((host) => ({ mode, ...portOf(view), host, shares }))
  })
}

/**
 * What keeps the hosts of a listener from the wider TLSRoutes of its Gateway, and from handshakes without the check of
 * clients.
 */
function guardsOf(view: ListenerView, input: PortInput): readonly StreamRoute[] {
  const { protocol, port, hostname = '' } = view.listener
  const isOpen =
    port === usualTlsPort || input.listeners.some((one) => isTls(one) && isServed(one) && one.listener.port === port)
  if (!isOpen || !(isServed(view) || lacksCertificates(view))) return []
  if (protocol !== 'TLS') return view.clients?.pem === '' ? closed(view, routeHostsAt(view, input)) : []
  const isInsideWider = siblingsOf(view, input).some(({ listener }) => covers(listener.hostname ?? '', hostname))
  return [
    ...(isServed(view) ? [] : closed(view, routeHostsAt(view, input))),
    ...(isInsideWider && mayKeepHost(view, input) ? closed(view, [tableHost(hostname)]) : []),
  ]
}

/** The oldest route of each listener of a protocol that knows no hosts: the others wait for it to go. */
function oldestRoutes(protocol: string, input: PortInput): readonly DatagramRoute[] {
  return input.listeners
    .filter((view) => view.listener.protocol === protocol && isServed(view))
    .flatMap((view) => {
      const oldest = input.routes.find(({ parents }) =>
        parents.some(({ attachments }) => attachments.some(({ at }) => at === view)),
      )
      return oldest === undefined ? [] : [{ port: view.listener.port, shares: sharesOf(oldest, input.targets.plain) }]
    })
}

/** Where connections go that are not read as HTTP. A port without a route is not opened. */
export function streamsOf(input: PortInput): readonly StreamRoute[] {
  const encrypted = input.listeners.filter(isTls)
  return [
    ...oldestRoutes('TCP', input).map((one): StreamRoute => ({ ...one, mode: 'tcp', host: '' })),
    ...encrypted
      .filter((view) => view.listener.protocol === 'TLS' && isServed(view))
      .flatMap((view) => tlsStreams(view, input)),
    ...encrypted.flatMap((view) => guardsOf(view, input)),
  ]
}

/** Where datagrams go. */
export const datagramsOf = (input: PortInput): readonly DatagramRoute[] => oldestRoutes('UDP', input)

/**
 * The certificates of all listeners that are served. Where handshakes differ on a port, those for the hosts of routes
 * come first.
 */
export function certificatesOf(input: PortInput): readonly ServedCertificate[] {
  const served = input.listeners.filter(isServed)
  const contested = new Set(
    served
      .filter(({ listener, clients }) => listener.protocol === 'TLS' || clients !== undefined)
      .map(({ listener }) => listener.port),
  )
  const shown = (view: ListenerView, hosts: readonly string[]): readonly ServedCertificate[] => {
    const { gateway, certificates, clients } = view
    const asked = clients === undefined ? {} : { clients: { authorities: clients.pem, isOptional: clients.isOptional } }
    const common = {
      hosts: [...new Set(hosts)],
      ingress: fullName(gateway),
      isGateway: true,
      ...portOf(view),
      ...asked,
    }
    return hosts.length === 0
      ? []
      : certificates.map((key) => ({ ...common, secret: key, ...pairOf(input.secret(key)) }))
  }
  const ownHost = (view: ListenerView): readonly string[] => {
    const isShown = view.listener.protocol === 'HTTPS' && (view.clients === undefined || mayKeepHost(view, input))
    return isShown ? [tableHost(view.listener.hostname)] : []
  }
  return [
    ...served
      .filter(({ listener }) => contested.has(listener.port))
      .flatMap((view) => shown(view, routeHostsAt(view, input))),
    ...served.flatMap((view) => shown(view, ownHost(view))),
  ]
}
