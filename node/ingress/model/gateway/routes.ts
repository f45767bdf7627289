// Where a route holds: at which listeners, for which hosts, which of its rules, and to which Services they lead. The
// proxy makes its table of this, and the controller the route's status. The rules of all kinds of routes are seen as
// those of an HTTPRoute. Pure.
// Source: Gateway API reference, the kinds of routes, and RouteStatus' reasons.
import { routesClosedBy } from '../../../objects/foreign/annotations.ts'
import type { Service, ServicePort } from '../../../objects/generated/core-v1.ts'
import type { Labels } from '../../../objects/selector.ts'
import { commonHosts, overlap } from './hostnames.ts'
import { byAge, type ListenerView } from './listeners.ts'
import { admitsNamespace, fullName, gatewayGroup, isGranted, keyOfReference, type Referrer } from './names.ts'
import type {
  AnyRoute,
  Fault,
  GrpcMatch,
  GrpcRoute,
  HttpBackend,
  HttpFilter,
  HttpMatch,
  HttpRule,
  ParentReference,
  ReferenceGrant,
} from './types.ts'

export interface RouteWorld {
  /** All listeners of the cluster's own Gateways. */
  readonly listeners: readonly ListenerView[]
  readonly grants: readonly ReferenceGrant[]
  readonly labelsOfNamespace: (name: string) => Labels | undefined
  /** By `namespace/name`. */
  readonly service: (key: string) => Service | undefined
  /** Whether a text is a regular expression that the proxy takes. */
  readonly isPattern: (text: string) => boolean
}

/** A listener at which a route holds, for these hosts; an empty text is every host. */
export interface Attachment {
  readonly at: ListenerView
  readonly hosts: readonly string[]
}

/** What a route is to one of the Gateways or ListenerSets that it names. */
export interface ParentView {
  readonly reference: ParentReference
  /** The Gateway has its own addresses. */
  readonly isDedicated?: boolean | undefined
  /** Why it is not accepted there. A route of which no rule can be followed stays attached, to refuse its requests. */
  readonly refused: Fault | undefined
  readonly attachments: readonly Attachment[]
  /**
   * Paths of hosts that it has lost to another namespace, which that one does not serve. Their requests are refused.
   */
  readonly forfeited?: readonly Forfeit[]
}

/** Matches of a route that are for a host that it does not get. */
export interface Forfeit extends Attachment {
  readonly matches: readonly HttpMatch[]
  readonly message: string
}

/** What a rule names as a backend: a Service's port, or why its share of the requests is refused. */
export interface BackendView {
  readonly reference: HttpBackend
  readonly service: Service | undefined
  readonly port: ServicePort | undefined
  readonly fault: Fault | undefined
}

export interface RuleView {
  readonly rule: HttpRule
  /** Why it cannot be followed. Its requests are answered 500: a wider rule would serve them without its filters. */
  readonly dropped: Fault | undefined
  readonly backends: readonly BackendView[]
  /** Those that get copies, by the filter that says so. */
  readonly mirrors: ReadonlyMap<HttpFilter, BackendView>
}

export interface RouteView<Route extends AnyRoute = AnyRoute> {
  readonly route: Route
  readonly parents: readonly ParentView[]
  readonly rules: readonly RuleView[]
}

/** The kind of a route. */
export const kindOf = ({ kind = 'HTTPRoute' }: AnyRoute): string => kind

const isGrpc = (route: AnyRoute): route is GrpcRoute => route.kind === 'GRPCRoute'

/** A call is a request for `/service/method`. */
function asHttpMatch({ method: call = {}, headers }: GrpcMatch): HttpMatch {
  const isExact = call.type !== 'RegularExpression'
  // Protocol Buffers write a full name with a dot before it.
  const service = isExact ? call.service?.replace(/^\./, '') : call.service
  return {
    path: { type: 'PathPrefix', value: isExact ? `/${service ?? ''}` : '/' },
    headers,
    call: { ...call, service },
  }
}

/** The matches of a rule; without any it is for every request. */
export const matchesOf = ({ matches = [] }: HttpRule): readonly HttpMatch[] => (matches.length === 0 ? [{}] : matches)

function rulesOf(route: AnyRoute): readonly HttpRule[] {
  if (!isGrpc(route)) return route.spec.rules ?? []
  return (route.spec.rules ?? []).map(({ matches = [], ...rule }) => ({
    ...rule,
    matches: (matches.length === 0 ? [{}] : matches).map(asHttpMatch),
  }))
}

const servedFilters: ReadonlySet<string> = new Set([
  'RequestHeaderModifier',
  'ResponseHeaderModifier',
  'RequestRedirect',
  'URLRewrite',
  'CORS',
  'RequestMirror',
])

