// Whether one path works, by probes and their answers: when the next is due, whether it is late, and the round trip.
// It sends nothing itself.
import { downMarginMs, lateMarginMs, retryMs } from './limits.ts'

/** The share of a new sample in the round trip, as in TCP (RFC 6298). */
const sampleWeight = 1 / 8
const samplesKept = 5

export class Probes {
  #roundTripMs: number | undefined
  #samples: readonly number[] = []
  #sentMs = Number.NEGATIVE_INFINITY
  /** When the oldest probe left that has no answer. */
  #waitingSinceMs: number | undefined
  /** Answers to probes before this prove nothing. */
  #validFromMs: number
  #isUp = false

  constructor(nowMs: number) {
    this.#validFromMs = Math.floor(nowMs)
  }

  /** A probe was answered, and those since are not overdue. */
  get isUp(): boolean {
    return this.#isUp
  }

  get roundTripMs(): number | undefined {
    return this.#roundTripMs
  }

  /** The least of the last few round trips: that of the path, without the time that busy daemons add. */
  get leastRoundTripMs(): number | undefined {
    return this.#samples.length === 0 ? undefined : Math.min(...this.#samples)
  }

  /** Whether an answer is waited for on a path that is up. */
  get isWaiting(): boolean {
    return this.#isUp && this.#waitingSinceMs !== undefined
  }

  /** Up, and no probe is late. */
  isWell(nowMs: number): boolean {
    return this.#isUp && this.#waitedMs(nowMs) < this.#lateMs
  }

  /** Probes have stayed unanswered for so long that the path is down; false before the first one. */
  hasFailed(nowMs: number): boolean {
    return this.#waitedMs(nowMs) >= this.#lateMs + this.#flightMs + downMarginMs
  }

  /** Whether to probe now: a late probe is repeated until the path is down. */
  isDue(nowMs: number, isRegular: boolean): boolean {
    if (isRegular || this.#sentMs === Number.NEGATIVE_INFINITY) return true
    const isLate = this.#waitedMs(nowMs) >= this.#lateMs && !this.hasFailed(nowMs)
    return isLate && nowMs - this.#sentMs >= retryMs
  }

  sent(nowMs: number): void {
    this.#sentMs = nowMs
    this.#waitingSinceMs ??= nowMs
  }

  /** Notes an answer to the probe of `echoMs`; false if that proves nothing. */
  answered(echoMs: number, nowMs: number): boolean {
    if (echoMs < this.#validFromMs || echoMs > nowMs) return false
    // Messages count whole milliseconds; of the last probe the exact time is known.
    const sentMs = Math.floor(this.#sentMs) === echoMs ? this.#sentMs : echoMs
    const sampleMs = nowMs - sentMs
    this.#samples = [...this.#samples, sampleMs].slice(-samplesKept)
    const beforeMs = this.#roundTripMs ?? sampleMs
    // A busy daemon only ever adds to the time, so a shorter one is believed sooner.
    const weight = sampleMs < beforeMs ? 1 / 2 : sampleWeight
    this.#roundTripMs = beforeMs + (sampleMs - beforeMs) * weight
    this.#waitingSinceMs = undefined
    this.#isUp = true
    return true
  }

  /** up -> down, once probes have failed. */
  tick(nowMs: number): void {
    if (this.hasFailed(nowMs)) this.#isUp = false
  }

  /** This machine stood still: the time does not count. */
  excuse(stoodMs: number, nowMs: number): void {
    if (this.#isUp && this.#waitingSinceMs !== undefined)
      this.#waitingSinceMs = Math.min(this.#waitingSinceMs + stoodMs, nowMs)
  }

  /** any -> down: what was known is of another session. */
  reset(nowMs: number): void {
    this.#isUp = false
    this.#roundTripMs = undefined
    this.#samples = []
    this.#sentMs = Number.NEGATIVE_INFINITY
    this.#waitingSinceMs = undefined
    this.#validFromMs = Math.floor(nowMs)
  }

  get #flightMs(): number {
    return 1.5 * (this.#roundTripMs ?? 0)
  }

  get #lateMs(): number {
    return this.#flightMs + lateMarginMs
  }

  #waitedMs(nowMs: number): number {
    return nowMs - (this.#waitingSinceMs ?? nowMs)
  }
}
