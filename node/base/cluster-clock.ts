// The clock that a daemon's parts are given: its wall time is the cluster's, whatever the machine's own clock shows. It
// is told how the cluster's time stands to the boot-time clock (`protocol/time`), so a jump of the machine's clock does
// not show here even for a moment.
import type { Clock, Timer } from './clock.ts'

/**
 * The machine's clock is shown while it is so close to the cluster's time: it is more exact than what was heard over a
 * network.
 */
const closeMs = 2_000

/** A machine's timers and boot-time clock, with the cluster's time. */
export class ClusterClock implements Clock {
  /** The machine's own clocks, for times that other programs here have written or will read. */
  readonly machine: Clock
  #offsetMs: number | undefined

  /** `offsetMs`: as for {@link follow}. */
  constructor(machine: Clock, offsetMs?: number) {
    this.machine = machine
    this.#offsetMs = offsetMs
  }

  /** The clock itself if it is one of these, else one that is made of it. */
  static of(clock: Clock): ClusterClock {
    return clock instanceof ClusterClock ? clock : new ClusterClock(clock)
  }

  /** From now on the time is the boot-time clock's and so much; undefined for the machine's own time. */
  follow(offsetMs: number | undefined): void {
    this.#offsetMs = offsetMs
  }

  wallMs(): number {
    const ownMs = this.machine.wallMs()
    if (this.#offsetMs === undefined) return ownMs
    const clusterMs = Math.round(this.machine.bootMs() + this.#offsetMs)
    return Math.abs(ownMs - clusterMs) < closeMs ? ownMs : clusterMs
  }

  bootMs(): number {
    return this.machine.bootMs()
  }

  jitter(): number {
    return this.machine.jitter?.() ?? 0
  }

  after(delayMs: number, run: () => void): Timer {
    return this.machine.after(delayMs, run)
  }
}
