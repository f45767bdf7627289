// What objects were like before and after some changes, read from the journal in one pass.
import type { StoredValue } from '../store/types.ts'
import { keyOf } from '../store/history.ts'
import type { Journal } from '../store/journal/journal.ts'
import { markOf, type Change } from './groups.ts'

/** One object around a change; undefined where it was not there, or was going. */
export interface StoredStates {
  readonly before: StoredValue | undefined
  readonly after: StoredValue | undefined
  /** The last state that the changes found it in. */
  readonly last: StoredValue | undefined
}

/** By the key of the object. */
export type StatesByKey = ReadonlyMap<string, StoredStates>

/** Each change with the states of its objects of which `wants` is true. */
export async function statesOf(
  journal: Pick<Journal, 'entries'>,
  changes: readonly Change[],
  wants: (key: string) => boolean,
): Promise<ReadonlyMap<Change, StatesByKey>> {
  const found = new Map(changes.map((change) => [change, new Map<string, StoredStates>()]))
  if (changes.length === 0) return found
  const byMark = new Map<string, Change[]>()
  for (const change of changes) for (const mark of change.marks) byMark.set(mark, [...(byMark.get(mark) ?? []), change])
  for await (const entry of journal.entries(Math.min(...changes.map((change) => change.firstMs)))) {
    const concerned = byMark.get(markOf(entry)) ?? []
    for (const event of concerned.length === 0 ? [] : entry.events) {
      const key = keyOf(event)
      const change = wants(key) ? concerned.find((one) => one.touches(key)) : undefined
      const states = change === undefined ? undefined : found.get(change)
      const known = states?.get(key)
      const after = event.kind === 'put' && !event.value.terminating ? event.value : undefined
      states?.set(key, {
        before: known === undefined ? event.previous : known.before,
        after,
        last: event.previous ?? known?.last,
      })
    }
  }
  return found
}

/** Several changes as one, oldest first: what was before the first that touched an object, and after the last. */
export function together(changes: ReadonlyMap<Change, StatesByKey>): StatesByKey {
  const states = new Map<string, StoredStates>()
  for (const one of changes.values()) {
    for (const [key, { before, after, last }] of one) {
      const known = states.get(key)
      states.set(key, { before: known === undefined ? before : known.before, after, last: last ?? known?.last })
    }
  }
  return states
}
