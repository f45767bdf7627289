// What is served under /dashboard/: the page's files, to everybody, and the session: begun with a token or a
// code, shown, and ended. Codes come from a command, or from a sign-in at an OpenID provider. All that the page
// shows and does goes through the API itself, with the rights of the session's user.
import { tokenIssuer } from '../../identity/tokens.ts'
import type { Tokens } from '../../identity/tokens.ts'
import type { ReadableNamespaces } from '../../identity/readable-namespaces.ts'
import { authenticated } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import type { Clock } from '../../base/clock.ts'
import { timestamp } from '../../base/clock.ts'
import type { Exchange } from '../exchange.ts'
import { defaultSessionSeconds, maxSessionBodyBytes, maxSessionSeconds } from '../limits.ts'
import type { Storage } from '../storage.ts'
import { type Authenticator, type Bearer, sessionUserOf } from '../team/authenticator.ts'
import { say, send, sendJson, unsigned } from './answers.ts'
import { type Coming, SignInCodes } from './codes.ts'
import { PageFiles } from './files.ts'
import type { RollbackDeps } from './rollback.ts'
import { isOwnPage, sessionAuthorization, sessionCookie, sessionToken } from './session.ts'

export interface DeskDeps {
  readonly tokens: Tokens
  readonly authenticator: Authenticator
  readonly clock: Clock
  readonly storage: Pick<Storage, 'store' | 'commit'>
  readonly readableNamespaces: (user: User) => ReadableNamespaces
  /** Serves a request to the API as if it had come over the network. */
  readonly serveApi: (exchange: Exchange) => Promise<void>
  readonly loadRollback: RollbackDeps['loadRollback']
}

/** Browsers drop a longer cookie without a word. */
const cookieMostChars = 4_000

/** Whether a path belongs to the dashboard. */
export const isDashboard = (path: string): boolean => path === '/dashboard' || path.startsWith('/dashboard/')

export class DashboardDesk {
  readonly #deps: DeskDeps
  readonly #files = new PageFiles()
  readonly #codes: SignInCodes

  constructor(deps: DeskDeps) {
    this.#deps = deps
    this.#codes = new SignInCodes(deps)
  }

