// What guests are told of the state: who belongs to the cluster, who does not any more, what it is to run, and its
// authority's certificates. Both sides cut the same rows into the same parts and compare their hashes, so that only
// parts that differ travel, and a guest that was away asks for no more than what changed. Pure but for its reads.
import { createHash } from 'node:crypto'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { tableRowBytes } from '../limits.ts'
import {
  authorityKey,
  forGuestsKeys,
  forGuestsPrefixes,
  levelsPrefix,
  parseObject,
  upgradeKey,
  upgradePrefix,
} from '../records.ts'

/** A key and its value, which is JSON. */
export type TableRow = readonly [key: string, value: string]

export interface TablePart {
  readonly hash: string
  readonly rows: readonly TableRow[]
}

/** More: longer questions; fewer: a part of a large cluster does not fit into an answer. */
const partsCount = 64

const hashOf = (text: string): Buffer => createHash('sha256').update(text).digest()

/** Stored rows never change, so each is decoded and placed once. */
const decoded = new WeakMap<StoredValue, TableRow>()
const places = new WeakMap<TableRow, number>()

function rowOf(stored: StoredValue): TableRow {
  return decoded.getOrInsertComputed(stored, () => [stored.key, textOf(stored)])
}

/** The number of the part that has this row. */
function placeOf(row: TableRow): number {
  return places.getOrInsertComputed(row, () => (hashOf(row[0])[0] ?? 0) % partsCount)
}

/** All rows that guests may know, in the order in which parts have them. */
export function rowsForGuests(store: StateReader): readonly TableRow[] {
  // Each member writes its own, and one that fits into no answer would keep the others' from all guests. The wish of an
  // upgrade names all members.
  const ofMembers = forGuestsPrefixes
    .flatMap((prefix) => store.range(prefix).items)
    .filter(({ key, value }) => key === upgradeKey || value.length <= tableRowBytes)
  return [...ofMembers, ...forGuestsKeys.flatMap((key) => store.get(key) ?? [])].map(rowOf)
}

/** All parts of these rows, in their order. */
export function cutRows(rows: readonly TableRow[]): readonly TablePart[] {
  const byPlace = Map.groupBy(rows, placeOf)
  return Array.from({ length: partsCount }, (_, place) => partOf(byPlace.get(place) ?? []))
}

/** All parts of what a store has. */
export const tableOf = (store: StateReader): readonly TablePart[] => cutRows(rowsForGuests(store))

/** The same table with a few more rows, as if they had been cut with the others. */
export function withRows(table: readonly TablePart[], more: readonly TableRow[]): readonly TablePart[] {
  const byPlace = Map.groupBy(more, placeOf)
  return table.map((part, place) =>
    byPlace.has(place) ? partOf([...part.rows, ...(byPlace.get(place) ?? [])].sort(byOrder)) : part,
  )
}

/**
 * A follower knows levels and upgrades only as far as they concern itself. So of a part that comes from one, those rows
 * stay as they were.
 */
export function atSecondHand(came: TablePart, had: TablePart | undefined): TablePart {
  const isPersonal = ([key]: TableRow): boolean => key.startsWith(levelsPrefix) || key.startsWith(upgradePrefix)
  const taken = came.rows.filter((row) => !isPersonal(row))
  return partOf([...taken, ...(had?.rows.filter(isPersonal) ?? [])].sort(byOrder))
}

const groups = [...forGuestsPrefixes, ...forGuestsKeys]
const groupOf = ([key]: TableRow): number => groups.findIndex((group) => key.startsWith(group))
const byOrder = (a: TableRow, b: TableRow): number => groupOf(a) - groupOf(b) || (a[0] < b[0] ? -1 : 1)

/** A part of these rows. */
export const partOf = (rows: readonly TableRow[]): TablePart => ({
  rows,
  hash: hashOf(JSON.stringify(rows)).toString('base64url').slice(0, 8),
})

function textOf({ key, value }: StoredValue): string {
  if (key !== authorityKey) return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString()
  // The private key is sealed in the record; it is for those that sign.
  const { certificate, earlier, chain } = parseObject(value) ?? {}
  return JSON.stringify({ certificate, earlier, chain })
}
