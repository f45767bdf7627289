// The largest packet that gets through a link, found by padded probes as in RFC 8899: routers may drop fragments and
// say nothing. A padded probe leaves just before a small one, and counts as lost only if that is answered: so no timer
// takes a slow machine for a narrow path.
import { packetSizes, safeMtu, sizeCheckMs, sizeMisses } from './limits.ts'

/** Every so many checks a larger size is tried. */
const checksToRaise = 4

export class PathMtu {
  /** Largest first. */
  readonly #sizes: readonly number[]
  /** The size that is known to pass. */
  #proven: number | undefined
  /** The size that is being tried. */
  #trying: number | undefined
  #isUnderWay = false
  #misses = 0
  #checks = 0
  #nextCheckMs = 0

  /** `deviceMtu`: nothing larger is tried. */
  constructor(deviceMtu: number) {
    this.#sizes = [deviceMtu, ...packetSizes.filter((size) => size < deviceMtu)]
    this.#trying = deviceMtu
  }

  /** The size to send. */
  get mtu(): number {
    return this.#proven ?? Math.min(safeMtu, this.#trying ?? safeMtu)
  }

  /** The size of the padded probe that is to leave before the next small one, if any. */
  due(nowMs: number): number | undefined {
    if (this.#trying === undefined && nowMs >= this.#nextCheckMs) {
      const larger = ++this.#checks % checksToRaise === 0 ? this.#sizes.findLast((size) => size > this.mtu) : undefined
      this.#trying = larger ?? this.mtu
    }
    this.#isUnderWay = this.#trying !== undefined
    return this.#trying
  }

  /** A probe of this size was answered; 0 for a small one. */
  answered(size: number, nowMs: number): void {
    const trying = this.#trying
    if (trying === undefined || !this.#isUnderWay || (size !== 0 && size !== trying)) return
    this.#isUnderWay = false
    if (size === trying) {
      this.#proven = trying
      this.#rest(nowMs)
    } else if (++this.#misses >= sizeMisses) this.#failed(trying, nowMs)
  }

  #failed(tried: number, nowMs: number): void {
    const smaller = this.#sizes.find((size) => size < tried)
    if (this.#proven !== undefined && tried > this.#proven) return this.#rest(nowMs)
    if (smaller === undefined) {
      this.#proven = tried
      return this.#rest(nowMs)
    }
    this.#proven = undefined
    this.#trying = smaller
    this.#misses = 0
  }

  #rest(nowMs: number): void {
    this.#trying = undefined
    this.#misses = 0
    this.#nextCheckMs = nowMs + sizeCheckMs
  }
}
