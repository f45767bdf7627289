// Keys for who would rather not use a mouse, as in k9s: `:` or Ctrl+K goes to a page, a kind or a namespace by its
// name, `/` narrows the list, j and k walk through its rows, and letters open the parts of an object. `?` names them
// all.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useKinds } from '../discovery.ts'
import { anyPageOf } from '../objects.ts'
import { chooseNamespace } from '../namespace.ts'
import { placeIn } from '../place.ts'

/** Tabs of an object by their key. */
const tabs: { readonly [key: string]: string } = { l: 'log', s: 'shell', e: 'events', y: 'yaml' }

const help: readonly (readonly [string, string])[] = [
  [': or Ctrl+K', 'go to a page, a kind or a namespace'],
  ['/', 'narrow the list'],
  ['j and k', 'next and previous row'],
  ['Enter', 'open the row'],
  ['l, s, e, y', 'log, shell, events, YAML of an object'],
  ['Esc', 'back'],
  ['?', 'these keys'],
]

const mostFound = 12

interface Goal {
  readonly name: string
  readonly what: string
  readonly words: string
  readonly go: () => void
}

const typing = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && target.closest('input, textarea, select, dialog, .console') !== null

/** Moves the focus to the next row's name, or the one before. */
function step(by: number): void {
  const names = [...document.querySelectorAll<HTMLElement>('.table .body .row a.name')]
  const at = names.findIndex((name) => name === document.activeElement)
  const next = at < 0 ? names[0] : names[at + by]
  next?.focus()
  next?.scrollIntoView({ block: 'nearest' })
}

/** Opens a part of the object whose page is shown, or whose row has the focus. */
function openTab(tab: string): void {
  const focused =
    document.activeElement instanceof HTMLAnchorElement && document.activeElement.classList.contains('name')
      ? document.activeElement.hash
      : undefined
  const known = [...document.querySelectorAll<HTMLAnchorElement>('.tabs a')].find(({ hash }) =>
    placeIn(hash).path.endsWith(`/${tab}`),
  )
  if (focused !== undefined) location.hash = `${placeIn(focused).path}/${tab}`
  else known?.click()
}

/** The keys that work wherever nobody types. */
export function useKeys(): void {
  // A plain effect runs only after the page was painted, and a key that is pressed until then would be lost.
  useLayoutEffect(() => {
    const pressed = (event: KeyboardEvent): void => {
      if (
        event.ctrlKey ||
        event.metaKey ||
        event.altKey ||
        typing(event.target) ||
        document.querySelector('dialog[open]') !== null
      )
        return
      const tab = tabs[event.key]
      if (event.key === '/') document.querySelector<HTMLElement>('.filter')?.focus()
      else if (event.key === 'j' || event.key === 'k') step(event.key === 'j' ? 1 : -1)
      else if (event.key === 'Escape') history.back()
      else if (tab !== undefined) openTab(tab)
      else return
      event.preventDefault()
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  }, [])
}

export interface JumpProps {
  readonly places: readonly (readonly [to: string, title: string, sign: string])[]
  readonly namespaces: readonly string[]
}

/** Goes to what is named in a few letters. */
export function Jump({ places, namespaces }: JumpProps): JSX.Element {
  const [isOpen, open] = useState<'' | 'goals' | 'help'>('')
  useLayoutEffect(() => {
    const pressed = (event: KeyboardEvent): void => {
      const isCall =
        (event.key === 'k' && (event.ctrlKey || event.metaKey)) || (event.key === ':' && !typing(event.target))
      if (!isCall && (event.key !== '?' || typing(event.target))) return
      event.preventDefault()
      open(isCall ? 'goals' : 'help')
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  }, [])
  return h(
    'span',
    { class: 'jump' },
    h('button', { class: 'small', title: 'Press : or Ctrl+K', onClick: () => open('goals') }, 'Go to …'),
    isOpen === 'goals'
      ? h(Goals, { places, namespaces, close: () => open('') })
      : isOpen === 'help'
        ? h(Help, { close: () => open('') })
        : undefined,
  )
}

/** The browser's own dialog, which keeps the keyboard inside and gives the focus back. */
function useDialog(): { readonly current: HTMLDialogElement | null } {
  const element = useRef<HTMLDialogElement>(null)
  // Before the next key is pressed: people type on.
  useLayoutEffect(() => element.current?.showModal(), [])
  return element
}

function Help({ close }: { readonly close: () => void }): JSX.Element {
  const element = useDialog()
  return h(
    'dialog',
    { ref: element, onClose: close, 'aria-labelledby': 'keys' },
    h(
      'form',
      { method: 'dialog' },
      h('h2', { id: 'keys' }, 'Keys'),
      h(
        'dl',
        { class: 'keys' },
        help.map(([key, does]) => h('div', { key }, h('dt', null, key), h('dd', null, does))),
      ),
      h('div', { class: 'actions' }, h('button', { class: 'primary' }, 'Close')),
    ),
  )
}

function Goals({ places, namespaces, close }: JumpProps & { readonly close: () => void }): JSX.Element {
  const element = useDialog()
  const { kinds } = useKinds()
  const [text, setText] = useState('')
  const [at, move] = useState(0)
  const visit = (to: string) => (): void => {
    location.hash = to
  }
  const goals: readonly Goal[] = [
    ...places.map(([to, title]) => ({ name: title, what: 'page', words: title, go: visit(to) })),
    ...namespaces.map((name) => ({
      name,
      what: 'namespace',
      words: name,
      go: () => {
        chooseNamespace(name)
        dispatchEvent(new HashChangeEvent('hashchange'))
      },
    })),
    ...kinds.map((kind) => ({
      name: kind.kind,
      what: kind.group === '' ? 'kind' : `kind of ${kind.group}`,
      words: `${kind.kind} ${kind.resource} ${kind.shortNames.join(' ')}`,
      go: visit(anyPageOf(kind)),
    })),
  ]
  const wanted = text.toLowerCase()
  const rank = ({ words }: Goal): number =>
    words
      .toLowerCase()
      .split(' ')
      .some((word) => word === wanted)
      ? 0
      : words.toLowerCase().startsWith(wanted)
        ? 1
        : 2
  const found = goals
    .filter(({ words }) => words.toLowerCase().includes(wanted))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, mostFound)
  const go = (goal: Goal | undefined): void => {
    element.current?.close()
    goal?.go()
  }
  const pressed = (event: KeyboardEvent): void => {
    if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
    event.preventDefault()
    move(Math.max(0, Math.min(found.length - 1, at + (event.key === 'ArrowDown' ? 1 : -1))))
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    go(found[at])
  }
  return h(
    'dialog',
    { ref: element, onClose: close, 'aria-label': 'Go to' },
    h(
      'form',
      { onSubmit: submit, onKeyDown: pressed },
      h('input', {
        type: 'search',
        'aria-label': 'Page, kind or namespace',
        placeholder: 'Page, kind or namespace',
        autocomplete: 'off',
        value: text,
        'aria-controls': 'goals',
        onInput: (event: Event) => {
          if (event.target instanceof HTMLInputElement) setText(event.target.value)
          move(0)
        },
      }),
      h(
        'ul',
        { id: 'goals', class: 'goals' },
        found.map((goal, i) =>
          h(
            'li',
            { key: `${goal.what} ${goal.name}` },
            h(
              'button',
              { type: 'button', class: i === at ? 'at' : '', onClick: () => go(goal) },
              h('b', null, goal.name),
              h('small', null, goal.what),
            ),
          ),
        ),
      ),
      found.length === 0 ? h('p', { class: 'quiet' }, 'Nothing has that name.') : undefined,
    ),
  )
}
