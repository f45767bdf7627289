// The event recorder tells people what a part of the daemon did to an object, as Event objects. Equal events of ten minutes
// become one Event with a count, and an object that causes too many is cut short: events must never be a load of their own.
// Sending happens in the background, and in batches if events are many; an event that cannot be sent is dropped and counted, never retried for long.
// Source: Kubernetes API reference, Event; the folding follows what `kubectl describe` expects (count, firstTimestamp, lastTimestamp).
import { required } from '../../protocol/base/assert.ts'
import { BoundedQueue } from '../../protocol/base/bounded-queue.ts'
import type { Random } from '../../protocol/base/random.ts'
import { retryAfterOf } from '../base/back-off.ts'
import { type Clock, delay, timestamp } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { Event, ObjectReference } from '../objects/generated/core-v1.ts'
import type { Client } from './client.ts'
import { ApiError, isNotFound } from './errors.ts'
import { eventBatchMost, eventBurst, eventGatherLookMs, eventGatherMs, eventQueueCapacity, eventRefillMs, eventSeriesLifeMs, eventSeriesRemembered } from './limits.ts'
import { eventsDropped } from './metrics.ts'
import { events, groupVersion, type ResourceType } from './resource-types.ts'
import type { ApiObject } from './types.ts'

/** What somebody tells of an object. */
export interface EventRecorder {
  /** `reason` is one word in CamelCase, `message` a sentence for people; `annotations` say the same to programs. */
  event(object: ObjectReference, type: 'Normal' | 'Warning', reason: string, message: string, annotations?: Event['metadata']['annotations']): void
}

/** A reference to an object, as events carry it. */
export function referenceTo<T extends ApiObject>(type: ResourceType<T>, object: T, fieldPath?: string): ObjectReference {
  const { name, namespace, uid, resourceVersion } = object.metadata
  return { apiVersion: groupVersion(type), kind: type.kind, name, namespace, uid, resourceVersion, fieldPath }
}

export interface EventRecorderDeps {
  readonly client: Client
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  /** Whether the owner has more work than it can do at once. Then processor time counts for more than prompt events. */
  readonly isInBurst?: () => boolean
}

interface Series {
  readonly event: Event
  readonly atMs: number
}

interface Queued {
  /** Of its series. */
  readonly key: string
  readonly event: Event
}

interface Allowance {
  readonly tokens: number
  readonly atMs: number
}

/** Records events of `component` (as `kubectl describe` shows under From), on `host` when it is tied to one. */
export function createEventRecorder(deps: EventRecorderDeps, component: string, host?: string): EventRecorder {
  return new Recorder(deps, component, host)
}

/** Longest name of an object. */
const nameMost = 253

/** As much of a name as there is room for; what is left must be a name itself. */
const beginningOf = (name: string, most: number): string => (name.length <= most ? name : name.slice(0, most).replace(/[-.]+$/, ''))

class Recorder implements EventRecorder {
  readonly #deps: EventRecorderDeps
  readonly #component: string
  readonly #host: string | undefined
  readonly #queue = new BoundedQueue<Queued>(eventQueueCapacity)
  readonly #series = new Map<string, Series>()
  readonly #allowances = new Map<string, Allowance>()
  #lastName = 0n
  /** Until when an overloaded API server wants no more. Events are dropped meanwhile, as the refused one was. */
  #refusedUntilMs = 0
  #isSending = false
  /** Among those that wait. */
  #hasWarning = false

  constructor(deps: EventRecorderDeps, component: string, host: string | undefined) {
    this.#deps = deps
    this.#component = component
    this.#host = host
  }

