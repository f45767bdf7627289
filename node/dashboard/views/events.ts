// All events, the newest first: what the cluster did, and what went wrong.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useCollection } from '../collection.ts'
import { age, eventMs } from '../health.ts'
import type { Tone } from '../health.ts'
import { kinds, pageOf, pathOf } from '../objects.ts'
import type { KubeEvent } from '../objects.ts'
import { List } from '../parts/list.ts'
import { absence, badge, link, useNow } from '../parts/pieces.ts'
import type { Column } from '../parts/table.ts'
import { namespaceNow } from '../namespace.ts'

const toneOf = ({ type }: KubeEvent): Tone => (type === 'Warning' ? 'bad' : 'good')

/** What the event is about, as a way to it if its kind has pages. */
function aboutOf({ involvedObject: { kind = '', name = '', namespace = '' } }: KubeEvent): JSX.Element {
  const known = Object.values(kinds).find((one) => one.kind === kind)
  return h(
    'span',
    null,
    known === undefined
      ? h('b', null, name)
      : link(pageOf(known, known === kinds.nodes ? '' : namespace, name), name, 'name'),
    h('br', null),
    h('small', null, `${kind}${namespace === '' ? '' : ` in ${namespace}`}`),
  )
}

export function Events({ filter }: { readonly filter: string }): JSX.Element {
  const events = useCollection<KubeEvent>(pathOf(kinds.events, namespaceNow()))
  const now = useNow(events.items.length)
  const rows = useMemo(() => [...events.items].sort((a, b) => eventMs(b) - eventMs(a)), [events.items])
  const columns = useMemo(
    (): readonly Column<KubeEvent>[] => [
      { title: 'About', lead: true, cell: aboutOf, sort: ({ involvedObject }) => involvedObject.name ?? '' },
      {
        title: 'Reason',
        cell: (event) => badge({ tone: toneOf(event), word: event.reason ?? '' }),
        sort: ({ reason }) => reason ?? '',
      },
      { title: 'Message', broad: true, cell: ({ message }) => h('span', { title: message }, message) },
      { title: 'Times', wide: true, end: true, cell: ({ count }) => count ?? 1, sort: ({ count }) => -(count ?? 1) },
      {
        title: 'Last',
        end: true,
        cell: (event) => age(new Date(eventMs(event)).toISOString(), now),
        sort: (event) => -eventMs(event),
      },
    ],
    [now],
  )
  return h(List<KubeEvent>, {
    filter,
    place: '/events',
    title: 'Events',
    rows,
    columns,
    itemOf: (event) => event,
    layout: 'events',
    phonePx: 112,
    missing: absence(events, 'events'),
    toneOf,
    words: ({ involvedObject, reason, message }) =>
      `${involvedObject.kind} ${involvedObject.name} ${reason} ${message}`,
  })
}
