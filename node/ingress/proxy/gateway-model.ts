// Makes the Gateways' part of the proxy's table out of Gateways, routes, policies, Services, endpoints and Secrets.
// Pure. Where a route holds and what it may name is decided in node/ingress/model/gateway, which the status comes from
// as well.
import { indexPolicies } from '../model/gateway/backend-tls.ts'
import { dedicatedAddresses } from '../model/gateway/dedicated.ts'
import {
  type GatewayWorld,
  isServed,
  lacksCertificates,
  type ListenerView,
  viewListeners,
} from '../model/gateway/listeners.ts'
import { fullName } from '../model/gateway/names.ts'
import { type Attachment, kindOf, type RouteView, type RouteWorld, viewRoutes } from '../model/gateway/routes.ts'
import type { AnyRoute, BackendTlsPolicy, GatewayClass, HttpRoute } from '../model/gateway/types.ts'
import type { HostClaims } from '../model/hosts/claims.ts'
import { withoutTaken } from '../model/hosts/route-claims.ts'
import type { ServingInput } from '../../network/proxy/model.ts'
import { certificatesOf, datagramsOf, streamsOf, tableHost } from './gateway/port-model.ts'
import { refusingRule, ruleOf } from './gateway/rule-model.ts'
import { Targets } from './gateway/targets.ts'
import type { GatewayListener, GatewayRoute, GatewayTable } from './gateway-table.ts'
import type { DedicatedTable, ServedCertificate, StreamRoute } from './routing.ts'
import { readSiteOptions } from '../model/ingress/site-options.ts'

export interface GatewayInput
  extends
    ServingInput,
    Omit<GatewayWorld, 'classes' | 'labelsOfNamespace'>,
    Pick<RouteWorld, 'labelsOfNamespace' | 'service'> {
  readonly gatewayClasses: readonly GatewayClass[]
  readonly httpRoutes: readonly HttpRoute[]
  /** Routes of the other kinds. */
  readonly otherRoutes?: readonly AnyRoute[] | undefined
  readonly policies?: readonly BackendTlsPolicy[]
  /** Who has which host; undefined: nobody keeps any from others. */
  readonly claims?: HostClaims
}

export interface GatewayParts {
  readonly gateways: GatewayTable
  readonly certificates: readonly ServedCertificate[]
  readonly streams: readonly StreamRoute[]
  readonly dedicated?: ReadonlyMap<string, DedicatedTable>
}

const speaksHttp = ({ listener }: ListenerView): boolean =>
  listener.protocol === 'HTTP' || listener.protocol === 'HTTPS'
const isInTable = (view: ListenerView): boolean => speaksHttp(view) && (isServed(view) || lacksCertificates(view))

function listenerOf(view: ListenerView): GatewayListener {
  const { gateway, listener, clients } = view
  return {
    port: listener.port,
    isEncrypted: listener.protocol === 'HTTPS',
    host: tableHost(listener.hostname),
    gateway: fullName(gateway),
    ...(clients === undefined || clients.isOptional ? {} : { clientAuthorities: clients.pem }),
    ...(isServed(view)
      ? {}
      : {
          fault: `The listener ${listener.name} of the Gateway ${fullName(gateway)} lacks a certificate. Its status says which.`,
        }),
  }
}

const placeOf = ({ at: { gateway, listener }, hosts }: Attachment): GatewayRoute['at'][number] => ({
  gateway: fullName(gateway),
  port: listener.port,
  listener: tableHost(listener.hostname),
  hosts: hosts.map(tableHost),
})

