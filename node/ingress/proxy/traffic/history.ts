// The daemon's record of the traffic that its edge process reports: totals for the metrics, and the last hour for plots.
import type { Clock } from '../../../base/clock.ts'
import type { Family, Sample } from '../../../base/exposition.ts'
import {
  addCounts,
  keptMinutes,
  latencyBounds,
  minuteMs,
  noCounts,
  requestsIn,
  siteKey,
} from '../../model/traffic/counts.ts'
import type { Counts, SiteCounts, SiteHistory, SiteName } from '../../model/traffic/types.ts'
import { ingressLatency, ingressRequests } from './metrics.ts'

/** Further sites are counted together, as `otherSites`. */
const maxSites = 500
const otherSites: SiteName = { namespace: '', host: '(other)' }
/** A site without requests is forgotten after this time, so that deleted hosts leave the metrics. */
const forgetAfterMs = 24 * 60 * minuteMs

interface SiteRecord extends SiteName {
  readonly total: Counts
  readonly minutes: Map<number, Counts>
  lastSeenMs: number
}

function statusSamples({ namespace, host, total }: SiteRecord): readonly Sample[] {
  return total.statuses.map((value, index) => ({ labels: { namespace, host, status: `${index + 1}xx` }, value }))
}

function latencySamples({ namespace, host, total }: SiteRecord): readonly Sample[] {
  const labels = { namespace, host }
  let value = 0
  const buckets = total.latencies.map((count, index) => {
    value += count
    return { suffix: '_bucket', labels: { ...labels, le: String(latencyBounds[index] ?? '+Inf') }, value }
  })
  return [
    ...buckets,
    { suffix: '_sum', labels, value: total.seconds },
    { suffix: '_count', labels, value: requestsIn(total) },
  ]
}

/** The traffic of this node since its daemon started. */
export class TrafficHistory {
  readonly #clock: Clock
  readonly #sites = new Map<string, SiteRecord>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Adds a report to the current minute. */
  add(report: readonly SiteCounts[]): void {
    const minute = Math.floor(this.#clock.wallMs() / minuteMs)
    this.#forgetOld(minute)
    for (const site of report) {
      const hasRoom = this.#sites.size < maxSites || this.#sites.has(siteKey(site))
      const record = this.#recordOf(hasRoom ? site : otherSites)
      record.lastSeenMs = this.#clock.bootMs()
      addCounts(record.total, site.counts)
      record.minutes.set(minute, addCounts(record.minutes.get(minute) ?? noCounts(), site.counts))
    }
  }

  /** The last hour of a namespace's sites, or of all sites if it is empty. */
  lastHour(wanted: string): readonly SiteHistory[] {
    return [...this.#sites.values()]
      .filter(({ namespace }) => wanted === '' || namespace === wanted)
      .map(({ namespace, host, minutes }) => ({ namespace, host, minutes: [...minutes] }))
  }

  /** The totals, for /metrics. */
  families(): readonly Family[] {
    const sites = [...this.#sites.values()]
    return [
      { ...ingressRequests, samples: sites.flatMap(statusSamples) },
      { ...ingressLatency, samples: sites.flatMap(latencySamples) },
    ]
  }

  #recordOf({ namespace, host }: SiteName): SiteRecord {
    const key = siteKey({ namespace, host })
    return this.#sites.getOrInsertComputed(key, () => ({
      namespace,
      host,
      total: noCounts(),
      minutes: new Map(),
      lastSeenMs: 0,
    }))
  }

  #forgetOld(currentMinute: number): void {
    for (const [key, { minutes, lastSeenMs }] of this.#sites) {
      if (this.#clock.bootMs() - lastSeenMs > forgetAfterMs) this.#sites.delete(key)
      for (const minute of minutes.keys()) if (Math.abs(currentMinute - minute) >= keptMinutes) minutes.delete(minute)
    }
  }
}
