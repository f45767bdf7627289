// Signs in to the dashboard at an OpenID provider. The server runs the code flow, so the provider's tokens never reach
// the page; the page gets a code for a session, as from `shoal dashboard`. The secrets of an attempt lie in a cookie,
// so the browser may come back to any peer.
// Source: OpenID Connect Core 1.0, section 3.1; RFC 9700, section 4.7 (state).
import { ShoalError } from '../../base/errors.ts'
import { ApiError } from '../../client/errors.ts'
import { tokenIssuer } from '../../identity/tokens.ts'
import { beginSignIn, finishSignIn, type ProviderClient } from '../../platform/openid/code-flow.ts'
import { offlineScope, scopesFor } from '../../platform/openid/provider.ts'
import type { Exchange } from '../exchange.ts'
import { defaultSessionSeconds } from '../limits.ts'
import { unauthorized } from '../status.ts'
import type { Storage } from '../storage.ts'
import { type Authenticator, type Bearer, sessionUserOf } from '../team/authenticator.ts'
import { clientSecretOf } from '../team/client-secret.ts'
import { send, unsigned } from './answers.ts'
import type { SignInCodes } from './codes.ts'
import { cookieValue, hostOf, signInCookieName } from './session.ts'

/** What a peer needs to act as a provider's client. */
export interface ProviderClientDeps {
  readonly authenticator: Pick<Authenticator, 'signIn' | 'verify'>
  readonly storage: Pick<Storage, 'store'>
}

export interface ProviderSignInDeps extends ProviderClientDeps {
  readonly codes: Pick<SignInCodes, 'give'>
}

/** How long a person has at the provider. */
const attemptSeconds = 600
/** Of the page to which the person returns; a longer one is forgotten. */
const placeMostChars = 500

const redirectUri = ({ headers }: Exchange): string => `https://${hostOf(headers)}/dashboard/callback`

/** `Lax`, since the browser comes back from another site. */
const attemptCookie = ({ headers }: Exchange, value: string, seconds: number): string =>
  `${signInCookieName(headers)}=${value}; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age=${seconds}`

/** The cluster's client at the provider with this URL. Throws 401 if that is unknown or does not answer. */
export async function clientOf({ authenticator, storage }: ProviderClientDeps, url: string): Promise<ProviderClient> {
  const provider = (await authenticator.signIn())?.providers.find(url)
  if (provider === undefined) throw unauthorized('The cluster knows no such provider.')
  const {
    authenticator: { issuer },
    keys,
  } = provider
  const known = await keys.current()
  if (known === undefined) throw unauthorized('The provider does not answer. `shoal oidc status` says why.')
  const clientSecret = clientSecretOf(storage.store, issuer)
  return { address: issuer, metadata: known.metadata, clientId: issuer.audiences[0] ?? '', clientSecret }
}

/** Whom an ID token of this client stands for. Throws 401 if the cluster's rules refuse it. */
export async function bearerOf(
  { authenticator }: ProviderClientDeps,
  client: ProviderClient,
  idToken: string,
): Promise<Bearer> {
  const bearer = await authenticator.verify(idToken, [tokenIssuer])
  if (bearer?.issuer !== client.address.url) throw unauthorized("The provider's token does not count here.")
  return bearer
}

async function leave(deps: ProviderSignInDeps, exchange: Exchange, query: URLSearchParams): Promise<number> {
  const signIn = await deps.authenticator.signIn()
  const issuer = query.get('issuer') ?? ''
  const client = await clientOf(deps, issuer)
  const scopes = scopesFor(signIn?.scopes ?? [], client.metadata).filter((scope) => scope !== offlineScope)
  const { url, attempt } = await beginSignIn(client, redirectUri(exchange), scopes)
  const place = query.get('place') ?? ''
  const kept = new URLSearchParams({ ...attempt, issuer, place: place.length > placeMostChars ? '' : place })
  return send(exchange, 303, {
    location: url,
    'cache-control': 'no-store',
    'set-cookie': attemptCookie(exchange, kept.toString(), attemptSeconds),
  })
}

async function comeBack(deps: ProviderSignInDeps, exchange: Exchange, query: URLSearchParams): Promise<number> {
  const kept = new URLSearchParams(cookieValue(exchange.headers, signInCookieName(exchange.headers)))
  const field = (name: string): string => kept.get(name) ?? ''
  const attempt = { state: field('state'), nonce: field('nonce'), verifier: field('verifier') }
  const isOwn = Object.values(attempt).every((secret) => secret !== '') && query.get('state') === attempt.state
  if (!isOwn) throw unauthorized('This sign-in was not begun in this browser, or too long ago.')
  const client = await clientOf(deps, field('issuer'))
  const { idToken } = await finishSignIn(client, redirectUri(exchange), attempt, query)
  const bearer = await bearerOf(deps, client, idToken)
  const code = await deps.codes.give({ user: sessionUserOf(bearer), seconds: defaultSessionSeconds })
  if (code === undefined) throw unauthorized(unsigned)
  const place = field('place') === '' ? '' : `&place=${encodeURIComponent(field('place'))}`
  return send(exchange, 303, {
    location: `/dashboard/#code=${code}${place}`,
    'cache-control': 'no-store',
    'set-cookie': attemptCookie(exchange, '', 0),
  })
}

/** The browser is on its way and runs no script of ours, so it gets a page of its own. */
function refusalPage(why: string): Uint8Array {
  const text = why.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
  return Buffer.from(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Shoal</title>
<link rel="icon" href="/dashboard/icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="/dashboard/style.css">
<main class="door"><div class="card"><h1>Not signed in</h1><p class="trouble" role="alert">${text}</p><p><a href="/dashboard/">Try again</a></p></div></main>
`)
}

/** Serves /dashboard/sign-in, which sends the browser to the provider, and /dashboard/callback, where it comes back. */
export async function signInAtProvider(deps: ProviderSignInDeps, exchange: Exchange, path: string): Promise<number> {
  const query = new URLSearchParams(exchange.target.slice(path.length))
  try {
    return await (path === '/dashboard/callback' ? comeBack(deps, exchange, query) : leave(deps, exchange, query))
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ShoalError)) throw error
    return send(
      exchange,
      403,
      { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' },
      refusalPage(error.message),
    )
  }
}
