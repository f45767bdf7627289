// The page of one object: how it fares, what may be done to it, and behind tabs what is told of it. The tab stays in the address, so
// that each can be sent to somebody else. What is special about a kind is its look, in pod.ts and looks.ts.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { severityOf } from '../shared.ts'
import { askDelete } from '../actions.ts'
import { useCollection } from '../collection.ts'
import { failing } from '../explained.ts'
import type { Health } from '../health.ts'
import { listOf, pageOf, selectedPath } from '../objects.ts'
import type { Item, Kind } from '../objects.ts'
import { absence, badge, empty } from '../parts/pieces.ts'
import { Events, Yaml } from './about.ts'
import { useAnswer, whyCard } from './why.ts'

export interface Tab<T> {
  readonly key: string
  readonly title: string
  readonly part: (item: T) => JSX.Element
}

export interface Look<T extends Item> {
  readonly kind: Kind
  readonly health?: (item: T) => Health | undefined
  /** Buttons beside the name, before the one that deletes. */
  readonly acts?: (item: T) => ComponentChild
  readonly overview: (item: T) => JSX.Element
  /** Beside overview, events and YAML. */
  readonly tabs?: readonly Tab<T>[]
  /** What is still known of an object that does not exist. */
  readonly whenGone?: (namespace: string, name: string) => JSX.Element
  /** Nodes are not deleted by hand: their peer would make them anew. */
  readonly isKept?: boolean
  /** Of kinds whose pages are not under the name of their resource. */
  readonly pageOf?: (namespace: string, name: string, tab: string) => string
  readonly listPage?: string
}

export interface SingleProps<T extends Item> {
  readonly look: Look<T>
  readonly namespace: string
  readonly name: string
  readonly tab: string
}

/** Tabs whose part fills the window and scrolls by itself. */
const isFull = (tab: string): boolean => tab !== '' && tab !== 'events'

export function Single<T extends Item>({ look, namespace, name, tab }: SingleProps<T>): JSX.Element {
  const { kind, health, acts, overview, tabs = [], isKept = false, listPage = listOf(kind), pageOf: placeOf = (...where) => pageOf(kind, ...where) } = look
  const found = useCollection<T>(selectedPath(kind, { namespace, name }))
  const answer = useAnswer({ kind, namespace, name })
  const item = found.items[0]
  if (item === undefined) return h('div', { class: 'page' }, h('h1', null, name), absence(found, `this ${kind.kind}`) ?? [empty(`There is no such ${kind.kind} (any more).`), look.whenGone?.(namespace, name)])
  const own = health?.(item)
  const isBroken = answer !== undefined && severityOf(answer.causes) === 'broken'
  const fares = isBroken ? failing(own) : own
  const all: readonly Tab<T>[] = [
    { key: '', title: 'Overview', part: overview }, { key: 'events', title: 'Events', part: () => h(Events, { item }) }, ...tabs,
    { key: 'yaml', title: 'YAML', part: () => h(Yaml, { kind, item }) },
  ]
  return h('div', { class: isFull(tab) ? 'page full' : 'page' },
    h('header', { class: 'top' },
      h('h1', null, name, h('small', null, kind.kind === 'Pod' ? namespace : `${kind.kind}${namespace === '' ? '' : ` in ${namespace}`}`), fares === undefined ? undefined : badge(fares)),
      h('span', { class: 'acts' }, acts?.(item), isKept ? undefined : h('button', { class: 'small danger', onClick: () => askDelete(kind, item, () => { location.hash = listPage }) }, 'Delete'))),
    h('nav', { class: 'tabs', 'aria-label': `Of this ${kind.kind}` }, all.map(({ key, title }) => h('a', { key, href: `#${placeOf(namespace, name, key)}`, 'aria-current': key === tab ? 'page' : undefined }, title))),
    tab === '' ? whyCard(answer) : undefined,
    (all.find(({ key }) => key === tab) ?? all[0])?.part(item))
}
