// Pages for every kind that has none of its own, custom resources among them: all kinds, the objects of one in the
// columns that kubectl shows, and one object with what can be told of any. Kinds with better pages lead there.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { askDeleteAll } from '../actions.ts'
import { useTable } from '../collection.ts'
import type { TableColumn, TableRow } from '../collection.ts'
import { useKinds } from '../discovery.ts'
import { isSecret, withoutValues } from '../for-people.ts'
import { age } from '../health.ts'
import type { Health } from '../health.ts'
import { anyPageOf, kinds as ownKinds, listOf, pathOf, selectedPath } from '../objects.ts'
import type { Condition, Item, Kind, ServedKind } from '../objects.ts'
import { List } from '../parts/list.ts'
import { absence, card, empty, link, useNow } from '../parts/pieces.ts'
import type { Column } from '../parts/table.ts'
import { namespaceNow } from '../namespace.ts'
import { conditionsCard, factsList, markings } from './about.ts'
import type { Fact } from './about.ts'
import { Entries } from './entries.ts'
import { Rights } from './rights.ts'
import { Single } from './single.ts'
import type { Look } from './single.ts'

const ownOf = ({ root, resource }: Kind): Kind | undefined =>
  Object.values(ownKinds).find((one) => one.resource === resource && one.root === root)

/** Where a kind's objects are listed best. */
const listPage = (kind: ServedKind): string => {
  const own = ownOf(kind)
  return own === undefined || own === ownKinds.events || own === ownKinds.endpointSlices ? anyPageOf(kind) : listOf(own)
}

export function Kinds(): JSX.Element {
  const { kinds, trouble } = useKinds()
  const [text, setText] = useState('')
  const wanted = text.toLowerCase()
  const shown = kinds.filter(({ kind, group, resource, shortNames }) =>
    [kind, group, resource, ...shortNames].some((word) => word.toLowerCase().includes(wanted)),
  )
  const groups = [...Map.groupBy(shown, ({ group }) => group)].sort(([a], [b]) => a.localeCompare(b))
  return h(
    'div',
    { class: 'page' },
    h(
      'header',
      { class: 'top' },
      h('h1', null, 'All kinds', h('small', null, kinds.length)),
      h('input', {
        type: 'search',
        class: 'filter',
        placeholder: 'Name, group or short name',
        'aria-label': 'Filter kinds',
        value: text,
        onInput: (event: Event) => {
          if (event.target instanceof HTMLInputElement) setText(event.target.value)
        },
      }),
    ),
    trouble === '' ? undefined : h('p', { class: 'trouble', role: 'alert' }, trouble),
    kinds.length === 0 && trouble === '' ? empty('Asking for the kinds …') : undefined,
    groups.map(([group, members]) =>
      card(
        group === '' ? 'Core' : group,
        h(
          'ul',
          { class: 'kinds' },
          members.map((kind) => h('li', { key: kind.resource }, link(listPage(kind), kind.kind))),
        ),
      ),
    ),
  )
}

/** Cells that are said elsewhere in the row. */
const isTold = ({ name }: TableColumn): boolean => name === 'Name' || name === 'Age' || name === 'Namespace'

const textOf = (cell: unknown): string =>
  cell === null || cell === undefined || cell === ''
    ? '–'
    : typeof cell === 'object'
      ? JSON.stringify(cell)
      : String(cell)

function columnsOf(kind: ServedKind, told: readonly TableColumn[], now: number): readonly Column<TableRow>[] {
  return [
    {
      title: 'Name',
      lead: true,
      sort: ({ metadata }) => metadata.name,
      cell: ({ metadata: { name, namespace = '' } }) =>
        h(
          'span',
          null,
          link(anyPageOf(kind, namespace, name), name, 'name'),
          namespace === '' ? undefined : [h('br', null), h('small', null, namespace)],
        ),
    },
    ...told.flatMap((column, i): Column<TableRow>[] =>
      isTold(column) || column.priority > 0
        ? []
        : [
            {
              title: column.name,
              wide: i > 2,
              cell: ({ cells }) => h('span', { title: textOf(cells[i]) }, textOf(cells[i])),
              sort: ({ cells }) => (typeof cells[i] === 'number' ? cells[i] : textOf(cells[i])),
            },
          ],
    ),
    {
      title: 'Age',
      end: true,
      cell: ({ metadata }) => age(metadata.creationTimestamp, now),
      sort: ({ metadata }) => -Date.parse(metadata.creationTimestamp ?? ''),
    },
  ]
}

