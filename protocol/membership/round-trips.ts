// How far away each member is: the round trip of a ping. The least of the last few counts, so that a retransmission or
// a peer that is late once is not taken for distance. It sends nothing, and only timeouts follow from it: nothing that
// must be safe.
import type { BootMs, PeerId } from '../base/ids.ts'
import { farthestMs, lateTickMs, nearMs, remeasuredMost, roundsMs, roundTripsKept } from './limits.ts'

/** A ping whose answer is waited for. As in TCP without timestamps, one at a time is timed (RFC 6298, section 3). */
interface TimedPing {
  readonly sequence: number
  readonly sentMs: BootMs
}

/** The round trips to all members. */
export class RoundTrips {
  readonly #timed = new Map<PeerId, TimedPing>()
  readonly #samplesMs = new Map<PeerId, readonly number[]>()
  /** The results of those that are not near, the oldest first. */
  readonly #farMs = new Map<PeerId, number>()

  /** The round trip to a member; 0 on a LAN, and until it has answered. */
  of(peer: PeerId): number {
    return this.#farMs.get(peer) ?? 0
  }

  /**
   * The same, but one that has not answered yet is as far as the farthest: else the very probe that measures it might
   * suspect it.
   */
  presumed(peer: PeerId): number {
    if (this.#samplesMs.has(peer)) return this.of(peer)
    return this.#farMs.values().reduce((longestMs, oneMs) => Math.max(longestMs, oneMs), 0)
  }

  /** Whether it has never been timed, and is not now. */
  isUnknown(peer: PeerId): boolean {
    return !this.#samplesMs.has(peer) && !this.#timed.has(peer)
  }

  /** A ping leaves. It is timed, unless an earlier one may still be answered. */
  pinged(peer: PeerId, sequence: number, nowMs: BootMs): void {
    const earlier = this.#timed.get(peer)
    if (earlier === undefined || nowMs - earlier.sentMs >= roundsMs) this.#timed.set(peer, { sequence, sentMs: nowMs })
  }

  /**
   * An answer came. True if it took longer than expected: the member may have moved, and only further pings can tell.
   */
  acked(peer: PeerId, sequence: number, nowMs: BootMs): boolean {
    const timed = this.#timed.get(peer)
    if (timed === undefined || sequence < timed.sequence) return false
    this.#timed.delete(peer)
    // A later ping is answered: the timed one was lost with its connection.
    if (sequence > timed.sequence) return false
    const expectedMs = this.of(peer)
    const sampleMs = Math.min(farthestMs, nowMs - timed.sentMs)
    this.#keep(peer, sampleMs)
    return sampleMs > expectedMs + lateTickMs
  }

  #keep(peer: PeerId, sampleMs: number): void {
    const samplesMs = [...(this.#samplesMs.get(peer) ?? []), sampleMs].slice(-roundTripsKept)
    const leastMs = Math.min(...samplesMs)
    this.#samplesMs.set(peer, samplesMs)
    this.#farMs.delete(peer)
    if (leastMs > nearMs) this.#farMs.set(peer, leastMs)
  }

  /** This peer stood still: what it would measure now is its own lateness. */
  stoodStill(): void {
    this.#timed.clear()
  }

  /**
   * Whom to measure again: the far members with the oldest results. They may only have been late, or have come nearer
   * since.
   */
  oldest(isAlive: (peer: PeerId) => boolean): readonly PeerId[] {
    return this.#farMs.keys().filter(isAlive).take(remeasuredMost).toArray()
  }

  /** A member is removed. */
  forget(peer: PeerId): void {
    this.#timed.delete(peer)
    this.#samplesMs.delete(peer)
    this.#farMs.delete(peer)
  }
}
