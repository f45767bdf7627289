// Makes the route table out of Ingresses, Services, endpoints and Secrets. Pure. Endpoints are those that the Service proxy
// would choose, so what is suspected leaves both at once. Of two Ingresses that want the same the older one has it; where they are of two
// namespaces, the one that had the host first keeps it.
import type { Ingress } from '../../objects/generated/networking-v1.ts'
import { HostClaims, isSharedWith } from '../model/hosts/claims.ts'
import { claimsOfIngresses } from '../model/hosts/ingress-claims.ts'
import { hostsOf, type IngressPath } from '../model/ingress/rules.ts'
import { trustedProxies } from '../model/ingress/trusted-proxies.ts'
import { isOwnIngress, servingClass } from '../../objects/services/ingress-class.ts'
import { IngressRoutes, type RouteWorld } from './annotated/policies.ts'
import { pairOf } from './named.ts'
import type { Route, RouteTable, ServedCertificate, StreamRoute } from './routing.ts'
import { checkKeyOf } from '../model/site-checks.ts'
import { readSiteOptions } from '../model/ingress/site-options.ts'

export interface IngressInput extends RouteWorld {
  readonly ingresses: readonly Ingress[]
  /** Who has which host; undefined: only Ingresses claim any. */
  readonly claims?: HostClaims
}

const order = (ingress: Ingress): string => `${ingress.metadata.creationTimestamp ?? ''}/${ingress.metadata.namespace ?? ''}/${ingress.metadata.name ?? ''}`

/** A canary is for the path of another Ingress that is written alike. */
const placeOf = ({ host, written }: IngressPath): string => `${host} ${written}`

/** What the Ingresses of a table mean for each other. */
class Neighbours {
  readonly #claims: HostClaims
  /** By `placeOf`. */
  readonly #canaries = new Map<string, { readonly owner: IngressRoutes; readonly path: IngressPath }>()
  /** By `namespace host`: where an annotation closes all paths, and where one makes patterns of all. */
  readonly #closed = new Set<string>()
  readonly #patterned = new Set<string>()

  constructor(all: readonly IngressRoutes[], claims: HostClaims) {
    this.#claims = claims
    for (const owner of all.toReversed()) {
      const { namespace, settings, objections, paths } = owner
      if (objections.some(({ closes }) => closes === 'hosts')) for (const host of hostsOf(owner.ingress)) this.#closed.add(`${namespace} ${host}`)
      for (const path of paths) {
        if (path.isPattern) this.#patterned.add(`${namespace} ${path.host}`)
        if (settings.canary !== undefined) this.#canaries.set(placeOf(path), { owner, path })
      }
    }
  }

