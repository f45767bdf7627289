// The leader tells guests that the table changed, so that whoever was removed is refused there as soon as elsewhere.
// What changed they ask themselves; who misses the news asks a few seconds later. Changes that come together are told
// once.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import { tableNewsMs } from '../limits.ts'
import type { Reply } from '../writes/asking.ts'
import type { TablePart } from './table.ts'

export const news = Buffer.from(JSON.stringify({ what: 'news' }))

export interface TableNewsDeps {
  readonly clock: Pick<Clock, 'after'>
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  /** Guests that this peer is to tell: none unless it leads. */
  readonly guests: () => readonly PeerId[]
  readonly table: () => readonly TablePart[]
}

export class TableNews {
  readonly #deps: TableNewsDeps
  #told = ''
  #soon: Timer | undefined

  constructor(deps: TableNewsDeps) {
    this.#deps = deps
  }

  /** The table may be another one. */
  changed(): void {
    if (this.#soon !== undefined || this.#deps.guests().length === 0) return
    // Compared now: a change that is undone before the news leaves may have reached a guest meanwhile.
    if (this.#hashes() !== this.#told) this.#soon = this.#deps.clock.after(tableNewsMs, () => this.#tell())
  }

  stop(): void {
    this.#soon?.cancel()
  }

  #hashes(): string {
    return this.#deps
      .table()
      .map(({ hash }) => hash)
      .join()
  }

  #tell(): void {
    const { guests, ask } = this.#deps
    this.#soon = undefined
    this.#told = this.#hashes()
    for (const guest of guests()) void ask(guest, news)
  }
}
