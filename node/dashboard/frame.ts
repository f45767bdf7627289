// The frame around every page: the menu, the namespace, who is signed in, and which page the address names.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { noQuorumEffect } from './shared.ts'
import { wayOver } from './api.ts'
import { duration } from './health.ts'
import { anyPageOf, anyPlace, listOf } from './objects.ts'
import { Asking } from './parts/asking.ts'
import { Jump, useKeys } from './parts/keys.ts'
import { firstNamespace, Namespaces, useNamespaces } from './parts/namespaces.ts'
import { useNow } from './parts/pieces.ts'
import { chooseNamespace, namespaceNow, placeNow } from './namespace.ts'
import { partsOf } from './place.ts'
import { usePulse } from './pulse.ts'
import { leave } from './unsaved.ts'
import { Any, Kinds } from './views/any.ts'
import { Autoscalers } from './views/autoscalers.ts'
import { Events } from './views/events.ts'
import { Claims, Pods, Services, Workloads } from './views/lists.ts'
import type { PlaceProps } from './views/lists.ts'
import { pagesOfObjects } from './views/looks.ts'
import { Nodes } from './views/nodes.ts'
import { Overview } from './views/overview.ts'
import { Timeline } from './views/timeline.ts'
import { Later } from './views/later.ts'

const places = [
  ['/', 'Overview', '◉'],
  ['/projects', 'Projects', '▣'],
  ['/sites', 'Sites', '↗'],
  ['/traffic', 'Traffic', '≈'],
  ['/nodes', 'Nodes', '▦'],
  ['/workloads', 'Workloads', '❖'],
  ['/pods', 'Pods', '●'],
  ['/services', 'Services', '⇄'],
  ['/volumes', 'Volumes', '▤'],
  [anyPageOf({ group: '', resource: 'configmaps' }), 'ConfigMaps', '≡'],
  [anyPageOf({ group: '', resource: 'secrets' }), 'Secrets', '✱'],
  ['/timeline', 'Time line', '∿'],
  ['/events', 'Events', '!'],
  ['/autoscalers', 'Autoscalers', '⇅'],
  ['/kinds', 'All kinds', '…'],
  ['/apply', 'Apply YAML', '+'],
] as const

/** The session counts down in words when this little is left. */
const warnMs = 10 * 60_000

interface Visit {
  readonly path: string
  readonly namespace: string
  /** A list that is visited again begins anew, also where only its words differ. */
  readonly count: number
}

function page({ path, count }: Visit, isStale: boolean): JSX.Element {
  const [first = '', ...rest] = partsOf(path)
  const [filter = ''] = rest
  // Nodes are in no namespace. A list may have words behind it, an object has its namespace and name.
  const [namespace = '', name = '', tab = ''] = first === 'nodes' ? ['', ...rest] : rest
  if (name !== '') {
    const draw = pagesOfObjects.get(first)
    if (draw !== undefined) return draw(namespace, name, tab)
  }
  switch (first) {
    case '':
      return h(Overview, { isStale })
    case 'projects':
      return h(Later<{ readonly name: string }>, {
        key: count,
        load: async () => (await import('./views/projects.ts')).Projects,
        props: { name: filter },
      })
    case 'sites':
      return h(Later<PlaceProps>, {
        key: count,
        load: async () => (await import('./views/sites.ts')).Sites,
        props: { filter },
      })
    case 'traffic':
      return h(Later, { key: count, load: async () => (await import('./views/traffic.ts')).TrafficPage, props: {} })
    case 'nodes':
      return h(Nodes, {})
    case 'workloads':
      return h(Workloads, { key: count, filter })
    case 'pods':
      return h(Pods, { key: count, filter })
    case 'services':
      return h(Services, { key: count, filter })
    case 'volumes':
      return h(Claims, { key: count, filter })
    case 'timeline':
      return h(Timeline, {})
    case 'events':
      return h(Events, { key: count, filter })
    case 'autoscalers':
      return h(Autoscalers, {})
    case 'kinds':
      return rest.length < 2 ? h(Kinds, {}) : h(Any, { key: count, ...anyPlace(rest) })
    case 'apply':
      return h(Later, { load: async () => (await import('./views/apply.ts')).Apply, props: {} })
    default:
      return h('div', { class: 'page' }, h('h1', null, 'There is no such page'))
  }
}

function visitNow(count: number): Visit {
  const { path } = placeNow()
  return { path, namespace: namespaceNow(), count }
}

/** What is visited, and how to visit it once more, as after another namespace was chosen. */
function useAddress(): readonly [Visit, () => void] {
  const [visit, go] = useState<Visit>(() => visitNow(0))
  const shown = useRef(location.hash)
  const moved = (): void => {
    const to = location.hash
    const isGone = leave(() => {
      if (location.hash !== to) history.pushState(null, '', to)
      go(({ count }) => visitNow(count + 1))
      shown.current = location.hash
    })
    // The browser has moved already; until the reader agrees, the address is that of the page that is shown.
    if (!isGone) history.replaceState(null, '', shown.current)
  }
  useLayoutEffect(() => {
    addEventListener('hashchange', moved)
    return () => removeEventListener('hashchange', moved)
  }, [])
  return [visit, moved]
}

