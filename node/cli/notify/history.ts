// Reads the cluster's history of problems, and makes the lines of `shoal why --since`.
import { servingLevel } from '../../../protocol/base/levels.ts'
import type { Client } from '../../client/client.ts'
import { ApiError } from '../../client/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { type History, type Incident, readHistory } from '../../notify/model/history.ts'
import { historyMs } from '../../notify/model/limits.ts'
import { incidentJson, incidentLines } from '../../notify/model/message.ts'
import { titleOf } from '../../notify/model/problem.ts'
import { shortDuration } from '../../objects/times.ts'
import { askThrough } from '../kube-client.ts'
import { problemsNotTracked } from './errors.ts'

/** Throws SHOAL_PROBLEMS_NOT_TRACKED, and the API's refusal for a user who is not an administrator. */
export async function fetchHistory(client: Client): Promise<History> {
  const answer = await askThrough(client, controlRoutes.problems.request()).catch((error: unknown) => {
    const isUnknown = error instanceof ApiError && (error.code === 404 || error.message.includes('is not served'))
    throw isUnknown ? problemsNotTracked.make({}, error) : error
  })
  const history = readHistory(answer)
  if (history === undefined || (answer.featureLevel ?? 0) < servingLevel) throw problemsNotTracked.make({})
  return history
}

/** `2026-01-31 14:05`, in this machine's time zone. */
export function localTime(ms: number): string {
  const shifted = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000)
  return shifted.toISOString().slice(0, 16).replace('T', ' ')
}

/** Which incidents to show. */
export interface HistoryFilter {
  readonly sinceMs: number
  /** Those of machines are shown with every namespace. */
  readonly namespace?: string | undefined
  /** Only those of the object with this title, and those that affected it. */
  readonly title?: string | undefined
}

function incidentsIn({ incidents }: History, { sinceMs, namespace, title }: HistoryFilter): readonly Incident[] {
  const isWanted = ({ problem, toMs = Infinity }: Incident): boolean =>
    toMs >= sinceMs &&
    (namespace === undefined || ['', namespace].includes(problem.namespace)) &&
    (title === undefined || [titleOf(problem), ...problem.affects].includes(title))
  return incidents.filter(isWanted)
}

/** What was in trouble, the earliest first, for `--json`. */
export const historyJson = (history: History, filter: HistoryFilter): readonly object[] =>
  incidentsIn(history, filter).map(incidentJson)

/** The same for people. */
export function historyLines(history: History, filter: HistoryFilter, nowMs: number): readonly string[] {
  const sinceMs = Math.max(filter.sinceMs, nowMs - historyMs)
  const lines = incidentsIn(history, { ...filter, sinceMs }).flatMap((incident) => [
    '',
    ...incidentLines(incident, localTime),
  ])
  return [
    ...(lines.length > 0 ? lines.slice(1) : [`No problem was recorded since ${localTime(sinceMs)}.`]),
    ...(sinceMs > filter.sinceMs ? ['', `Problems are kept for ${shortDuration(historyMs)}.`] : []),
  ]
}
