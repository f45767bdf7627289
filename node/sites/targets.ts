// Decides which URLs are checked, at which addresses, and from which node.
import { letsEncrypt } from '../acme/model/account.ts'
import { isNoSite, triedByAuthority } from '../acme/reachability.ts'
import { hasOwnController } from '../ingress/model/gateway/names.ts'
import { readSiteCheck } from '../ingress/model/ingress/site-options.ts'
import { resultKey } from '../ingress/model/site-checks.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import type { Ingress } from '../objects/generated/networking-v1.ts'
import { isOnInternet, placeOf, readyAddresses } from '../objects/node-address.ts'
import { servingClass } from '../objects/services/ingress-class.ts'
import { namedOf } from '../why/answer.ts'
import { entrancesOf } from '../why/gateway.ts'
import { addressesOf, rulesOf } from '../why/ingress.ts'
import { kinds, type Route } from '../why/kinds.ts'
import { type Site, sitesOfIngress, sitesOfRoute } from '../why/sites.ts'
import { ifThere, type World } from '../why/world.ts'

/** A site to check. Without a URL, as for a wildcard, only its traffic is judged. */
export interface Target extends Site {
  readonly key: string
  /** Where the cluster says that it serves the site. */
  readonly addresses: readonly string[]
}

function targetOf(site: Site, path: string, addresses: readonly string[]): Target {
  const isHttp = site.url !== undefined && site.certificate.state !== 'passthrough'
  const url = isHttp ? URL.parse(site.url + path.slice(1))?.href : undefined
  return { ...site, key: resultKey(namedOf(site.owner), site.host), url, addresses }
}

function ofIngress(ingress: Ingress, world: World): readonly Target[] {
  const ownClass = servingClass(ingress, world.list(kinds.ingressClasses) ?? [])
  const setting = readSiteCheck(ingress, ownClass)
  if (ownClass === undefined || setting === false) return []
  return sitesOfIngress(ingress, world).map((site) => {
    const rules = rulesOf(ingress, world).filter(({ host, isPattern }) => host === site.host && !isPattern)
    const [shortest = '/'] = rules.map(({ written }) => written).sort((a, b) => a.length - b.length)
    return targetOf(site, setting === true ? shortest : setting, addressesOf(ingress))
  })
}

function ofRoute(route: Route, world: World): readonly Target[] {
  const parent = entrancesOf(route, world)[0]?.gateway
  if (parent === undefined) return []
  const { namespace = parent.metadata.namespace ?? '', name = '' } =
    'parentRef' in parent.spec ? parent.spec.parentRef : parent.metadata
  const gateway = ifThere(world.get(kinds.gateways, namespace, name))
  const itsClass = ifThere(world.get(kinds.gatewayClasses, '', gateway?.spec.gatewayClassName ?? ''))
  const setting = readSiteCheck(route, gateway, itsClass)
  if (itsClass === undefined || !hasOwnController(itsClass.spec) || setting === false) return []
  const addresses = (gateway?.status?.addresses ?? []).flatMap(({ value }) => value ?? [])
  const path = setting === true ? '/' : setting
  return sitesOfRoute(kinds.httpRoutes, route, world).map((site) => targetOf(site, path, addresses))
}

/** The sites that the cluster's own proxy serves, one object at a time. */
export function* targetsIn(world: World): Generator<Target> {
  for (const ingress of world.surveyed(kinds.ingresses)) yield* ofIngress(ingress, world)
  for (const route of world.surveyed(kinds.httpRoutes)) yield* ofRoute(route, world)
}

/** Whether DNS cannot have the name for this cluster (RFC 6761). */
export const isReservedName = (host: string): boolean =>
  /(^|\.)(test|example|invalid|localhost|example\.(com|net|org))$/.test(host)

/** Whether a public certificate authority would connect to the address. */
export const isPublicAddress = (address: string): boolean => triedByAuthority([address], letsEncrypt).length > 0

/** The node that has an address. */
export const nodeWith = (address: string, nodes: readonly Node[]): Node | undefined =>
  nodes.find(({ status }) => status?.addresses?.some((one) => one.address === address))

/** The node that sends a request. */
export interface Visitor {
  readonly name: string
  /** It may stand behind the router that has the address, and many routers forward only what comes from outside. */
  readonly mayBeInside: boolean
}

/**
 * The best of `candidates` to visit an address: another node than its own, and for a public one in another network.
 * Undefined if it must not be visited. Tenants choose names and paths, so a private address must be that of a node.
 */
export function visitorFor(address: string, nodes: readonly Node[], candidates: readonly Node[]): Visitor | undefined {
  const server = nodeWith(address, nodes)
  // A node that is down is reported as such.
  if (isNoSite(address) || (server !== undefined && readyAddresses([server]).length === 0)) return undefined
  const isPublic = isPublicAddress(address)
  const isBeside = (node: Node): boolean => server !== undefined && placeOf(node).site === placeOf(server).site
  const isOutside = (node: Node): boolean => (server === undefined ? isOnInternet(node) : !isBeside(node))
  const able = isPublic ? candidates : candidates.filter(isBeside)
  const chosen = able.find(isOutside) ?? able.find((node) => node !== server) ?? able[0]
  return chosen && { name: chosen.metadata.name ?? '', mayBeInside: isPublic && !isOutside(chosen) }
}
