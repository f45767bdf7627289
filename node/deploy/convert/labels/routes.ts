// Decides which router gets each path of each host. Traefik takes the router with the highest priority, and an Ingress
// the longest path. So every path that a rule names is tried against all routers, and becomes a route unless a shorter
// one already has the same result. Where the result is not certain, the route is closed. Pure.
import { isEqual } from '../../../objects/access.ts'
import type { Findings } from '../../compose/findings.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { isGuard } from './handling.ts'
import { caddyRouters, virtualHostRouters, withCaddyPasswords } from './other-proxies.ts'
import { matchersOf, matches, type PathMatcher } from './rule.ts'
import { traefikRouters } from './traefik.ts'
import type { LabelRoute, Router, Step } from './types.ts'

type Scheme = 'http' | 'https'
type Outcome = Omit<LabelRoute, 'host' | 'kind' | 'path'>

/** Traefik's own configuration says what an entry point is, so only the usual names tell. */
const isPlainEntry = (name: string): boolean => /^(web|http|insecure)$/i.test(name)
const isSecureEntry = (name: string): boolean => /^(web-?secure|https|secure|ssl)$/i.test(name)

/** Whether the name of an entry point says which port it is. Another one may have been for the LAN alone. */
export const isUsualEntryPoint = (name: string): boolean => isPlainEntry(name) || isSecureEntry(name)

const redirectsToHttps = ({ steps }: Router): boolean => steps.some(({ toHttps }) => toHttps)
const isOnlyPlain = ({ entryPoints, hasTls }: Router): boolean =>
  !hasTls && entryPoints.length > 0 && entryPoints.every(isPlainEntry)

const isSurelySecure = ({ entryPoints, hasTls }: Router): boolean => hasTls || entryPoints.some(isSecureEntry)

/** The usual router for HTTP, which only redirects to one for HTTPS and lacks its guards. */
function isTwin(router: Router, others: readonly Router[]): boolean {
  const mayBeSecure =
    isSurelySecure(router) && !(router.entryPoints.length > 0 && router.entryPoints.every(isPlainEntry))
  if (mayBeSecure || !redirectsToHttps(router) || router.steps.some(isGuard)) return false
  return others.some((other) => other !== router && isSurelySecure(other))
}

function listens({ entryPoints, hasTls }: Router, entryPoint: string, scheme: Scheme): boolean {
  if (entryPoints.length > 0 && !entryPoints.includes(entryPoint)) return false
  if (hasTls) return scheme === 'https'
  return scheme === 'http' ? !isSecureEntry(entryPoint) : !isPlainEntry(entryPoint)
}

function unsupportedIn({ rule }: Router): string | undefined {
  return matchersOf(rule).find((matcher) => matcher.kind === 'unsupported')?.text
}

/** The routers that have the highest priority at any entry point, for a scheme. */
function winnersOf(matching: readonly Router[], scheme: Scheme): readonly Router[] {
  const entryPoints = new Set([scheme, ...matching.flatMap((router) => router.entryPoints)])
  return [...entryPoints].flatMap((entryPoint) => {
    const candidates = matching.filter((router) => listens(router, entryPoint, scheme))
    const highest = Math.max(...candidates.map(({ priority }) => priority))
    return candidates.filter(({ priority }) => priority === highest)
  })
}

/** An entry point may give TLS to the routers that have none, or may not. The winners of both cases count. */
function secureWinnersOf(matching: readonly Router[], ofHost: readonly Router[]): readonly Router[] {
  const serving = matching.filter((router) => !isTwin(router, ofHost))
  return [...new Set([...winnersOf(serving.filter(isSurelySecure), 'https'), ...winnersOf(serving, 'https')])]
}

/** Whether a router does all that another does. */
const covers = (one: Router, other: Router): boolean =>
  one.backend.service === other.backend.service &&
  one.backend.port === other.backend.port &&
  other.steps.every((step) => one.steps.some((own) => isEqual(own, step)))

function closingStep(rivals: readonly Router[], host: string, requests: PathMatcher): Step | undefined {
  const uncertain = rivals.find(({ rule }) => matches(rule, host, requests) === undefined)
  if (uncertain !== undefined) {
    const fault = `the rule of ${uncertain.name} is not supported, because of ${unsupportedIn(uncertain)}`
    return { name: uncertain.name, fault: `${fault}. Use only Host, Path and PathPrefix` }
  }
  if (rivals.some((one) => rivals.every((other) => covers(one, other)))) return undefined
  const faulty = rivals.flatMap(({ steps }) => steps).find(({ fault }) => fault !== undefined)
  if (faulty !== undefined) return faulty
  const names = rivals.map(({ name }) => name).join(' and ')
  const remedy = 'Remove one, which also removes any protection that it gives'
  return { name: names, fault: `the routers ${names} treat it differently, and there is one entry point. ${remedy}` }
}

