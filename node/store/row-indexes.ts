// Indexes of rows by values that their readers find in them, so that a read of a few rows does not look at all of a
// kind. An index is built when it is first asked, and from then on follows every change as it is applied.
import type { KeySpace } from '../../protocol/state/key-space.ts'
import type { Row, RowEvent } from '../../protocol/state/rows.ts'
import { isolated } from '../base/exceptions.ts'
import { keyOf } from './history.ts'
import type { Narrowing, RowIndex } from './types.ts'

type KeysByValue = Map<string, Set<string>>

/** Index functions read objects while an entry is applied: one that throws would end every peer at the same entry. */
const valuesOf = (index: RowIndex, row: Row): readonly string[] =>
  isolated({ loop: 'index', item: row.key }, () => index.valuesOf(row), [])

/** The values that the row had before an event, or has after it; each once. */
export function valuesAround(index: RowIndex, event: RowEvent): readonly string[] {
  const before = event.previous === undefined ? [] : valuesOf(index, event.previous)
  const after = event.kind === 'put' ? valuesOf(index, event.value) : []
  const all = [...before, ...after]
  return all.filter((value, at) => all.indexOf(value) === at)
}

/** The indexes of one state. */
export class RowIndexes {
  readonly #built = new Map<RowIndex, KeysByValue>()
  /**
   * If a peer is lost, hundreds of machines go on with their watches at another, and each goes through the same
   * history.
   */
  readonly #foundInHistory = new WeakMap<RowIndex, WeakMap<RowEvent, readonly string[]>>()

  /** The rows under `prefix` and behind `after` that have the value, in the order of their keys. */
  rows(keys: KeySpace, { index, value }: Narrowing, prefix: string, after = ''): readonly Row[] {
    const found = [...(this.#keysOf(keys, index).get(value) ?? [])]
    const wanted = found.filter((key) => key.startsWith(prefix) && key > after)
    return wanted.sort().flatMap((key) => keys.get(key) ?? [])
  }

  /** Makes a test whether an event of the past concerns a row with the value. */
  concerns({ index, value }: Narrowing): (event: RowEvent) => boolean {
    const found = this.#foundInHistory.getOrInsertComputed(index, () => new WeakMap<RowEvent, readonly string[]>())
    return (event) => {
      let values = found.get(event)
      if (values === undefined) found.set(event, (values = valuesAround(index, event)))
      return values.includes(value)
    }
  }

  /** A row was written or deleted. */
  changed(event: RowEvent): void {
    for (const [index, byValue] of this.#built) {
      if (!keyOf(event).startsWith(index.prefix)) continue
      if (event.previous !== undefined) remove(byValue, index, event.previous)
      if (event.kind === 'put') add(byValue, index, event.value)
    }
  }

  clear(): void {
    this.#built.clear()
  }

  #keysOf(keys: KeySpace, index: RowIndex): KeysByValue {
    const known = this.#built.get(index)
    if (known !== undefined) return known
    const byValue: KeysByValue = new Map()
    for (const row of keys.rows(index.prefix)) add(byValue, index, row)
    this.#built.set(index, byValue)
    return byValue
  }
}

function add(byValue: KeysByValue, index: RowIndex, row: Row): void {
  for (const value of valuesOf(index, row)) byValue.set(value, (byValue.get(value) ?? new Set<string>()).add(row.key))
}

function remove(byValue: KeysByValue, index: RowIndex, row: Row): void {
  for (const value of valuesOf(index, row)) {
    const keys = byValue.get(value)
    keys?.delete(row.key)
    if (keys?.size === 0) byValue.delete(value)
  }
}