  routesOf(owner: IngressRoutes): readonly Route[] {
    if (owner.settings.canary !== undefined) return []
    const { namespace } = owner
    const routes = [...this.#redirectsOf(owner), ...owner.paths.map((path) => this.#routeOf(owner, path)), ...owner.defaults()]
    return routes
      .filter((route) => this.#claims.keeperOf({ ...route, port: 0, namespace }) === undefined)
      .map((route) => (this.#closed.has(`${namespace} ${route.host}`) ? { ...route, policy: { ingress: owner.key, isClosed: true } } : route))
  }

  /** TLS passthrough takes all of a host, so only its owner may ask for it. */
  streamsOf(owner: IngressRoutes): readonly StreamRoute[] {
    const { settings, namespace, paths } = owner
    if (settings.isPassthrough !== true || owner.isClosed) return []
    return hostsOf(owner.ingress).flatMap((host): readonly StreamRoute[] => {
      const own = paths.filter((path) => path.host === host)
      const backend = (own.find(({ path }) => path === '/') ?? own[0])?.backend
      if (backend === undefined || this.#claims.ownerOf(host)?.namespace !== namespace || this.#closed.has(`${namespace} ${host}`)) return []
      const { allowed, denied } = settings.request
      return [{ mode: 'passthrough', host, allowed, denied, shares: [{ weight: 1, target: owner.serviceOf(backend) }] }]
    })
  }

  #routeOf(owner: IngressRoutes, path: IngressPath): Route {
    // Else another spelling of a guarded path would fit only a pattern beside it, which is blind to case.
    const isPattern = this.#patterned.has(`${owner.namespace} ${path.host}`)
    const route = owner.routeOf({ ...path, isPattern })
    const canary = this.#canaries.get(placeOf(path))
    const rule = canary !== undefined && this.#mayJoin(canary.owner, owner, path.host) ? canary.owner.settings.canary : undefined
    if (canary === undefined || rule === undefined) return isPattern ? { policy: { ingress: owner.key }, ...route } : route
    const target = owner.asked(canary.owner.serviceOf(canary.path.backend))
    return { ...route, policy: { ingress: owner.key, ...route.policy, canary: { rule, target } } }
  }

  #mayJoin(canary: IngressRoutes, main: IngressRoutes, host: string): boolean {
    const keeper = this.#claims.ownerOf(host)
    return canary.namespace === main.namespace || (keeper?.namespace === main.namespace && isSharedWith(keeper, canary.namespace))
  }

  #redirectsOf(owner: IngressRoutes): readonly Route[] {
    const { appRoot, redirectsWww } = owner.settings
    return hostsOf(owner.ingress).flatMap((host) => {
      const twin = host.startsWith('www.') ? host.slice('www.'.length) : `www.${host}`
      const hasTwin = redirectsWww === true && /^\w/.test(host) && this.#claims.ownerOf(twin) === undefined
      return [
        ...(appRoot === undefined ? [] : [owner.redirecting(host, 'exact', 302, `$scheme://$http_host${appRoot}`)]),
        ...(hasTwin ? [owner.redirecting(twin, 'prefix', 308, `$scheme://${host}$request_uri`)] : []),
      ]
    })
  }
}

function certificatesOf(ingress: Ingress, input: IngressInput): readonly ServedCertificate[] {
  const every = (ingress.spec?.rules ?? []).flatMap((rule) => (rule.host === undefined || rule.host === '' ? [] : [rule.host]))
  return (ingress.spec?.tls ?? []).flatMap((tls) => {
    const secret = input.secret(`${ingress.metadata.namespace ?? ''}/${tls.secretName ?? ''}`)
    const hosts = (tls.hosts === undefined || tls.hosts.length === 0 ? every : tls.hosts).map((host) => host.toLowerCase())
    const { certificate, key } = pairOf(secret)
    return certificate === '' || key === '' ? [] : [{ hosts, ingress: `${ingress.metadata.namespace ?? ''}/${ingress.metadata.name ?? ''}`, secret: tls.secretName ?? '', certificate, key }]
  })
}

/** The table that should be in force now. */
export function routeTable(input: IngressInput): RouteTable {
  const own = input.ingresses
    .filter((ingress) => ingress.metadata.deletionTimestamp === undefined && isOwnIngress(ingress, input.classes))
    .sort((a, b) => (order(a) < order(b) ? -1 : 1))
  const { claims = new HostClaims(claimsOfIngresses(own, input.classes)) } = input
  const all = own.map((ingress) => new IngressRoutes(ingress, input))
  const neighbours = new Neighbours(all, claims)
  const streams = all.flatMap((one) => neighbours.streamsOf(one))
  const proxies = trustedProxies(input.classes)
  const checkKey = checkKeyOf(input.classes)
  return {
    routes: all.flatMap((one) => {
      const { options } = readSiteOptions(one.ingress, servingClass(one.ingress, input.classes))
      return neighbours.routesOf(one).map((route) => (options === undefined ? route : { ...route, options }))
    }),
    certificates: own.flatMap((ingress) => certificatesOf(ingress, input)),
    ...(streams.length === 0 ? {} : { streams }),
    ...(proxies === undefined ? {} : { proxies }),
    ...(checkKey === undefined ? {} : { checkKey }),
  }
}
