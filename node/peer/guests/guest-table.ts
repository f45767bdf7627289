// A guest's copy of the table: asked of full peers every few seconds, and put into the guest's own store when all that
// differs has come, so that whoever reads there finds one that was agreed. The store is on disk: a guest that starts
// while nobody answers knows the others. Answers of peers that are behind what it has already are not taken.
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import { togetherMs } from '../../../protocol/time/limits.ts'
import type { Clock } from '../../base/clock.ts'
import type { StateStore } from '../../store/types.ts'
import { tableWritesMost } from '../limits.ts'
import type { FullPeers } from './full-peers.ts'
import { readTableAnswer, tableAnswer, tableQuestion } from './table-messages.ts'
import { atSecondHand, partOf, tableOf, type TablePart } from './table.ts'

/** In whose name the rows are applied; nobody has this id. */
const proposer = 'table'

export interface GuestTableDeps {
  readonly store: StateStore
  readonly clock: Pick<Clock, 'wallMs'>
  readonly peers: Pick<FullPeers, 'ask'>
  /**
   * Some followers, whose copies do if no full peer answers: all that held the state may have been replaced while this
   * machine was off.
   */
  readonly followers?: () => Pick<FullPeers, 'ask'>
  /** This machine has no network of its own that would need the addresses of other followers and guests. */
  readonly isShort?: boolean
  /** The table, or who leads, is another one. */
  readonly changed: () => void
}

export class GuestTable {
  readonly #deps: GuestTableDeps
  #parts: readonly TablePart[]
  #leader: PeerId | undefined
  #looking: Promise<boolean> | undefined
  #again: Promise<boolean> | undefined

  constructor(deps: GuestTableDeps) {
    this.#deps = deps
    this.#parts = tableOf(deps.store)
  }

  /** Who led when somebody answered last. */
  get leader(): PeerId | undefined {
    return this.#leader
  }

  /** Resolves when the table is as a full peer had it after the call; false when nobody answered. */
  look(): Promise<boolean> {
    if (this.#looking === undefined) return this.#begin()
    // The answer that is on its way may have been given before.
    this.#again ??= this.#looking.then(() => {
      this.#again = undefined
      return this.#begin()
    })
    return this.#again
  }

  /** The answer to somebody who has the parts `have`, from this copy. */
  tell(have: unknown): Uint8Array {
    return tableAnswer(this.#parts, have, { timeMs: this.#deps.store.appliedTimeMs(), leader: undefined })
  }

  #begin(): Promise<boolean> {
    this.#looking = this.#look().finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  async #look(): Promise<boolean> {
    const { peers, followers } = this.#deps
    return (await this.#lookAt(peers)) || (followers !== undefined && (await this.#lookAt(followers(), true)))
  }

  async #lookAt(peers: Pick<FullPeers, 'ask'>, areFollowers = false): Promise<boolean> {
    const { store, clock, changed, isShort } = this.#deps
    const came = new Map<number, TablePart>()
    const parts = (): readonly TablePart[] => this.#parts.map((part, number) => came.get(number) ?? part)
    // A table from the future is older than any: the agreed time was set back since.
    let timeMs = store.appliedTimeMs() > clock.wallMs() + togetherMs ? 0 : store.appliedTimeMs()
    for (let more = true; more;) {
      const answer = await peers.ask(tableQuestion(parts(), isShort), (frame) => {
        const read = readTableAnswer(frame)
        return read === undefined || read.timeMs < timeMs ? undefined : read
      })
      if (answer === undefined) return false
      for (const [number, rows] of answer.parts) came.set(number, partOf(rows))
      timeMs = answer.timeMs
      more = answer.more
      if (more) continue
      if (areFollowers) for (const [number, part] of came) came.set(number, atSecondHand(part, this.#parts[number]))
      const isOther = answer.leader !== this.#leader
      this.#leader = answer.leader
      const writes = this.#writes(came)
      if (writes.length > 0) this.#apply(writes, timeMs)
      this.#parts = parts()
      if (isOther || writes.length > 0) changed()
    }
    return true
  }

  /** What makes the own rows those that came. */
  #writes(came: ReadonlyMap<number, TablePart>): readonly Write[] {
    return [...came].flatMap(([number, { rows }]) => {
      const had = new Map(this.#parts[number]?.rows)
      const puts = rows.filter(([key, value]) => had.get(key) !== value)
      const kept = new Set(rows.map(([key]) => key))
      return [
        ...puts.map(([key, value]): Write => ({ kind: 'put', key, value: Buffer.from(value), terminating: false })),
        ...[...had.keys()].filter((key) => !kept.has(key)).map((key): Write => ({ kind: 'delete', key })),
      ]
    })
  }

  #apply(writes: readonly Write[], timeMs: number): void {
    const { store } = this.#deps
    const first = store.appliedIndex() + 1
    const parts = Array.from({ length: Math.ceil(writes.length / tableWritesMost) }, (_, part) =>
      writes.slice(part * tableWritesMost, (part + 1) * tableWritesMost),
    )
    store.apply(
      parts.map((part, number) => ({
        term: 1,
        index: first + number,
        timeMs,
        body: {
          kind: 'command',
          proposal: { peer: proposer, counter: first + number },
          command: encodeTransaction({ conditions: [], writes: part }),
        },
      })),
    )
  }
}