function outcomeOf(
  routers: readonly Router[],
  host: string,
  requests: PathMatcher,
  findings: Findings,
): Outcome | undefined {
  // If it is unknown whether a router matches, it counts where it may guard something.
  const matching = routers.filter(({ rule, steps }) => matches(rule, host, requests) ?? steps.length > 0)
  const secure = secureWinnersOf(matching, routers)
  const plain = [...new Set(winnersOf(matching, 'http'))].filter((router) => !redirectsToHttps(router))
  const rivals = secure.length > 0 ? secure : plain
  const chosen = rivals.find((one) => rivals.every((other) => covers(one, other))) ?? rivals[0]
  if (chosen === undefined) return undefined
  const closing = closingStep(rivals, host, requests)
  const isAlike = (other: Router): boolean => covers(chosen, other) && covers(other, chosen)
  for (const other of closing === undefined ? [...secure, ...plain] : []) {
    if (!isAlike(other))
      findings.warn(other.origin, `is left out on ${host}, where the router ${chosen.name} serves all`)
  }
  const isOnAll = rivals.some(({ entryPoints }) => entryPoints.length === 0)
  const servesHttp = plain.some(isAlike) && !redirectsToHttps(chosen)
  return {
    origin: chosen.origin,
    entryPoints: isOnAll ? [] : [...new Set(rivals.flatMap(({ entryPoints }) => entryPoints))],
    steps: closing === undefined ? chosen.steps : [closing],
    backend: chosen.backend,
    schemes: rivals.every(isOnlyPlain) ? 'http' : servesHttp ? 'both' : 'https',
  }
}

/** The paths to try, each after those that include it. To an Ingress, `/api/` is a prefix of `/api` too. */
function pathsOf(routers: readonly Router[]): readonly PathMatcher[] {
  const named = routers.flatMap(({ rule }) => matchersOf(rule)).filter((matcher) => 'path' in matcher)
  const bare = named
    .filter(({ kind, path }) => kind === 'prefix' && path !== '/' && path.endsWith('/'))
    .map(({ path }): PathMatcher => ({ kind: 'exact', path: path.slice(0, -1) }))
  const all: readonly PathMatcher[] = [{ kind: 'prefix', path: '/' }, ...named, ...bare]
  const distinct = [...new Map(all.map((one) => [`${one.kind} ${one.path}`, one])).values()]
  const isExact = ({ kind }: PathMatcher): number => Number(kind === 'exact')
  return distinct.toSorted((a, b) => isExact(a) - isExact(b) || a.path.length - b.path.length)
}

/** The step of a path that no router matches, below one that is served. */
export const notFound: Step = { name: 'not found', middlewares: { notFound: true } }

const isSame = (one: Outcome, other: Outcome): boolean =>
  one.backend === other.backend && one.steps === other.steps && one.schemes === other.schemes

function routesOfHost(all: readonly Router[], host: string, findings: Findings): readonly LabelRoute[] {
  const routers = all.filter((router) => pathsOf([router]).some((one) => matches(router.rule, host, one) !== false))
  const routes: LabelRoute[] = []
  for (const requests of pathsOf(routers)) {
    const { kind, path } = requests
    const includes = (route: LabelRoute): boolean =>
      route.kind === 'prefix' && (path.startsWith(route.path) || (kind === 'exact' && route.path === `${path}/`))
    const wider = routes.findLast(includes)
    const outcome = outcomeOf(routers, host, requests, findings)
    if (outcome === undefined) {
      const isServed = wider !== undefined && !wider.steps.includes(notFound)
      if (isServed) routes.push({ ...wider, kind, path, steps: [notFound] })
    } else if (wider === undefined || !isSame(wider, outcome)) {
      routes.push({ ...outcome, host, kind, path })
    }
  }
  if (routes.length === 0 && routers[0] !== undefined && routers.every(redirectsToHttps))
    findings.warn(routers[0].origin, `${host} is left out: it is redirected to HTTPS, where no router serves it`)
  return routes
}

function routersOf(services: readonly Service[], converting: Converting, findings: Findings): readonly Router[] {
  const traefik = services.flatMap((service) => traefikRouters(service, converting, findings))
  const labelled = [...traefik, ...withCaddyPasswords(services.flatMap(caddyRouters))]
  // Some images read VIRTUAL_HOST themselves.
  const others = services.filter((service) => !labelled.some(({ backend }) => backend.service === service))
  return [...labelled, ...others.flatMap((service) => virtualHostRouters(service, findings))]
}

/** The routes that the labels of these services ask for. Each comes after those that include its path. */
export function planRoutes(
  services: readonly Service[],
  converting: Converting,
  findings: Findings,
): readonly LabelRoute[] {
  const routers = routersOf(services, converting, findings).filter(({ backend }) => services.includes(backend.service))
  for (const router of routers) {
    const unsupported = unsupportedIn(router)
    if (unsupported !== undefined && !(isOnlyPlain(router) && redirectsToHttps(router)))
      findings.warn(
        router.origin,
        `${unsupported} is not supported, so ${router.name} serves nothing that depends on it`,
      )
  }
  const matchers = routers.flatMap(({ rule }) => matchersOf(rule))
  const hosts = new Set(matchers.flatMap((matcher) => (matcher.kind === 'host' ? matcher.host : [])))
  return [...hosts].flatMap((host) => routesOfHost(routers, host, findings))
}
