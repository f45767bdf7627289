// One pass over all Gateways, ListenerSets, routes and policies: looks at them as the proxy does, and writes what
// plan.ts and route-plan.ts make of that. It is loaded only where there are any.
import type { WorkResult } from '../../../base/work-queue.ts'
import type { FurtherInformers, GatewaySnapshot } from '../../client/gateway-objects.ts'
import type { Informer } from '../../../client/informer.ts'
import { keyOf } from '../../../client/object-cache.ts'
import { gateways, httpRoutes } from '../../client/resource-types.ts'
import { indexPolicies } from '../../model/gateway/backend-tls.ts'
import { clientCertificateOf } from '../../model/gateway/certificates.ts'
import { dedicatedAddresses, isDedicated, serviceKeyOf } from '../../model/gateway/dedicated.ts'
import { gatewayOfSet, ownGateways, setsOf, viewListeners } from '../../model/gateway/listeners.ts'
import { isPattern } from '../../model/gateway/patterns.ts'
import { kindOf, type RouteWorld, viewRoutes } from '../../model/gateway/routes.ts'
import type { AnyRoute } from '../../model/gateway/types.ts'
import { hostClaims, type HostWorld } from '../../model/hosts/all-claims.ts'
import { withoutTaken } from '../../model/hosts/route-claims.ts'
import { type ControllerDeps, settled } from '../../../controllers/controller.ts'
import { gatewayStatus, orphanStatus, setStatus } from './plan.ts'
import { policyAncestors, routeParents, servicesByGateway } from './route-plan.ts'
import { keepServices } from './services.ts'
import { shadowedParents } from './shadowing.ts'
import { writeStatus } from './write-status.ts'

/** How soon a Service that could not be written is tried again. */
const retryAfterMs = 10_000

/** All that a pass looks at. */
export type Observed = GatewaySnapshot &
  HostWorld &
  Pick<RouteWorld, 'service'> & {
    /** The addresses of the peers that are Ready. */
    readonly peers: readonly string[]
  }

/** Writes every status that is not as it should be. */
export async function writeAll(
  deps: ControllerDeps,
  further: FurtherInformers | undefined,
  observed: Observed,
): Promise<WorkResult> {
  const { client, informers, clock } = deps
  const nowMs = clock.wallMs()
  const world = { ...observed, classes: observed.gatewayClasses }
  const listeners = viewListeners(world)
  const claims = hostClaims(observed)
  const routes = viewRoutes([...observed.httpRoutes, ...observed.otherRoutes], {
    ...observed,
    listeners,
    isPattern,
  }).map((view) => withoutTaken(view, claims))
  const shadowed = shadowedParents(routes, listeners)
  const dedicated = ownGateways(world).filter((gateway) => isDedicated(gateway, world.classes))
  const failures = await keepServices(deps, dedicated)

  for (const gateway of ownGateways(world)) {
    const remedy = failures.get(gateway) ?? `See the events of the Service ${serviceKeyOf(gateway)}.`
    const facts = {
      gateway,
      routes,
      nowMs,
      listeners: listeners.filter((one) => one.gateway === gateway),
      sets: setsOf(gateway, world),
      clientCertificateFault: clientCertificateOf(gateway, world)?.fault,
      peers: observed.peers,
      dedicated: dedicated.includes(gateway)
        ? { addresses: dedicatedAddresses(gateway, world.service), remedy }
        : undefined,
    }
    await writeStatus(
      client,
      informers.of(gateways),
      gateway,
      gatewayStatus(gateway, facts.listeners, routes, facts.peers, nowMs, facts),
    )
    if (further !== undefined)
      for (const view of facts.sets) await writeStatus(client, further.listenerSets, view.set, setStatus(view, facts))
  }

  const writeRoutes = async <Route extends AnyRoute>(informer: Informer<Route>): Promise<void> => {
    for (const view of routes.filter(({ route }) => kindOf(route) === informer.type.kind)) {
      const route = informer.cache.get(keyOf(view.route))
      const parents = routeParents(view, nowMs, shadowed)
      // One that has changed meanwhile is looked at in the next pass.
      if (route === view.route && (parents.length > 0 || route.status !== undefined))
        await writeStatus(client, informer, route, { parents })
    }
  }
  await writeRoutes(informers.of(httpRoutes))
  if (further === undefined) return settled
  await writeRoutes(further.grpcRoutes)
  for (const informer of further.transportRoutes) await writeRoutes(informer)

  for (const set of observed.listenerSets) {
    const parent = gatewayOfSet(set)
    const status =
      parent !== undefined && informers.of(gateways).cache.get(parent) === undefined
        ? orphanStatus(set, nowMs)
        : undefined
    if (status !== undefined) await writeStatus(client, further.listenerSets, set, status)
  }

  const [index, uses] = [indexPolicies(observed.policies, world), servicesByGateway(routes)]
  for (const policy of observed.policies) {
    const ancestors = policyAncestors(policy, index, uses, nowMs, dedicated)
    if (ancestors.length > 0 || policy.status !== undefined)
      await writeStatus(client, further.policies, policy, { ancestors })
  }
  return failures.size === 0 ? settled : { againAfterMs: retryAfterMs }
}
