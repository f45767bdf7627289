// What a full peer does for guests: it tells them the table and their own role, and has agreed what they may write of
// themselves. Who may ask at all was looked at before (question-rights.ts).
import type { PeerId } from '../../../protocol/base/ids.ts'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { type StoredRole, storedRole } from '../../../protocol/base/roles.ts'
import { isLarge } from '../../../protocol/engine/size.ts'
import type { Condition, Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { transactionOf } from '../../../protocol/state/machine.ts'
import { keepsPlace, memberIn, mayPropose } from '../../../protocol/state/rights.ts'
import type { NoAgreement } from '../../base/agreed-state.ts'
import type { StateReader } from '../../store/types.ts'
import { noAgreement } from '../errors.ts'
import { guestWriteMs } from '../limits.ts'
import {
  clusterKey,
  dataKeyKeyOf,
  type Json,
  parseObject,
  peerKeyOf,
  readPeer,
  readSystem,
  unchanged,
} from '../records.ts'
import { agreedLevel } from '../writes/feature-levels.ts'
import { AttachedNews, type AttachedNewsDeps } from './attached-news.ts'
import { roleAnswer } from './own-role.ts'
import { tableAnswer } from './table-messages.ts'
import { TableNews, type TableNewsDeps } from './table-news.ts'
import { TableViews } from './table-views.ts'
import { writeAnswer, writtenIn } from './write-messages.ts'

export interface GuestDeskDeps
  extends
    Pick<TableNewsDeps, 'ask' | 'guests'>,
    Pick<AttachedNewsDeps, 'clock'>,
    Partial<Pick<AttachedNewsDeps, 'attached'>> {
  readonly store: StateReader
  readonly leader: () => PeerId | undefined
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
  /**
   * Resolves when this peer's state has everything that was agreed before the call. Rejects with SHOAL_NO_AGREEMENT.
   */
  readonly barrier: (timeoutMs: number) => Promise<unknown>
}

export class GuestDesk {
  readonly #deps: GuestDeskDeps
  /** Cut once for all guests. */
  #views: TableViews | undefined
  readonly #news: TableNews
  readonly #attachedNews: AttachedNews

  constructor(deps: GuestDeskDeps) {
    this.#deps = deps
    const { attached = () => undefined } = deps
    this.#news = new TableNews({ ...deps, guests: () => this.#toldByLeader(), table: () => this.#cut().forAll() })
    this.#attachedNews = new AttachedNews({ ...deps, attached, views: () => this.#cut() })
  }

  /**
   * By the table, and not by what the engine said last: the change that makes a cluster small again must reach all at
   * once.
   */
  #toldByLeader(): readonly PeerId[] {
    const guests = this.#deps.guests()
    return guests.length === 0 || isLarge(readSystem(this.#deps.store)) ? [] : guests
  }

  /** The cluster's own records may be others. */
  changed(): void {
    this.#views = undefined
    this.#news.changed()
    this.#attachedNews.changed()
  }

  stop(): void {
    this.#news.stop()
    this.#attachedNews.stop()
  }

  #cut(): TableViews {
    return (this.#views ??= new TableViews(this.#deps.store))
  }

  /** The answer to a guest's question; undefined when it is about something else. */
  async answer(from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined> {
    const question = parseObject(frame)
    if (question?.['what'] === 'write') return writeAnswer(await this.#write(from, writtenIn(question)))
    if (question?.['what'] === 'role') return roleAnswer(await this.#roleOf(from))
    return question?.['what'] === 'table' ? this.#tell(from, question) : undefined
  }

  /** Undefined while nobody can be sure of it. */
  async #roleOf(peer: PeerId): Promise<StoredRole | undefined> {
    const { store, barrier } = this.#deps
    try {
      await barrier(guestWriteMs)
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      return undefined
    }
    const record = readPeer(store, peer)
    return record === undefined ? undefined : storedRole(record)
  }

  #tell(guest: PeerId, { have, isShort }: Json): Uint8Array {
    const { store, leader } = this.#deps
    // Before its first state a peer knows less than whoever asks.
    if (store.get(clusterKey) === undefined) return new Uint8Array()
    const views = this.#cut()
    if (views.isLarge) this.#attachedNews.gave(guest, isShort === true)
    return tableAnswer(views.of(guest, isShort === true), have, { timeMs: store.appliedTimeMs(), leader: leader() })
  }

  async #write(from: PeerId, command: Uint8Array): Promise<TransactionResult | NoAgreement> {
    const { store, commit } = this.#deps
    const key = peerKeyOf(from)
    const record = store.get(key)
    const member = record === undefined ? undefined : memberIn(record.value)
    const transaction = transactionOf(command)
    if (member === undefined) return 'behind'
    if (transaction === undefined || member.role !== 'guest' || !mayPropose(member, () => transaction, false))
      return 'overloaded'
    if (!keepsPlace(member, () => transaction)) return 'overloaded'
    // The log knows it as a write of this peer, which may write everything. Who was trusted meanwhile has a data key,
    // and what it wrote as a guest would make it one again.
    const own = transaction.conditions.length
    // A follower has no data key, so only its record tells that its trust came or went meanwhile.
    const sameTrust =
      agreedLevel(store) >= sizeLevel && transaction.writes.some((write) => write.key === key)
        ? [unchanged(store, key)]
        : []
    const conditions: readonly Condition[] = [
      ...transaction.conditions,
      { kind: 'present', key, live: false },
      ...sameTrust,
      { kind: 'absent', key: dataKeyKeyOf(from) },
    ]
    try {
      const result = await commit({ ...transaction, conditions }, guestWriteMs)
      if (result.kind === 'applied' || result.condition < own) return result
      if (result.condition === own) return 'removed'
      await this.#repair(key)
      return 'overloaded'
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      return error.details.reason
    }
  }

  /**
   * Witnesses keep neither data keys nor versions, so they took a refused write for agreed. The record as it stands
   * puts that right.
   */
  async #repair(key: string): Promise<void> {
    const { store, commit } = this.#deps
    const record = store.get(key)
    if (record === undefined) return
    const conditions: readonly Condition[] = [{ kind: 'present', key, live: false }, unchanged(store, key)]
    const result = await commit(
      { conditions, writes: [{ kind: 'put', key, value: record.value, terminating: false }] },
      guestWriteMs,
    )
    if (result.kind !== 'applied') await this.#repair(key)
  }
}
