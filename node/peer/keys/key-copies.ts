// Machines that showed the key of a peer which lives elsewhere: those that were refused here, for `shoal status`, and
// those that refused us. One that may be wrong, or lie, does not end a daemon that belongs to a majority; the leader
// does, or most of the others.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock } from '../../base/clock.ts'
import { copyRefusedByAllMs, copyShownMs } from '../limits.ts'

/** IP addresses of the machine that was refused, and of the one that lives with the key. */
export interface KeyCopy {
  readonly refused: string
  readonly kept: string
}

export class KeyCopies {
  readonly #clock: Clock
  readonly #seen = new Map<PeerId, KeyCopy & { readonly atMs: number }>()
  readonly #accusers = new Set<PeerId>()
  #firstAccusedMs: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  refused(peer: PeerId, { refused, kept }: KeyCopy): void {
    this.#seen.set(peer, { refused, kept, atMs: this.#clock.bootMs() })
  }

  /** The last copy of this peer, if it was here lately. */
  of(peer: PeerId): KeyCopy | undefined {
    const seen = this.#seen.get(peer)
    return seen === undefined || this.#clock.bootMs() - seen.atMs > copyShownMs ? undefined : seen
  }

  /**
   * Another peer says that this machine is the copy. Answers whether it is. `leader`: whose word decides when two
   * machines came at once.
   */
  accused(by: PeerId, others: readonly PeerId[], leader: PeerId | undefined, hadQuorum: boolean): boolean {
    this.#accusers.add(by)
    const nowMs = this.#clock.bootMs()
    this.#firstAccusedMs ??= nowMs
    if (!hadQuorum && nowMs - this.#firstAccusedMs >= copyRefusedByAllMs) return true
    return by === leader || others.filter((peer) => this.#accusers.has(peer)).length * 2 > others.length
  }
}