/** `closed` is what closes the whole route. */
function backendOf(from: Referrer, reference: HttpBackend, world: RouteWorld, closed?: Fault): BackendView {
  const key = keyOfReference(from, reference)
  const wrong = (reason: string, message: string): BackendView => ({
    reference,
    service: undefined,
    port: undefined,
    fault: { reason, message },
  })
  if (closed !== undefined) return wrong(closed.reason, closed.message)
  if ((reference.group ?? '') !== '' || (reference.kind ?? 'Service') !== 'Service')
    return wrong('InvalidKind', `A backend is a ${reference.kind}. Name a Service.`)
  if (!isGranted(from, { ...reference, kind: 'Service' }, world.grants))
    return wrong('RefNotPermitted', `No ReferenceGrant in the namespace of the Service ${key} lets this route use it.`)
  const outcome = from.kind === 'HTTPRoute' ? 'its requests are answered 500' : 'what is meant for it is refused'
  const service = world.service(key)
  if (service === undefined) return wrong('BackendNotFound', `There is no Service ${key}: ${outcome}.`)
  const guard = routesClosedBy('Service', service)
  if (guard !== undefined) return wrong('RefNotPermitted', guard)
  // Gateway API reference, BackendObjectReference: these should not be supported.
  if (service.spec?.type === 'ExternalName')
    return wrong('InvalidKind', `The Service ${key} is an ExternalName: ${outcome}. Use an Ingress for it.`)
  const ports = service.spec?.ports?.filter((one) => one.port === reference.port) ?? []
  if (ports.length === 0)
    return wrong('BackendNotFound', `The Service ${key} has no port ${reference.port}: ${outcome}.`)
  const needed = from.kind === 'UDPRoute' ? 'UDP' : 'TCP'
  const port = ports.find(({ protocol = 'TCP' }) => protocol === needed)
  if (port === undefined)
    return wrong(
      'UnsupportedProtocol',
      `Port ${reference.port} of the Service ${key} is not for ${needed}: ${outcome}.`,
    )
  return { reference, service, port, fault: undefined }
}

/** The filters of a rule and of its backends. */
export const filtersOf = ({ filters = [], backendRefs = [] }: HttpRule): readonly HttpFilter[] => [
  ...filters,
  ...backendRefs.flatMap((backend) => backend.filters ?? []),
]

function patternsOf({ path = {}, headers = [], queryParams = [], call = {} }: HttpMatch): readonly string[] {
  const values = [
    path,
    ...headers,
    ...queryParams,
    { type: call.type, value: call.service },
    { type: call.type, value: call.method },
  ]
  return values.flatMap(({ type, value }) => (type === 'RegularExpression' ? (value ?? []) : []))
}

function droppedFor(rule: HttpRule, { isPattern }: RouteWorld): Fault | undefined {
  const filter = filtersOf(rule).find(({ type }) => !servedFilters.has(type))
  if (filter !== undefined)
    return {
      reason: 'UnsupportedValue',
      message: `Shoal has no filter ${filter.type}: the requests of the rule are refused.`,
    }
  const broken = matchesOf(rule)
    .flatMap(patternsOf)
    .find((text) => !isPattern(text))
  if (broken === undefined) return undefined
  return {
    reason: 'UnsupportedValue',
    message: `${JSON.stringify(broken)} is no regular expression (RE2): the requests that it may mean are refused.`,
  }
}

/** Whether a listener lets such routes in. */
function admits(
  { gateway, set, listener, kinds }: ListenerView,
  { kind, namespace }: Referrer,
  world: RouteWorld,
): boolean {
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {}
  if (!kinds.some((one) => one.kind === kind)) return false
  return admitsNamespace(
    { from, selector },
    (set ?? gateway).metadata.namespace,
    namespace,
    world.labelsOfNamespace(namespace),
  )
}

