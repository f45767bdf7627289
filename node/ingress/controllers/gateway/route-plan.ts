// What routes should say of the cluster's own Gateways that they name, and BackendTLSPolicies of those that reach their
// Services. What other controllers have said stays. Pure. Source: Gateway API reference v1, RouteStatus and
// PolicyStatus.
import { type PolicyIndex, targetFault } from '../../model/gateway/backend-tls.ts'
import { terminatesTls } from '../../model/gateway/listeners.ts'
import {
  dedicatedGatewayController,
  fullName,
  gatewayGroup,
  hasOwnController as isOwn,
  ownGatewayController,
} from '../../model/gateway/names.ts'
import { type BackendView, filtersOf, kindOf, type ParentView, type RouteView } from '../../model/gateway/routes.ts'
import type {
  AncestorStatus,
  BackendTlsPolicy,
  Fault,
  Gateway,
  ParentReference,
  ParentStatus,
} from '../../model/gateway/types.ts'
import type { Service } from '../../../objects/generated/core-v1.ts'
import { type Claim, claim, warning, withClaims, withoutEffect } from './conditions.ts'
import { invalidSpec } from './invalid-spec.ts'

/** In one order, whatever order the fields of a reference came in. */
const keysOfParent = ['group', 'kind', 'namespace', 'name', 'sectionName', 'port']
const isSameParent = (a: ParentReference, b: ParentReference): boolean =>
  JSON.stringify(a, keysOfParent) === JSON.stringify(b, keysOfParent)
const controllerFor = (isDedicated = false): string => (isDedicated ? dedicatedGatewayController : ownGatewayController)

const backendsOf = ({ rules }: RouteView): readonly BackendView[] =>
  rules.flatMap(({ backends, mirrors }) => [...backends, ...mirrors.values()])

function unresolvedOf(view: RouteView): Fault | undefined {
  const isExtended = view.rules.some(({ rule }) => filtersOf(rule).some(({ type }) => type === 'ExtensionRef'))
  if (isExtended)
    return {
      reason: 'InvalidKind',
      message: 'Shoal knows no kind that an ExtensionRef could name: the requests of its rule are refused.',
    }
  return backendsOf(view).find(({ fault }) => fault !== undefined)?.fault
}

function parentClaims(
  { refused, attachments, forfeited = [] }: ParentView,
  view: RouteView,
  shadowed: Fault | undefined,
): readonly Claim[] {
  const dropped = view.rules.flatMap((rule, at) => (rule.dropped === undefined ? [] : [{ at, ...rule.dropped }]))
  const [first] = refused === undefined ? dropped : []
  const partly = first && {
    reason: first.reason,
    message: `Dropped Rule ${dropped.map(({ at }) => at).join(', ')}: ${first.message}`,
  }
  const ignored = withoutEffect({
    retry: view.rules.find(({ rule }) => rule.retry !== undefined)?.rule.retry,
    sessionPersistence: view.rules.find(({ rule }) => rule.sessionPersistence !== undefined)?.rule.sessionPersistence,
  })
  return [
    claim('Accepted', refused, forfeited[0]?.message ?? ignored),
    claim('ResolvedRefs', unresolvedOf(view)),
    ...warning('PartiallyInvalid', partly),
    ...warning('Conflicted', shadowed ?? attachments.flatMap(({ at }) => at.conflict ?? [])[0]),
    ...invalidSpec(kindOf(view.route), view.route),
  ]
}

/** What the status of a route says of its parents: of the cluster's own Gateways anew, and of others as before. */
export function routeParents(
  view: RouteView,
  nowMs: number,
  shadowed?: ReadonlyMap<ParentView, Fault>,
): readonly ParentStatus[] {
  const { metadata, status } = view.route
  const before = status?.parents ?? []
  const own = view.parents.map((parent): ParentStatus => {
    const old = before.find((one) => isOwn(one) && isSameParent(one.parentRef, parent.reference))
    const claims = parentClaims(parent, view, shadowed?.get(parent))
    const conditions = withClaims(old?.conditions, claims, metadata.generation, nowMs)
    return { parentRef: parent.reference, controllerName: controllerFor(parent.isDedicated), conditions }
  })
  return [...before.filter((one) => !isOwn(one)), ...own]
}

/** The Services that each Gateway speaks to itself: what is passed through is not its to encrypt. */
export function servicesByGateway(routes: readonly RouteView[]): ReadonlyMap<Gateway, ReadonlySet<Service>> {
  const all = new Map<Gateway, Set<Service>>()
  for (const view of routes) {
    const services = backendsOf(view).flatMap(({ service }) => service ?? [])
    for (const {
      at: { gateway, listener },
    } of view.parents.flatMap(({ attachments }) => attachments)) {
      if (listener.protocol !== 'HTTP' && !terminatesTls(listener)) continue
      const known = all.getOrInsertComputed(gateway, () => new Set())
      for (const service of services) known.add(service)
    }
  }
  return all
}

/** Gateway API reference, PolicyStatus, `ancestors`. */
const ancestorsMost = 16

/** What a policy says of a Gateway that speaks to these Services; undefined if it targets none of them. */
function policyClaims(
  policy: BackendTlsPolicy,
  index: PolicyIndex,
  services: ReadonlySet<Service>,
): readonly Claim[] | undefined {
  const targets = [...services].flatMap((service) =>
    (index.get(fullName(service)) ?? []).filter(({ view }) => view.policy === policy).map((one) => ({ service, one })),
  )
  const view = targets[0]?.one.view
  if (view === undefined) return undefined
  const [misplaced] = targets.flatMap(({ service, one }) => targetFault(index, service, one) ?? [])
  return [
    claim('Accepted', misplaced ?? view.refused, withoutEffect({ options: policy.spec.options })),
    claim('ResolvedRefs', view.unresolved),
    ...invalidSpec('BackendTLSPolicy', policy),
  ]
}

/** What the status of a policy says of Gateways: of the cluster's own anew, and of others as before. */
export function policyAncestors(
  policy: BackendTlsPolicy,
  index: PolicyIndex,
  uses: ReadonlyMap<Gateway, ReadonlySet<Service>>,
  nowMs: number,
  dedicated: readonly Gateway[] = [],
): readonly AncestorStatus[] {
  const before = policy.status?.ancestors ?? []
  const own = [...uses].flatMap(([gateway, services]): readonly AncestorStatus[] => {
    const claims = policyClaims(policy, index, services)
    if (claims === undefined) return []
    const { namespace = '', name = '' } = gateway.metadata
    const ancestorRef = { group: gatewayGroup, kind: 'Gateway', namespace, name }
    const old = before.find((one) => isOwn(one) && isSameParent(one.ancestorRef, ancestorRef))
    return [
      {
        ancestorRef,
        controllerName: controllerFor(dedicated.includes(gateway)),
        conditions: withClaims(old?.conditions, claims, policy.metadata.generation, nowMs),
      },
    ]
  })
  return [...before.filter((one) => !isOwn(one)), ...own].slice(0, ancestorsMost)
}
