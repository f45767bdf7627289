// The time by which others are judged. It leaves out what this machine stood still, and what it has not read the
// messages of yet: nobody is silent because the one who listens is late.
import type { BootMs } from '../../base/ids.ts'
import { lateTickMs, stallMs } from '../limits.ts'
import { LocalHealth } from '../local-health.ts'

export class OwnTime {
  readonly #health = new LocalHealth()
  #tickedMs: BootMs | undefined
  #stoodStillMs = 0
  #unreadMs = 0
  #lateMs = 0

  /** `restedMs`: so long the caller slept on purpose. True if the tick is late. */
  tick(nowMs: BootMs, restedMs: number): boolean {
    const gapMs = nowMs - (this.#tickedMs ?? nowMs) - restedMs
    const isLate = gapMs > lateTickMs
    this.#tickedMs = nowMs
    if (isLate) this.#health.late(gapMs, nowMs)
    if (isLate) this.#lateMs += gapMs
    if (gapMs >= stallMs) this.#stoodStillMs += gapMs
    this.#unreadMs = isLate && gapMs < stallMs ? gapMs : 0
    return isLate
  }

  /** By how much all its ticks together were late. */
  get lateMs(): number {
    return this.#lateMs
  }

  /** How long this machine has run. */
  get runMs(): number {
    return (this.#tickedMs ?? 0) - this.#stoodStillMs
  }

  /** Whether everything has been read that came until this moment of `runMs`. */
  hasPassed(atMs: number): boolean {
    return this.runMs - this.#unreadMs >= atMs
  }

  /** When such a moment comes, by the boot-time clock. */
  toBootMs(atMs: number): BootMs {
    return atMs + this.#stoodStillMs
  }

  /** How many times longer than usual others may take, since this machine was late itself. */
  get patience(): number {
    return this.#health.patience(this.#tickedMs ?? 0)
  }
}
