// The daemon's side of the traffic of its node: it publishes the metrics, and answers the queries of API servers.
import type { Clock } from '../../../base/clock.ts'
import { ClusterClock } from '../../../base/cluster-clock.ts'
import type { Metrics } from '../../../base/metrics.ts'
import { accessLogWaitMs, maxAccessLogLines } from '../../model/traffic/paths.ts'
import type { AccessEntry, SiteHistory } from '../../model/traffic/types.ts'
import { readAccessLog } from './access-log.ts'
import { TrafficHistory } from './history.ts'

/** Loaded once the proxy runs. */
export class NodeTraffic {
  readonly history: TrafficHistory
  readonly #clock: Clock
  readonly #dataDirectory: string
  /** The log is read for one query at a time, since each holds a whole file in memory. */
  #lastRead: Promise<unknown> = Promise.resolve()

  constructor({ clock, metrics }: { readonly clock: Clock; readonly metrics: Metrics }, dataDirectory: string) {
    this.#clock = clock
    this.#dataDirectory = dataDirectory
    this.history = new TrafficHistory(clock)
    metrics.lookUp(() => this.history.families())
  }

  /** The access log if the query has `tail`, and otherwise the last hour. */
  async answer(query: URLSearchParams): Promise<readonly AccessEntry[] | readonly SiteHistory[]> {
    const namespace = query.get('namespace') ?? ''
    if (!query.has('tail')) return this.history.lastHour(namespace)
    // Entries have the machine's time, and queries the cluster's.
    const aheadMs = ClusterClock.of(this.#clock).machine.wallMs() - this.#clock.wallMs()
    const timeOf = (name: string, otherwise: number): number => Number(query.get(name) ?? otherwise) + aheadMs
    const filter = {
      namespace,
      host: query.get('host') ?? '',
      sinceMs: timeOf('sinceMs', 0),
      untilMs: timeOf('untilMs', Number.POSITIVE_INFINITY),
      createdMs: timeOf('createdMs', 0),
      tail: Math.min(Math.floor(Number(query.get('tail'))), maxAccessLogLines),
    }
    // Nobody waits for a later answer, and queries must not pile up.
    const late = new AbortController()
    const timer = this.#clock.after(accessLogWaitMs, () => late.abort())
    const reading = Promise.allSettled([this.#lastRead]).then(() =>
      readAccessLog(this.#dataDirectory, filter, late.signal),
    )
    this.#lastRead = reading
    return reading.finally(() => timer.cancel())
  }
}
