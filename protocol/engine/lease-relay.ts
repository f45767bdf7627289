// A full peer as the relay of leases in a large cluster: it gathers the requests of machines without a log, asks the
// leader for all of them in one message, and passes the answer on. It decides nothing: a request is answered only by
// the answer to a bulk that had it, so the leader has always heard of a lease, and has dated it later than its holder
// does.
import { maxPeersInList } from '../message/limits.ts'
import { bulkPeriodMs, maxAskedBulks, maxWaitingPeers, relayKeepsMs } from '../ownership/limits.ts'
import type { BootMs, PeerId } from '../base/ids.ts'
import type { BulkAsk, BulkGrant } from '../message/ownership.ts'
import type { Outbox } from './outbox.ts'

interface Request {
  readonly peer: PeerId
  readonly sequence: number
  readonly cameMs: BootMs
}

/** The requests that wait at this peer. */
export class LeaseRelay {
  readonly #outbox: Outbox
  /** The newest request of each machine, until it is answered. */
  readonly #waiting = new Map<PeerId, Request>()
  /** Those of whom `#leader` has not heard. */
  readonly #unsent = new Set<PeerId>()
  readonly #bulks = new Map<number, { readonly leader: PeerId; readonly requests: readonly Request[] }>()
  #sequence: number
  #leader: PeerId | undefined
  #nextBulkMs: BootMs = 0

  /** `firstSequence` differs from life to life, so that an answer to an earlier one counts for nothing (P16). */
  constructor(outbox: Outbox, firstSequence: number) {
    this.#outbox = outbox
    this.#sequence = firstSequence
  }

  asked(peer: PeerId, sequence: number, nowMs: BootMs): void {
    if (this.#waiting.size >= maxWaitingPeers && !this.#waiting.has(peer)) return
    this.#waiting.set(peer, { peer, sequence, cameMs: nowMs })
    this.#unsent.add(peer)
  }

  /** When the next bulk is due. */
  get dueMs(): BootMs {
    return this.#unsent.size > 0 && this.#leader !== undefined ? this.#nextBulkMs : Infinity
  }

  /** The bulk to send to `leader` now, if one is due. */
  due(leader: PeerId | undefined, nowMs: BootMs): BulkAsk | undefined {
    if (leader !== this.#leader) this.#startOver(leader)
    if (leader === undefined || nowMs < this.dueMs) return undefined
    this.#nextBulkMs = nowMs + bulkPeriodMs
    const requests = this.#takeUnsent(nowMs)
    if (requests.length === 0) return undefined
    const sequence = ++this.#sequence
    this.#bulks.set(sequence, { leader, requests })
    this.#bulks.delete(sequence - maxAskedBulks)
    return { kind: 'bulkAsk', sequence, peers: requests.map(({ peer }) => peer) }
  }

  /** A new leader is asked at once for all that the last one left unanswered. */
  #startOver(leader: PeerId | undefined): void {
    this.#leader = leader
    this.#nextBulkMs = 0
    for (const peer of this.#waiting.keys()) this.#unsent.add(peer)
  }

  #takeUnsent(nowMs: BootMs): readonly Request[] {
    // Its machine may be dead by now, and to renew its lease would put off the replacement of its Pods.
    for (const { peer, cameMs } of this.#waiting.values()) if (nowMs - cameMs > relayKeepsMs) this.#waiting.delete(peer)
    const peers = [...this.#unsent].slice(0, maxPeersInList)
    for (const peer of peers) this.#unsent.delete(peer)
    return peers.flatMap((peer) => this.#waiting.get(peer) ?? [])
  }

  /** Passes on what the leader has granted. Only the answer of the peer that was asked counts. */
  granted(from: PeerId, { sequence, term, refused }: BulkGrant): void {
    const bulk = this.#bulks.get(sequence)
    if (bulk?.leader !== from) return
    this.#bulks.delete(sequence)
    for (const request of bulk.requests) {
      const { peer } = request
      if (this.#waiting.get(peer) === request) this.#waiting.delete(peer)
      if (!refused.includes(peer))
        this.#outbox.ownership(peer, { kind: 'relayGrant', sequence: request.sequence, term, leader: from })
    }
  }
}