function parentOf(
  route: AnyRoute,
  from: Referrer,
  reference: ParentReference,
  world: RouteWorld,
): ParentView | undefined {
  const { group = gatewayGroup, kind = 'Gateway', name, namespace = from.namespace, sectionName, port } = reference
  const isNamed = ({ gateway, set }: ListenerView): boolean => {
    const { metadata } = set ?? gateway
    return (
      metadata.name === name &&
      metadata.namespace === namespace &&
      kind === (set === undefined ? 'Gateway' : 'ListenerSet')
    )
  }
  const all = group === gatewayGroup ? world.listeners.filter(isNamed) : []
  // A Gateway of somebody else, or none: not ours to speak of.
  if (all.length === 0) return undefined
  const parent = `${kind} ${namespace}/${name}`
  const isDedicated = all[0]?.isDedicated
  const refused = (reason: string, message: string): ParentView => ({
    reference,
    isDedicated,
    refused: { reason, message },
    attachments: [],
  })
  const meant = all.filter(
    ({ listener }) =>
      (sectionName === undefined || listener.name === sectionName) && (port === undefined || listener.port === port),
  )
  if (meant.length === 0) return refused('NoMatchingParent', `The ${parent} has no such listener.`)
  const open = meant.filter((one) => admits(one, from, world))
  if (open.length === 0) {
    return refused(
      'NotAllowedByListeners',
      `No listener of the ${parent} lets ${from.kind}s of the namespace ${from.namespace} in, see protocol and allowedRoutes.`,
    )
  }
  const attachments = open
    .map((at) => ({ at, hosts: commonHosts(at.listener.hostname, route.spec.hostnames) }))
    .filter(({ hosts }) => hosts.length > 0)
  if (attachments.length === 0)
    return refused('NoMatchingListenerHostname', `No listener of the ${parent} is for one of its hosts.`)
  return { reference, isDedicated, refused: undefined, attachments }
}

/** An annotation that protects and is not honoured closes a route, also if it is on a parent. */
function closedFor(route: AnyRoute, parents: readonly ParentView[]): Fault | undefined {
  const ofParents = parents
    .flatMap(({ attachments }) => attachments)
    .flatMap(({ at }) => [routesClosedBy('Gateway', at.gateway), at.set && routesClosedBy('ListenerSet', at.set)])
  const message = routesClosedBy(kindOf(route), route) ?? ofParents.find((text) => text !== undefined)
  return message === undefined ? undefined : { reason: 'UnsupportedValue', message }
}

/** All that is decided about a route by itself; parents that are not the cluster's own are left out. */
export function viewRoute<Route extends AnyRoute>(route: Route, world: RouteWorld): RouteView<Route> {
  const from = { kind: kindOf(route), namespace: route.metadata.namespace ?? '' }
  const parents = (route.spec.parentRefs ?? []).flatMap((reference) => parentOf(route, from, reference, world) ?? [])
  const closed = closedFor(route, parents)
  const rules = rulesOf(route).map((rule): RuleView => ({
    rule,
    dropped: closed ?? droppedFor(rule, world),
    backends: (rule.backendRefs ?? []).map((reference) => backendOf(from, reference, world, closed)),
    mirrors: new Map(
      filtersOf(rule).flatMap((filter) =>
        filter.requestMirror === undefined
          ? []
          : [[filter, backendOf(from, filter.requestMirror.backendRef, world)] as const],
      ),
    ),
  }))
  const refused = rules.every(({ dropped }) => dropped !== undefined) ? rules[0]?.dropped : undefined
  return { route, rules, parents: parents.map((one) => ({ ...one, refused: one.refused ?? refused })) }
}

/** The hosts that routes have at a listener. */
type Holders = Map<ListenerView, { readonly http: Map<string, AnyRoute>; readonly grpc: Map<string, AnyRoute> }>

/**
 * A host of a listener is for HTTPRoutes or for GRPCRoutes, whichever came first (GRPCRouteSpec, `hostnames`). Enters
 * the route's hosts.
 */
function besideOlder(route: AnyRoute, parent: ParentView, holders: Holders): ParentView {
  const [own, other] = isGrpc(route) ? (['grpc', 'http'] as const) : (['http', 'grpc'] as const)
  const rivalAt = ({ at, hosts }: Attachment): AnyRoute | undefined =>
    holders
      .get(at)
      ?.[other].entries()
      .find(([held]) => hosts.some((host) => overlap(host, held)))?.[1]
  const [rival] = parent.attachments.flatMap((attachment) => rivalAt(attachment) ?? [])
  const attachments = parent.attachments.filter((attachment) => rivalAt(attachment) === undefined)
  for (const { at, hosts } of attachments) {
    const held = holders.get(at) ?? { http: new Map(), grpc: new Map() }
    holders.set(at, held)
    for (const host of hosts) held[own].set(host, route)
  }
  if (rival === undefined || attachments.length > 0) return { ...parent, attachments }
  const message = `The older ${kindOf(rival)} ${fullName(rival)} has its host at this listener, and HTTPRoutes and GRPCRoutes cannot share one. Choose another host.`
  return { ...parent, attachments, refused: { reason: 'HostnameConflict', message } }
}

/** All that is decided about the routes that are not being deleted, the oldest first. */
export function viewRoutes(routes: readonly AnyRoute[], world: RouteWorld): readonly RouteView[] {
  const views = routes
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort(byAge)
    .map((route) => viewRoute(route, world))
  if (!routes.some(isGrpc)) return views
  const holders: Holders = new Map()
  return views.map((view) => ({
    ...view,
    parents: view.parents.map((parent) => besideOlder(view.route, parent, holders)),
  }))
}
