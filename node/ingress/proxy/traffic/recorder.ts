// Records the proxy's requests under the host that their route names. Nothing that a client sends becomes a key, so
// its memory is bounded by the route table.
import { addCounts, countResponse, noCounts, siteKey } from '../../model/traffic/counts.ts'
import type { AccessEntry, Counts, SiteCounts, SiteName } from '../../model/traffic/types.ts'
import type { Exchange } from '../exchange.ts'
import type { Candidate } from '../gateway-rules.ts'
import type { Route } from '../routing.ts'
import { CountedExchange, type CountResponse } from './counted-exchange.ts'
import { SiteExchange } from './site-exchange.ts'

/** The path of an Ingress or the rule of a Gateway that a request has matched. */
type Match = Route | Candidate

type Wrap = (exchange: Exchange) => Exchange

function siteOf(match: Match): SiteName {
  const namespace = ('service' in match ? match.service.split('/')[0] : match.namespace) ?? ''
  const isWildcard = match.host === '' || match.host.startsWith('.')
  return { namespace, host: isWildcard ? `*${match.host}` : match.host }
}

/** Gathers counts until they are taken, and passes entries of the access log on. */
export class TrafficRecorder {
  readonly log: (entry: AccessEntry) => void
  readonly #sites = new Map<string, SiteCounts>()
  readonly #wrappers = new WeakMap<Match, Wrap>()
  readonly #countUnmatched = this.#counterOf({ namespace: '', host: '' })

  constructor(log: (entry: AccessEntry) => void = () => undefined) {
    this.log = log
  }

  /** The exchange to use from here on: it is counted, and has the options of its route. */
  track(exchange: Exchange, match?: Match): Exchange {
    if (match === undefined) return new CountedExchange(exchange, this.#countUnmatched)
    const wrap = this.#wrappers.get(match) ?? this.#addWrapper(match)
    return wrap(exchange)
  }

  /** Adds what another thread has counted. */
  add(sites: readonly SiteCounts[]): void {
    for (const site of sites) addCounts(this.#countsOf(siteKey(site), site), site.counts)
  }

  /** Takes out what was counted since the last call. */
  take(): readonly SiteCounts[] {
    const sites = [...this.#sites.values()]
    this.#sites.clear()
    return sites
  }

  #addWrapper(match: Match): Wrap {
    const name = siteOf(match)
    const count = this.#counterOf(name)
    const site = match.options && { namespace: name.namespace, options: match.options, count, log: this.log }
    const wrap: Wrap = (exchange) =>
      site === undefined ? new CountedExchange(exchange, count) : new SiteExchange(exchange, site)
    this.#wrappers.set(match, wrap)
    return wrap
  }

  #counterOf(name: SiteName): CountResponse {
    const key = siteKey(name)
    return (status, seconds) => countResponse(this.#countsOf(key, name), status, seconds)
  }

  #countsOf(key: string, name: SiteName): Counts {
    const known = this.#sites.get(key)
    if (known !== undefined) return known.counts
    const counts = noCounts()
    this.#sites.set(key, { ...name, counts })
    return counts
  }
}
