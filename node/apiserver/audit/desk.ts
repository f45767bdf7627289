// Lets `shoal audit log` read the logs of all peers through any one of them. /shoal/audit names the peers;
// /shoal/audit/NAME lists the files of one, and with `segment` answers the events in one file that pass a filter. What
// is asked of another peer is passed on to it.
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { messageOf } from '../../base/errors.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { passesFilter } from '../../objects/team/audit-filter.ts'
import { teamPaths } from '../../objects/team/settings.ts'
import type { Answer, Call } from '../call.ts'
import { type KubeletEndpoint, requestTo } from '../kubelets/kubelet-connection.ts'
import { badRequest, methodNotAllowed, notFound, serviceUnavailable } from '../status.ts'
import { peerTimeoutMs } from './limits.ts'
import type { LogFiles } from './log-files.ts'

/** Where this peer keeps its log, and who else has one. */
export interface AuditPlace {
  readonly directory: string
  /** The name of this peer. */
  readonly self: string
  /** The names of all full peers. */
  readonly peers: () => readonly string[]
  /**
   * The names of the followers that were full peers. They keep their files, and have no API that could answer from
   * them.
   */
  readonly formerPeers: () => readonly string[]
  /** The API of a full peer, with this machine's certificate. */
  readonly endpoint: (peer: string) => KubeletEndpoint | undefined
}

/** A line that a crash has torn is no event. */
function eventsOf(line: string): readonly JsonObject[] {
  try {
    const event: Json = JSON.parse(line)
    return isObject(event) ? [event] : []
  } catch {
    return []
  }
}

function wholeNumber(query: URLSearchParams, name: string): number {
  const given = query.get(name) ?? '0'
  if (!/^\d{1,10}$/.test(given)) throw badRequest(`${name} must be a whole number`)
  return Number(given)
}

async function ownLog(files: LogFiles, query: URLSearchParams): Promise<JsonObject> {
  await files.flush()
  if (!query.has('segment')) return { segments: (await files.segments()).map((segment) => ({ ...segment })) }
  const { lines, offset } = await files.read(wholeNumber(query, 'segment'), wholeNumber(query, 'offset'))
  const filter = Object.fromEntries(query)
  return { offset, events: lines.flatMap(eventsOf).filter((event) => passesFilter(event, filter)) }
}

function otherLog(at: KubeletEndpoint, call: Call): Promise<Answer> {
  const limit = AbortSignal.timeout(peerTimeoutMs)
  const options = {
    ...requestTo(at),
    path: `${call.path}?${call.query}`,
    signal: AbortSignal.any([limit, call.signal()]),
  }
  return new Promise<Answer>((resolve, reject) => {
    request(options, (answer) => {
      const code = answer.statusCode ?? 502
      text(answer).then((body) => resolve({ kind: 'text', code, contentType: 'application/json', text: body }), reject)
    })
      .on('error', reject)
      .end()
  }).catch((error: unknown) => {
    throw serviceUnavailable(limit.aborted ? `no answer within ${peerTimeoutMs / 1000} s` : messageOf(error), 0)
  })
}

/** Answers a request for /shoal/audit, or for a path below it. */
export async function answerAudit(place: AuditPlace, files: LogFiles, call: Call): Promise<Answer> {
  if (call.method !== 'GET') throw methodNotAllowed()
  const peer = call.path.slice(teamPaths.audit.length + 1)
  if (peer === '')
    return { kind: 'value', code: 200, value: { peers: place.peers().toSorted(), formerPeers: place.formerPeers() } }
  if (peer === place.self) return { kind: 'value', code: 200, value: await ownLog(files, call.query) }
  if (!place.peers().includes(peer)) throw notFound({ group: '', resource: 'peers' }, peer)
  const at = place.endpoint(peer)
  if (at === undefined) throw serviceUnavailable('its address is not known', 0)
  return otherLog(at, call)
}
