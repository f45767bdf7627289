// The transport over HTTPS: for the command, for tests, and for whatever runs beside the daemon. Several addresses of one
// cluster are tried in turn. It does not retry what a server answered, unless reads are hedged.
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { stringify } from 'node:querystring'
import { setTimeout } from 'node:timers/promises'
import { createSecureContext, type SecureContext } from 'node:tls'
import { messageOf } from '../base/errors.ts'
import { badCredentials, unreachableServers } from './errors.ts'
import { hedge } from './hedging.ts'
import { eventsOf, refusalOf, textOf, valueOf } from './http-answers.ts'
import { HttpConnections, type HttpRequest, neverConnected } from './http-connections.ts'
import { httpConnectMs, httpOnlyConnectMs } from './limits.ts'
import type { ApiRequest, ApiWatchEvent, Transport } from './types.ts'

/** The headers of an answer, by their names in lower case. */
export type AnswerHeaders = IncomingHttpHeaders

export interface HttpTransportOptions {
  /** Base addresses such as `https://10.0.0.1:6443`; any of them serves. */
  readonly servers: readonly string[]
  /** Time for a connection. By default it is shorter if there are several servers. */
  readonly connectMs?: number
  /** A read that has no answer after this long, or is answered with 503, also goes to the other servers. */
  readonly hedgeAfterMs?: number
  /** PEM of the cluster's CA. */
  readonly ca: string
  /** PEM of a client certificate and its key. */
  readonly certificate?: string
  readonly key?: string
  readonly token?: string
  /** Asked before each request, for a token that expires. */
  readonly renewedToken?: () => Promise<string | undefined>
  /** The name that the server's certificate must carry, when it is not that of the address. */
  readonly serverName?: string
  readonly userAgent?: string
  /** Tells the journal of changes which requests are one call of a command, as kubectl does. */
  readonly session?: string
  /** Sees the headers of every answer, refusals too. */
  readonly onHeaders?: (headers: AnswerHeaders) => void
}

/** A transport that must be closed. */
export interface HttpTransport extends Transport {
  close(): Promise<void>
}

/** Opens no connection before the first request. */
export function httpTransport(options: HttpTransportOptions): HttpTransport {
  return new OverHttp(options)
}

/** One for all connections, which would each read the keys anew. Throws SHOAL_BAD_CREDENTIALS. */
function secureContextOf({ ca, certificate, key }: HttpTransportOptions): SecureContext {
  try {
    return createSecureContext({ ca, cert: certificate, key })
  } catch (error) {
    throw badCredentials.make({ reason: messageOf(error) }, error)
  }
}

function connectionsOf(options: HttpTransportOptions): HttpConnections {
  const connectMs = options.connectMs ?? (options.servers.length > 1 ? httpConnectMs : httpOnlyConnectMs)
  return new HttpConnections({ secureContext: secureContextOf(options), servername: options.serverName, connectMs })
}

/** Sends a request to one server, until `lost` is aborted. */
type Send = (server: string, lost: AbortSignal) => Promise<IncomingMessage>

class OverHttp implements HttpTransport {
  readonly #options: HttpTransportOptions
  #connections: HttpConnections | undefined
  /** Set by `close`. */
  #closed: Error | undefined
  #preferred = 0

  constructor(options: HttpTransportOptions) {
    this.#options = options
  }

  async send(request: ApiRequest, signal?: AbortSignal): Promise<unknown> {
    const answer = await this.#request(request, signal)
    return valueOf(answer.statusCode ?? 500, await textOf(answer))
  }

  async *watch(request: ApiRequest, signal: AbortSignal): AsyncIterable<ApiWatchEvent> {
    const answer = await this.#request(request, signal)
    const { statusCode = 500 } = answer
    if (statusCode >= 400) throw refusalOf(statusCode, await textOf(answer))
    yield* eventsOf(answer)
  }

  close(): Promise<void> {
    this.#closed = new Error('the client is closed')
    this.#connections?.close(this.#closed)
    return Promise.resolve()
  }

  async #request(request: ApiRequest, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    const { servers } = this.#options
    const connections = (this.#connections ??= connectionsOf(this.#options))
    const token = await this.#options.renewedToken?.() ?? this.#options.token
    const asHttp = this.#asHttp(request, token)
    const sendTo = (server: string, until: AbortSignal | undefined): Promise<IncomingMessage> =>
      this.#closed === undefined ? connections.send(server, asHttp, until) : Promise.reject(this.#closed)
    const { hedgeAfterMs } = this.#options
    if (hedgeAfterMs !== undefined && servers.length > 1 && request.method === 'GET' && request.isSticky !== true) {
      const send: Send = (server, lost) => sendTo(server, signal === undefined ? lost : AbortSignal.any([signal, lost]))
      return this.#hedged(send, hedgeAfterMs, signal)
    }
    let failure: unknown
    for (let turn = 0; turn < servers.length; turn++) {
      const number = (this.#preferred + turn) % servers.length
      try {
        const answer = await sendTo(servers[number] ?? '', signal)
        this.#preferred = number
        this.#options.onHeaders?.(answer.headers)
        return answer
      } catch (error) {
        if (signal?.aborted === true) throw error
        failure = error
        // Once the request may have reached a server, only reads are safe to send again.
        if (request.method !== 'GET' && !neverConnected(error)) break
      }
    }
    throw unreachableServers.make({ servers }, failure)
  }

  async #hedged(send: Send, aloneMs: number, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    const { servers } = this.#options
    const first = this.#preferred
    const attempts = servers.map((_, turn) => async (lost: AbortSignal) => {
      const number = (first + turn) % servers.length
      return { number, answer: await send(servers[number] ?? '', lost) }
    })
    try {
      const { number, answer } = await hedge({
        attempts, aloneMs, othersMs: httpConnectMs, isGood: (one) => one.answer.statusCode !== 503,
        sleep: (ms) => setTimeout(ms, undefined, { ref: false }),
      })
      if (number !== first) this.#preferred = number
      this.#options.onHeaders?.(answer.headers)
      return answer
    } catch (error) {
      throw signal?.aborted === true ? error : unreachableServers.make({ servers }, error)
    }
  }

  #asHttp(request: ApiRequest, token: string | undefined): HttpRequest {
    const headers: { [name: string]: string } = { accept: 'application/json', 'user-agent': this.#options.userAgent ?? 'shoal' }
    if (this.#options.session !== undefined) headers['kubectl-session'] = this.#options.session
    if (token !== undefined) headers['authorization'] = `Bearer ${token}`
    if (request.body !== undefined) headers['content-type'] = request.contentType ?? 'application/json'
    const { method, body, isSticky = false } = request
    const query = stringify(request.query)
    const path = query === '' ? request.path : `${request.path}?${query}`
    const bytes = body === undefined || body instanceof Uint8Array ? body : Buffer.from(JSON.stringify(body))
    return { method, path, headers, body: bytes, isSticky }
  }
}
