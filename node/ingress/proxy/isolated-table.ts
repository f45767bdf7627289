// Builds the route table although some objects make that throw. Such an Ingress or route keeps its hosts and refuses
// their requests: if it were only left out, a neighbour's wider route would serve what it guards. Pure.
import { type ExceptionSite, type NamedObject, withoutFailing } from '../../base/exceptions.ts'
import { laterHostsAnnotation } from '../../objects/services/later-hosts.ts'
import type { HttpRoute } from '../model/gateway/types.ts'
import type { Ingress } from '../../objects/generated/networking-v1.ts'
import type { HostWorld } from '../model/hosts/all-claims.ts'
import { sharedHostsAnnotation } from '../model/hosts/ingress-claims.ts'
import { hostsOf } from '../model/ingress/rules.ts'
import { classOf } from '../../objects/services/ingress-class.ts'

/** The objects that ask for routes. */
export type Routed = Pick<HostWorld, 'ingresses' | 'gateways' | 'listenerSets' | 'httpRoutes' | 'otherRoutes'>

const siteOf = (object: NamedObject): ExceptionSite => ({ loop: 'ingress', object })

/** Gateways come before their routes, so that a route is not taken for the fault of its Gateway. */
const objectsOf = (all: Routed): readonly NamedObject[] => [
  ...all.ingresses,
  ...all.gateways,
  ...(all.listenerSets ?? []),
  ...all.httpRoutes,
  ...(all.otherRoutes ?? []),
]

function only(all: Routed, objects: readonly NamedObject[]): Routed {
  const kept = new Set(objects)
  const isKept = (object: NamedObject): boolean => kept.has(object)
  return {
    ingresses: all.ingresses.filter(isKept),
    gateways: all.gateways.filter(isKept),
    listenerSets: all.listenerSets?.filter(isKept) ?? [],
    httpRoutes: all.httpRoutes.filter(isKept),
    otherRoutes: all.otherRoutes?.filter(isKept) ?? [],
  }
}

/** A guard of whole hosts that Shoal does not honour, so it closes them (ingress/model/ingress/unhonoured.ts). */
const closing = { 'nginx.ingress.kubernetes.io/server-snippet': 'deny all;' }

function closedIngress(ingress: Ingress): Ingress {
  const ofClaims = Object.entries(ingress.metadata.annotations ?? {}).filter(
    ([name]) => name === laterHostsAnnotation || name === sharedHostsAnnotation,
  )
  const http = { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: '' } } }] }
  return {
    metadata: { ...ingress.metadata, annotations: { ...Object.fromEntries(ofClaims), ...closing } },
    spec: { ingressClassName: classOf(ingress), rules: hostsOf(ingress).map((host) => ({ host, http })) },
  }
}

/** A rule without backends answers 500. */
function closedRoute<Route extends Pick<HttpRoute, 'metadata'> & { spec: { rules?: readonly object[] | undefined } }>(
  route: Route,
): Route {
  const rules = route.spec.rules?.map((rule) => ('matches' in rule ? { matches: rule.matches } : {}))
  return { ...route, spec: { ...route.spec, rules } }
}

/** The result of `build`, which gets `all` itself unless that has thrown. */
export function isolatedTable<Table>(all: Routed, build: (some: Routed) => Table): Table {
  const objects = objectsOf(all)
  const { result, failed } = withoutFailing(objects, (some) => build(some === objects ? all : only(all, some)), siteOf)
  if (failed.size === 0) return result
  const closed: Routed = {
    ...only(
      all,
      objects.filter((object) => !failed.has(object)),
    ),
    ingresses: all.ingresses.map((ingress) => (failed.has(ingress) ? closedIngress(ingress) : ingress)),
    httpRoutes: all.httpRoutes.map((route) => (failed.has(route) ? closedRoute(route) : route)),
    otherRoutes: all.otherRoutes?.map((route) => (failed.has(route) ? closedRoute(route) : route)),
  }
  return withoutFailing(objectsOf(closed), (some) => build(only(closed, some)), siteOf).result
}
