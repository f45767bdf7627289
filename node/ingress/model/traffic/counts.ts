// Counts responses by status class and latency, and turns the counts of several nodes into plots.
import type { Counts, SiteHistory, SiteName, SiteTraffic, TrafficPoint } from './types.ts'

/** The upper bounds of the latency buckets, in seconds. Nodes of all versions must agree on them. */
export const latencyBounds: readonly number[] = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60]

/** The length of one point of a plot. */
export const minuteMs = 60_000
/** How far plots reach back. */
export const keptMinutes = 60

/** The key of a site in maps. */
export const siteKey = ({ namespace, host }: SiteName): string => `${namespace} ${host}`

/** Counts of zero. */
export const noCounts = (): Counts => ({
  statuses: [0, 0, 0, 0, 0],
  latencies: [...latencyBounds.map(() => 0), 0],
  seconds: 0,
})

/** How many responses were counted. */
export const requestsIn = ({ statuses }: Counts): number => statuses.reduce((sum, count) => sum + count, 0)

function increase(numbers: number[], index: number, amount: number): void {
  numbers[index] = (numbers[index] ?? 0) + amount
}

/** Counts one response. A status above 599 is a server error (RFC 9110, section 15). */
export function countResponse(counts: Counts, status: number, seconds: number): void {
  let bucket = 0
  while (seconds > (latencyBounds[bucket] ?? Number.POSITIVE_INFINITY)) bucket++
  increase(counts.latencies, bucket, 1)
  increase(counts.statuses, Math.min(Math.floor(status / 100), 5) - 1, 1)
  counts.seconds += seconds
}

/** Adds `more` to `sum`, and returns `sum`. */
export function addCounts(sum: Counts, more: Counts): Counts {
  for (const [index, count] of more.statuses.entries()) increase(sum.statuses, index, count)
  for (const [index, count] of more.latencies.entries()) increase(sum.latencies, index, count)
  sum.seconds += more.seconds
  return sum
}

/** An estimate: latencies are taken to be spread evenly within their bucket. */
function percentileMs(counts: Counts, share: number): number {
  let rank = share * requestsIn(counts)
  for (const [bucket, count] of counts.latencies.entries()) {
    const lower = latencyBounds[bucket - 1] ?? 0
    const upper = latencyBounds[bucket] ?? lower
    if (count > 0 && rank <= count) return Math.round(1_000 * (lower + ((upper - lower) * rank) / count))
    rank -= count
  }
  return 0
}

function pointOf(minute: number, parts: SiteHistory['minutes']): TrafficPoint {
  const sum = parts.reduce((all, [, counts]) => addCounts(all, counts), noCounts())
  const [, , , clientErrors = 0, serverErrors = 0] = sum.statuses
  return [minute * minuteMs, requestsIn(sum), clientErrors, serverErrors, percentileMs(sum, 0.95)]
}

/** Adds up the histories of all nodes. Each site gets a point for every minute, and the busiest comes first. */
export function plotTraffic(histories: readonly SiteHistory[], nowMs: number): readonly SiteTraffic[] {
  const first = Math.floor(nowMs / minuteMs) - keptMinutes + 1
  const shownMinutes = Array.from({ length: keptMinutes }, (_, index) => first + index)
  const sites = [...Map.groupBy(histories, siteKey).values()].map((ofSite): SiteTraffic => {
    const { namespace = '', host = '' } = ofSite[0] ?? {}
    const parts = ofSite.flatMap(({ minutes }) => minutes).filter(([minute]) => minute >= first)
    const byMinute = Map.groupBy(parts, ([minute]) => minute)
    const points = shownMinutes.map((minute) => pointOf(minute, byMinute.get(minute) ?? []))
    return { namespace, host, total: pointOf(first, parts), points }
  })
  return sites.filter(({ total: [, requests] }) => requests > 0).sort((a, b) => b.total[1] - a.total[1])
}
