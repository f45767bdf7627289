// The choice of the namespace: those that the user may read something in, and all of them together for who may.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { read, Refused } from '../api.ts'
import { chooseNamespace, namespaceNow, noteAddress } from '../namespace.ts'
import { placeIn } from '../place.ts'
import { notify } from './asking.ts'
import { wordsOf } from './pieces.ts'

interface Readable {
  readonly everywhere: boolean
  readonly names: readonly string[]
}

const askEveryMs = 30_000

/** What the user may read; undefined until that is known. */
export function useNamespaces(): Readable | undefined {
  const [found, set] = useState<Readable | undefined>(undefined)
  useEffect(() => {
    const ask = (): void => {
      if (document.hidden) return
      read<Readable>('/dashboard/namespaces').then(set, (error: unknown) => {
        // A silent peer and a session that has ended are told elsewhere.
        if (error instanceof Refused && error.code !== 401) notify(wordsOf(error), true)
      })
    }
    ask()
    const timer = setInterval(ask, askEveryMs)
    return () => clearInterval(timer)
  }, [])
  return found
}

/** Whoever may not look everywhere begins in the first namespace that is open to him. */
export function firstNamespace({ everywhere, names }: Readable, now: string): string {
  if (everywhere || names.includes(now)) return now
  return names[0] ?? now
}

export function Namespaces({
  readable,
  chosen,
}: {
  readonly readable: Readable
  readonly chosen: () => void
}): JSX.Element {
  const now = namespaceNow()
  // One that was deleted, or that is not open to this user, is shown as what was chosen.
  const names = now === '' || readable.names.includes(now) ? readable.names : [now, ...readable.names]
  const choose = (event: Event): void => {
    if (!(event.target instanceof HTMLSelectElement)) return
    chooseNamespace(event.target.value)
    noteAddress(placeIn(location.hash))
    chosen()
  }
  return h(
    'label',
    { class: 'namespaces' },
    h('span', null, 'Namespace'),
    h(
      'select',
      { 'aria-label': 'Namespace', value: now, onChange: choose },
      readable.everywhere || now === ''
        ? h('option', { value: '' }, readable.everywhere ? 'All namespaces' : 'None is open to you')
        : undefined,
      names.map((name) => h('option', { key: name, value: name }, name)),
    ),
  )
}
