// The parameters of a request for log history. The API server checks them, and the kubelets apply them.
import { type LabelSelector, type Parsed, parseLabelSelector } from '../selector.ts'
import { parseLogTime } from './lines.ts'

/** Which lines are wanted. */
export interface HistoryQuery {
  readonly selector: LabelSelector
  readonly cronJob: string | undefined
  /** Without it, the first container of each Pod. */
  readonly container: string | undefined
  readonly sinceMs: number
  /** In the form of `LogLine.time`. */
  readonly until: string
  /** Of each container instance. */
  readonly tailLines: number | undefined
}

/** The parameters that a client may set. */
export const historyParameters = ['labelSelector', 'cronJob', 'container', 'sinceTime', 'untilTime', 'tailLines']

/** The query, or what is wrong with it. */
export function parseHistoryQuery(query: URLSearchParams): Parsed<HistoryQuery> {
  const selector = parseLabelSelector(query.get('labelSelector') ?? '')
  if (!selector.ok) return selector
  const since = parseLogTime(query.get('sinceTime') ?? '1970-01-01T00:00:00Z')
  const until = parseLogTime(query.get('untilTime') ?? '9999-01-01T00:00:00Z')
  if (since === undefined || until === undefined)
    return { ok: false, message: 'sinceTime and untilTime must be times such as 2026-01-31T14:05:00Z' }
  const tail = query.get('tailLines')
  if (tail !== null && !/^\d+$/.test(tail)) return { ok: false, message: 'tailLines must be 0 or more' }
  const value = {
    selector: selector.value,
    cronJob: query.get('cronJob') ?? undefined,
    container: query.get('container') ?? undefined,
    sinceMs: Date.parse(since),
    until,
    tailLines: tail === null ? undefined : Number(tail),
  }
  return { ok: true, value }
}
