// HTTP requests to servers outside the cluster, on the route that route.ts chooses. Node's agents speak to the proxy.
import { hash } from 'node:crypto'
import {
  Agent as PlainAgent,
  type ClientRequest,
  type IncomingMessage,
  request as plainRequest,
  type RequestOptions,
} from 'node:http'
import { Agent as SecureAgent, request as secureRequest } from 'node:https'
import type { LookupFunction } from 'node:net'
import { Readable } from 'node:stream'
import { createSecureContext } from 'node:tls'
import { urlToHttpOptions } from 'node:url'
import { messageOf } from '../../base/errors.ts'
import { failureCode } from '../failures.ts'
import { proxyFailed } from './errors.ts'
import { machineAuthorities, proxyTo } from './route.ts'

/** A connection is kept for the next request this long. */
const idleMs = 4_000
/** Answers that have no body (RFC 9110, 6.4.1). */
const statusWithoutBody = new Set([204, 205, 304])

/** The way to one server. */
export interface Route {
  /** As that of node:https. */
  request(options: RequestOptions, answered: (answer: IncomingMessage) => void): ClientRequest
  /** What a request failed with, or SHOAL_PROXY_FAILED if the fault is the proxy's. */
  explain(error: unknown): unknown
}

/** Why the proxy gave no connection; undefined if it gave one. With a proxy, nobody else is looked up or dialled. */
function faultOfProxy(error: unknown): string | undefined {
  const first = error instanceof AggregateError ? error.errors[0] : error
  if (failureCode(first) === 'ERR_PROXY_TUNNEL')
    return /HTTP\/[\d.]+ (\d{3}.*)/.exec(messageOf(first))?.[1] ?? messageOf(first)
  const call = first instanceof Error && 'syscall' in first ? first.syscall : undefined
  return call === 'connect' || call === 'getaddrinfo' ? messageOf(first) : undefined
}

function routeThrough(proxy: URL | undefined, url: URL, ca: string): Route {
  const proxyEnv = proxy === undefined ? undefined : { HTTP_PROXY: proxy.href, HTTPS_PROXY: proxy.href }
  const agent =
    url.protocol === 'https:'
      ? new SecureAgent({ proxyEnv, keepAlive: true, secureContext: createSecureContext({ ca }) })
      : new PlainAgent({ proxyEnv, keepAlive: true })
  // The agent's own timeout would also end the wait for a slow proxy.
  agent.on('free', (socket) => socket.setTimeout(idleMs))
  const request = url.protocol === 'https:' ? secureRequest : plainRequest
  return {
    request: (options, answered) => request({ ...options, agent }, answered),
    explain: (error) => {
      const why = faultOfProxy(error)
      return proxy === undefined || why === undefined
        ? error
        : proxyFailed.make({ proxy: proxy.host, host: url.host, why }, error)
    },
  }
}

/** Few differ, so all are kept, each with its open connections. */
const routes = new Map<string, Route>()
const routesMost = 16

/** The way to the server of a URL. `ca` is PEM, or empty for the machine's authorities. Throws SHOAL_BAD_PROXY. */
export async function routeTo(url: URL, ca = ''): Promise<Route> {
  const proxy = await proxyTo(url)
  const trusted = ca || machineAuthorities()
  const key = JSON.stringify([url.origin, proxy?.href, hash('sha256', trusted)])
  if (routes.size >= routesMost) routes.clear()
  return routes.getOrInsertComputed(key, () => routeThrough(proxy, url, trusted))
}

/** What is sent. */
export interface OutsideRequest {
  readonly method?: string | undefined
  readonly headers?: { readonly [name: string]: string } | undefined
  readonly body?: string | Uint8Array | undefined
  readonly signal?: AbortSignal | undefined
  /** PEM; the machine's authorities if it is empty or missing. */
  readonly ca?: string | undefined
  /** Finds the server's addresses, in place of the machine's resolver. */
  readonly lookup?: LookupFunction | undefined
}

/**
 * Sends one request, and resolves with the head of its answer. Throws SHOAL_BAD_PROXY, SHOAL_PROXY_FAILED, or Node's
 * own errors.
 */
export async function askOutside(
  url: URL,
  { method, headers, body, signal, ca, lookup }: OutsideRequest,
): Promise<IncomingMessage> {
  const route = await routeTo(url, ca)
  signal?.throwIfAborted()
  return new Promise((resolve, reject) => {
    // While a proxy is silent, Node tells of an abort only when it has a connection.
    const giveUp = (): void => reject(signal?.reason)
    signal?.addEventListener('abort', giveUp, { once: true })
    const sent = route.request({ ...urlToHttpOptions(url), method, headers, signal, lookup }, resolve)
    sent.on('error', (error) => reject(route.explain(error)))
    sent.on('close', () => signal?.removeEventListener('abort', giveUp))
    sent.end(body)
  })
}

/** As `askOutside`, with the answer of `fetch`. It follows no redirect, and decompresses nothing. */
export async function outsideFetch(url: string | URL, request: OutsideRequest = {}): Promise<Response> {
  const answer = await askOutside(new URL(url), request)
  const status = answer.statusCode ?? 502
  const pairs = Object.entries(answer.headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): [string, string] => [name, value]),
  )
  const hasBody = request.method !== 'HEAD' && !statusWithoutBody.has(status)
  if (!hasBody) answer.resume()
  return new Response(hasBody ? Readable.toWeb(answer) : null, { status, headers: pairs })
}
