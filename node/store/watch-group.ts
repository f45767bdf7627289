// The watches of one prefix, and which of them a transaction concerns. Those that want only rows with some value are
// found by that value, so a change costs nothing for the watches of a thousand other machines.
import type { RowEvent } from '../../protocol/state/rows.ts'
import { valuesAround } from './row-indexes.ts'
import type { Narrowing, RowIndex } from './types.ts'

/** Watches of any form that have the same prefix. */
export class WatchGroup<Watch> {
  readonly #wide = new Set<Watch>()
  readonly #narrow = new Map<RowIndex, Map<string, Set<Watch>>>()

  get isEmpty(): boolean {
    return this.#wide.size === 0 && this.#narrow.size === 0
  }

  add(watch: Watch, only: Narrowing | undefined): void {
    if (only === undefined) return void this.#wide.add(watch)
    const byValue = this.#narrow.get(only.index) ?? new Map<string, Set<Watch>>()
    byValue.set(only.value, (byValue.get(only.value) ?? new Set<Watch>()).add(watch))
    this.#narrow.set(only.index, byValue)
  }

  delete(watch: Watch, only: Narrowing | undefined): void {
    if (only === undefined) return void this.#wide.delete(watch)
    const byValue = this.#narrow.get(only.index)
    const watches = byValue?.get(only.value)
    watches?.delete(watch)
    if (watches?.size === 0) byValue?.delete(only.value)
    if (byValue?.size === 0) this.#narrow.delete(only.index)
  }

  /** Calls `hand` for each set of watches that some of the events concern, with these events in their order. */
  divide(events: readonly RowEvent[], hand: (watches: ReadonlySet<Watch>, events: readonly RowEvent[]) => void): void {
    if (this.#wide.size > 0) hand(this.#wide, events)
    for (const [index, byValue] of this.#narrow) {
      for (const [watches, own] of concerned(index, byValue, events)) hand(watches, own)
    }
  }
}

function concerned<Watches>(
  index: RowIndex,
  byValue: ReadonlyMap<string, Watches>,
  events: readonly RowEvent[],
): ReadonlyMap<Watches, readonly RowEvent[]> {
  const found = new Map<Watches, RowEvent[]>()
  for (const event of events) {
    for (const value of valuesAround(index, event)) {
      const watches = byValue.get(value)
      if (watches === undefined) continue
      const own = found.get(watches) ?? []
      own.push(event)
      found.set(watches, own)
    }
  }
  return found
}
