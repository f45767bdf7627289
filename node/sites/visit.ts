// Visits a URL as a browser would, at every address of its name, and notes how far it gets: name, connection, TLS,
// answer. It sends no credentials and reads no body, so it goes on past a certificate that it does not trust. It judges
// nothing.
import { lookup } from 'node:dns/promises'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import { checkHeader, checkToken } from '../ingress/proxy/traffic/site-check.ts'
import type { Attempt } from '../why/url.ts'
import { failureCode } from '../platform/failures.ts'

/** How long each address has to answer. */
const answerTimeoutMs = 10_000
/** Of a name with more addresses the others are not tried. */
const mostAddresses = 16
/** More are taken for a loop. */
const mostRedirects = 10
/** As in Chromium. Node's default is less than Ingress passes on. */
const maxHeaderSize = 256 * 1024

/** An attempt, and where its first answer sends the visitor on to. */
export interface Asked extends Attempt {
  readonly location?: string | undefined
}

/** How far a visit got. */
export interface Reached {
  readonly lookupFailure?: string
  readonly attempts: readonly Asked[]
}

/** The addresses of a name. Rejects with the system's code. */
export type Resolver = (host: string) => Promise<readonly string[]>

/** Resolves as the programs of this machine do. */
export const systemResolver: Resolver = async (host) =>
  (await lookup(host, { all: true })).map(({ address }) => address)

/** The host of a URL as DNS and rules have it. */
export const hostOf = (url: URL): string => url.hostname.replaceAll(/^\[|\]$|\.$/g, '')

/** The port of a URL, also if it names none. */
export const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80))

/** What the requests of one visit share. */
interface Session {
  readonly address: string
  readonly checkKey: string | undefined
  /** `name=value` by name. Some sites redirect until they get their cookie back. */
  readonly cookies: Map<string, string>
  readonly signal: AbortSignal
}

function sourceOf({ statusCode = 0, headers }: IncomingMessage, token: string): Attempt['source'] {
  if (headers[checkHeader] === token) return 'cluster'
  const isOfCdn = ['age', 'x-cache', 'cf-ray'].some((name) => name in headers)
  const isPassedOn = ['DYNAMIC', 'MISS', 'BYPASS'].includes(String(headers['cf-cache-status']))
  return (isOfCdn && !isPassedOn) || [401, 403, 429].includes(statusCode) ? 'intermediary' : 'other'
}

function ask(url: URL, { address, checkKey, cookies, signal }: Session): Promise<Asked> {
  const isSecure = url.protocol === 'https:'
  const options = {
    host: address,
    port: portOf(url),
    path: `${url.pathname}${url.search}`,
    headers: {
      host: url.host,
      'user-agent': 'shoal-why',
      ...(checkKey === undefined ? {} : { [checkHeader]: checkToken(checkKey, hostOf(url), 'request') }),
      ...(cookies.size === 0 ? {} : { cookie: [...cookies.values()].join('; ') }),
    },
    agent: false,
    maxHeaderSize,
    signal,
  }
  const tls = { servername: isIP(hostOf(url)) === 0 ? hostOf(url) : '', rejectUnauthorized: false }
  return new Promise((resolve) => {
    let at: NonNullable<Attempt['failure']>['at'] = 'connection'
    let distrust: string | undefined
    const sent = isSecure ? httpsRequest({ ...options, ...tls }) : httpRequest(options)
    sent.on('socket', (socket) => {
      socket.once('connect', () => {
        at = isSecure ? 'tls' : 'answer'
      })
      socket.once('secureConnect', () => {
        at = 'answer'
        if (socket instanceof TLSSocket && !socket.authorized) distrust = String(socket.authorizationError)
      })
    })
    sent.on('response', (response) => {
      const { statusCode: status = 0, headers } = response
      for (const cookie of headers['set-cookie'] ?? [])
        cookies.set(cookie.replace(/=.*/, ''), cookie.replace(/;.*/, ''))
      const location = status >= 300 && status < 400 ? headers.location : undefined
      const source =
        checkKey === undefined ? undefined : sourceOf(response, checkToken(checkKey, hostOf(url), 'response'))
      resolve({ address, distrust, status, location, source })
      sent.destroy()
    })
    sent.on('error', (error) => {
      const code =
        error.name === 'AbortError'
          ? `nothing within ${answerTimeoutMs / 1000} s`
          : (failureCode(error) ?? error.message)
      resolve({ address, distrust, failure: { at, code } })
    })
    sent.end()
  })
}

/** A redirect to another host or port would lead past the limits on addresses. */
function nextUrl(url: URL, location: string | undefined): URL | undefined {
  const next = location === undefined ? null : URL.parse(location, url.href)
  const isSameSite = next?.hostname === url.hostname && ['', url.port].includes(next.port)
  return isSameSite && ['http:', 'https:'].includes(next.protocol) ? next : undefined
}

/** Asks one address, and follows redirects within the host. With the key, the cluster's proxy identifies itself. */
export async function visitAddress(url: URL, address: string, checkKey?: string): Promise<Asked> {
  const session: Session = { address, checkKey, cookies: new Map(), signal: AbortSignal.timeout(answerTimeoutMs) }
  const first = await ask(url, session)
  let last = first
  let next = nextUrl(url, first.location)
  for (let followed = 0; next !== undefined && followed < mostRedirects; followed++) {
    last = await ask(next, session)
    if (last.failure !== undefined) last = { ...last, failure: { ...last.failure, port: portOf(next) } }
    next = nextUrl(next, last.location)
  }
  return { ...last, location: first.location, distrust: first.distrust ?? last.distrust, isLoop: next !== undefined }
}

/** The addresses to try, or the system's code if there are none. */
export async function lookUp(
  host: string,
  resolver: Resolver,
): Promise<{ readonly addresses: readonly string[]; readonly lookupFailure?: string }> {
  try {
    return { addresses: [...new Set(await resolver(host))].sort().slice(0, mostAddresses) }
  } catch (error) {
    const lookupFailure = failureCode(error)
    if (lookupFailure === undefined) throw error
    return { lookupFailure, addresses: [] }
  }
}

/** Asks every address of the URL's host. */
export async function visit(url: URL, resolver = systemResolver, checkKey?: string): Promise<Reached> {
  const { addresses, ...failure } = await lookUp(hostOf(url), resolver)
  return { ...failure, attempts: await Promise.all(addresses.map((address) => visitAddress(url, address, checkKey))) }
}
