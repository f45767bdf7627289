// Joins the tables of a new release with those that we have. Nothing that an earlier release served goes away, and what
// is new says since which release it exists: while a cluster speaks an older one, that is held back.
import type { DefinitionRow, FieldRow, Row } from '../facts.ts'
import { minorOf } from './gates.ts'

const byKey =
  <Item>(keyOf: (item: Item) => string) =>
  (a: Item, b: Item): number =>
    Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))
const list = (text: string): readonly string[] => (text === '' ? [] : text.split(','))

/** The new rows, each joined with the old one of its key, and after them the old ones that have no successor. */
export function joined<Item>(
  old: readonly Item[],
  fresh: readonly Item[],
  keyOf: (item: Item) => string,
  join: (item: Item, before?: Item) => Item = (item) => item,
): Item[] {
  const before = new Map(old.map((item) => [keyOf(item), item]))
  const keys = new Set(fresh.map(keyOf))
  return [...fresh.map((item) => join(item, before.get(keyOf(item)))), ...old.filter((item) => !keys.has(keyOf(item)))]
}

/** The releases, oldest first, with this version of the one that is taken in. */
export function joinedReleases(old: readonly Row<'releases'>[], taken: Row<'releases'>): readonly Row<'releases'>[] {
  const newest = old.at(-1)?.release ?? ''
  if (minorOf(taken.release) < minorOf(newest))
    throw new Error(`The facts are of Kubernetes ${newest} already; name that release or a later one.`)
  return [...old.filter(({ release }) => release !== taken.release), taken]
}

/** Definitions of both releases, by name. */
export function joinedDefinitions(
  old: readonly DefinitionRow[],
  fresh: readonly DefinitionRow[],
): readonly DefinitionRow[] {
  const keyOf = (row: DefinitionRow): string => row.definition
  return joined(old, fresh, keyOf).sort(byKey(keyOf))
}

/**
 * Fields of both releases, by definition and name. Those of a new definition need no mark: the field or kind that leads
 * to it has one. A field that `isTurnedOn` by this release counts as new, because older peers drop it.
 */
export function joinedFields(
  old: readonly FieldRow[],
  fresh: readonly FieldRow[],
  release: string,
  isTurnedOn: (row: FieldRow, before: FieldRow) => boolean,
): readonly FieldRow[] {
  const known = new Set(old.map((row) => row.definition))
  const keyOf = (row: FieldRow): string => `${row.definition} ${row.field}`
  const join = (row: FieldRow, before?: FieldRow): FieldRow => {
    if (before === undefined) return { ...row, since: known.has(row.definition) ? release : '' }
    // Values that are listed for the first time are not new, only the list is.
    const added = before.enum === '' ? [] : list(row.enum).filter((value) => !list(before.enum).includes(value))
    return {
      ...row,
      since: isTurnedOn(row, before) ? release : before.since,
      new_values: [...list(before.new_values), ...added.map((value) => `${value}@${release}`)].join(),
      zero_before: before.zero_before || (before.zero === row.zero ? '' : before.zero),
      required_before: before.required_before || (before.required === row.required ? '' : before.required),
    }
  }
  return joined(old, fresh, keyOf, join).sort(byKey(keyOf))
}

/** The group, version and name of a resource as one text. */
export const resourceKey = (row: {
  readonly group: string
  readonly version: string
  readonly resource: string
}): string => `${row.group}/${row.version}/${row.resource}`

/** Resources of both releases. */
export function joinedResources(
  old: readonly Row<'resources'>[],
  fresh: readonly Row<'resources'>[],
  release: string,
): readonly Row<'resources'>[] {
  return joined(old, fresh, resourceKey, (row, before) => ({ ...row, since: before?.since ?? release }))
}
