// Collects the traffic of Ingresses and Gateways from all nodes that serve them. The caller is already authorized for
// the namespace of the query.
import { minuteMs, plotTraffic } from '../model/traffic/counts.ts'
import { accessLogPath, accessLogWaitMs, maxAccessLogLines } from '../model/traffic/paths.ts'
import type { AccessEntry, Collected, SiteHistory, SiteTraffic } from '../model/traffic/types.ts'
import { stringIn } from '../../objects/access.ts'
import { guestLabel } from '../../objects/guest-nodes.ts'
import type { Answer, Call } from '../../apiserver/call.ts'
import { allObjects, findObject } from '../../apiserver/rest.ts'
import { badRequest, methodNotAllowed } from '../../apiserver/status.ts'
import type { UsageDeps } from '../../apiserver/usage/answers.ts'

/** A namespace, or all if the name is empty. Earlier traffic belongs to a former namespace of the same name. */
interface Scope {
  readonly namespace: string
  readonly createdMs: number
}

/** Only the busiest sites are plotted. */
const maxPlottedSites = 50

function scopeOf({ rest }: UsageDeps, namespace: string): Scope {
  if (namespace === '') return { namespace, createdMs: 0 }
  const found = findObject(rest, '', 'namespaces', '', namespace)
  // Commands take a 404 for a server that does not have this path.
  if (found === undefined) throw badRequest(`the namespace ${JSON.stringify(namespace)} does not exist`)
  return { namespace, createdMs: Date.parse(stringIn(found, 'metadata', 'creationTimestamp')) }
}

async function collect<Item>(
  { rest, usage }: UsageDeps,
  query: URLSearchParams,
  waitMs?: number,
): Promise<Collected<Item>> {
  const nodes = [...allObjects(rest, '', 'nodes')]
    .filter((node) => stringIn(node, 'metadata', 'labels', guestLabel) !== 'true')
    .map((node) => stringIn(node, 'metadata', 'name'))
  const answers = await Promise.all(nodes.map((node) => usage.traffic<Item>(node, query, waitMs)))
  return {
    items: answers.flatMap((items) => items ?? []),
    missing: nodes.filter((_, index) => answers[index] === undefined),
  }
}

async function lastHour(deps: UsageDeps, { namespace, createdMs }: Scope): Promise<Collected<SiteTraffic>> {
  const { items, missing } = await collect<SiteHistory>(deps, new URLSearchParams({ namespace }))
  const firstMinute = Math.floor(createdMs / minuteMs)
  const own = items.map((site) => ({ ...site, minutes: site.minutes.filter(([minute]) => minute >= firstMinute) }))
  return { items: plotTraffic(own, deps.rest.clock.wallMs()).slice(0, maxPlottedSites), missing }
}

async function accessLog(deps: UsageDeps, scope: Scope, asked: URLSearchParams): Promise<Collected<AccessEntry>> {
  const notNumber = ['tail', 'sinceMs', 'untilMs'].find((name) => !/^\d+$/.test(asked.get(name) ?? '0'))
  if (notNumber !== undefined) throw badRequest(`${notNumber} must be a whole number`)
  const tail = Number(asked.get('tail') ?? maxAccessLogLines)
  if (tail < 1 || tail > maxAccessLogLines) throw badRequest(`tail must be from 1 to ${maxAccessLogLines}`)
  const query = new URLSearchParams(asked)
  for (const [name, value] of Object.entries({ ...scope, tail })) query.set(name, String(value))
  const { items, missing } = await collect<AccessEntry>(deps, query, accessLogWaitMs)
  return { items: items.toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time)).slice(-tail), missing }
}

/** Answers a request for the plots or the access log. Throws the Status of a refusal. */
export async function answerTraffic(deps: UsageDeps, { method, path, query }: Call): Promise<Answer> {
  if (method !== 'GET') throw methodNotAllowed()
  // It narrows what is authorized, and would not narrow the answer.
  if (query.has('fieldSelector')) throw badRequest('fieldSelector is not supported here')
  const scope = scopeOf(deps, query.get('namespace') ?? '')
  const collected = path === accessLogPath ? await accessLog(deps, scope, query) : await lastHour(deps, scope)
  return { kind: 'text', code: 200, contentType: 'application/json', text: JSON.stringify(collected) }
}
