// Why a Gateway or one of its routes is not served. Gateway API has controllers write that into the status, so it is
// read there: that holds for Gateways of other controllers too. Certificates and the Services behind the rules are
// added. Pure.
import { broken, note, waiting } from '../base/findings/finding.ts'
import { commonHosts } from '../ingress/model/gateway/hostnames.ts'
import { admitsNamespace, invalidSpecCondition, ownGatewayClass } from '../ingress/model/gateway/names.ts'
import type { Gateway, Listener, ListenerSet, ParentReference } from '../ingress/model/gateway/types.ts'
import type { Condition } from '../objects/generated/meta-v1.ts'
import { hasLasted, isWell, leadingTo, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { backendCauses, peerReports } from './backend.ts'
import type { Backend } from './backend.ts'
import { certificateOf } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import type { Item, Kind, Route } from './kinds.ts'
import { longestSettlingMs } from './limits.ts'
import { withChecks } from './network/site-checks.ts'
import { counted, listed } from './words.ts'
import { ifThere } from './world.ts'
import type { Found, World } from './world.ts'

/** The kinds of routes that are for hosts. */
export const hostRouteKinds: readonly Kind<Route>[] = [kinds.httpRoutes, kinds.grpcRoutes, kinds.tlsRoutes]
/** All kinds of routes. */
export const routeKinds: readonly Kind<Route>[] = [...hostRouteKinds, kinds.tcpRoutes, kinds.udpRoutes]

/** What has listeners. */
type Parent = Gateway | ListenerSet

const isSet = (parent: Parent): parent is ListenerSet => 'parentRef' in parent.spec
const kindOf = (parent: Parent): Kind => (isSet(parent) ? kinds.listenerSets : kinds.gateways)

/** A host that a route has at a listener; empty for every host. */
export interface Entrance {
  readonly gateway: Parent
  readonly listener: Listener
  readonly host: string
}

const isFault = ({ type, status }: Condition): boolean =>
  ['Conflicted', 'PartiallyInvalid'].includes(type)
    ? status === 'True'
    : ['Accepted', 'Programmed', 'ResolvedRefs'].includes(type) && status === 'False'

/** The messages of the conditions that tell of a fault, each once. */
const faultsIn = (conditions: readonly Condition[]): readonly string[] => [
  ...new Set(conditions.filter(isFault).map(({ message, reason }) => message || reason)),
]

/** An object that the definitions would refuse now is still served. */
const mistakesIn = (
  code: 'gateway-invalid' | 'route-not-accepted',
  conditions: readonly Condition[] = [],
): readonly Cause[] =>
  conditions.filter(({ type }) => type === invalidSpecCondition).map(({ message }) => note(code, message))

const lateOrWaiting = ({ metadata }: Item, world: World): typeof broken =>
  hasLasted(metadata.creationTimestamp, longestSettlingMs, world.nowMs) ? broken : waiting

/** The certificate that a listener shows for a host. */
export function listenerCertificate(
  { gateway, listener: { protocol, tls, hostname = '' }, host }: Entrance,
  world: World,
): Certificate {
  if (tls?.mode === 'Passthrough') return { state: 'passthrough', causes: [] }
  const [first] = tls?.certificateRefs ?? []
  if (protocol === 'HTTP' || first === undefined) return { state: 'none', causes: [] }
  const secret = { namespace: first.namespace ?? gateway.metadata.namespace ?? '', name: first.name }
  // Certificates are ordered for the name of the listener.
  const ofListener = certificateOf({ owner: gateway, host: hostname.toLowerCase(), secret }, world)
  return ofListener.state === 'valid' && host !== hostname
    ? certificateOf({ owner: gateway, host, secret }, world)
    : ofListener
}

function listenerCauses(entrance: Entrance, world: World): readonly Cause[] {
  const {
    gateway,
    listener: { name, port },
  } = entrance
  const { causes } = listenerCertificate(entrance, world)
  // What the status says of a certificate that is not there adds nothing to why it is not.
  if (!isWell({ causes })) return causes
  const conditions = gateway.status?.listeners?.find((one) => one.name === name)?.conditions ?? []
  return [
    ...faultsIn(conditions).map((fault) =>
      broken('listener-invalid', `Its listener ${name} on port ${port}: ${fault}`),
    ),
    ...causes,
  ]
}

/** Parents of other kinds, such as the Services of a mesh, count as hidden. */
function parentOf(
  { metadata }: Item,
  { kind = 'Gateway', namespace = metadata.namespace ?? '', name }: ParentReference,
  world: World,
): Found<Parent> {
  if (kind === 'ListenerSet') return world.get(kinds.listenerSets, namespace, name)
  return kind === 'Gateway' ? world.get(kinds.gateways, namespace, name) : 'hidden'
}

/** Why a route or a ListenerSet has no word of its parent in its status. */
function untakenCause(child: Item, parent: ParentReference, world: World): Cause {
  const { kind = 'Gateway', namespace = child.metadata.namespace ?? '', name } = parent
  if (parentOf(child, parent, world) !== 'missing')
    return lateOrWaiting(child, world)('route-not-accepted', `The ${kind} ${name} has not accepted it`)
  return broken(
    'gateway-missing',
    `There is no ${kind} ${name} in the namespace ${namespace}`,
    'Create it, or correct the name and the namespace of the parent.',
  )
}

/** Reasons that only sum up what listeners say. A route is not to be blamed for a listener that it does not use. */
const summingUp = ['ListenersNotValid', 'ListenersNotResolved', 'Invalid']

function ownCauses(gateway: Parent, world: World): readonly Cause[] {
  const { conditions = [] } = gateway.status ?? {}
  if (conditions.some(({ reason }) => reason !== 'Pending')) {
    return faultsIn(conditions.filter(({ reason }) => !summingUp.includes(reason))).map((fault) =>
      broken('gateway-invalid', fault),
    )
  }
  if (isSet(gateway)) return [untakenCause(gateway, gateway.spec.parentRef, world)]
  const name = gateway.spec.gatewayClassName
  const remedy = `Set spec.gatewayClassName to ${ownGatewayClass}.`
  if (world.get(kinds.gatewayClasses, '', name) === 'missing')
    return [broken('class-not-served', `No controller serves it: there is no GatewayClass ${name}`, remedy)]
  return [
    lateOrWaiting(gateway, world)(
      'class-not-served',
      `The controller of its class ${name} has not processed it`,
      name === ownGatewayClass ? '' : `Check that it is running. Or: ${remedy}`,
    ),
  ]
}

/** A Gateway, as far as these of its entrances go. */
function whyEntrances(gateway: Parent, entrances: readonly Entrance[], world: World): Answer {
  const all = [
    ...finalizerCauses(kindOf(gateway), gateway, world.nowMs),
    ...ownCauses(gateway, world),
    ...mistakesIn('gateway-invalid', gateway.status?.conditions),
    ...entrances.flatMap((entrance) => listenerCauses(entrance, world)),
    ...peerReports(gateway, world),
  ]
  const addresses = isSet(gateway)
    ? `the Gateway ${gateway.spec.parentRef.name}`
    : listed((gateway.status?.addresses ?? []).map(({ value }) => value ?? ''))
  const routes = Math.max(0, ...(gateway.status?.listeners ?? []).map(({ attachedRoutes }) => attachedRoutes))
  const where = `${addresses}, port ${listed(entrances.map(({ listener }) => listener.port))}`
  const well = `It has ${counted(entrances.length, 'listener')} at ${where}${routes === 0 ? ', and no route' : ''}.`
  return {
    subject: subjectOf(kindOf(gateway), gateway),
    causes: [...new Map(all.map((one) => [one.cause, one])).values()],
    well,
  }
}

/** A Gateway or a ListenerSet with all its listeners. */
export const whyGateway = (gateway: Parent, world: World): Answer =>
  whyEntrances(
    gateway,
    gateway.spec.listeners.map((listener) => ({ gateway, listener, host: listener.hostname ?? '' })),
    world,
  )

/** Whether a listener takes routes of this kind and namespace. What cannot be told counts as a yes. */
function takes(
  gateway: Parent,
  { name, allowedRoutes }: Listener,
  { kind = 'HTTPRoute', metadata: { namespace = '' } }: Route,
  world: World,
): boolean {
  const taken = gateway.status?.listeners?.find((one) => one.name === name)?.supportedKinds
  if (taken?.some((one) => one.kind === kind) === false) return false
  const { from = 'Same', selector } = allowedRoutes?.namespaces ?? {}
  const home = from === 'Selector' ? world.get(kinds.namespaces, '', namespace) : 'missing'
  return (
    home === 'hidden' ||
    admitsNamespace({ from, selector }, gateway.metadata.namespace, namespace, ifThere(home)?.metadata.labels)
  )
}

/** Where a route wants to hold, as far as its Gateways can be read. */
export function entrancesOf(route: Route, world: World): readonly Entrance[] {
  const { parentRefs = [], hostnames } = route.spec
  return parentRefs.flatMap((parent) => {
    const { sectionName, port } = parent
    const gateway = ifThere(parentOf(route, parent, world))
    if (gateway === undefined) return []
    const meant = gateway.spec.listeners.filter(
      (listener) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
    )
    const open = meant.filter((listener) => takes(gateway, listener, route, world))
    return open.flatMap((listener) =>
      commonHosts(listener.hostname, hostnames).map((host) => ({ gateway, listener, host })),
    )
  })
}

function parentCauses(route: Route, parent: ParentReference, world: World): readonly Cause[] {
  const keyOf = ({
    kind = 'Gateway',
    namespace = route.metadata.namespace,
    name,
    sectionName,
    port,
  }: ParentReference): string => [kind, namespace, name, sectionName, port].join('/')
  const conditions = route.status?.parents?.find(({ parentRef }) => keyOf(parentRef) === keyOf(parent))?.conditions
  // Services that are missing are told with the other backends.
  if (conditions !== undefined)
    return faultsIn(conditions.filter(({ reason }) => reason !== 'BackendNotFound')).map((fault) =>
      broken('route-not-accepted', fault),
    )
  return [untakenCause(route, parent, world)]
}

const isForPort = ({ kind }: Route): boolean => kind === kinds.tcpRoutes.kind || kind === kinds.udpRoutes.kind

/** What a route is for, in words. */
function servedBy(route: Route, entrances: readonly Entrance[]): string {
  if (isForPort(route))
    return entrances.length === 0 ? 'its ports' : `port ${listed(entrances.map(({ listener }) => listener.port))}`
  const hosts = entrances.length === 0 ? (route.spec.hostnames ?? []) : entrances.map(({ host }) => host)
  return listed(hosts.filter((host) => host !== '')) || 'any host'
}

/** What is wrong with some rules of a route, at some of its entrances, and behind them. */
export function routeCauses(
  route: Route,
  rules: NonNullable<Route['spec']['rules']>,
  entrances: readonly Entrance[],
  world: World,
): readonly Cause[] {
  const {
    metadata: { namespace: own = '' },
    spec: { parentRefs = [] },
  } = route
  if (parentRefs.length === 0) return [broken('gateway-missing', 'It names no Gateway', 'Name one in spec.parentRefs.')]
  const gateways = [...Map.groupBy(entrances, ({ gateway }) => gateway)].map(([gateway, its]) =>
    whyEntrances(gateway, its, world),
  )
  const ofGateways = gateways.flatMap((answer) =>
    isWell(answer)
      ? answer.causes
      : [
          leadingTo('gateway-failing', `It is reached through the ${answer.subject.kind.kind} ${answer.subject.name}`, [
            answer,
          ]),
        ],
  )
  const requests = servedBy(route, entrances)
  const protocol = route.kind === kinds.udpRoutes.kind ? 'UDP' : 'TCP'
  const references = rules
    .flatMap(({ backendRefs = [] }) => backendRefs)
    .filter(({ kind = 'Service', weight }) => kind === 'Service' && weight !== 0)
  const backends = references.map(({ name, namespace = own, port }): Backend => ({
    name,
    namespace,
    port: { number: port },
    protocol,
    requests,
  }))
  const unseen = parentRefs.filter((parent) => parentOf(route, parent, world) === 'hidden')
  return [
    ...ofGateways,
    ...parentRefs.flatMap((parent) => parentCauses(route, parent, world)),
    ...mistakesIn(
      'route-not-accepted',
      route.status?.parents?.flatMap(({ conditions }) => conditions ?? []),
    ).slice(0, 1),
    ...backendCauses(backends, world),
    ...unseen.map(({ kind = 'Gateway', name }) =>
      note('not-permitted', `Its ${kind} ${name} was not checked: you may not read it`),
    ),
  ]
}

/** A route of any kind, with all its rules. */
export function whyRoute(kind: Kind, route: Route, world: World): Answer {
  const { rules = [], parentRefs = [] } = route.spec
  const entrances = entrancesOf(route, world)
  const causes = [...finalizerCauses(kind, route, world.nowMs), ...routeCauses(route, rules, entrances, world)]
  const well = `It serves ${servedBy(route, entrances)} through ${listed(parentRefs.map(({ name }) => name))}.`
  const subject = subjectOf(kind, route)
  const hosts = entrances.map(({ host }) => host)
  return { subject, causes: withChecks(causes, subject, hosts, world).causes, well }
}
