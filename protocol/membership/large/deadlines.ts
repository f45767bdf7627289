// A deadline for each of many members. Ticks are frequent and deadlines seldom reached, so the earliest is kept at
// hand.
import type { PeerId } from '../../base/ids.ts'

export class Deadlines {
  readonly #atMs = new Map<PeerId, number>()
  #earliestMs = Number.POSITIVE_INFINITY

  /** No deadline is earlier than this. */
  get earliestMs(): number {
    return this.#earliestMs
  }

  get size(): number {
    return this.#atMs.size
  }

  of(peer: PeerId): number | undefined {
    return this.#atMs.get(peer)
  }

  set(peer: PeerId, atMs: number): void {
    this.#atMs.set(peer, atMs)
    this.#earliestMs = Math.min(this.#earliestMs, atMs)
  }

  delete(peer: PeerId): void {
    this.#atMs.delete(peer)
  }

  /** Takes out those whose deadline has passed. */
  take(hasPassed: (atMs: number) => boolean): readonly PeerId[] {
    if (!hasPassed(this.#earliestMs)) return []
    const passed: PeerId[] = []
    this.#earliestMs = Number.POSITIVE_INFINITY
    for (const [peer, atMs] of this.#atMs) {
      if (hasPassed(atMs)) passed.push(peer)
      else this.#earliestMs = Math.min(this.#earliestMs, atMs)
    }
    for (const peer of passed) this.#atMs.delete(peer)
    return passed
  }
}