  event(object: ObjectReference, type: 'Normal' | 'Warning', reason: string, message: string, annotations?: Event['metadata']['annotations']): void {
    if (!this.#allowed(`${object.kind}/${object.namespace}/${object.name}/${object.uid}`)) {
      this.#dropped('rate')
      return
    }
    const key = JSON.stringify([object.uid, object.kind, object.namespace, object.name, object.fieldPath, type, reason, message])
    const next = this.#next(key, object, type, reason, message)
    const event = annotations === undefined ? next : { ...next, metadata: { ...next.metadata, annotations } }
    if (!this.#queue.push({ key, event })) {
      this.#dropped('queue')
      return
    }
    this.#hasWarning ||= type === 'Warning'
    if (!this.#isSending) void this.#send()
  }

  /** The Event to write: the next count of a series that lives, or the first of a new one. */
  #next(key: string, object: ObjectReference, type: string, reason: string, message: string): Event {
    const nowMs = this.#deps.clock.bootMs()
    const now = timestamp(this.#deps.clock.wallMs())
    const known = this.#series.get(key)
    const event = known !== undefined && nowMs - known.atMs < eventSeriesLifeMs
      ? { ...known.event, count: (known.event.count ?? 1) + 1, lastTimestamp: now }
      : this.#first(object, type, reason, message, now)
    this.#series.delete(key)
    this.#series.set(key, { event, atMs: nowMs })
    forgetOldest(this.#series, nowMs - eventSeriesLifeMs)
    return event
  }

  #first(object: ObjectReference, type: string, reason: string, message: string, now: string): Event {
    const suffix = this.#suffix()
    const source = this.#host === undefined ? { component: this.#component } : { component: this.#component, host: this.#host }
    return {
      // Events of cluster-scoped objects live in the default namespace.
      metadata: { name: `${beginningOf(object.name ?? '', nameMost - suffix.length - 1)}.${suffix}`, namespace: object.namespace ?? 'default' },
      involvedObject: object, reason, message, type, count: 1, firstTimestamp: now, lastTimestamp: now, source,
      reportingComponent: this.#component, reportingInstance: this.#host ?? '',
    }
  }

  /**
   * Nanoseconds since 1970 in hexadecimal digits, as the reference names Events: those of one second, whose times are told in
   * whole seconds, are then listed in the order in which they happened. Chance stands for what the clock does not tell.
   */
  #suffix(): string {
    const now = BigInt(Math.trunc(this.#deps.clock.wallMs())) * 1_000_000n + BigInt(this.#deps.random.integer(1_000_000))
    this.#lastName = now > this.#lastName ? now : this.#lastName + 1n
    return this.#lastName.toString(16)
  }

  #allowed(key: string): boolean {
    const nowMs = this.#deps.clock.bootMs()
    const known = this.#allowances.get(key) ?? { tokens: eventBurst, atMs: nowMs }
    const tokens = Math.min(eventBurst, known.tokens + (nowMs - known.atMs) / eventRefillMs)
    this.#allowances.delete(key)
    this.#allowances.set(key, { tokens: tokens >= 1 ? tokens - 1 : tokens, atMs: nowMs })
    // After this time an allowance is full again, as that of an unknown object is.
    forgetOldest(this.#allowances, nowMs - eventBurst * eventRefillMs)
    return tokens >= 1
  }

  async #send(): Promise<void> {
    this.#isSending = true
    while (this.#queue.length > 0) {
      await this.#gather()
      this.#hasWarning &&= this.#queue.length > eventBatchMost
      // The counts of one series go in order.
      await Promise.all([...Map.groupBy(this.#batch(), ({ key }) => key)].map(async ([key, series]) => {
        for (const { event } of series) await this.#write(key, event)
      }))
    }
    this.#isSending = false
  }

  /** Lets routine events gather for a moment, as long as the owner is in a burst. */
  async #gather(): Promise<void> {
    const { clock, isInBurst } = this.#deps
    const untilMs = clock.bootMs() + eventGatherMs
    while (isInBurst?.() === true && !this.#hasWarning && this.#queue.length < eventBatchMost && clock.bootMs() < untilMs) await delay(clock, eventGatherLookMs)
  }

  #batch(): readonly Queued[] {
    return Array.from({ length: Math.min(this.#queue.length, eventBatchMost) }, () => required(this.#queue.shift(), 'an event that waits'))
  }

  async #write(key: string, event: Event): Promise<void> {
    const { clock } = this.#deps
    if (clock.bootMs() < this.#refusedUntilMs) return this.#giveUp(key)
    const client = this.#deps.client.resource(events)
    try {
      if (event.count === 1) await client.create(event)
      else await client.patch(event.metadata.name ?? '', event.metadata.namespace, { count: event.count, lastTimestamp: event.lastTimestamp })
    } catch (error) {
      if (error instanceof ApiError && error.code === 429) this.#refusedUntilMs = clock.bootMs() + retryAfterOf(error)
      this.#giveUp(key)
      if (!isNotFound(error)) this.#deps.logger.debug('an event was not recorded', { reason: event.reason, error })
    }
  }

  /** The Event that the series counts on may have expired, or was never written: the next one starts a new series. */
  #giveUp(key: string): void {
    this.#series.delete(key)
    this.#dropped('refused')
  }

  #dropped(cause: 'rate' | 'queue' | 'refused'): void {
    this.#deps.metrics.counter(eventsDropped).add({ cause })
  }
}

/** Removes the entries that are too many, or were last used before `sinceMs`. The map is in the order of use. */
function forgetOldest(map: Map<string, { readonly atMs: number }>, sinceMs: number): void {
  for (const [key, { atMs }] of map) {
    if (map.size <= eventSeriesRemembered && atMs >= sinceMs) return
    map.delete(key)
  }
}
