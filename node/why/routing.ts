// Which rule of which Ingress or route a URL leads to, as far as a URL tells: rules that want headers or another method
// are passed over. An exact host goes before a wildcard, an exact path before the longest prefix, and the older object
// before the younger. Pure.
// Sources: Kubernetes documentation, "Ingress"; Gateway API reference, HTTPRouteRule.
import { compareTexts } from '../../protocol/base/text-order.ts'
import { commonHosts } from '../ingress/model/gateway/hostnames.ts'
import type { HttpMatch, HttpRoute } from '../ingress/model/gateway/types.ts'
import type { Ingress } from '../objects/generated/networking-v1.ts'
import { readAnnotations } from '../ingress/model/ingress/annotations.ts'
import { externalNameOf, serviceKeyOf } from '../ingress/model/ingress/destinations.ts'
import { normalPath } from '../ingress/model/ingress/paths.ts'
import { isOwnIngress } from '../objects/services/ingress-class.ts'
import { subjectOf } from './answer.ts'
import type { Cause, Subject } from './answer.ts'
import { standsFor } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { entrancesOf, listenerCertificate, routeCauses } from './gateway.ts'
import { claimsIn, ingressCertificate, ruleCauses, rulesOf } from './ingress.ts'
import { kinds } from './kinds.ts'
import type { Kind, Route } from './kinds.ts'
import { ifThere, type World } from './world.ts'

/** What a URL asks for. */
export interface Request {
  readonly isSecure: boolean
  readonly host: string
  readonly port: number
  /** In its normal form. */
  readonly path: string
  /**
   * Whether a regular expression matches the path, or its beginning whatever the case. It is handed in: RE2 is large.
   */
  readonly matches: (pattern: string, part: 'whole' | 'beginning') => boolean
}

/** A rule for the host of a request. */
export interface Candidate {
  readonly owner: Subject
  readonly created: string
  /** As the rule has it. */
  readonly path: string
  readonly fitsPath: boolean
  /** Compared number by number; the highest wins. */
  readonly rank: readonly number[]
  /** The Services that it leads to. */
  readonly services: readonly string[]
  /** The host outside the cluster that it leads to, if its Service is an ExternalName. */
  readonly externalHost?: () => string | undefined
  readonly certificate: () => Certificate
  /** What is wrong with the rule and behind it. */
  readonly causes: () => readonly Cause[]
}

const isBelow = (path: string, prefix: string): boolean =>
  `${path}/`.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`)
const hostRank = (host: string): number =>
  host === '' ? 0 : host.startsWith('*') ? host.length : Number.MAX_SAFE_INTEGER

function ofIngress(ingress: Ingress, request: Request, world: World): readonly Candidate[] {
  const { namespace = '', creationTimestamp: created = '' } = ingress.metadata
  const classes = world.list(kinds.ingressClasses)
  const isCanary = readAnnotations(ingress, classes ?? []).settings.canary !== undefined
  return rulesOf(ingress, world)
    .filter(({ host }) => host === '' || standsFor(host, request.host))
    .map((rule): Candidate => {
      const { host, path, written, match, isPattern, isText, isDefault, backend } = rule
      const isServed =
        (classes === undefined || isOwnIngress(ingress, classes)) &&
        claimsIn(world)?.keeperOf({ host, path, match, port: 0, namespace }) === undefined
      const hasPrefix = isBelow(request.path, path) || (isText === true && request.path.startsWith(path))
      const fitsPath =
        match === 'exact' ? path === request.path : isPattern ? request.matches(written, 'beginning') : hasPrefix
      return {
        owner: subjectOf(kinds.ingresses, ingress),
        created,
        path: written,
        fitsPath,
        rank: [
          hostRank(host),
          Number(isServed),
          Number(isDefault !== true),
          Number(match === 'exact'),
          written.length,
          Number(!isCanary),
        ],
        services: backend.service === undefined ? [] : [backend.service.name],
        externalHost: () => {
          const service = backend.service && ifThere(world.get(kinds.services, namespace, backend.service.name))
          const name = service && externalNameOf(service)
          return name !== undefined && serviceKeyOf(name) === undefined ? name : undefined
        },
        certificate: () => ingressCertificate(ingress, host, world),
        causes: () => ruleCauses(ingress, [rule], [], world),
      }
    })
}

function fits({ path, headers = [], queryParams = [], method = 'GET' }: HttpMatch, request: Request): boolean {
  const { type, value = '/' } = path ?? {}
  if (headers.length + queryParams.length > 0 || method !== 'GET') return false
  if (type === 'RegularExpression') return request.matches(value, 'whole')
  return type === 'Exact' ? normalPath(value) === request.path : isBelow(request.path, normalPath(value))
}

/** `rules`: those of the route, each with what it matches. */
function ofRoute(
  kind: Kind,
  route: Route,
  rules: NonNullable<HttpRoute['spec']['rules']>,
  request: Request,
  world: World,
): readonly Candidate[] {
  const isForHost = (host: string): boolean => commonHosts(host, [request.host]).length > 0
  const all = entrancesOf(route, world)
  const entrances = all.filter(({ listener, host }) => listener.port === request.port && isForHost(host))
  // A route that has found no listener is still the one that was meant.
  const hosts = all.length > 0 ? entrances.map(({ host }) => host) : (route.spec.hostnames ?? []).filter(isForHost)
  if (hosts.length === 0) return []
  const [first] = entrances
  return rules.flatMap((rule) =>
    (rule.matches?.length ? rule.matches : [{}]).map((match): Candidate => ({
      owner: subjectOf(kind, route),
      created: route.metadata.creationTimestamp ?? '',
      path: match.path?.value ?? '/',
      fitsPath: fits(match, request),
      rank: [
        Math.max(...hosts.map(hostRank)),
        Number(first !== undefined),
        1,
        Number(match.path?.type === 'Exact'),
        (match.path?.value ?? '/').length,
        1,
      ],
      services: (rule.backendRefs ?? []).map(({ name }) => name),
      certificate: () =>
        first === undefined
          ? { state: 'unknown', causes: [] }
          : listenerCertificate({ ...first, host: request.host }, world),
      causes: () => routeCauses(route, [rule], entrances, world),
    })),
  )
}

function bestFirst(a: Candidate, b: Candidate): number {
  const difference = a.rank.map((own, at) => (b.rank[at] ?? 0) - own).find((one) => one !== 0)
  return difference ?? compareTexts(a.created, b.created)
}

/**
 * The rules for the host of a request in the namespaces that the world surveys, in the order in which they are tried.
 */
export function candidatesFor(request: Request, world: World): readonly Candidate[] {
  const isUsualPort = request.port === (request.isSecure ? 443 : 80)
  const ofIngresses = world.surveyed(kinds.ingresses).flatMap((ingress) => ofIngress(ingress, request, world))
  const ofHttp = world
    .surveyed(kinds.httpRoutes)
    .flatMap((route) => ofRoute(kinds.httpRoutes, route, route.spec.rules ?? [], request, world))
  // Of these a URL tells only the host.
  const ofOthers = [kinds.grpcRoutes, kinds.tlsRoutes].flatMap((kind: Kind<Route>) =>
    world.surveyed(kind).flatMap((route) => {
      return ofRoute(
        kind,
        route,
        (route.spec.rules ?? []).map(({ backendRefs }) => ({ backendRefs })),
        request,
        world,
      )
    }),
  )
  const ofGateways = [...ofHttp, ...ofOthers]
  // Another port leads to an Ingress only where something forwards it.
  return [...(isUsualPort || ofGateways.length === 0 ? ofIngresses : []), ...ofGateways].sort(bestFirst)
}
