// Tells from the gaps between ticks that this machine slept or was paused. A thread that ran meanwhile, or waited for a
// processor, was only late: to drop its connections would add handshakes to a machine that is too busy already. What
// follows a sleep is not decided here.
import { ownThreadWait } from '../../platform/processor-wait.ts'
import { asleepMs } from '../limits.ts'

/** The kernel is asked this often at most, though ticks may come every few milliseconds. */
const lookMs = 500

let waitedMs: (() => number) | undefined

/** How long the calling thread has run or waited for a processor in all its life. */
export function ownThreadBusyMs(): number {
  waitedMs ??= ownThreadWait()
  const { user, system } = process.threadCpuUsage()
  return waitedMs() + (user + system) / 1000
}

/** Watches the ticks of one thread. */
export class Waking {
  readonly #busyMs: () => number
  #last: { readonly atMs: number; readonly busyMs: number } | undefined

  /** `busyMs` answers as `ownThreadBusyMs` does. */
  constructor(busyMs: () => number) {
    this.#busyMs = busyMs
  }

  /**
   * For each tick, by a clock that goes on during sleep. Answers for how long the machine slept, if it has just woken.
   */
  tick(nowMs: number): number | undefined {
    const last = this.#last
    if (last !== undefined && nowMs - last.atMs < lookMs) return undefined
    const busyMs = this.#busyMs()
    this.#last = { atMs: nowMs, busyMs }
    if (last === undefined) return undefined
    const idleMs = nowMs - last.atMs - (busyMs - last.busyMs)
    return idleMs > asleepMs ? idleMs : undefined
  }
}
