// In a large cluster each holder tells its own machines that the table changed, and of those only the ones whose table
// it is. The first change is told soon; while hundreds join, what came meanwhile is told every few seconds.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import { attachedNewsMs, tableNewsMs } from '../limits.ts'
import type { Reply } from '../writes/asking.ts'
import { news } from './table-news.ts'
import type { TableViews } from './table-views.ts'

export interface AttachedNewsDeps {
  readonly clock: Pick<Clock, 'after' | 'bootMs'>
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  /** The machines whose heartbeats this holder hears; undefined in a small cluster. */
  readonly attached: () => readonly PeerId[] | undefined
  readonly views: () => Pick<TableViews, 'stampOf'>
}

export class AttachedNews {
  readonly #deps: AttachedNewsDeps
  /** What each machine asked for here last, and what it got. */
  readonly #given = new Map<PeerId, { readonly wantsShort: boolean; readonly stamp: string; readonly round: number }>()
  #round = 0
  #soon: Timer | undefined
  #toldMs = Number.NEGATIVE_INFINITY
  #isOver = false

  constructor(deps: AttachedNewsDeps) {
    this.#deps = deps
  }

  /** A machine is given the table as it is now. */
  gave(machine: PeerId, wantsShort: boolean): void {
    this.#given.set(machine, { wantsShort, stamp: this.#deps.views().stampOf(machine, wantsShort), round: this.#round })
  }

  /** The table may be another one. */
  changed(): void {
    const { clock, attached } = this.#deps
    if (this.#isOver || this.#soon !== undefined || attached() === undefined) return
    this.#soon = clock.after(Math.max(tableNewsMs, this.#toldMs + attachedNewsMs - clock.bootMs()), () => this.#tell())
  }

  stop(): void {
    this.#isOver = true
    this.#soon?.cancel()
  }

  #tell(): void {
    const { clock, attached, views } = this.#deps
    const machines = new Set(attached())
    this.#soon = undefined
    for (const [machine, { round }] of this.#given) {
      if (machines.has(machine)) continue
      // One that has just asked may not have been heard yet.
      if (round === this.#round) machines.add(machine)
      else this.#given.delete(machine)
    }
    this.#round++
    for (const machine of machines) {
      const given = this.#given.get(machine)
      if (given !== undefined && given.stamp === views().stampOf(machine, given.wantsShort)) continue
      this.#toldMs = clock.bootMs()
      void this.#send(machine)
    }
  }

  /** A machine that missed it would go on trusting a removed one for a minute. */
  async #send(machine: PeerId): Promise<void> {
    const reply = await this.#deps.ask(machine, news)
    if (!('frame' in reply)) this.changed()
  }
}
