// Visits a URL as a browser would, at every address of its name, and notes how far it gets: name, connection, TLS,
// answer. It sends no credentials and reads no body, so it goes on past a certificate that it does not trust. It judges
// nothing.
import { lookup } from 'node:dns/promises'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Attempt } from '../../why/url.ts'
import { failureCode } from '../../platform/failures.ts'

/** How long each address has to answer. */
const answerTimeoutMs = 10_000
/** Of a name with more addresses the others are not tried. */
const mostAddresses = 16

/** An attempt, and where its answer sends the visitor on to. */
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

const systemResolver: Resolver = async (host) => (await lookup(host, { all: true })).map(({ address }) => address)

/** The host of a URL as DNS and rules have it. */
export const hostOf = (url: URL): string => url.hostname.replaceAll(/^\[|\]$|\.$/g, '')

/** The port of a URL, also if it names none. */
export const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80))

function ask(url: URL, address: string): Promise<Asked> {
  const isSecure = url.protocol === 'https:'
  const options = {
    host: address,
    port: portOf(url),
    path: `${url.pathname}${url.search}`,
    headers: { host: url.host, 'user-agent': 'shoal-why' },
    agent: false,
    signal: AbortSignal.timeout(answerTimeoutMs),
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
    sent.on('response', ({ statusCode: status, headers: { location } }) => {
      resolve({ address, distrust, status, location })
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

/** Asks every address of the URL's host. */
export async function visit(url: URL, resolver = systemResolver): Promise<Reached> {
  let addresses: readonly string[]
  try {
    addresses = [...new Set(await resolver(hostOf(url)))].slice(0, mostAddresses)
  } catch (error) {
    const lookupFailure = failureCode(error)
    if (lookupFailure === undefined) throw error
    return { lookupFailure, attempts: [] }
  }
  return { attempts: await Promise.all(addresses.map((address) => ask(url, address))) }
}
