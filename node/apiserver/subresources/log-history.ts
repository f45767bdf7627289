// `pods/log?history=true`: asks all nodes for the logs of present and deleted Pods, merged by time. A node that
// fails becomes a warning. Nobody can check where a deleted Pod ran, so each line is marked with the node that sent it.
import { stripVTControlCharacters } from 'node:util'
import { type Clock, withTimeout } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { Slots } from '../../base/slots.ts'
import { isNotFound } from '../../client/errors.ts'
import { authorize } from '../../identity/rbac.ts'
import { stringIn } from '../../objects/access.ts'
import {
  allPods,
  encodeEntries,
  entryTexts,
  formerUidsOf,
  historyContentType,
  type HistoryEntry,
  type HistoryWarning,
  parseObject,
} from '../../objects/logs/history.ts'
import { logTime, mergedByTime, parseLogTime } from '../../objects/logs/lines.ts'
import { historyParameters, parseHistoryQuery } from '../../objects/logs/query.ts'
import { refusal } from '../access/authorizing.ts'
import type { Answer, Call } from '../call.ts'
import { fetchStream } from '../kubelets/kubelet-dial.ts'
import { allObjects, findObject } from '../rest.ts'
import { badRequest, notFound } from '../status.ts'
import type { SubresourceDeps, SubresourceTarget } from './types.ts'

/** A node is given up if it takes longer to begin its response, or to find its next lines. */
const responseWaitMs = 10_000
const linesWaitMs = 60_000
/** Further nodes are connected to when one of these has answered. */
const maxConnecting = 64
/** A longer warning of a node is cut. */
const maxWarningLength = 300

/** What one node's response may take in total. Beyond it, the rest is dropped with a warning. */
export interface Budget {
  readonly waitMs: number
  readonly mib: number
  readonly warnings: number
}

/** The merge waits for every node, so a guest that never finishes would hold back the lines of all others. */
export const guestBudget: Budget = { waitMs: 30_000, mib: 64, warnings: 10 }
const unlimited: Budget = { waitMs: Infinity, mib: Infinity, warnings: Infinity }

const unsupportedParameters = ['follow', 'previous', 'sinceSeconds', 'limitBytes']
const namePattern = /^[a-z\d][a-z\d.-]{0,252}$/

/** Warnings have an empty time, so the merge passes them on at once. */
type TimedEntry = HistoryEntry & { readonly time: string }

interface Asking extends SubresourceDeps {
  readonly path: string
  /** The period, in the form of `LogLine.time`. */
  readonly since: string
  readonly until: string
  readonly connecting: Slots
  readonly signal: AbortSignal
}

/** Control characters could start a new line in a terminal, or overwrite the origin of this one. */
const printable = (text: string): string => stripVTControlCharacters(text).replaceAll(/[^\P{Cc}\t]/gu, ' ')

function warningOf(node: string, reason: HistoryWarning['reason'], cause: string): TimedEntry {
  const warning = `logs of node ${node} are missing: ${printable(cause.slice(0, maxWarningLength))}`
  return { time: '', node, reason, warning }
}

/** Takes from a node's entry only what the node may say. Throws if it is malformed. */
function checkedEntry(json: string, node: string, isGuest: boolean): TimedEntry {
  const fields = parseObject(json)
  const warning = stringIn(fields, 'warning')
  if (warning !== '') return warningOf(node, 'Incomplete', warning)
  const time = parseLogTime(stringIn(fields, 'time'))
  const pod = stringIn(fields, 'pod')
  if (time === undefined || !namePattern.test(pod)) throw new RangeError('its response is malformed')
  const service = stringIn(fields, 'service')
  const origin = { node, pod, uid: stringIn(fields, 'uid'), ...(namePattern.test(service) ? { service } : {}) }
  const line = { time, ...origin, text: stringIn(fields, 'text') }
  return isGuest ? { ...line, text: printable(line.text), guest: true } : line
}

/** The chunks of a body; throws beyond the budget. Time in which the client does not read is not counted. */
export async function* withinBudget(
  clock: Clock,
  body: AsyncIterable<Uint8Array>,
  budget: Budget,
): AsyncGenerator<Uint8Array> {
  const chunks = body[Symbol.asyncIterator]()
  let leftMs = budget.waitMs
  let leftBytes = budget.mib * 1024 ** 2
  while (leftMs > 0) {
    const startMs = clock.bootMs()
    const next = await withTimeout(clock, Math.min(linesWaitMs, leftMs), chunks.next(), undefined)
    if (next === undefined) break
    if (next.done === true) return
    leftMs -= clock.bootMs() - startMs
    leftBytes -= next.value.length
    if (leftBytes < 0) throw new RangeError(`it sent more than ${budget.mib} MiB; ask for a shorter period`)
    yield next.value
  }
  throw new RangeError(`it took more than ${Math.min(linesWaitMs, budget.waitMs) / 1000} s; ask for a shorter period`)
}

