// What the cluster's own Gateways and their ListenerSets should say of themselves. Pure; what is decided about
// them is in node/ingress/model/gateway, where the proxy has it from, too. Source: Gateway API reference v1, conditions
// and their reasons.
import { requestedAddresses } from '../../model/gateway/dedicated.ts'
import { overlap } from '../../model/gateway/hostnames.ts'
import { isServed, type ListenerView, type SetView, terminatesTls } from '../../model/gateway/listeners.ts'
import { fullName } from '../../model/gateway/names.ts'
import type { RouteView } from '../../model/gateway/routes.ts'
import type {
  Fault,
  Gateway,
  GatewayAddress,
  GatewayStatus,
  ListenerSet,
  ListenerStatus,
} from '../../model/gateway/types.ts'
import { type Claim, claim, warning, withClaims, withoutEffect } from './conditions.ts'
import { invalidSpec } from './invalid-spec.ts'

export { classConditions } from './class-plan.ts'
export { routeParents } from './route-plan.ts'

/** What the status of a Gateway and of its ListenerSets follows from. */
export interface GatewayFacts {
  readonly gateway: Gateway
  /** Its own, and those of the ListenerSets that it allows. */
  readonly listeners: readonly ListenerView[]
  readonly sets: readonly SetView[]
  readonly routes: readonly RouteView[]
  /** Why the certificate that it shows to backends cannot be had. */
  readonly clientCertificateFault: Fault | undefined
  /** The addresses of the peers that are Ready. */
  readonly peers: readonly string[]
  /** For a dedicated Gateway: its addresses, and what to do if one is missing. */
  readonly dedicated?: { readonly addresses: readonly string[]; readonly remedy: string } | undefined
  readonly nowMs: number
}

/** Whether a Gateway gets the addresses that it asks for. Unless it is dedicated, only the peers' can be had. */
function addressesOf({ gateway, peers, dedicated }: GatewayFacts): {
  readonly addresses: readonly GatewayAddress[]
  readonly refused?: Fault
  readonly missing?: Fault
} {
  const strange = gateway.spec.addresses?.find(({ type = 'IPAddress' }) => type !== 'IPAddress')
  if (strange !== undefined) {
    const message = `Shoal has no addresses of the type ${strange.type}. Leave spec.addresses out.`
    return { addresses: [], refused: { reason: 'UnsupportedAddress', message } }
  }
  const available = dedicated?.addresses ?? peers
  const wanted = requestedAddresses(gateway)
  const away = wanted.find((address) => !available.includes(address))
  if (away !== undefined) {
    const message =
      dedicated === undefined
        ? `${away} is not the address of a node that is Ready. Leave spec.addresses out, or use a dedicated class for an address of a pool.`
        : `${away} was not assigned. Request only one address, a free one of a pool. ${dedicated.remedy}`
    return { addresses: [], missing: { reason: 'AddressNotUsable', message } }
  }
  if (available.length === 0) {
    const message = dedicated === undefined ? 'No node is Ready.' : `It has no address from a pool. ${dedicated.remedy}`
    return { addresses: [], missing: { reason: 'AddressNotAssigned', message } }
  }
  const shown = wanted.length === 0 ? available.slice(0, statusAddressesMost) : wanted
  return { addresses: shown.map((value) => ({ type: 'IPAddress', value })) }
}

/** Gateway API reference, GatewayStatus, `addresses`. */
const statusAddressesMost = 16

/** Browsers reuse a connection for every host of its certificate, and are then answered 421. */
function overlapOf(view: ListenerView, all: readonly ListenerView[]): Fault | undefined {
  const { port, hostname = '' } = view.listener
  const isRival = (one: ListenerView): boolean =>
    isServed(one) && terminatesTls(one.listener) && one.listener.port === port
  if (
    !isRival(view) ||
    !all.some((one) => one !== view && isRival(one) && overlap(one.listener.hostname ?? '', hostname))
  )
    return undefined
  return {
    reason: 'OverlappingHostnames',
    message: `Another listener of port ${port} is for some of its hosts too. The more specific one has them.`,
  }
}

function listenerStatus(view: ListenerView, { listeners, routes, nowMs }: GatewayFacts): ListenerStatus {
  const { gateway, set, listener, unacceptable, conflict, unresolved, kinds } = view
  const { metadata, status } = set ?? gateway
  const before = status?.listeners?.find(({ name }) => name === listener.name)?.conditions
  const unserved = conflict ?? { reason: 'Invalid', message: (unacceptable ?? unresolved)?.message ?? '' }
  const claims: readonly Claim[] = [
    claim('Accepted', unacceptable ?? conflict, withoutEffect({ 'tls.options': listener.tls?.options })),
    claim('ResolvedRefs', unresolved),
    claim('Programmed', isServed(view) ? undefined : unserved),
    conflict === undefined
      ? claim('Conflicted', { reason: 'NoConflicts', message: '' })
      : { type: 'Conflicted', status: 'True', ...conflict },
    ...warning('OverlappingTLSConfig', overlapOf(view, listeners)),
  ]
  const attached = routes.filter(({ parents }) =>
    parents.some(({ refused, attachments }) => refused === undefined && attachments.some(({ at }) => at === view)),
  )
  return {
    name: listener.name,
    supportedKinds: kinds,
    attachedRoutes: attached.length,
    conditions: withClaims(before, claims, metadata.generation, nowMs),
  }
}

const namesOf = (views: readonly ListenerView[]): string => views.map(({ listener }) => listener.name).join(', ')

