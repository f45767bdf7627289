// Judges what visitors got. A failure is expected only while the machine that serves the site is itself down. Pure.

/** A span of `performance.now()`. */
export interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** One request, download or WebSocket message. */
export interface Visit extends Span {
  readonly kind: 'read' | 'write' | 'download' | 'websocket'
  /** Why it failed; undefined if it did not. */
  readonly failure: string | undefined
}

/** A visit that has not ended. */
export type PendingVisit = Pick<Visit, 'kind' | 'fromMs'>

/** What a fault has cost the visitors. */
export interface Outcome {
  readonly requests: number
  /** Failures outside of the server's downtimes and its recovery from them. */
  readonly unexpected: readonly Visit[]
  /** For each downtime, from its end until the site served again; NaN if it never did. */
  readonly recoverySeconds: readonly number[]
}

/** The site serves again with the first of so many reads and writes in a row that succeed. */
const successesInRow = 10

const isRequest = ({ kind }: PendingVisit): boolean => kind === 'read' || kind === 'write'

/** The visits that began before every pending read and write. No later failure can come between them. */
export function beforePending(visits: readonly Visit[], pending: readonly PendingVisit[]): readonly Visit[] {
  const oldestMs = Math.min(...pending.filter(isRequest).map(({ fromMs }) => fromMs))
  return visits.filter(({ fromMs }) => fromMs < oldestMs)
}

/** When the site served again after `sinceMs`; undefined if it has not yet. */
export function servesAgainMs(visits: readonly Visit[], sinceMs: number): number | undefined {
  const requests = visits
    .filter((visit) => visit.fromMs >= sinceMs && isRequest(visit))
    .toSorted((a, b) => a.fromMs - b.fromMs)
  let successes = 0
  for (const [index, { failure }] of requests.entries()) {
    successes = failure === undefined ? successes + 1 : 0
    if (successes === successesInRow) return requests[index + 1 - successesInRow]?.toMs
  }
  return undefined
}

const overlap = (a: Span, b: Span): boolean => a.fromMs < b.toMs && b.fromMs < a.toMs

/** `downtimes` are the spans in which the server was off or cut off. */
export function outcomeOf(visits: readonly Visit[], downtimes: readonly Span[]): Outcome {
  const outages = downtimes.map(({ fromMs, toMs: backMs }) => {
    const toMs = servesAgainMs(visits, backMs) ?? Number.NaN
    return { fromMs, toMs, recoverySeconds: (toMs - backMs) / 1000 }
  })
  const failed = visits.filter(({ failure }) => failure !== undefined)
  return {
    requests: visits.length,
    unexpected: failed.filter((visit) => !outages.some((outage) => overlap(visit, outage))),
    recoverySeconds: outages.map(({ recoverySeconds }) => recoverySeconds),
  }
}
