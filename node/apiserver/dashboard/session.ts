// The session of a browser: a service account's token in two halves. Browsers send a cookie to every port of its host, so to whatever
// application answers there. Therefore the cookie, which scripts cannot read, has only what the token says; the page keeps its
// signature and sends it as a bearer token. Either alone is worth nothing, and the signature comes from the dashboard's own pages only.
// Nothing is kept on the server, so every peer takes a session, a restart ends none, and one whose account is deleted ends at once.
// Source: RFC 6265, 8.5 (no isolation by port); RFC 6265bis (`__Host-`, SameSite); RFC 7515, 3.1 (the parts of a token); W3C Fetch Metadata.
import type { IncomingHttpHeaders } from 'node:http'
import type { RequestInfo } from '../request-info.ts'
import { forbiddenPath } from '../status.ts'

/** Host and port as the browser knows them. */
export const hostOf = ({ host, ':authority': authority }: IncomingHttpHeaders): string => host ?? (typeof authority === 'string' ? authority : '')

/**
 * With this prefix browsers accept it over TLS only, for this host only, and for all its paths. The port keeps apart the sessions of
 * peers that are published on one host.
 */
const cookieName = (headers: IncomingHttpHeaders): string => `__Host-shoal-${/:(\d+)$/.exec(hostOf(headers))?.[1] ?? '443'}`

/** The cookie that holds a sign-in while the browser is at an OpenID provider. */
export const signInCookieName = (headers: IncomingHttpHeaders): string => `${cookieName(headers)}-sign-in`

const cookieOf = (headers: IncomingHttpHeaders): string | undefined => cookieValue(headers, cookieName(headers))

/** Undefined if the request has no such cookie, or an empty one. */
export function cookieValue(headers: IncomingHttpHeaders, name: string): string | undefined {
  const start = `${name}=`
  const found = (headers.cookie ?? '').split(';').map((one) => one.trim()).find((one) => one.startsWith(start))?.slice(start.length)
  return found === '' ? undefined : found
}

/** The session's token, put together; undefined where either half is missing. */
export function sessionToken(headers: IncomingHttpHeaders): string | undefined {
  const said = cookieOf(headers)
  // A whole token has dots, and is nobody's half.
  const [, signature] = /^Bearer ([\w-]+)$/.exec(headers.authorization ?? '') ?? []
  return said === undefined || signature === undefined ? undefined : `${said}.${signature}`
}

/** The header that begins a session of so many seconds, or ends it with 0. `said` is the token without its signature. */
export function sessionCookie(headers: IncomingHttpHeaders, said: string, lifeSeconds: number): string {
  return `${cookieName(headers)}=${said}; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=${lifeSeconds}`
}

/** Whether the browser says that a page of this very address sent the request, and not a link or another page. */
export function isOwnPage(headers: IncomingHttpHeaders): boolean {
  if (headers.origin !== undefined) return headers.origin === `https://${hostOf(headers)}`
  return headers['sec-fetch-site'] === 'same-origin' && headers['sec-fetch-mode'] !== 'navigate'
}

/** The credentials of a request as an Authorization header: the session's token where there is one, else what was sent. */
export function sessionAuthorization(headers: IncomingHttpHeaders): string | undefined {
  const token = sessionToken(headers)
  return token === undefined ? headers.authorization : `Bearer ${token}`
}

/** Throws 403 for what a browser with a session may not reach: a proxied page would run its scripts as the dashboard. */
export function refuseProxied(headers: IncomingHttpHeaders, info: RequestInfo): void {
  const hasOwnToken = headers.authorization !== undefined && sessionToken(headers) === undefined
  if (hasOwnToken || cookieOf(headers) === undefined) return
  if (info.kind === 'resource' && info.subresource === 'proxy') throw forbiddenPath('the proxy to Pods and Services is not for sessions of the dashboard')
}