/** What is to be said of the listeners of one object: `some` if any is not served, and `all` if none is. */
function unservedOf(own: readonly ListenerView[]): { readonly some?: Fault; readonly all?: Fault } {
  const invalid = own.filter((one) => !isServed(one))
  if (invalid.length === 0) return {}
  const fault = {
    reason: 'ListenersNotValid',
    message: `These listeners are not served, see their conditions: ${namesOf(invalid)}.`,
  }
  return invalid.length === own.length ? { some: fault, all: fault } : { some: fault }
}

/** Some listeners that are not valid do not keep the others from their work. */
function acceptance(refused: Fault | undefined, some: Fault | undefined, remark = ''): Claim {
  return refused === undefined && some !== undefined
    ? { type: 'Accepted', status: 'True', ...some }
    : claim('Accepted', refused, remark)
}

const listenersOf = ({ listeners }: GatewayFacts, set: ListenerSet | undefined): readonly ListenerView[] =>
  listeners.filter((one) => one.set === set)

/** What is wrong with a Gateway, whatever its listeners are. */
function refusalOf(facts: GatewayFacts): Fault | undefined {
  const parameters = {
    reason: 'InvalidParameters',
    message: 'Shoal takes no parameters: leave infrastructure.parametersRef out.',
  }
  return (
    addressesOf(facts).refused ??
    (facts.gateway.spec.infrastructure?.parametersRef === undefined ? undefined : parameters)
  )
}

function setRefusal({ set, isAllowed }: SetView, facts: GatewayFacts): Fault | undefined {
  const parent = fullName(facts.gateway)
  if (!isAllowed)
    return {
      reason: 'NotAllowed',
      message: `The Gateway ${parent} lets no ListenerSets of this namespace in, see its allowedListeners.`,
    }
  if (refusalOf(facts) !== undefined)
    return { reason: 'ParentNotAccepted', message: `The Gateway ${parent} is not accepted, see its conditions.` }
  return unservedOf(listenersOf(facts, set)).all
}

/** The status of one of the cluster's own Gateways. */
export function gatewayStatus(
  gateway: Gateway,
  listeners: readonly ListenerView[],
  routes: readonly RouteView[],
  peers: readonly string[],
  nowMs: number,
  { sets = [], clientCertificateFault, dedicated }: Partial<GatewayFacts> = {},
): GatewayStatus {
  const facts = { gateway, listeners, sets, routes, clientCertificateFault, peers, dedicated, nowMs }
  const { infrastructure, allowedListeners } = gateway.spec
  const own = listenersOf(facts, undefined)
  const { addresses, refused, missing } = addressesOf(facts)
  const { some } = unservedOf(own)
  const noneServed = listeners.some(isServed) ? undefined : some
  const invalid = refused ?? noneServed
  const unresolved = own.filter((one) => one.unresolved !== undefined)
  const notResolved = {
    reason: 'ListenersNotResolved',
    message: `These listeners name what cannot be had, see their conditions: ${namesOf(unresolved)}.`,
  }
  const insecure = {
    reason: 'ConfigurationChanged',
    message: 'With AllowInsecureFallback, clients without a valid certificate are served too.',
  }
  const remark = withoutEffect({
    'infrastructure.labels': infrastructure?.labels,
    'infrastructure.annotations': infrastructure?.annotations,
  })
  const claims: readonly Claim[] = [
    acceptance(refusalOf(facts) ?? noneServed, some, remark),
    claim('Programmed', missing ?? (invalid && { reason: 'Invalid', message: invalid.message })),
    claim('ResolvedRefs', clientCertificateFault ?? (unresolved.length === 0 ? undefined : notResolved)),
    ...warning(
      'InsecureFrontendValidationMode',
      listeners.some(({ clients }) => clients?.isOptional === true) ? insecure : undefined,
    ),
    ...invalidSpec('Gateway', gateway),
  ]
  const attachedListenerSets = sets.filter((one) => setRefusal(one, facts) === undefined).length
  // Definitions from before ListenerSets would drop the count, and it would be written again and again.
  const isCounted =
    allowedListeners !== undefined || sets.length > 0 || gateway.status?.attachedListenerSets !== undefined
  return {
    addresses,
    conditions: withClaims(gateway.status?.conditions, claims, gateway.metadata.generation, nowMs),
    listeners: own.map((view) => listenerStatus(view, facts)),
    ...(isCounted ? { attachedListenerSets } : {}),
  }
}

/** The status of a ListenerSet that names one of the cluster's own Gateways. */
export function setStatus(view: SetView, facts: GatewayFacts): NonNullable<ListenerSet['status']> {
  const { metadata, status } = view.set
  const own = listenersOf(facts, view.set)
  const refused = setRefusal(view, facts)
  const { missing } = addressesOf(facts)
  const claims = [
    acceptance(refused, unservedOf(own).some),
    claim('Programmed', refused ?? (missing && { reason: 'ParentNotProgrammed', message: missing.message })),
    ...invalidSpec('ListenerSet', view.set),
  ]
  return {
    conditions: withClaims(status?.conditions, claims, metadata.generation, facts.nowMs),
    listeners: own.map((one) => listenerStatus(one, facts)),
  }
}

/** What a ListenerSet should say whose Gateway does not exist; undefined unless it still says that it is accepted. */
export function orphanStatus({ metadata, spec, status }: ListenerSet, nowMs: number): ListenerSet['status'] {
  if (!status?.conditions?.some((one) => one.type === 'Accepted' && one.status === 'True')) return undefined
  const gone = { reason: 'ParentNotAccepted', message: `There is no Gateway ${spec.parentRef.name}.` }
  return {
    conditions: withClaims(
      status.conditions,
      [claim('Accepted', gone), claim('Programmed', gone)],
      metadata.generation,
      nowMs,
    ),
    listeners: [],
  }
}
