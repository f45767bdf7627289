// Reads the audit logs of the peers through the API, file by file, and merges them by time. A peer that does not answer
// is noted, and the others go on.
import { messageOf } from '../../base/errors.ts'
import { ApiError, unreachableServers } from '../../client/errors.ts'
import type { Transport } from '../../client/types.ts'
import { numberIn, objectIn, objectsIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { type AuditFilter, eventTimeMs } from '../../objects/team/audit-filter.ts'
import { teamPaths } from '../../objects/team/settings.ts'
import { askJson } from './settings.ts'

/** On each event: the peer that has answered the request. */
export const peerAnnotation = 'shoal.dev/peer'

/** The time of a file is coarser than that of its events. */
const fileTimeSlackMs = 2_000

/** The log of one peer, and how far it has been read. */
export class PeerLog {
  readonly name: string
  /** Why the last reading broke off; undefined if it did not. */
  failure: string | undefined
  readonly #transport: Transport
  #filter: AuditFilter
  #read = { segment: 0, offset: 0 }

  constructor(transport: Transport, name: string, filter: AuditFilter) {
    this.#transport = transport
    this.name = name
    this.#filter = filter
  }

  /** The events that have not been read yet, oldest first. */
  async *unread(): AsyncGenerator<JsonObject> {
    for (const { number, sizeBytes } of await this.#segments()) {
      const offset = number === this.#read.segment ? this.#read.offset : 0
      if (number < this.#read.segment || offset >= sizeBytes) continue
      const page = await this.#page(number, offset)
      if (page === undefined) return
      this.#read = { segment: number, offset: page.offset }
      yield* page.events
    }
  }

  /** The last events, oldest first. All before `nowMs` count as read, also if the peer does not answer. */
  async last(count: number, nowMs: number): Promise<readonly JsonObject[]> {
    let events: readonly JsonObject[] = []
    for (const { number } of (await this.#segments()).toReversed()) {
      const page = await this.#page(number, 0)
      if (page === undefined) break
      if (number > this.#read.segment) this.#read = { segment: number, offset: page.offset }
      events = [...page.events, ...events]
      if (events.length >= count) break
    }
    if (this.failure !== undefined) this.#filter = { ...this.#filter, since: String(nowMs) }
    return events.slice(Math.max(0, events.length - count))
  }

  async #segments(): Promise<readonly { readonly number: number; readonly sizeBytes: number }[]> {
    const sinceMs = Number(this.#filter.since ?? 0) - fileTimeSlackMs
    const recent = objectsIn(await this.#ask({}), 'segments').filter(
      (one) => (numberIn(one, 'writtenMs') ?? 0) >= sinceMs,
    )
    return recent.map((one) => ({ number: numberIn(one, 'number') ?? 0, sizeBytes: numberIn(one, 'sizeBytes') ?? 0 }))
  }

  async #page(
    segment: number,
    offset: number,
  ): Promise<{ readonly events: readonly JsonObject[]; readonly offset: number } | undefined> {
    const page = await this.#ask({ ...this.#filter, segment: String(segment), offset: String(offset) })
    if (page === undefined) return undefined
    const events = objectsIn(page, 'events').map((event) => ({
      ...event,
      annotations: { ...objectIn(event, 'annotations'), [peerAnnotation]: this.name },
    }))
    return { events, offset: numberIn(page, 'offset') ?? offset }
  }

  async #ask(query: { readonly [name: string]: string }): Promise<Json | undefined> {
    try {
      const answer = await askJson(this.#transport, { method: 'GET', path: `${teamPaths.audit}/${this.name}`, query })
      this.failure = undefined
      return answer
    } catch (error) {
      const isAway = (error instanceof ApiError && error.code !== 401) || unreachableServers.is(error)
      if (!isAway) throw error
      this.failure = messageOf(error)
      return undefined
    }
  }
}

/** The unread events of all, oldest first. Only one page of each peer is in memory. */
export async function* mergedByTime(logs: readonly PeerLog[]): AsyncGenerator<JsonObject> {
  const nextOf = async (
    events: AsyncGenerator<JsonObject>,
  ): Promise<readonly { events: AsyncGenerator<JsonObject>; event: JsonObject; timeMs: number }[]> => {
    const next = await events.next()
    return next.done === true ? [] : [{ events, event: next.value, timeMs: eventTimeMs(next.value) }]
  }
  const heads = (await Promise.all(logs.map((log) => nextOf(log.unread())))).flat()
  for (;;) {
    const oldest = heads.sort((a, b) => a.timeMs - b.timeMs).shift()
    if (oldest === undefined) return
    yield oldest.event
    heads.unshift(...(await nextOf(oldest.events)))
  }
}

/** The last events of all, oldest first. */
export async function lastByTime(
  logs: readonly PeerLog[],
  count: number,
  nowMs: number,
): Promise<readonly JsonObject[]> {
  const events = (await Promise.all(logs.map((log) => log.last(count, nowMs))))
    .flat()
    .toSorted((a, b) => eventTimeMs(a) - eventTimeMs(b))
  return events.slice(Math.max(0, events.length - count))
}
