// The door: a link leads to each OpenID provider of the cluster, or a token is pasted, and the page says what is wrong with it if something
// is. The token itself is not kept in the page.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { read, session } from '../api.ts'
import type { Session } from '../api.ts'
import { wordsOf } from '../parts/pieces.ts'

export function SignIn({ why, enter }: { readonly why: string; readonly enter: (session: Session) => void }): JSX.Element {
  const [token, setToken] = useState('')
  const [trouble, setTrouble] = useState(why)
  const [issuers, setIssuers] = useState<readonly string[]>([])
  // A peer of an earlier release knows of none.
  useEffect(() => void read<readonly string[]>('/dashboard/providers').then(setIssuers, () => setIssuers([])), [])
  const linkTo = (issuer: string): JSX.Element => {
    const href = `/dashboard/sign-in?${new URLSearchParams({ issuer, place: location.hash.slice(1) })}`
    return h('a', { key: issuer, class: 'provider', href }, `Sign in with ${issuer.slice('https://'.length)}`)
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    session.begin({ token: token.trim() }).then(enter, (error: unknown) => setTrouble(wordsOf(error)))
  }
  return h('main', { class: 'door' }, h('form', { class: 'card', onSubmit: submit },
    h('img', { src: '/dashboard/icon.svg', alt: '', width: 56, height: 56 }), h('h1', null, 'Shoal'),
    issuers.map(linkTo),
    h('p', { class: 'quiet' }, 'Run ', h('code', null, 'shoal dashboard'), ' for an address that signs you in, or paste a token.'),
    trouble === '' ? undefined : h('p', { class: 'trouble', role: 'alert' }, trouble),
    h('label', null, 'Token', h('input', { type: 'password', required: true, autocomplete: 'off', spellcheck: false, value: token, onInput: (event: Event) => { if (event.target instanceof HTMLInputElement) setToken(event.target.value) } })),
    h('button', { class: issuers.length === 0 ? 'primary' : '', type: 'submit' }, 'Sign in'),
    h('p', { class: 'quiet' }, h('code', null, 'shoal token create --dashboard'), ' makes one.')))
}