  /** Serves one request below /dashboard; answers the status. Rejects when the body is too large. */
  async serve(exchange: Exchange, path: string): Promise<number> {
    if (path === '/dashboard') return send(exchange, 308, { location: '/dashboard/' })
    if (path === '/dashboard/session') return this.#session(exchange)
    if (path === '/dashboard/code') return this.#code(exchange)
    if (path === '/dashboard/namespaces') return this.#namespaces(exchange)
    if (path === '/dashboard/rollback') return this.#rollBack(exchange)
    if (path === '/dashboard/token') return (await import('./command-sign-in.ts')).signInCommand(this.#deps, exchange)
    if (exchange.method !== 'GET' && exchange.method !== 'HEAD') return say(exchange, 405, 'The dashboard\'s files are only read.')
    if (path === '/dashboard/providers') return this.#providers(exchange)
    if (path === '/dashboard/sign-in' || path === '/dashboard/callback') return this.#signInAtProvider(exchange, path)
    const file = await this.#files.find(path === '/dashboard/' ? 'index.html' : path.slice('/dashboard/'.length))
    if (file === undefined) return say(exchange, 404, 'The dashboard has no such file.')
    const headers = { 'content-type': file.contentType, 'cache-control': 'no-cache', etag: file.etag, vary: 'Accept-Encoding' }
    if (exchange.headers['if-none-match'] === file.etag) return send(exchange, 304, headers)
    const zipped = /\bgzip\b/.test(String(exchange.headers['accept-encoding'] ?? ''))
    return send(exchange, 200, zipped ? { ...headers, 'content-encoding': 'gzip' } : headers, zipped ? file.gzipped : file.bytes)
  }

  /** A code for whoever shows a certificate, or a token of a person. The session ends before that credential does. */
  async #code(exchange: Exchange): Promise<number> {
    const { headers, method } = exchange
    if (method !== 'POST') return say(exchange, 405, 'A code is asked for with POST.')
    // A page that makes a browser ask, with a certificate of the browser's, would not see the answer; it need not even ask.
    if (headers.origin !== undefined) return say(exchange, 403, 'A code is for a command, not for a page.')
    const holder = await this.#holder(exchange)
    // A session would outlive the service account whose token it was made of.
    if (holder === undefined || holder.isOwn) return say(exchange, 401, 'A code is given to who shows a client certificate, or the token of a person.')
    const asked = Number(fieldIn(await exchange.body(maxSessionBodyBytes), 'ttlSeconds') ?? defaultSessionSeconds)
    const seconds = this.#secondsFor(holder, Number.isInteger(asked) && asked > 0 ? asked : defaultSessionSeconds)
    const code = await this.#codes.give({ user: sessionUserOf(holder), seconds })
    if (code === undefined) return say(exchange, 503, unsigned)
    return sendJson(exchange, 200, { code, expires: timestamp(this.#deps.clock.wallMs() + seconds * 1000) })
  }

  #secondsFor({ expiresMs }: Bearer, wantedSeconds: number): number {
    return Math.min(wantedSeconds, maxSessionSeconds, Math.floor((expiresMs - this.#deps.clock.wallMs()) / 1000))
  }

  async #namespaces(exchange: Exchange): Promise<number> {
    const holder = await this.#holder(exchange)
    if (holder === undefined) return say(exchange, 401, 'Nobody is signed in, or the session has expired.')
    return sendJson(exchange, 200, this.#deps.readableNamespaces(authenticated(holder.user)))
  }

  async #rollBack(exchange: Exchange): Promise<number> {
    if (exchange.method !== 'POST') return say(exchange, 405, 'A rollback is requested with POST.')
    if (!isOwnPage(exchange.headers)) return say(exchange, 403, 'This is for the dashboard\'s own page. Use `shoal rollback`.')
    const holder = await this.#holder(exchange)
    if (holder === undefined) return say(exchange, 401, 'Nobody is signed in, or the session has expired.')
    const sent = await exchange.body(maxSessionBodyBytes)
    const { answerRollback } = await import('./rollback.ts')
    return answerRollback(this.#deps, exchange, holder, { namespace: fieldIn(sent, 'namespace'), revision: fieldIn(sent, 'revision') })
  }

  /** Whom the request's session or token stands for, or else its certificate. Throws 401 for one that counts no more. */
  async #holder({ headers, certificate }: Exchange): Promise<Bearer | undefined> {
    const { authenticator } = this.#deps
    const [, token] = /^Bearer (\S+)$/.exec(sessionAuthorization(headers) ?? '') ?? []
    if (token !== undefined) return authenticator.verify(token, [tokenIssuer])
    if (certificate === undefined || certificate.commonName === '') return undefined
    const user = await authenticator.user({ certificate, authorization: undefined }, '/dashboard/')
    return { user, expiresMs: certificate.expiresMs, audiences: [tokenIssuer], isOwn: false }
  }

  /** The providers at which people can sign in. Those that only sign tokens for machines are left out, once that is known. */
  async #providers(exchange: Exchange): Promise<number> {
    const all = (await this.#deps.authenticator.signIn())?.providers.all ?? []
    const forPeople = all.filter(({ keys }) => keys.known?.metadata.authorizationEndpoint !== '')
    return sendJson(exchange, 200, forPeople.map(({ authenticator }) => authenticator.issuer.url))
  }

  async #signInAtProvider(exchange: Exchange, path: string): Promise<number> {
    const { signInAtProvider } = await import('./provider-sign-in.ts')
    return signInAtProvider({ ...this.#deps, codes: this.#codes }, exchange, path)
  }

  #session(exchange: Exchange): Promise<number> | number {
    switch (exchange.method) {
      case 'GET': return this.#show(exchange, sessionToken(exchange.headers))
      case 'POST': return isOwnPage(exchange.headers) ? this.#begin(exchange) : say(exchange, 403, 'Sign-in is for the dashboard\'s own page.')
      case 'DELETE': return isOwnPage(exchange.headers) ? send(exchange, 204, { 'set-cookie': sessionCookie(exchange.headers, '', 0) }) : say(exchange, 403, 'Signing out is for the dashboard\'s own page.')
      default: return say(exchange, 405, 'A session is begun, shown or ended.')
    }
  }

  async #begin(exchange: Exchange): Promise<number> {
    const sent = await exchange.body(maxSessionBodyBytes)
    const code = fieldIn(sent, 'code')
    if (typeof code === 'string') return this.#beginByCode(exchange, code)
    const token = fieldIn(sent, 'token')
    // What a JSON web token is made of: nothing else can become part of a header.
    if (typeof token !== 'string' || !/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token.trim())) return say(exchange, 400, 'This is not a token. `shoal token create --dashboard` prints one; it is long and has two dots.')
    const bearer = await this.#deps.authenticator.verify(token.trim(), [tokenIssuer])
    if (bearer === undefined || bearer.isOwn) return this.#show(exchange, token.trim(), true)
    // The browser does not keep the token of a person, which may be good for months.
    return this.#beginFor(exchange, { user: sessionUserOf(bearer), seconds: this.#secondsFor(bearer, defaultSessionSeconds) })
  }

  async #beginByCode(exchange: Exchange, code: string): Promise<number> {
    const coming = await this.#codes.take(code, exchange.signal())
    if (coming === undefined) return say(exchange, 401, 'This address has been used or is older than a minute. `shoal dashboard` makes another.')
    return this.#beginFor(exchange, coming)
  }

  async #beginFor(exchange: Exchange, { user, seconds }: Coming): Promise<number> {
    const issued = await this.#deps.tokens.issueSession(user, seconds)
    if (issued === undefined) return say(exchange, 503, unsigned)
    if (issued.token.length > cookieMostChars) return say(exchange, 403, `You are in ${user.groups.length} groups, which are more than a browser's cookie holds.`)
    return this.#show(exchange, issued.token, true)
  }

  /** Who the token stands for and how long; with `begin` its halves go along, one for the browser and one for the page. */
  async #show(exchange: Exchange, token: string | undefined, begin = false): Promise<number> {
    const found = token === undefined ? undefined : await this.#deps.authenticator.review(token, [tokenIssuer])
    if (token === undefined || found === undefined) {
      const ended = token === undefined ? {} : { 'set-cookie': sessionCookie(exchange.headers, '', 0) }
      return say(exchange, 401, begin ? 'This token is not valid, or not any more.' : 'Nobody is signed in, or the session has expired.', ended)
    }
    const lifeMs = Math.min(found.expiresMs - this.#deps.clock.wallMs(), maxSessionSeconds * 1000)
    const dot = token.lastIndexOf('.')
    const body = { user: found.user.name, expires: timestamp(this.#deps.clock.wallMs() + lifeMs), lifeMs, said: token.slice(0, dot), ...(begin ? { signature: token.slice(dot + 1) } : {}) }
    const cookie = begin ? { 'set-cookie': sessionCookie(exchange.headers, token.slice(0, dot), Math.floor(lifeMs / 1000)) } : {}
    return sendJson(exchange, 200, body, cookie)
  }
}

function fieldIn(bytes: Uint8Array, name: string): unknown {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes))
    return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
  } catch {
    // Whatever else was sent has no such field; the caller says so.
    return undefined
  }
}
