// The sites of a cluster: each host of each Ingress and route, with its certificate and what stands in its way. Pure.
import { compareTexts } from '../../protocol/base/text-order.ts'
import type { CheckResult } from '../ingress/model/site-checks.ts'
import type { Ingress } from '../objects/generated/networking-v1.ts'
import { subjectOf } from './answer.ts'
import type { Cause, Subject } from './answer.ts'
import type { Certificate } from './certificate.ts'
import { entrancesOf, hostRouteKinds, listenerCertificate, routeCauses } from './gateway.ts'
import { ingressCertificate, ruleCauses, rulesOf } from './ingress.ts'
import { kinds } from './kinds.ts'
import type { Kind, Route } from './kinds.ts'
import { withChecks } from './network/site-checks.ts'
import type { World } from './world.ts'

export interface Site {
  /** Empty for every host. */
  readonly host: string
  /** Where a browser finds it; undefined for wildcards. */
  readonly url: string | undefined
  /** The Ingress or route. */
  readonly owner: Subject
  readonly labels: { readonly [key: string]: string }
  readonly certificate: Certificate
  readonly causes: readonly Cause[]
  /** Undefined if it is not checked, or has a problem that its objects show. */
  readonly check?: CheckResult['state'] | undefined
}

function urlOf(host: string, isSecure: boolean, port?: number): string | undefined {
  const isUsual = port === undefined || port === (isSecure ? 443 : 80)
  return host === '' || host.startsWith('*')
    ? undefined
    : `${isSecure ? 'https' : 'http'}://${host}${isUsual ? '' : `:${port}`}/`
}

/** One for each host. */
export function sitesOfIngress(ingress: Ingress, world: World): readonly Site[] {
  return [...Map.groupBy(rulesOf(ingress, world), ({ host }) => host)].map(([host, rules]) => {
    const certificate = ingressCertificate(ingress, host, world)
    const url = urlOf(host, certificate.state === 'valid' || certificate.state === 'passthrough')
    const causes = ruleCauses(ingress, rules, [certificate], world)
    const owner = subjectOf(kinds.ingresses, ingress)
    const labels = ingress.metadata.labels ?? {}
    return { host, url, owner, labels, certificate, ...withChecks(causes, owner, [host], world) }
  })
}

/** One for each host. */
export function sitesOfRoute(kind: Kind, route: Route, world: World): readonly Site[] {
  const byHost = Map.groupBy(entrancesOf(route, world), ({ host }) => host)
  const hosts = byHost.size > 0 ? [...byHost.keys()] : (route.spec.hostnames ?? [''])
  return hosts.map((host) => {
    const entrances = byHost.get(host) ?? []
    const shown = entrances.find(({ listener }) => listener.protocol !== 'HTTP') ?? entrances[0]
    const certificate: Certificate =
      shown === undefined ? { state: 'unknown', causes: [] } : listenerCertificate(shown, world)
    const url = urlOf(host, shown !== undefined && shown.listener.protocol !== 'HTTP', shown?.listener.port)
    const causes = routeCauses(route, route.spec.rules ?? [], entrances, world)
    const owner = subjectOf(kind, route)
    const labels = route.metadata.labels ?? {}
    return { host, url, owner, labels, certificate, ...withChecks(causes, owner, [host], world) }
  })
}

/** The sites of the namespaces that the world surveys, by host. */
export function sitesIn(world: World): readonly Site[] {
  const ofIngresses = world.surveyed(kinds.ingresses).flatMap((ingress) => sitesOfIngress(ingress, world))
  const ofRoutes = hostRouteKinds.flatMap((kind) =>
    world.surveyed(kind).flatMap((route) => sitesOfRoute(kind, route, world)),
  )
  return [...ofIngresses, ...ofRoutes].sort((a, b) => compareTexts(a.host, b.host))
}
