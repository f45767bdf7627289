// What routes claim by way of Gateways, and what is left of them where another namespace had the host before. A host
// that is reached through a Gateway is that of the Gateway's namespace: it says whose routes it lets in. Pure.
import { type Attachment, type Forfeit, kindOf, matchesOf, type ParentView, type RouteView } from '../gateway/routes.ts'
import type { AnyRoute, HttpMatch } from '../gateway/types.ts'
import { normalPath } from '../ingress/paths.ts'
import type { Claim, HostClaims, Wanted } from './claims.ts'
import { sharedBy } from './ingress-claims.ts'

/** A wildcard of Gateway API stands for every name that ends so. */
const patternOf = (host: string): string => host.toLowerCase().replace(/^\*/, '')

const usualPorts: ReadonlySet<number> = new Set([80, 443])

/** Paths are claimed in the form in which the proxy compares them: no other spelling leads past a claim. */
const matchOf = ({ path }: HttpMatch): Pick<Claim, 'path' | 'match'> => ({
  path: normalPath(path?.value ?? '/'),
  match: path?.type === 'Exact' ? 'exact' : path?.type === 'RegularExpression' ? 'pattern' : 'prefix',
})

/** The claims of a route on one host, by its matches. */
function claimsAt(
  { route, rules }: RouteView,
  { at: { gateway, listener, clients, isDedicated } }: Attachment,
  host: string,
): ReadonlyMap<HttpMatch, Claim> {
  const { namespace = '', name = '', creationTimestamp = '' } = route.metadata
  // What is decided in the handshake is decided for all paths.
  const takesAll = listener.protocol === 'TLS' || clients !== undefined
  const shared = {
    host: patternOf(host),
    port: usualPorts.has(listener.port) ? 0 : listener.port,
    namespace: gateway.metadata.namespace ?? '',
    since: creationTimestamp,
    by: `${kindOf(route)} ${namespace}/${name}`,
    sharedWith: sharedBy(gateway.metadata.annotations),
    isDedicated,
  }
  const matches = rules.flatMap(({ rule }) => matchesOf(rule))
  return new Map(
    matches.map((match) => [
      match,
      { ...shared, ...matchOf(takesAll ? { path: { type: 'RegularExpression' } } : match) },
    ]),
  )
}

/** The claims of all routes, with those namespaces that may share every host. */
export const claimsOfRoutes = (views: readonly RouteView[], shared: readonly string[]): readonly Claim[] =>
  views
    .flatMap((view) =>
      view.parents.flatMap(({ attachments }) =>
        attachments.flatMap((attachment) =>
          attachment.hosts.flatMap((host) => [...claimsAt(view, attachment, host).values()]),
        ),
      ),
    )
    .map((claim) => (shared.length === 0 ? claim : { ...claim, sharedWith: [...claim.sharedWith, ...shared] }))

/** What a person reads of a host that somebody else has. */
export const takenText = ({ host }: Pick<Wanted, 'host'>, { namespace, since, by, path }: Claim): string =>
  `The namespace ${namespace} has had the host ${host.replace(/^\./, '*.')} since ${since}, and serves ${path} there (${by}).`

/**
 * What becomes of a host of a route if another namespace serves some of what it wants there; undefined if none does.
 */
function forfeitOf(view: RouteView, attachment: Attachment, host: string, claims: HostClaims): Forfeit | undefined {
  const all = [...claimsAt(view, attachment, host)].map(([match, claim]) => ({
    match,
    claim,
    keeper: claims.keeperOf(claim),
  }))
  const taken = all.find(({ keeper }) => keeper !== undefined)
  if (taken?.keeper === undefined) return undefined
  const matches = all.filter(({ keeper }) => keeper === undefined).map(({ match }) => match)
  return {
    at: attachment.at,
    hosts: [host],
    matches,
    message: `${takenText(taken.claim, taken.keeper)} Choose another host.`,
  }
}

/** The route without the hosts of which others serve what it wants; a parent at which nothing is left refuses it. */
export function withoutTaken<Route extends AnyRoute>(view: RouteView<Route>, claims: HostClaims): RouteView<Route> {
  const parents = view.parents.map((parent): ParentView => {
    const forfeited = parent.attachments.flatMap((attachment) =>
      attachment.hosts.flatMap((host) => forfeitOf(view, attachment, host, claims) ?? []),
    )
    const [first] = forfeited
    if (first === undefined) return parent
    const attachments = parent.attachments
      .map(({ at, hosts }) => ({
        at,
        hosts: hosts.filter((host) => !forfeited.some((lost) => lost.at === at && lost.hosts.includes(host))),
      }))
      .filter(({ hosts }) => hosts.length > 0)
    const refused = attachments.length === 0 ? { reason: 'HostnameConflict', message: first.message } : parent.refused
    return { ...parent, attachments, forfeited, refused }
  })
  return { ...view, parents }
}