async function* responseOf(asking: Asking, node: string, budget: Budget): AsyncGenerator<Uint8Array> {
  const { clock } = asking.rest
  const endpoint = asking.kubelets.endpoint(node)
  if (endpoint === undefined) throw new RangeError('its address is not known')
  const done = new AbortController()
  const connect = () => fetchStream({ endpoint, path: asking.path }, AbortSignal.any([asking.signal, done.signal]))
  try {
    const response = await asking.connecting.run(() => withTimeout(clock, responseWaitMs, connect(), undefined))
    if (response === undefined) throw new RangeError(`it did not answer for ${responseWaitMs / 1000} s`)
    yield* withinBudget(clock, response, budget)
  } finally {
    done.abort()
  }
}

async function* entriesOf(asking: Asking, node: string): AsyncGenerator<TimedEntry> {
  const isGuest = asking.rest.isGuest(node) && asking.rest.isFollower?.(node) !== true
  const budget = isGuest ? guestBudget : unlimited
  let warnings = 0
  try {
    for await (const json of entryTexts(responseOf(asking, node, budget))) {
      const entry = checkedEntry(json, node, isGuest)
      if ('warning' in entry) warnings++
      else if (entry.time < asking.since || entry.time >= asking.until) continue
      if (warnings > budget.warnings) throw new RangeError('it sent too many warnings')
      yield entry
    }
  } catch (error) {
    if (isNotFound(error)) yield warningOf(node, 'Unsupported', 'it keeps no log history until it is upgraded')
    else yield warningOf(node, 'Unreachable', messageOf(error).replace(/^Internal error occurred: /, ''))
  }
}

/** The UIDs under which nodes have filed the logs that this user may read. Throws 403 and 404. */
function readableUids({ rest }: SubresourceDeps, { user }: Call, target: SubresourceTarget): readonly string[] {
  const { namespace } = target
  // A rule with resourceNames never grants all Pods, whatever it lists.
  const name = target.name === allPods ? '' : target.name
  const asked = { kind: 'resource', verb: 'get', group: '', resource: 'pods', subresource: 'log', name } as const
  const isAllowedIn = (scope: string): boolean => authorize(user, { ...asked, namespace: scope }, rest.rbac).allowed
  if (!isAllowedIn(namespace)) throw refusal(user, { ...asked, namespace }, '')

  const object = findObject(rest, '', 'namespaces', '', namespace)
  if (object === undefined) throw notFound({ group: '', resource: 'namespaces' }, namespace)
  // Whoever creates a namespace can claim former UIDs, so they count only for users who may read all namespaces.
  return [stringIn(object, 'metadata', 'uid'), ...(isAllowedIn('') ? formerUidsOf(object) : [])]
}

/** Throws the Status of a request that is invalid or not allowed. */
export function readLogHistory(deps: SubresourceDeps, call: Call, target: SubresourceTarget): Answer {
  const unsupported = unsupportedParameters.find((name) => call.query.has(name))
  if (unsupported !== undefined) throw badRequest(`${unsupported} cannot be combined with history`)
  const parsed = parseHistoryQuery(call.query)
  if (!parsed.ok) throw badRequest(parsed.message)

  const query = new URLSearchParams([...call.query].filter(([name]) => historyParameters.includes(name)))
  query.set('namespace', target.namespace)
  query.set('pod', target.name)
  for (const uid of readableUids(deps, call, target)) query.append('namespaceUid', uid)

  const path = `/shoal/log-history?${query.toString()}`
  const period = { since: logTime(parsed.value.sinceMs), until: parsed.value.until }
  const asking = { ...deps, ...period, path, connecting: new Slots(maxConnecting), signal: call.signal() }
  const nodes = Array.from(allObjects(deps.rest, '', 'nodes'), (node) => stringIn(node, 'metadata', 'name'))
  const entries = mergedByTime(nodes.map((node) => entriesOf(asking, node)))
  return { kind: 'stream', code: 200, contentType: historyContentType, chunks: encodeEntries(entries) }
}
