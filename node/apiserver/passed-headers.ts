// Which headers of a request go on to another server, and which of its answer come back. Neither the caller's
// credentials nor the session of the dashboard may reach a program of the cluster, and none of these may speak for this
// server.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'

/** They concern one connection only. */
const ofConnection = [
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
]
/** They say who somebody is, or are set anew. */
const own = new Set([...ofConnection, 'authorization', 'host', 'content-length', 'expect'])
const claims = /^(?::|impersonate-|x-remote-)/
const heldBack = new Set([...ofConnection, 'strict-transport-security'])

const sessionCookie = /^__Host-shoal-/

/** What of a request's headers another server may see. */
export function requestHeaders(headers: IncomingHttpHeaders): OutgoingHttpHeaders {
  const passed = Object.entries(headers).filter(
    ([name, value]) => value !== undefined && !own.has(name) && !claims.test(name) && name !== 'cookie',
  )
  const cookies = (headers.cookie ?? '')
    .split(';')
    .map((one) => one.trim())
    .filter((one) => one !== '' && !sessionCookie.test(one))
  return { ...Object.fromEntries(passed), ...(cookies.length === 0 ? {} : { cookie: cookies.join('; ') }) }
}

/** What of an answer's headers the caller gets. */
export function answerHeaders(headers: IncomingHttpHeaders): { readonly [name: string]: string | readonly string[] } {
  const cookies = (headers['set-cookie'] ?? []).filter((cookie) => !sessionCookie.test(cookie))
  const passed = Object.entries(headers).flatMap(([name, value]) =>
    value === undefined || heldBack.has(name) || name === 'set-cookie' ? [] : [[name, value] as const],
  )
  return { ...Object.fromEntries(passed), ...(cookies.length === 0 ? {} : { 'set-cookie': cookies }) }
}