/** A route once for each of its Gateways, since each has a certificate of its own for backends. */
function routesOf(
  { route, parents, rules }: RouteView,
  targets: Targets,
  classes: readonly GatewayClass[],
): readonly GatewayRoute[] {
  const attachments = parents.flatMap((parent) => parent.attachments).filter(({ at }) => isInTable(at))
  const held = [...Map.groupBy(attachments, ({ at }) => at.gateway)].map(([gateway, places]) => {
    const reach = targets.of(gateway, kindOf(route))
    const ownClass = classes.find(({ metadata }) => metadata.name === gateway.spec.gatewayClassName)
    const site = { namespace: route.metadata.namespace, ...readSiteOptions(route, gateway, ownClass) }
    return { ...site, at: places.map(placeOf), rules: rules.map((rule) => ruleOf(rule, reach)) }
  })
  const forfeited = parents
    .flatMap((parent) => parent.forfeited ?? [])
    .filter(({ at, matches }) => isInTable(at) && matches.length > 0)
  const lost = `The ${kindOf(route)} ${fullName(route)} does not get this host. Its status says why.`
  return [...held, ...forfeited.map((one) => ({ at: [placeOf(one)], rules: [refusingRule(one.matches, lost)] }))]
}

/** What listeners ask of the proxy that are at the same addresses. */
function partsOf(listeners: readonly ListenerView[], input: GatewayInput): GatewayParts {
  const { httpRoutes, otherRoutes = [], policies = [], claims } = input
  // The proxy finds out what is no pattern.
  const views = viewRoutes([...httpRoutes, ...otherRoutes], { ...input, listeners, isPattern: () => true })
  const routes = claims === undefined ? views : views.map((view) => withoutTaken(view, claims))
  const targets = new Targets(input, indexPolicies(policies, input))
  const ports = { listeners, routes, targets, claims, secret: input.secret }
  return {
    gateways: {
      listeners: listeners.filter((view) => speaksHttp(view) && isServed(view)).map(listenerOf),
      unserved: listeners.filter((view) => speaksHttp(view) && lacksCertificates(view)).map(listenerOf),
      routes: routes.flatMap((view) => routesOf(view, targets, input.gatewayClasses)),
      datagrams: datagramsOf(ports),
    },
    certificates: certificatesOf(ports),
    streams: streamsOf(ports),
  }
}

const tcpPortsOf = ({ gateways, streams }: GatewayParts): readonly number[] =>
  [...gateways.listeners, ...streams].flatMap(({ port }) => port ?? [])

/** All sockets belong to the shared table. At a TCP port that only dedicated Gateways use, it closes connections. */
function withDedicated(shared: GatewayParts, dedicated: ReadonlyMap<string, DedicatedTable>): GatewayParts {
  const tables = [...dedicated.values()]
  const ports = new Set(tables.flatMap(tcpPortsOf)).difference(new Set(tcpPortsOf(shared)))
  const closing = [...ports].map((port): StreamRoute => ({ mode: 'tcp', port, host: '', shares: [] }))
  const bound = tables.flatMap(({ addresses, gateways: { datagrams = [] } }) =>
    addresses.flatMap((address) => datagrams.map((route) => ({ ...route, address }))),
  )
  const gateways = { ...shared.gateways, datagrams: [...(shared.gateways.datagrams ?? []), ...bound] }
  return { ...shared, gateways, streams: [...shared.streams, ...closing], dedicated }
}

/** What the cluster's own Gateways ask of the proxy; undefined if there are none. */
export function gatewayParts(input: GatewayInput): GatewayParts | undefined {
  const listeners = viewListeners({ ...input, classes: input.gatewayClasses })
  if (listeners.length === 0) return undefined
  const groups = Map.groupBy(listeners, ({ gateway, isDedicated }) => (isDedicated === true ? gateway : undefined))
  const dedicated = new Map<string, DedicatedTable>()
  for (const [gateway, own] of groups) {
    if (gateway === undefined) continue
    const addresses = dedicatedAddresses(gateway, input.service)
    if (addresses.length > 0) dedicated.set(fullName(gateway), { ...partsOf(own, input), addresses })
  }
  const shared = partsOf(groups.get(undefined) ?? [], input)
  return dedicated.size === 0 ? shared : withDedicated(shared, dedicated)
}