function toggleTheme(): void {
  const root = document.documentElement
  const isDark =
    root.dataset['theme'] === undefined
      ? matchMedia('(prefers-color-scheme: dark)').matches
      : root.dataset['theme'] === 'dark'
  root.dataset['theme'] = isDark ? 'light' : 'dark'
  localStorage.setItem('theme', root.dataset['theme'])
}

function Silence({ others }: { readonly others: readonly string[] }): JSX.Element {
  return h(
    'p',
    { class: 'silence', role: 'alert' },
    'This node does not answer. What you see is how it was. ',
    others.length === 0
      ? undefined
      : [
          'The cluster goes on without it: ',
          others.map((address) =>
            h(
              'a',
              {
                key: address,
                href: address,
                onClick: (event: Event) => {
                  // Signed in there and at the same place: the token is put behind the address only when it is
                  // followed.
                  event.preventDefault()
                  location.assign(wayOver(address))
                },
              },
              new URL(address).host,
            ),
          ),
        ],
  )
}

/** The age stands outside the alert, which screen readers would repeat with each change. */
function NoQuorum({ staleMs }: { readonly staleMs: number }): JSX.Element {
  return h(
    'p',
    { class: 'silence' },
    h('span', { role: 'alert' }, `This node has no quorum. ${noQuorumEffect} `),
    h('span', null, `What you see is about ${duration(staleMs)} old.`),
  )
}

/** Ticks by itself, so that the rest of the page need not. */
function Remaining({ endMs, signOut }: { readonly endMs: number; readonly signOut: () => void }): JSX.Element {
  const now = useNow()
  useEffect(() => {
    if (now >= endMs) signOut()
  }, [now >= endMs])
  return h(
    'small',
    { class: endMs - now < warnMs ? 'soon' : '', title: 'Until your session ends' },
    duration(endMs - now),
  )
}

/** The place in the menu that a page belongs to. */
function menuOf(path: string): string {
  const [resource = '', group = '', kind = ''] = partsOf(path)
  const any = `/kinds/${group}/${kind}`
  return resource === 'kinds' ? (places.some(([to]) => to === any) ? any : '/kinds') : listOf({ resource })
}

export interface FrameProps {
  readonly user: string
  readonly endMs: number
  readonly signOut: () => void
}

export function Frame({ user, endMs, signOut }: FrameProps): JSX.Element {
  const [visit, again] = useAddress()
  const readable = useNamespaces()
  const main = useRef<HTMLElement>(null)
  const { silence, staleMs } = usePulse()
  const top = menuOf(visit.path)
  useKeys()
  // Not later, when the reader may have put the focus somewhere already.
  useLayoutEffect(() => {
    const [resource = '', ...rest] = partsOf(visit.path)
    const name = pagesOfObjects.has(resource)
      ? rest[resource === 'nodes' ? 0 : 1]
      : resource === 'kinds'
        ? rest[3]
        : undefined
    document.title = [name, places.find(([to]) => to === top)?.[1], 'Shoal']
      .filter((part) => part !== undefined)
      .join(' · ')
    main.current?.focus()
    // On phones the menu is a line that is longer than the screen.
    document.querySelector('.side [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' })
  }, [visit])
  useEffect(() => {
    const first = readable === undefined ? namespaceNow() : firstNamespace(readable, namespaceNow())
    if (first === namespaceNow()) return
    chooseNamespace(first)
    again()
  }, [readable])
  return h(
    'div',
    { class: 'frame' },
    h(
      'nav',
      { class: 'side', 'aria-label': 'Pages' },
      h(
        'a',
        { class: 'brand', href: '#/' },
        h('img', { src: '/dashboard/icon.svg', alt: '', width: 28, height: 28 }),
        'Shoal',
      ),
      h(
        'ul',
        null,
        places.map(([to, title, sign]) =>
          h(
            'li',
            { key: to },
            h(
              'a',
              { href: `#${to}`, 'aria-current': to === top ? 'page' : undefined },
              h('i', { 'aria-hidden': 'true' }, sign),
              h('span', null, title),
            ),
          ),
        ),
      ),
    ),
    h(
      'header',
      { class: 'over' },
      readable === undefined ? undefined : h(Namespaces, { readable, chosen: again }),
      h(Jump, { places, namespaces: readable?.names ?? [] }),
      h(
        'div',
        { class: 'who' },
        h('span', { title: user }, user.split(':').at(-1)),
        h(Remaining, { endMs, signOut }),
        h('button', { class: 'small', onClick: toggleTheme, 'aria-label': 'Light or dark' }, '◐'),
        h('button', { class: 'small', onClick: signOut }, 'Sign out'),
      ),
    ),
    h(
      'main',
      { ref: main, tabIndex: -1 },
      silence === undefined ? undefined : h(Silence, { others: silence }),
      staleMs === undefined ? undefined : h(NoQuorum, { staleMs }),
      readable !== undefined && !readable.everywhere && readable.names.length === 0
        ? h(
            'p',
            { class: 'findings' },
            'You may not read anything in any namespace. Whoever looks after the cluster can give you a role.',
          )
        : undefined,
      page(visit, staleMs !== undefined),
    ),
    h(Asking, {}),
  )
}
