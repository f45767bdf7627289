// Whose a host is, where several namespaces want it: the one that had it first keeps what it serves there, and the
// others get what it leaves. Every peer answers this from the same objects, so all come to the same answer. Pure.
// Ingresses and routes of Gateways both claim hosts; who may serve what among the routes of one Gateway is decided by
// Gateway API itself.

/**
 * A host as it is claimed: `a.example.test`, `*.example.test` for one label more, `.example.test` for all below; empty
 * for every host.
 */
export type HostPattern = string

/** A path of a host that a namespace wants to serve. */
export interface Claim {
  readonly host: HostPattern
  readonly path: string
  /** A pattern may mean any path. */
  readonly match: 'exact' | 'pattern' | 'prefix'
  /** 0 for the two usual ports, which share their hosts. */
  readonly port: number
  readonly namespace: string
  /** Since when its object has the host, as the API writes times. */
  readonly since: string
  /** The object, for people: `Ingress shop/web`. */
  readonly by: string
  /** Namespaces that may serve parts of what it serves; `*` for all. */
  readonly sharedWith: readonly string[]
  /** It is served at a Gateway's own addresses, and not at the nodes'. */
  readonly isDedicated?: boolean | undefined
}

/** What one namespace has of a host. */
interface Holding {
  first: Claim
  /** By path without its last slash. */
  readonly prefixes: Map<string, Claim>
  readonly exact: Map<string, Claim>
}

const order = ({ since, namespace, by }: Claim): string => `${since} ${namespace} ${by}`
const bare = (path: string): string => (path.endsWith('/') ? path.slice(0, -1) : path)

/**
 * The patterns that stand for the host, itself first. What is for every host claims none: it answers where nobody else
 * does.
 */
export function patternsFor(host: HostPattern): readonly HostPattern[] {
  const patterns = [host]
  const dot = host.indexOf('.')
  if (dot > 0 && !host.startsWith('*')) patterns.push(`*${host.slice(dot)}`)
  for (let at = host.indexOf('.', 1); at > 0; at = host.indexOf('.', at + 1)) patterns.push(host.slice(at))
  return patterns
}

/** What somebody wants to serve. */
export type Wanted = Pick<Claim, 'host' | 'path' | 'match' | 'port' | 'namespace'>

export class HostClaims {
  /** By port and host, then by namespace. */
  readonly #holdings = new Map<string, Map<string, Holding>>()

  constructor(claims: Iterable<Claim>) {
    for (const claim of claims) this.#add(claim)
  }

  /**
   * Who keeps it from being served: another namespace that had the host before, and would answer some of the same
   * requests.
   */
  keeperOf(wanted: Wanted): Claim | undefined {
    if (wanted.host === '') return undefined
    const own = this.#firstOf(wanted.namespace, wanted)
    for (const [pattern, holders] of this.#holdersOf(wanted)) {
      for (const [namespace, holding] of holders) {
        const before = namespace === wanted.namespace ? undefined : this.#firstOf(namespace, wanted)
        if (before === undefined || (own !== undefined && order(own) < order(before))) continue
        // A host of its own would hide all that the wildcard serves there.
        const found = pattern === wanted.host ? covering(holding, wanted) : holding.first
        if (found !== undefined && !isSharedWith(found, wanted.namespace)) return { ...found, since: before.since }
      }
    }
    return undefined
  }

  /** The claim of the namespace that has had the host for longest. */
  ownerOf(host: HostPattern, port = 0): Claim | undefined {
    let owner: Claim | undefined
    for (const [, holders] of this.#holdersOf({ host, port }))
      for (const { first } of holders.values()) if (owner === undefined || order(first) < order(owner)) owner = first
    return owner
  }

  #add(claim: Claim): void {
    if (claim.host === '') return
    const key = `${claim.port} ${claim.host}`
    const holders = this.#holdings.get(key) ?? new Map<string, Holding>()
    this.#holdings.set(key, holders)
    const holding = holders.get(claim.namespace) ?? { first: claim, prefixes: new Map(), exact: new Map() }
    holders.set(claim.namespace, holding)
    if (order(claim) < order(holding.first)) holding.first = claim
    // A pattern may be for any path, so all of the host is kept for it.
    const [paths, path] =
      claim.match === 'exact'
        ? [holding.exact, claim.path]
        : [holding.prefixes, claim.match === 'pattern' ? '' : bare(claim.path)]
    const known = paths.get(path)
    if (known === undefined || order(claim) < order(known)) paths.set(path, claim)
  }

  /** Who has the host, by the patterns under which they have it. */
  #holdersOf({
    host,
    port,
  }: Pick<Wanted, 'host' | 'port'>): readonly (readonly [HostPattern, ReadonlyMap<string, Holding>])[] {
    return patternsFor(host).flatMap((pattern) => {
      const holders = this.#holdings.get(`${port} ${pattern}`)
      return holders === undefined ? [] : [[pattern, holders] as const]
    })
  }

  /** The first claim by which a namespace has the host, be it by a pattern. */
  #firstOf(namespace: string, wanted: Pick<Wanted, 'host' | 'port'>): Claim | undefined {
    const all = this.#holdersOf(wanted).flatMap(([, holders]) => holders.get(namespace)?.first ?? [])
    return all.reduce<Claim | undefined>(
      (first, one) => (first === undefined || order(one) < order(first) ? one : first),
      undefined,
    )
  }
}

/** Whether a claim lets the namespace serve parts of what it serves. */
export const isSharedWith = ({ sharedWith }: Claim, namespace: string): boolean =>
  sharedWith.includes('*') || sharedWith.includes(namespace)

/**
 * What of the holding would answer requests that are wanted. What is less specific than the holding takes nothing away
 * from it.
 */
function covering({ prefixes, exact, first }: Holding, { path, match }: Wanted): Claim | undefined {
  if (match === 'pattern') return first
  const same = match === 'exact' ? exact.get(path) : undefined
  if (same !== undefined) return same
  for (let prefix = bare(path); ; prefix = prefix.slice(0, prefix.lastIndexOf('/'))) {
    const found = prefixes.get(prefix)
    if (found !== undefined || prefix === '') return found
  }
}
