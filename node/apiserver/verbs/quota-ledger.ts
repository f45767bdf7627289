// How writes that take of a namespace's quotas keep within them together, on whichever peers they were counted, without
// waiting for each other.
//
// The namespace has a note with a *unit*: the most that one write may take of each limit while this note stands. Such a
// write leaves a *ticket*, an empty key. Its conditions are that the note is the one that it saw, and that there are no
// more tickets which it did not see than units that fit into the room it leaves. So the last write of any order proves
// that all of them fit. Any other write puts a new note and removes the tickets, and all that were counted under the
// old note count again.
import { sizeLevel } from '../../../protocol/base/levels.ts'
import type { Condition, Write } from '../../../protocol/message/transaction.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { StoredValue } from '../../store/types.ts'
import { quotaNoteRevisions } from '../limits.ts'
import type { Rest } from '../rest.ts'

/** Billionths, by the names of limits. */
export type Amounts = ReadonlyMap<string, bigint>

/** What a write was found to take. */
export interface Taking {
  /** The most that it adds to any limit of the namespace. */
  readonly amounts: Amounts
  /** What it leaves of the limits that it takes of. */
  readonly room: Amounts
  /**
   * What it takes depends on what others take, or it changes the limits: it must have seen all before it, and be seen
   * by all after it.
   */
  readonly isAlone: boolean
}

/** What a transaction has besides its own conditions and writes. */
export interface LedgerEntry {
  readonly conditions: readonly Condition[]
  readonly writes: readonly Write[]
}

/** A note as it is stored. Those of earlier builds have no unit. */
interface Note {
  readonly unit?: { readonly [name: string]: string }
}

/** However much room there is: all tickets of a note have to be removed by one transaction. */
const mostUnseen = 1_000n

/** The key of a namespace's note. */
export const noteOf = (namespace: string): string => `/shoal/quotas/${encodeURIComponent(namespace)}`

const ticketsOf = (namespace: string): string => `${noteOf(namespace)}/`

/** Earlier builds look at the note alone. */
export const mayLeaveTickets = ({ featureLevel }: Rest): boolean => featureLevel() >= sizeLevel

/** Whether objects of the kind are the quotas themselves. */
export const isQuota = ({ group, resource }: ResourceDefinition): boolean =>
  group === '' && resource === 'resourcequotas'

/** The entry for a write that was counted on the copy as it is now. */
export function ledgerEntry(rest: Rest, namespace: string, { amounts, room, isAlone }: Taking): LedgerEntry {
  const { store } = rest.storage
  const key = noteOf(namespace)
  const prefix = ticketsOf(namespace)
  const note = store.get(key)
  const unit = unitOf(note)
  const sameNote: Condition =
    note === undefined ? { kind: 'absent', key } : { kind: 'version', key, version: note.revision }
  const unseenMost = isAlone ? 0 : unitsIn(room, unit)
  const mayShare = !isAlone && mayLeaveTickets(rest)
  const isYoung = note !== undefined && store.revision() - note.revision < quotaNoteRevisions
  const isWithinUnit = [...amounts].every(([name, amount]) => amount <= (unit.get(name) ?? 0n))
  if (mayShare && isYoung && isWithinUnit) {
    const ticket: Write = { kind: 'put', key: prefix + rest.ids.uid(), value: new Uint8Array(), terminating: false }
    return {
      conditions: [sameNote, { kind: 'limit', prefix, limit: store.count(prefix) + 1 + unseenMost }],
      writes: [ticket],
    }
  }
  // One large object must not keep the unit large for ever.
  const nextUnit = isYoung ? largerOf(unit, amounts) : amounts
  return {
    conditions: [sameNote, { kind: 'limit', prefix, limit: unseenMost }],
    writes: newNote(rest, namespace, mayShare ? nextUnit : new Map()),
  }
}

/** What else is written when an object of this kind goes: a quota leaves no tickets behind. */
export function ledgerClosing(rest: Rest, definition: ResourceDefinition, namespace: string): readonly Write[] {
  return isQuota(definition) && rest.storage.store.count(ticketsOf(namespace)) > 0
    ? newNote(rest, namespace, new Map())
    : []
}

/** Tickets go only with their note, so under one note their number tells how many writes there were. */
function newNote({ storage }: Rest, namespace: string, unit: Amounts): readonly Write[] {
  const note: Note =
    unit.size === 0 ? {} : { unit: Object.fromEntries([...unit].map(([name, amount]) => [name, String(amount)])) }
  const removals = storage.store.range(ticketsOf(namespace)).items.map(({ key }): Write => ({ kind: 'delete', key }))
  return [
    { kind: 'put', key: noteOf(namespace), value: Buffer.from(JSON.stringify(note)), terminating: false },
    ...removals,
  ]
}

function unitOf(stored: StoredValue | undefined): Amounts {
  const { unit = {} }: Note = stored === undefined ? {} : JSON.parse(Buffer.from(stored.value).toString())
  return new Map(Object.entries(unit).map(([name, amount]) => [name, BigInt(amount)]))
}

/** How many whole units fit. */
function unitsIn(room: Amounts, unit: Amounts): number {
  let fewest = mostUnseen
  for (const [name, left] of room) {
    const each = unit.get(name)
    if (each !== undefined && left / each < fewest) fewest = left / each
  }
  return Number(fewest)
}

function largerOf(one: Amounts, other: Amounts): Amounts {
  return new Map([...one, ...[...other].filter(([name, amount]) => amount > (one.get(name) ?? 0n))])
}
