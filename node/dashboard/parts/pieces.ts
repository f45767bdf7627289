// The small pieces of which all pages are made: tones, cards, links, empty places, and the page's own clock. No piece sets HTML:
// names and messages from the cluster are always text.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { useEffect, useReducer } from 'preact/hooks'
import type { Collection } from '../collection.ts'
import type { Health } from '../health.ts'
import { kinds, pageOf } from '../objects.ts'
import type { Item } from '../objects.ts'

/** A coloured dot and its word: never the colour alone. */
export const badge = ({ tone, word }: Health): JSX.Element => h('span', { class: `badge ${tone}` }, h('i', { 'aria-hidden': 'true' }), word)

export const link = (to: string, text: ComponentChild, kind = ''): JSX.Element => h('a', { href: `#${to}`, class: kind }, text)

export const card = (title: string, ...children: ComponentChild[]): JSX.Element => h('section', { class: 'card', 'aria-label': title }, h('h2', null, title), ...children)

export const empty = (text: string): JSX.Element => h('p', { class: 'empty' }, text)

/** A list that folds away all but its first lines; undefined without any. */
export function firstLines(lines: readonly JSX.Element[], count: number): JSX.Element | undefined {
  if (lines.length === 0) return undefined
  const rest = lines.slice(count)
  const folded = h('details', null, h('summary', null, `${rest.length} more`), h('ul', { class: 'lines' }, rest))
  return h('div', null, h('ul', { class: 'lines' }, lines.slice(0, count)), rest.length > 0 && folded)
}

/** What stands beside a name. */
export const where = (namespace = '', kind = ''): JSX.Element => h('span', { class: 'where' }, ` ${kind}${namespace === '' ? '' : ` in ${namespace}`}`)

export const podLink = (namespace: string, name: string, tab = ''): string => pageOf(kinds.pods, namespace, name, tab)

/** A number with its name, for the top of a page. */
export const figure = (value: ComponentChild, name: string, tone = ''): JSX.Element => h('div', { class: `figure ${tone}` }, h('strong', null, value), h('span', null, name))

/** What to say instead of a collection that is not there; undefined when it is. */
export function absence(collection: Collection<Item>, what: string): JSX.Element | undefined {
  if (collection.refused?.code === 403) return h('p', { class: 'empty', role: 'note' }, `You may not see ${what}: ${collection.refused.message}`)
  if (collection.refused?.code === 404) return empty(`This cluster has no ${what}.`)
  if (!collection.loaded) return h('p', { class: 'empty', role: 'status' }, collection.trouble === '' ? `Reading ${what} …` : `Waiting for ${what}: ${collection.trouble}`)
  return undefined
}

const objectsPerSecond = 6_000

/** The time, again every second, so that ages move. A page that judges many `objects` anew each time gets it more seldom. */
export function useNow(objects = 0): number {
  const seconds = Math.ceil((objects + 1) / objectsPerSecond)
  const [now, tick] = useReducer(() => Date.now(), Date.now())
  useEffect(() => {
    const timer = setInterval(() => tick(undefined), seconds * 1000)
    return () => clearInterval(timer)
  }, [seconds])
  return now
}

/** What a failure says to people. */
export const wordsOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
