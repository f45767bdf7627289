// Whether the path to one machine of a large cluster is needed, by this machine or by the other, and how often it is
// worth a probe.
import { inUseMs, restAfterMs, slowestProbeMs, standbyProbeMs } from './limits.ts'

export class Need {
  readonly sinceMs: number
  #usedMs = Number.NEGATIVE_INFINITY
  #keptMs = Number.NEGATIVE_INFINITY
  /** When the other machine last said that it needs the path; until it says anything, it is taken to. */
  #claimedMs: number

  constructor(nowMs: number) {
    this.sinceMs = this.#claimedMs = nowMs
  }

  /** Traffic has taken the path. */
  used(nowMs: number): void {
    this.#usedMs = this.#keptMs = nowMs
  }

  /** This machine wants the path to be ready. */
  kept(nowMs: number): void {
    this.#keptMs = nowMs
  }

  /** What the other machine says of its own need. */
  heard(isIdle: boolean, nowMs: number): void {
    this.#claimedMs = isIdle ? Number.NEGATIVE_INFINITY : nowMs
  }

  /** This machine has no use for the path: it answers, and leaves it to the other one to mend it. */
  isPassive(nowMs: number): boolean {
    return nowMs - this.#keptMs >= restAfterMs
  }

  /** This machine would let the path end. A young one stays: its traffic may not have been seen yet. */
  isIdle(nowMs: number): boolean {
    return this.isPassive(nowMs) && nowMs - this.sinceMs >= restAfterMs
  }

  /** Neither machine needs the path. */
  isOver(nowMs: number): boolean {
    return this.isIdle(nowMs) && nowMs - this.#claimedMs >= restAfterMs
  }

  /** The time between two probes. `inUsePaceMs`: that of a path with traffic. */
  paceMs(inUsePaceMs: number, nowMs: number): number {
    if (this.isPassive(nowMs)) return slowestProbeMs
    const leastMs = nowMs - this.#usedMs < inUseMs ? 0 : standbyProbeMs
    return Math.min(slowestProbeMs, Math.max(leastMs, inUsePaceMs))
  }
}
