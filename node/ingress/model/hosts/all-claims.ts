// The claims of everything that the cluster's own proxy serves, and what follows from them for certificates. The proxy
// and the controllers ask here, so that what people are told is what happens. Pure.
import { viewListeners } from '../gateway/listeners.ts'
import type { GatewayWorld } from '../gateway/listeners.ts'
import { viewRoutes } from '../gateway/routes.ts'
import type { RouteWorld } from '../gateway/routes.ts'
import type { AnyRoute, HttpRoute } from '../gateway/types.ts'
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import { type Claim, HostClaims, isSharedWith, patternsFor } from './claims.ts'
import { claimsOfIngresses, sharedByClass } from './ingress-claims.ts'
import { claimsOfRoutes } from './route-claims.ts'

export interface HostWorld
  extends
    Pick<GatewayWorld, 'gateways' | 'listenerSets' | 'secret' | 'nodePorts'>,
    Pick<RouteWorld, 'grants' | 'labelsOfNamespace'> {
  readonly ingresses: readonly Ingress[]
  readonly ingressClasses: readonly IngressClass[]
  readonly gatewayClasses: GatewayWorld['classes']
  readonly httpRoutes: readonly HttpRoute[]
  /** Routes of the other kinds. */
  readonly otherRoutes?: readonly AnyRoute[] | undefined
}

/** Who has which host. */
export const hostClaims = (all: HostWorld): HostClaims => new HostClaims(allClaims(all))

/** What Ingresses and routes want to serve, whether or not they get it. */
export function allClaims(all: HostWorld): readonly Claim[] {
  const { ingresses, ingressClasses, httpRoutes, otherRoutes = [], grants, labelsOfNamespace } = all
  const listeners = viewListeners({ ...all, classes: all.gatewayClasses })
  // Which Services and patterns there are changes no claim.
  const world = { listeners, grants, labelsOfNamespace, service: () => undefined, isPattern: () => true }
  const routes = listeners.length === 0 ? [] : viewRoutes([...httpRoutes, ...otherRoutes], world)
  return [...claimsOfIngresses(ingresses, ingressClasses), ...claimsOfRoutes(routes, sharedByClass(ingressClasses))]
}

/** A certificate as far as it matters who may show it. */
interface Shown {
  readonly hosts: readonly string[]
  /** `namespace/name` of the Ingress or Gateway that wants it. */
  readonly ingress: string
  readonly port?: number
}

const namespaceOf = ({ ingress }: Shown): string => ingress.slice(0, ingress.indexOf('/'))

/** The certificates without the hosts for which the host's owner has its own. */
export function ownCertificates<T extends Shown>(certificates: readonly T[], claims: HostClaims): readonly T[] {
  const known = new Set(
    certificates.flatMap((one) => one.hosts.map((host) => `${namespaceOf(one)} ${one.port ?? 0} ${host}`)),
  )
  return certificates.flatMap((one) => {
    const [namespace, port] = [namespaceOf(one), one.port ?? 0]
    const hosts = one.hosts.filter((host) => {
      const owner = host === '' ? undefined : claims.ownerOf(host, port)
      if (owner === undefined || owner.namespace === namespace || isSharedWith(owner, namespace)) return true
      return !patternsFor(host).some((pattern) => known.has(`${owner.namespace} ${port} ${pattern}`))
    })
    return hosts.length === 0 ? [] : [hosts.length === one.hosts.length ? one : { ...one, hosts }]
  })
}
