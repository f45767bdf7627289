// Whose word about others counts. A guest's does not: whoever holds a stolen one says what it likes, and may neither
// take a living member out of service nor keep a dead one in it. But many members may be guests, and who misses
// somebody first may be one of them. So each member that guests miss is looked for once, in turn. It does not probe,
// and keeps names only.
import type { BootMs, PeerId } from '../base/ids.ts'
import { probePeriodMinMs } from './limits.ts'

export class Hearsay {
  readonly #guests = new Set<PeerId>()
  readonly #missed = new Set<PeerId>()
  #nextMs: BootMs = 0

  isGuest(peer: PeerId): boolean {
    return this.#guests.has(peer)
  }

  /** What the log says of a member; true if that is new. */
  admit(peer: PeerId, isGuest: boolean): boolean {
    if (this.#guests.has(peer) === isGuest) return false
    this.#guests[isGuest ? 'add' : 'delete'](peer)
    return true
  }

  forget(peer: PeerId): void {
    this.#guests.delete(peer)
    this.#missed.delete(peer)
  }

  /** A guest misses this member. */
  misses(peer: PeerId): void {
    this.#missed.add(peer)
  }

  /** When to look for the next one. */
  dueMs(): BootMs {
    return this.#missed.size === 0 ? Number.POSITIVE_INFINITY : this.#nextMs
  }

  /** Whom to look for now. */
  next(nowMs: BootMs): PeerId | undefined {
    if (nowMs < this.dueMs()) return undefined
    this.#nextMs = nowMs + probePeriodMinMs
    const [peer] = this.#missed
    if (peer !== undefined) this.#missed.delete(peer)
    return peer
  }
}