const itself = (row: TableRow): TableRow => row

export function AnyList({ kind, filter }: { readonly kind: ServedKind; readonly filter: string }): JSX.Element {
  const now = useNow()
  const found = useTable(pathOf(kind, kind.isNamespaced ? namespaceNow() : ''))
  const told = found.items[0]?.columns
  const columns = useMemo(() => columnsOf(kind, told ?? [], now), [kind, told, now])
  return h(List<TableRow>, {
    filter,
    place: anyPageOf(kind),
    title: kind.kind,
    rows: found.items,
    columns,
    itemOf: itself,
    layout: `any columns-${Math.min(columns.length, 9)}`,
    phonePx: 84,
    missing: absence(found, kind.kind),
    words: ({ cells }) => cells.map(textOf).join(' '),
    deeds: kind.verbs.includes('delete')
      ? [{ word: 'Delete', danger: true, run: (rows) => askDeleteAll(rows.map((item) => ({ kind, item }))) }]
      : [],
  })
}

/** What any object may have that is worth a look. */
interface Known extends Item {
  readonly data?: { readonly [key: string]: string } | null
  readonly binaryData?: { readonly [key: string]: string } | null
  readonly rules?: Parameters<typeof Rights>[0]['rules']
  readonly status?: { readonly conditions?: readonly Condition[] | null }
}

function Facts({ kind, item }: { readonly kind: ServedKind; readonly item: Item }): JSX.Element {
  const now = useNow()
  const { name, namespace, creationTimestamp } = item.metadata
  const row = useTable(selectedPath(kind, { namespace, name })).items[0]
  const cells = (row?.columns ?? []).flatMap((column, i): Fact[] =>
    isTold(column) ? [] : [[column.name, textOf(row?.cells[i])]],
  )
  return factsList([...cells, ['Age', age(creationTimestamp, now)]])
}

/** Many kinds say by the condition Ready how they fare, custom ones among them. */
function healthOf({ metadata, status }: Known): Health | undefined {
  if (metadata.deletionTimestamp !== undefined) return { tone: 'busy', word: 'Deleting' }
  const ready = (Array.isArray(status?.conditions) ? status.conditions : []).find(
    ({ type }) => type === 'Ready' || type === 'Available',
  )
  return ready === undefined
    ? undefined
    : ready.status === 'True'
      ? { tone: 'good', word: ready.type }
      : { tone: 'busy', word: ready.reason ?? `Not ${ready.type}` }
}

const lookOf = (kind: ServedKind): Look<Known> => ({
  kind,
  health: healthOf,
  listPage: listPage(kind),
  pageOf: (namespace, name, tab) => anyPageOf(kind, namespace, name, tab),
  overview: (item) =>
    h(
      'div',
      { class: 'stack' },
      h(Facts, { kind, item }),
      item.data == null && item.binaryData == null
        ? undefined
        : h(Entries, { isSecret: isSecret(kind), data: item.data ?? {}, binaryData: item.binaryData ?? {} }),
      item.rules === undefined || kind.group !== 'rbac.authorization.k8s.io'
        ? undefined
        : h(Rights, { item, rules: item.rules }),
      conditionsCard(Array.isArray(item.status?.conditions) ? item.status.conditions : []),
      markings(isSecret(kind) ? withoutValues(item) : item),
    ),
})

export interface AnyProps {
  readonly group: string
  readonly resource: string
  readonly namespace: string
  readonly name: string
  readonly tab: string
}

/** The list of a kind, or one object of it; words that narrow the list stand where a namespace would. */
export function Any({ group, resource, namespace, name, tab }: AnyProps): JSX.Element {
  const { kinds, trouble } = useKinds()
  const kind = kinds.find((one) => one.group === group && one.resource === resource)
  if (kind === undefined)
    return h(
      'div',
      { class: 'page' },
      h('h1', null, resource),
      empty(
        trouble !== ''
          ? trouble
          : kinds.length === 0
            ? 'Asking for the kinds …'
            : 'The cluster has no such kind (any more).',
      ),
    )
  if (name === '') return h(AnyList, { key: `${group}/${resource}`, kind, filter: namespace })
  return h(Single<Known>, { look: lookOf(kind), namespace, name, tab })
}
