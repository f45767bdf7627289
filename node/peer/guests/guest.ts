// What a guest does where others agree: it asks for the table often enough to know who leads and who belongs to the
// cluster, and has full peers agree what it writes of itself. It asks every few seconds, and sooner while its lease is
// not renewed or it is not in the table yet. In a large cluster its holder tells it of changes, and it asks seldom.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isFollower } from '../../../protocol/base/roles.ts'
import type { EngineStatus } from '../../../protocol/engine/types.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import type { StateStore } from '../../store/types.ts'
import { followersAsked, tableAskAgainMs, tableAskAttachedMs, tableAskMovedMs, tableAskMs } from '../limits.ts'
import { parseObject, peerKeyOf, readPeer, readPeers } from '../records.ts'
import type { Reply } from '../writes/asking.ts'
import { FullPeers } from './full-peers.ts'
import { GuestTable, type GuestTableDeps } from './guest-table.ts'
import { GuestWrites } from './guest-writes.ts'
import { news } from './table-news.ts'

export interface GuestDeps extends Pick<GuestTableDeps, 'isShort'> {
  readonly store: StateStore
  readonly clock: Clock
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  readonly peers: FullPeers
  /** The table, or who leads, is another one. */
  readonly changed: () => void
}

export class Guest {
  readonly #deps: GuestDeps
  readonly #self: PeerId
  readonly #table: GuestTable
  readonly #writes: GuestWrites
  #next: Timer | undefined
  #hasLeader = false
  /** The one that hears its heartbeats, in a large cluster. */
  #holder: PeerId | undefined
  #isHolderMissed = false
  /** Runs after a look for a move, and whether there was another move meanwhile. */
  #rest: { readonly timer: Timer; hasMoved: boolean } | undefined
  #followersAsked = 0
  #isOver = false

  constructor(deps: GuestDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
    this.#table = new GuestTable({ ...deps, followers: () => this.#nextFollowers() })
    this.#writes = new GuestWrites({ ...deps, look: () => this.#table.look() })
  }

  /** Who led when a full peer answered last. */
  get leader(): PeerId | undefined {
    return this.#table.leader
  }

  /** Throws SHOAL_NO_AGREEMENT. */
  commit(transaction: Transaction, timeoutMs: number): Promise<TransactionResult> {
    return this.#writes.commit(transaction, timeoutMs)
  }

  /** Those that come next in the table, beginning behind this machine. */
  #nextFollowers(): FullPeers {
    const records = readPeers(this.#deps.store)
    const own = records.findIndex(({ peer }) => peer === this.#self)
    const followers = [...records.slice(own + 1), ...records.slice(0, Math.max(0, own))].filter(isFollower)
    const from = this.#followersAsked < followers.length ? this.#followersAsked : 0
    const next = followers.slice(from, from + followersAsked).map(({ peer }) => peer)
    this.#followersAsked = from + next.length
    return new FullPeers({ ...this.#deps, peers: () => next })
  }

  /**
   * The answer to a full peer that tells of a change, and a follower's to whoever asks for the table; undefined when
   * the frame says something else.
   */
  answer(frame: Uint8Array): Uint8Array | undefined {
    const { what, have } = parseObject(frame) ?? {}
    const { store, isShort = false } = this.#deps
    if (what === 'table' && !isShort && isFollower(readPeer(store, this.#self))) return this.#table.tell(have)
    if (!news.equals(frame)) return undefined
    void this.look()
    return new Uint8Array()
  }

  /** The engine told how it stands. */
  told({ leader, attachment, members }: Pick<EngineStatus, 'leader' | 'attachment' | 'members'>): void {
    const holder = attachment?.holders[0]
    const isLost = holder === undefined && this.#hasLeader && leader === undefined
    // News may have gone by way of the one before.
    const hasMoved = this.#holder !== undefined && holder !== this.#holder
    // With a single holder there is none to move to, and its silence may mean that the cluster is small again.
    const isMissed = members.some(({ peer, state }) => peer === holder && state !== 'alive')
    const isInDoubt = isMissed !== this.#isHolderMissed
    this.#isHolderMissed = isMissed
    this.#hasLeader = leader !== undefined
    this.#holder = holder
    this.#deps.peers.attached(holder !== undefined)
    if (hasMoved && holder !== undefined) this.#lookAfterMove()
    else if (isLost || hasMoved || isInDoubt) void this.look()
  }

  /** At once after the first move, and once for all that follow within `tableAskMovedMs`. */
  #lookAfterMove(): void {
    if (this.#isOver) return
    if (this.#rest !== undefined) {
      this.#rest.hasMoved = true
      return
    }
    const timer = this.#deps.clock.after(tableAskMovedMs, () => {
      const hasMoved = this.#rest?.hasMoved === true
      this.#rest = undefined
      if (hasMoved) this.#lookAfterMove()
    })
    this.#rest = { timer, hasMoved: false }
    void this.look()
  }

  /** Asks now, and goes on asking. */
  async look(): Promise<void> {
    const isAnswered = await this.#table.look()
    this.#next?.cancel()
    if (this.#isOver) return
    this.#next = this.#deps.clock.after(this.#pauseMs(isAnswered), () => void this.look())
  }

  #pauseMs(isAnswered: boolean): number {
    const isListed = this.#deps.store.get(peerKeyOf(this.#self)) !== undefined
    if (this.#holder === undefined) return isListed && this.#hasLeader ? tableAskMs : tableAskAgainMs
    if (!isListed && isAnswered) return tableAskAgainMs
    return isAnswered ? tableAskAttachedMs : tableAskMs
  }

  /** Nothing is asked or written any more. */
  end(why: 'stopped' | 'removed'): void {
    this.#isOver = true
    this.#next?.cancel()
    this.#rest?.timer.cancel()
    this.#writes.end(why)
  }
}
