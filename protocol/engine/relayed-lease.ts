// The lease of a machine without a log in a large cluster. It asks one of the full peers that it is attached to, which
// asks the leader (lease-relay.ts); if no answer has come by the next time, it asks all of them. The lease counts from
// the moment of asking, as any.
import { createLeaseHolder } from '../ownership/lease.ts'
import { leaseAskPeriodMs, maxRelayedAsks } from '../ownership/limits.ts'
import type { BootMs, PeerId, Term } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { RelayGrant } from '../message/ownership.ts'
import type { LeaseHolder } from '../ownership/types.ts'
import type { Outbox } from './outbox.ts'

/** Asks for a lease through relays, and knows until when it holds. */
export class RelayedLease {
  readonly #outbox: Outbox
  readonly #random: Random
  #holder: LeaseHolder | undefined
  #isWanted = false
  #nextAskMs: BootMs = 0
  /** The relays that were asked last, and those that have answered since. */
  #asked: readonly PeerId[] = []
  readonly #answered = new Set<PeerId>()
  /** The relay that was asked in place of all, since it had answered the time before. */
  #onlyAsked: PeerId | undefined
  #leader: PeerId | undefined
  #term: Term = 0

  constructor(outbox: Outbox, random: Random) {
    this.#outbox = outbox
    this.#random = random
  }

  /** Asks when it is time. `relays` are full peers, the preferred one first; with none, it asks no more. */
  tick(relays: readonly PeerId[], nowMs: BootMs): void {
    this.#isWanted = relays.length > 0
    if (!this.#isWanted) return
    if (nowMs < this.#nextAskMs && !this.#isWorthAsking(relays)) return
    // A relay may keep an answer for longer than this machine takes to restart, so numbers differ from life to life
    // (P16).
    this.#holder ??= createLeaseHolder(this.#random.integer(0x100000) * 0x100000000, maxRelayedAsks)
    this.#onlyAsked = relays.find((relay) => this.#answered.has(relay))
    if (this.#answered.size === 0) this.#leader = undefined
    this.#asked = this.#onlyAsked === undefined ? relays : [this.#onlyAsked]
    this.#answered.clear()
    this.#nextAskMs = nowMs + leaseAskPeriodMs
    for (const relay of this.#asked)
      this.#outbox.ownership(relay, { kind: 'relayAsk', sequence: this.#holder.ask(relay, nowMs) })
  }

  /**
   * Whether relays have changed so that the next time is not waited for: the one that was asked is gone, or all failed
   * and there is a new one.
   */
  #isWorthAsking(relays: readonly PeerId[]): boolean {
    if (this.#answered.size > 0) return false
    if (this.#onlyAsked !== undefined) return !relays.includes(this.#onlyAsked)
    return relays.some((relay) => !this.#asked.includes(relay))
  }

  /** Only an answer to a question to this very peer counts. */
  granted(from: PeerId, message: RelayGrant, nowMs: BootMs): void {
    if (this.#holder?.granted(from, message, nowMs) !== true) return
    this.#answered.add(from)
    // An answer of the leader before may come later than the first one of the next.
    if (message.term < this.#term) return
    this.#term = message.term
    this.#leader = message.leader
  }

  /** The connection with `peer` is gone. If all hung on its answer, the others are asked with the next tick. */
  lost(peer: PeerId): void {
    if (peer === this.#onlyAsked && this.#answered.size === 0) this.#nextAskMs = 0
  }

  /** When the next tick is needed. */
  get dueMs(): BootMs {
    return this.#isWanted ? this.#nextAskMs : Infinity
  }

  /** End of the lease by the local boot-time clock; 0 when there was none. */
  get validUntilMs(): BootMs {
    return this.#holder?.validUntilMs() ?? 0
  }

  /** Who granted the last lease, unless a request has gone unanswered since. */
  get leader(): PeerId | undefined {
    return this.#leader
  }

  get term(): Term {
    return this.#term
  }
}
