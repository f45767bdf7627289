// Notices that two machines have one key, as after a disk was cloned. WireGuard would speak with whichever has dialled
// last, and both would lose their link in turns. A daemon that has started anew never speaks again as its earlier run;
// if that run does, the newer one is a copy.
import { copyAfterMs, copyWatchMs, runsMost } from './limits.ts'

interface Run {
  readonly run: number
  readonly firstMs: number
  lastMs: number
  isCopy: boolean
}

export class Copies {
  /** Those that were heard of late, in the order in which they began. */
  #runs: readonly Run[] = []

  /** Notes a message of this run; answers whether that is a copy. */
  heard(run: number, nowMs: number): boolean {
    const recent = this.#runs.filter(({ lastMs }) => nowMs - lastMs <= copyWatchMs)
    const own = recent.find((one) => one.run === run) ?? { run, firstMs: nowMs, lastMs: nowMs, isCopy: false }
    this.#runs = recent.includes(own) ? recent : [...recent, own].slice(-runsMost)
    own.lastMs = nowMs
    if (own.isCopy) return true
    // The last words of a daemon that has ended may still be on their way.
    for (const newer of this.#runs.slice(this.#runs.indexOf(own) + 1))
      newer.isCopy ||= nowMs - newer.firstMs >= copyAfterMs
    return false
  }
}
