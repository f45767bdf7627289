// Holds requests to the priority levels that people have set up: each level has so many at once, and flows take turns at what is free.
// Without flow schemas nobody waits. The limits that protect the machine itself (http/front.ts) are kept beside them.
// Source: Kubernetes documentation, "API Priority and Fairness". Queues are one a flow and not drawn by shuffle sharding: the same bounds hold.
import type { Clock } from '../../base/clock.ts'
import type { Family } from '../../base/exposition.ts'
import { lookedUp } from '../../base/metrics.ts'
import { mastersGroup } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import { numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type Exchange, withHeaders } from '../exchange.ts'
import { flowWaitMs, maxReadsInFlight, maxWritesInFlight, referenceShares } from '../limits.ts'
import { nominalSeats } from '../metrics.ts'
import type { RequestInfo } from '../request-info.ts'
import { allObjects, findObject } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { flowOf, schemaOf } from './matching.ts'
import type { Flow } from './matching.ts'
import { RetryAfter } from './retry-after.ts'

const group = 'flowcontrol.apiserver.k8s.io'

type Release = () => void

interface Level {
  taken: number
  /** Those who wait, by flow; the flow whose turn it is comes first. */
  readonly waiting: Map<string, Release[]>
  readonly retries: RetryAfter
}

const queuedIn = ({ waiting }: Level): number => waiting.values().reduce((sum, one) => sum + one.length, 0)

export class FlowControl {
  readonly #rest: Pick<Rest, 'storage' | 'kinds'>
  readonly #clock: Clock
  readonly #levels = new Map<string, Level>()

  constructor(rest: Pick<Rest, 'storage' | 'kinds'>, clock: Clock) {
    this.#rest = rest
    this.#clock = clock
  }

  /** Lets a request in at its turn, and answers what to call at its end; undefined for one that no level limits. Throws TooManyRequests. */
  enter(user: User, info: RequestInfo): Release | Promise<Release> | undefined {
    const schemas = this.#schemasFor(user)
    const flow = schemas.length === 0 ? undefined : flowOf(schemas, user, info)
    const found = flow === undefined ? undefined : findObject(this.#rest, group, 'prioritylevelconfigurations', '', flow.level)
    const limited = objectIn(found, 'spec', 'limited')
    if (flow === undefined || stringIn(found, 'spec', 'type') !== 'Limited') return undefined
    const level = this.#levels.get(flow.level) ?? { taken: 0, waiting: new Map(), retries: new RetryAfter(this.#clock) }
    this.#levels.set(flow.level, level)
    if (level.taken < this.#seats(limited)) {
      level.taken++
      return () => this.#leave(flow.level, level)
    }
    const queuing = objectIn(limited, 'limitResponse', 'queuing')
    const waiting = level.waiting.get(flow.key) ?? []
    const all = queuedIn(level)
    const [queues, hand, length] = [numberIn(queuing, 'queues') ?? 0, numberIn(queuing, 'handSize') ?? 0, numberIn(queuing, 'queueLengthLimit') ?? 0]
    if (waiting.length >= hand * length || all >= queues * length) throw level.retries.refusal(all)
    level.waiting.set(flow.key, waiting)
    return this.#wait(flow, level, waiting)
  }

  /** The exchange, whose answer names the schema and the priority level of the request, if it has any. */
  classified(exchange: Exchange, user: User, info: RequestInfo): Exchange {
    const schema = schemaOf(this.#schemasFor(user), user, info)
    if (schema === undefined) return exchange
    const levelName = stringIn(schema, 'spec', 'priorityLevelConfiguration', 'name')
    const level = findObject(this.#rest, group, 'prioritylevelconfigurations', '', levelName)
    return withHeaders(exchange, (headers) => ({
      ...headers,
      'x-kubernetes-pf-flowschema-uid': stringIn(schema, 'metadata', 'uid'),
      'x-kubernetes-pf-prioritylevel-uid': stringIn(level, 'metadata', 'uid'),
    }))
  }

  /** The seats of each limited level, as a metric. */
  nominalSeats(): Family {
    const levels = [...allObjects(this.#rest, group, 'prioritylevelconfigurations')]
    const limited = levels.filter((level) => stringIn(level, 'spec', 'type') === 'Limited')
    return lookedUp(nominalSeats, limited.map((level) => [
      { priority_level: stringIn(level, 'metadata', 'name') },
      this.#seats(objectIn(level, 'spec', 'limited')),
    ]))
  }

  #schemasFor(user: User): readonly JsonObject[] {
    // Nobody locks administrators out of what would let them in again.
    return user.groups.includes(mastersGroup) ? [] : [...allObjects(this.#rest, group, 'flowschemas')]
  }

  /** The level's part of all requests, as large as it would be beside the reference's own levels. */
  #seats(limited: JsonObject): number {
    const sharesOf = (spec: JsonObject): number => numberIn(spec, 'nominalConcurrencyShares') ?? 0
    const all = [...allObjects(this.#rest, group, 'prioritylevelconfigurations')].reduce((sum, level) => sum + sharesOf(objectIn(level, 'spec', 'limited')), referenceShares)
    return Math.ceil((maxReadsInFlight + maxWritesInFlight) * sharesOf(limited) / all)
  }

  #wait(flow: Flow, level: Level, waiting: Release[]): Promise<Release> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        timer.cancel()
        resolve(() => this.#leave(flow.level, level))
      }
      const timer = this.#clock.after(flowWaitMs, () => {
        waiting.splice(waiting.indexOf(begin), 1)
        if (waiting.length === 0) level.waiting.delete(flow.key)
        reject(level.retries.refusal(queuedIn(level)))
      })
      waiting.push(begin)
    })
  }

  /** Gives the place to the next flow that waits, which then goes behind the others. */
  #leave(name: string, level: Level): void {
    for (const [key, waiting] of level.waiting) {
      level.waiting.delete(key)
      const next = waiting.shift()
      if (waiting.length > 0) level.waiting.set(key, waiting)
      if (next === undefined) continue
      next()
      return
    }
    level.taken--
    if (level.taken === 0) this.#levels.delete(name)
  }
}
