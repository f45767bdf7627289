// The Pods that wait for a node. Active ones are taken by priority and then age; one that failed waits in back-off, and one
// that no node can take waits until something changes that may help it. It decides when, never where.
// Source: Kubernetes concepts, Scheduling Framework (queueing); Pod Priority and Preemption (order).
import { backOffMs, retryAfterOf } from '../base/back-off.ts'
import type { Clock, Timer } from '../base/clock.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { priorityOf } from '../objects/pods/lifecycle.ts'
import { podBackoffBaseMs, podBackoffMostMs, refusedBackoffBaseMs, unschedulableRetryMs } from './limits.ts'

interface Waiting {
  readonly key: string
  pod: Pod
  readonly priority: number
  readonly attempts: number
  /** When it may be tried again. */
  readonly readyMs: number
  /** Order of arrival. */
  readonly number: number
}

/** A Pod whose turn it is. */
export interface Taken {
  readonly key: string
  readonly pod: Pod
  /** With this one. */
  readonly attempts: number
  /** When it came into the queue for the first time. */
  readonly sinceMs: number
}

/** See the head of this file. */
export class SchedulingQueue {
  readonly #clock: Clock
  readonly #wake: () => void
  /** Sorted: the next one is the last. */
  readonly #active: Waiting[] = []
  readonly #activeByKey = new Map<string, Waiting>()
  readonly #inactive = new Map<string, Waiting & { readonly where: 'backoff' | 'unschedulable' }>()
  /** How often it was taken, and when it came first. */
  readonly #attempts = new Map<string, { readonly count: number; readonly sinceMs: number }>()
  #timer: { readonly atMs: number; readonly timer: Timer } | undefined
  #count = 0

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock
    this.#wake = wake
  }

  get active(): number {
    return this.#active.length
  }

  /** How many wait in back-off and how many until something changes. */
  inactive(): { readonly backoff: number; readonly unschedulable: number } {
    const backoff = [...this.#inactive.values()].filter((one) => one.where === 'backoff').length
    return { backoff, unschedulable: this.#inactive.size - backoff }
  }

  /** A Pod is new or was changed by somebody: it is worth a look now. */
  add(key: string, pod: Pod): void {
    this.#drop(key)
    const known = this.#attempts.get(key) ?? { count: 0, sinceMs: this.#clock.bootMs() }
    this.#attempts.set(key, known)
    this.#activate({ key, pod, priority: priorityOf(pod), attempts: known.count, readyMs: 0, number: this.#count++ })
  }

  /** A Pod that waits has changed in a way that helps nothing. */
  refresh(key: string, pod: Pod): void {
    const waiting = this.#inactive.get(key) ?? this.#activeByKey.get(key)
    if (waiting !== undefined) waiting.pod = pod
  }

  has(key: string): boolean {
    return this.#inactive.has(key) || this.#activeByKey.has(key)
  }

  /** The Pod needs no node any more. */
  remove(key: string): void {
    this.#drop(key)
    this.#attempts.delete(key)
  }

  next(): Taken | undefined {
    const next = this.#active.pop()
    if (next === undefined) return undefined
    this.#activeByKey.delete(next.key)
    const taken = { count: next.attempts + 1, sinceMs: this.#attempts.get(next.key)?.sinceMs ?? this.#clock.bootMs() }
    this.#attempts.set(next.key, taken)
    return { key: next.key, pod: next.pod, attempts: taken.count, sinceMs: taken.sinceMs }
  }

  /** An attempt failed: `error` waits for its back-off only, the others for a change. To look again at one that was refused costs little. */
  failed(key: string, pod: Pod, cause: 'error' | 'refused' | 'unschedulable', error?: unknown): void {
    const attempts = this.#attempts.get(key)?.count ?? 1
    const firstMs = cause === 'refused' ? refusedBackoffBaseMs : podBackoffBaseMs
    const backoffMs = Math.max(backOffMs(attempts, firstMs, podBackoffMostMs), retryAfterOf(error))
    const where = cause === 'error' ? 'backoff' : 'unschedulable'
    const waiting = { key, pod, priority: priorityOf(pod), attempts, readyMs: this.#clock.bootMs() + backoffMs, number: this.#count++, where } as const
    this.#inactive.set(key, waiting)
    this.#releaseAt(dueMs(waiting))
  }

  /** Something changed that may help: unschedulable Pods (those that it concerns) are tried again, each not before its back-off. */
  somethingChanged(concerns: (pod: Pod) => boolean = () => true): void {
    const helped = this.#inactive.values().filter((one) => one.where === 'unschedulable' && concerns(one.pod)).toArray()
    for (const one of helped) this.#inactive.set(one.key, { ...one, where: 'backoff' })
    if (helped.length > 0) this.#release()
  }

  stop(): void {
    this.#timer?.timer.cancel()
    this.#timer = undefined
  }

  /** Activates what has waited long enough. */
  #release(): void {
    const nowMs = this.#clock.bootMs()
    for (const [key, one] of this.#inactive) {
      if (nowMs < dueMs(one)) continue
      this.#inactive.delete(key)
      this.#activate(one)
    }
    this.#releaseAt(this.#inactive.values().reduce((firstMs, one) => Math.min(firstMs, dueMs(one)), Number.POSITIVE_INFINITY))
  }

  #releaseAt(nextMs: number): void {
    if (!Number.isFinite(nextMs) || (this.#timer !== undefined && this.#timer.atMs <= nextMs)) return
    this.#timer?.timer.cancel()
    const timer = this.#clock.after(Math.max(0, nextMs - this.#clock.bootMs()), () => {
      this.#timer = undefined
      this.#release()
    })
    this.#timer = { atMs: nextMs, timer }
  }

  #drop(key: string): void {
    this.#inactive.delete(key)
    this.#deactivate(key)
  }

  #deactivate(key: string): void {
    const active = this.#activeByKey.get(key)
    if (active === undefined) return
    this.#activeByKey.delete(key)
    this.#active.splice(this.#placeOf(active), 1)
  }

  #activate(item: Waiting): void {
    // It may have been added anew while its binding failed.
    this.#deactivate(item.key)
    this.#active.splice(this.#placeOf(item), 0, item)
    this.#activeByKey.set(item.key, item)
    this.#wake()
  }

  /** Where it stands among the active ones, or would. */
  #placeOf(item: Waiting): number {
    let low = 0
    let high = this.#active.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = this.#active[middle]
      if (other !== undefined && isBefore(item, other)) low = middle + 1
      else high = middle
    }
    return low
  }
}

const dueMs = (one: Waiting & { readonly where: 'backoff' | 'unschedulable' }): number => (one.where === 'backoff' ? one.readyMs : one.readyMs + unschedulableRetryMs)

function isBefore(one: Waiting, other: Waiting): boolean {
  return one.priority !== other.priority ? one.priority > other.priority : one.number < other.number
}
