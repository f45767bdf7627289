// How seldom a holder wants heartbeats. Overload makes heartbeats late, late ones bring repeats, moves and false
// deaths, and these add to the load. So a holder that sees overload asks for fewer, and waits longer for them.
import type { BootMs } from '../../base/ids.ts'
import { paceLimits } from './limits.ts'

/** What a holder knows of its load. */
export interface Load {
  /** Followers and guests of the whole cluster. */
  readonly machines: number
  /** By how much its ticks were late, since it started. */
  readonly lateMs: number
  /** How often a machine was missed, and was heard again soon, since it started. */
  readonly falseAlarms: number
  /** Machines that are suspected now. */
  readonly suspects: number
}

/** Whether so many of these machines hardly fail each by itself. */
export const areMany = (count: number, machines: number): boolean =>
  count >= Math.max(paceLimits.manyLeast, machines * paceLimits.manyShare)

function isOverloaded(before: Load, now: Load, periodMs: number): boolean {
  if (now.machines < paceLimits.leastMachines) return false
  const isLate = now.lateMs - before.lateMs >= periodMs * paceLimits.lateShare
  return isLate || areMany(now.falseAlarms - before.falseAlarms, now.machines)
}

/** A pace is a whole factor on the time between heartbeats and on the timeouts that depend on it; 1 is the usual. */
export class HeartbeatPace {
  #asked = 1
  #tolerated = 1
  #calmSinceMs: BootMs = 0
  #last: { readonly load: Load; readonly atMs: BootMs } | undefined

  /** The pace that machines are told. */
  get asked(): number {
    return this.#asked
  }

  /** The slowest pace that a machine may still have. It falls a step after `asked`, when all have been told. */
  get tolerated(): number {
    return this.#tolerated
  }

  /** Slows down by a step for each period of overload, and speeds up by one for each longer period without. */
  review(load: Load, nowMs: BootMs): void {
    const last = (this.#last ??= { load, atMs: nowMs })
    const periodMs = nowMs - last.atMs
    if (periodMs < paceLimits.reviewMs) return
    this.#last = { load, atMs: nowMs }
    if (isOverloaded(last.load, load, periodMs)) {
      this.#asked = Math.min(paceLimits.slowest, this.#asked + 1)
      this.#tolerated = Math.max(this.#tolerated, this.#asked)
      this.#calmSinceMs = nowMs
    } else if (areMany(load.suspects, load.machines)) {
      // They may be gone, so this is no sign of overload. But neither is it a sign that overload is over.
      this.#calmSinceMs = nowMs
    } else if (nowMs - this.#calmSinceMs >= paceLimits.calmMs) {
      this.#tolerated = this.#asked
      this.#asked = Math.max(1, this.#asked - 1)
      this.#calmSinceMs = nowMs
    }
  }
}

/** The pace that a message names, within bounds. */
export const paceIn = ({ pace = 1 }: { readonly pace?: number }): number =>
  Math.max(1, Math.min(paceLimits.slowest, pace))

/** The field for a message. The usual pace takes no bytes. */
export const paceField = (pace: number): { readonly pace?: number } => (pace === 1 ? {} : { pace })
