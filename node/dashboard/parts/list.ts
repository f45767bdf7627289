// A table with what people need around it: words and labels that narrow it, the states as buttons, columns that sort,
// and rows that are chosen to do something with all of them. Words, state and order stay in the address, so they
// survive a reload and can be sent to others.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { toneWords } from '../health.ts'
import type { Tone } from '../health.ts'
import type { Item } from '../objects.ts'
import { noteAddress } from '../namespace.ts'
import { placeIn } from '../place.ts'
import { empty } from './pieces.ts'
import { Table } from './table.ts'
import type { Column, Order } from './table.ts'

/** Something that may be done to several rows at once. */
export interface Deed<T> {
  readonly word: string
  readonly danger?: boolean
  readonly run: (rows: readonly T[]) => void
}

export interface ListProps<T> {
  /** Where the list is in the address. */
  readonly place: string
  readonly title: string
  readonly rows: readonly T[]
  readonly columns: readonly Column<T>[]
  readonly itemOf: (row: T) => Item
  readonly layout: string
  /** Words of a row that are looked through, beside its name and namespace. */
  readonly words?: (row: T) => string
  readonly toneOf?: (row: T) => Tone
  readonly deeds?: readonly Deed<T>[]
  readonly missing: JSX.Element | undefined
  readonly phonePx: number
  /** The words by which the list is narrowed when it is opened. */
  readonly filter: string
}

const tones: readonly Tone[] = ['bad', 'busy', 'good', 'idle']

/** Whether a row has all the words; `app=web` and `app!=web` look at labels. */
export function matches(wanted: readonly string[], { metadata }: Item, text: string): boolean {
  const all = text.toLowerCase()
  return wanted.every((word) => {
    const [, key = '', not = '', value = ''] = /^([^=!]+)(!?)=+(.*)$/.exec(word) ?? []
    // The name of a role may hold an equals sign.
    if (key !== '' && metadata.name.includes(word)) return true
    if (key === '') return all.includes(word.toLowerCase())
    return (metadata.labels?.[key] === value) === (not === '')
  })
}

const collator = new Intl.Collator(undefined, { numeric: true })

const orderIn = (sort: string | undefined): Order | undefined =>
  sort === undefined ? undefined : { title: sort.replace(/^-/, ''), isDown: sort.startsWith('-') }
const sortOf = (order: Order | undefined): string | undefined =>
  order === undefined ? undefined : `${order.isDown ? '-' : ''}${order.title}`

/** The rows in the order that a column gives them; rows that are alike there keep theirs. */
export function ordered<T>(rows: readonly T[], columns: readonly Column<T>[], order: Order | undefined): readonly T[] {
  const valueOf = columns.find(({ title }) => title === order?.title)?.sort
  if (order === undefined || valueOf === undefined) return rows
  const sign = order.isDown ? -1 : 1
  const compare = (a: string | number, b: string | number): number =>
    typeof a === 'string' && typeof b === 'string' ? collator.compare(a, b) : a < b ? -1 : a > b ? 1 : 0
  return rows
    .map((row) => ({ row, value: valueOf(row) }))
    .sort((a, b) => sign * compare(a.value, b.value))
    .map(({ row }) => row)
}

export function List<T>({
  filter,
  place,
  title,
  rows,
  columns,
  itemOf,
  layout,
  words = () => '',
  toneOf,
  deeds = [],
  missing,
  phonePx,
}: ListProps<T>): JSX.Element {
  const [text, setText] = useState(filter)
  const [state, setState] = useState(() => placeIn(location.hash).state)
  const [order, setOrder] = useState(() => orderIn(placeIn(location.hash).sort))
  const [chosen, choose] = useState<ReadonlySet<string>>(new Set())
  const narrow = (typed: string, tone: string): void => {
    setText(typed)
    setState(tone)
    noteAddress({
      path: `${place}${typed === '' ? '' : `/${encodeURIComponent(typed)}`}`,
      namespace: undefined,
      state: tone,
      sort: sortOf(order),
    })
  }
  const sort = (next: Order | undefined): void => {
    setOrder(next)
    noteAddress({ ...placeIn(location.hash), sort: sortOf(next) })
  }
  const wanted = text.split(/\s+/).filter((word) => word !== '')
  const named = useMemo(
    () =>
      wanted.length === 0
        ? rows
        : rows.filter((row) => {
            const item = itemOf(row)
            return matches(
              wanted,
              item,
              `${item.metadata.name} ${item.metadata.namespace ?? ''} ${words(row)} ${toneOf === undefined ? '' : toneWords[toneOf(row)]}`,
            )
          }),
    [rows, text, columns],
  )
  const shown = useMemo(
    () =>
      ordered(
        state === '' || toneOf === undefined ? named : named.filter((row) => toneOf(row) === state),
        columns,
        order,
      ),
    [named, state, order, columns],
  )
  const counts = new Map<Tone, number>()
  if (toneOf !== undefined) for (const tone of named.map(toneOf)) counts.set(tone, (counts.get(tone) ?? 0) + 1)
  const keyOf = (row: T): string => itemOf(row).metadata.uid
  const taken = chosen.size === 0 ? [] : rows.filter((row) => chosen.has(keyOf(row)))
  return h(
    'div',
    { class: 'page full' },
    h(
      'header',
      { class: 'top' },
      h(
        'h1',
        null,
        title,
        h('small', null, shown.length === rows.length ? rows.length : `${shown.length} of ${rows.length}`),
      ),
      toneOf === undefined || rows.length === 0
        ? undefined
        : h(
            'div',
            { class: 'states', role: 'group', 'aria-label': 'Narrow to a state' },
            tones.map((tone) => {
              const count = counts.get(tone) ?? 0
              if (count === 0 && state !== tone) return undefined
              return h(
                'button',
                {
                  key: tone,
                  class: `small state ${tone}`,
                  'aria-pressed': state === tone,
                  onClick: () => narrow(text, state === tone ? '' : tone),
                },
                `${count} ${toneWords[tone]}`,
              )
            }),
          ),
      h('input', {
        type: 'search',
        class: 'filter',
        placeholder: 'Words, or label=value',
        'aria-label': `Filter ${title}`,
        value: text,
        onInput: (event: Event) => {
          if (event.target instanceof HTMLInputElement) narrow(event.target.value, state)
        },
      }),
    ),
    taken.length === 0
      ? undefined
      : h(
          'div',
          { class: 'chosen', role: 'region', 'aria-label': 'Chosen rows' },
          h('b', null, `${taken.length} chosen`),
          deeds.map(({ word, danger, run }) =>
            h(
              'button',
              { key: word, class: danger === true ? 'small danger' : 'small', onClick: () => run(taken) },
              word,
            ),
          ),
          h('button', { class: 'small', onClick: () => choose(new Set()) }, 'Choose none'),
        ),
    missing ??
      (shown.length === 0
        ? empty(rows.length === 0 ? `There are no ${title} here.` : `No ${title} match.`)
        : h(Table<T>, {
            label: title,
            rows: shown,
            columns,
            keyOf,
            layout,
            phonePx,
            order,
            sort,
            ...(deeds.length === 0 ? {} : { chosen, choose, nameOf: (row: T) => itemOf(row).metadata.name }),
          })),
  )
}
