// What a ConfigMap or a Secret holds, key by key. A Secret's values are shown one by one, when somebody asks for them.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { notify } from '../parts/asking.ts'
import { card, empty } from '../parts/pieces.ts'

export interface EntriesProps {
  /** Then all values are base64. */
  readonly isSecret: boolean
  readonly data: { readonly [key: string]: string }
  readonly binaryData: { readonly [key: string]: string }
}

interface Entry {
  readonly key: string
  readonly value: string
  readonly isEncoded: boolean
}

/** The text of a value; undefined if its bytes are none. */
export function textIn({ value, isEncoded }: Pick<Entry, 'value' | 'isEncoded'>): string | undefined {
  if (!isEncoded) return value
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.from(atob(value), (one) => one.charCodeAt(0)))
  } catch {
    // Keys and archives are bytes and not text; that is said in their place.
    return undefined
  }
}

const sizeOf = ({ value, isEncoded }: Entry): number =>
  isEncoded ? Math.floor((value.replaceAll('=', '').length * 3) / 4) : new TextEncoder().encode(value).length

function Value({ entry, isSecret }: { readonly entry: Entry; readonly isSecret: boolean }): JSX.Element {
  const [isShown, show] = useState(!isSecret)
  const text = textIn(entry)
  const copy = (): void =>
    void navigator.clipboard.writeText(text ?? entry.value).then(
      () => notify(`${entry.key} is copied`),
      () => notify('The browser does not let this page copy.', true),
    )
  return h(
    'li',
    null,
    h('span', null, h('b', null, entry.key), h('small', null, `${sizeOf(entry)} bytes`)),
    h(
      'span',
      { class: 'acts' },
      isSecret
        ? h(
            'button',
            {
              class: 'small',
              'aria-label': `${isShown ? 'Hide' : 'Show'} ${entry.key}`,
              onClick: () => show(!isShown),
            },
            isShown ? 'Hide' : 'Show',
          )
        : undefined,
      h('button', { class: 'small', 'aria-label': `Copy ${entry.key}`, onClick: copy }, 'Copy'),
    ),
    isShown ? h('pre', { class: 'value', tabIndex: 0 }, text ?? 'These bytes are not text.') : undefined,
  )
}

export function Entries({ isSecret, data, binaryData }: EntriesProps): JSX.Element {
  const entries: readonly Entry[] = [
    ...Object.entries(data).map(([key, value]) => ({ key, value, isEncoded: isSecret })),
    ...Object.entries(binaryData).map(([key, value]) => ({ key, value, isEncoded: true })),
  ].sort((a, b) => a.key.localeCompare(b.key))
  return card(
    `Data (${entries.length})`,
    entries.length === 0
      ? empty('There is nothing in it.')
      : h(
          'ul',
          { class: 'lines' },
          entries.map((entry) => h(Value, { key: entry.key, entry, isSecret })),
        ),
  )
}
