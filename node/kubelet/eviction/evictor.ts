// Relieves one kind of shortage: makes room by what nobody misses, and if that is not enough ends one Pod, waits until what it had is free,
// and looks again. Memory and disks each have an evictor, since a measure of a disk may take a minute.
import type { Clock } from '../../base/clock.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { evictionWaitMs, measureDiskRest, measureDiskRestMostMs, measureRestLeastMs } from '../limits.ts'
import type { Eviction } from '../view.ts'
import { firstToGo, isEvictable, pressureMessage } from './plan.ts'
import type { Use } from './plan.ts'
import { isShort, leastUse, resourceOf } from './signals.ts'
import type { Reading, Resource } from './signals.ts'

/** The Pods of this machine that have not ended. */
export interface RunningPods {
  list(): readonly Pod[]
  /** Ends one for good. */
  evict(pod: Pod, eviction: Eviction): void
}

export interface EvictorDeps {
  readonly clock: Clock
  readonly running: RunningPods
  /** The signals as they are now. */
  readonly read: () => Promise<readonly Reading[]>
  /** Frees something without ending a Pod. Answers whether it has, and if so whether that shows at once or only later. */
  readonly reclaim: (reading: Reading) => Promise<'nothing' | 'freed' | 'freeing'>
  /** What these Pods have of what is short. */
  readonly measure: (pods: readonly Pod[], reading: Reading) => Promise<readonly Use[]>
  /** A threshold is met, and something is done about it. */
  readonly onAttempt: (resource: Resource) => void
}

/** How long to wait after a measure that took so long: where there are many files it takes seconds of a processor. */
export const restAfter = (tookMs: number): number => Math.min(measureDiskRestMostMs, tookMs * measureDiskRest)

export class Evictor {
  readonly #deps: EvictorDeps
  readonly #settleMs: number
  /** The Pod that was evicted last, while it may still run. */
  #leaving: { readonly uid: string | undefined; readonly sinceMs: number } | undefined
  #settlesAtMs = -Infinity
  /** The uids of those that were evicted and still run: to choose one again would help no more. */
  #evicted = new Set<string | undefined>()
  /** The last attempt that found nobody to blame: it is repeated later, or when things get worse. */
  #fruitless: { readonly readings: readonly Reading[]; readonly untilMs: number } | undefined

  /** `settleMs` is the time from the end of a Pod until what it had is free. */
  constructor(deps: EvictorDeps, settleMs: number) {
    this.#deps = deps
    this.#settleMs = settleMs
  }

  /** Acts on these signals, unless it waits. One call at a time. Rejects with runtimeError. */
  async look(readings: readonly Reading[]): Promise<void> {
    const short = readings.filter(isShort)
    const waits = this.#waitsForPod()
    // What the last Pod had is free: a shortage after this one has another cause.
    if (short.length === 0 && this.#leaving === undefined) this.#settlesAtMs = -Infinity
    if (waits || short.length === 0 || this.#rests(short)) return
    const { clock } = this.#deps
    const startedMs = clock.bootMs()
    for (const reading of short) if (await this.#relieve(reading)) return
    this.#fruitless = { readings: short, untilMs: clock.bootMs() + Math.max(measureRestLeastMs, restAfter(clock.bootMs() - startedMs)) }
  }

  /** To look sooner would find the machine as short as before, and somebody else to blame for it. */
  #waitsForPod(): boolean {
    const nowMs = this.#deps.clock.bootMs()
    if (this.#leaving === undefined) return nowMs < this.#settlesAtMs
    const { uid, sinceMs } = this.#leaving
    const stillRuns = this.#deps.running.list().some(({ metadata }) => metadata.uid === uid)
    if (!stillRuns || nowMs - sinceMs >= evictionWaitMs) this.#leaving = undefined
    this.#settlesAtMs = nowMs + this.#settleMs
    return true
  }

  #rests(short: readonly Reading[]): boolean {
    if (this.#fruitless === undefined || this.#deps.clock.bootMs() >= this.#fruitless.untilMs) return false
    const { readings } = this.#fruitless
    const availableBefore = ({ signal }: Reading): number => readings.find((each) => each.signal === signal)?.available ?? Infinity
    return short.every((now) => availableBefore(now) - now.available < leastUse(now))
  }

  /** True if the shortage is over or a Pod goes. */
  async #relieve(reading: Reading): Promise<boolean> {
    const { clock, running } = this.#deps
    this.#deps.onAttempt(resourceOf(reading.signal))
    if (await this.#reclaim(reading)) return true
    const pods = running.list().filter((pod) => isEvictable(pod) && !this.#evicted.has(pod.metadata.uid))
    const uses = pods.length === 0 ? [] : await this.#deps.measure(pods, reading)
    // The kernel may have ended the culprit meanwhile, and the measure would blame another.
    const now = await this.#stillShort(reading)
    if (now === undefined) return true
    const first = firstToGo(uses, now)
    if (first === undefined) return false
    running.evict(first.pod, { signal: now.signal, message: pressureMessage(first, now), isDisruption: true })
    this.#leaving = { uid: first.pod.metadata.uid, sinceMs: clock.bootMs() }
    this.#evicted = new Set(running.list().map(({ metadata }) => metadata.uid).filter((uid) => uid === first.pod.metadata.uid || this.#evicted.has(uid)))
    this.#fruitless = undefined
    return true
  }

  /** True if no Pod need go for now. */
  async #reclaim(reading: Reading): Promise<boolean> {
    for (;;) {
      const outcome = await this.#deps.reclaim(reading)
      if (outcome === 'nothing') return false
      if (outcome === 'freeing') this.#settlesAtMs = this.#deps.clock.bootMs() + this.#settleMs
      if (outcome === 'freeing' || await this.#stillShort(reading) === undefined) return true
    }
  }

  async #stillShort({ signal }: Reading): Promise<Reading | undefined> {
    return (await this.#deps.read()).find((each) => each.signal === signal && isShort(each))
  }
}
