// Decides which hosts of Ingresses and routes get DNS records, and for which namespace. Pure.
import { kindOf } from '../ingress/model/gateway/routes.ts'
import { allClaims, type HostWorld } from '../ingress/model/hosts/all-claims.ts'
import { HostClaims } from '../ingress/model/hosts/claims.ts'
import type { ObjectReference } from '../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../objects/generated/meta-v1.ts'
import { maxHosts } from './limits.ts'
import { type DnsProblem, domainOf, type HostEntry, scopeAnnotation } from './model/status.ts'
import { invalidScope, nameTooLong, tooManyHosts } from './problems.ts'

/** A host that the cluster serves. */
export interface ServedHost {
  readonly host: string
  readonly namespace: string
  /** The Ingress or route that has had it longest. Its annotation counts, and it gets the events. */
  readonly source: ObjectReference
  readonly annotation: string | undefined
}

const scopes: ReadonlyMap<string, HostEntry['scope']> = new Map([
  ['true', 'public'],
  ['public', 'public'],
  ['private', 'private'],
  ['false', 'none'],
])

/** Whether DNS has room for the host and for the names that Shoal puts below it (RFC 1035, 2.3.4). */
const fitsDns = (host: string): boolean => `_acme-challenge.${host}`.length <= 253 && !/[^.]{64}/.test(host)

function sourceOf(apiVersion: string, kind: string, { namespace, name, uid, annotations }: ObjectMeta) {
  const source = { apiVersion, kind, namespace, name, uid }
  return [`${kind} ${namespace}/${name}`, { source, annotation: annotations?.[scopeAnnotation] }] as const
}

/** The hosts that the proxies serve at the nodes' addresses, oldest first. */
export function servedHosts(world: HostWorld): readonly ServedHost[] {
  const routes = [...world.httpRoutes, ...(world.otherRoutes ?? [])]
  const sources = new Map<string, Pick<ServedHost, 'source' | 'annotation'>>([
    ...world.ingresses.map(({ metadata }) => sourceOf('networking.k8s.io/v1', 'Ingress', metadata)),
    ...routes.map((route) => sourceOf('gateway.networking.k8s.io/v1', kindOf(route), route.metadata)),
  ])
  const claims = allClaims(world).toSorted((a, b) => `${a.since} ${a.by}`.localeCompare(`${b.since} ${b.by}`))
  const owners = new HostClaims(claims)
  const served = new Map<string, ServedHost>()
  for (const claim of claims.filter(({ isDedicated }) => isDedicated !== true)) {
    const host = claim.host.replace(/^\./, '*.')
    const source = sources.get(claim.by)
    if (served.has(host) || source === undefined || owners.keeperOf(claim) !== undefined) continue
    served.set(host, { host, namespace: claim.namespace, ...source })
  }
  return [...served.values()]
}

const leftAlone = (entry: HostEntry, problem: DnsProblem | undefined): HostEntry => ({
  ...entry,
  scope: 'none',
  // Records that it has are handed back first.
  state: entry.addresses.length === 0 ? 'unmanaged' : entry.state,
  adopt: undefined,
  problem,
})

function entryOf({ host, namespace, annotation = 'public' }: ServedHost, before: HostEntry | undefined): HostEntry {
  const fresh: HostEntry = { host, namespace, scope: 'none', state: 'pending', addresses: before?.addresses ?? [] }
  const scope = scopes.get(annotation.trim().toLowerCase())
  if (!fitsDns(host)) return leftAlone(fresh, nameTooLong(host))
  if (scope === undefined) return leftAlone(fresh, invalidScope(host))
  if (scope === 'none') return leftAlone(fresh, undefined)
  const isSame = before?.namespace === namespace && before.scope === scope
  return isSame ? { ...before, unusedSinceMs: undefined } : { ...fresh, scope }
}

/** The entries of the hosts now. One that is no longer served stays until its records are deleted. */
export function planHosts(
  before: readonly HostEntry[],
  served: readonly ServedHost[],
  domains: readonly string[],
  nowMs: number,
): readonly HostEntry[] {
  const isInDomains = ({ host }: Pick<HostEntry, 'host'>): boolean => domainOf(host, domains) !== undefined
  const known = new Map(before.map((entry) => [entry.host, entry]))
  const used = served.filter(isInDomains).map((one) => entryOf(one, known.get(one.host)))
  const usedHosts = new Set(used.map(({ host }) => host))
  const unused = before
    .filter((entry) => isInDomains(entry) && !usedHosts.has(entry.host) && entry.addresses.length > 0)
    .map((entry) => ({ ...entry, adopt: undefined, unusedSinceMs: Math.min(entry.unusedSinceMs ?? nowMs, nowMs) }))
  // No host loses its records to the limit.
  const rank = ({ addresses, scope }: HostEntry): number => (addresses.length > 0 ? 0 : 1 + Number(scope === 'none'))
  const ranked = [...used, ...unused].toSorted((a, b) => rank(a) - rank(b))
  const surplus = ranked.slice(maxHosts).filter(({ scope }) => scope !== 'none')
  const refused = surplus.slice(0, 1).map((first) => leftAlone(first, tooManyHosts(surplus.map(({ host }) => host))))
  return [...ranked.slice(0, maxHosts), ...refused].toSorted((a, b) => a.host.localeCompare(b.host))
}
