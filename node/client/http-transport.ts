// The transport over HTTPS: for the command, for tests, and for whatever runs beside the daemon. Several addresses of one
// cluster are tried in turn. It does not retry what a server answered, unless reads are hedged.
import { setTimeout } from 'node:timers/promises'
import type { SecureContext } from 'node:tls'
import type { Agent, Dispatcher } from 'undici'
import { messageOf } from '../base/errors.ts'
import { badCredentials, unreachableServers } from './errors.ts'
import { hedge } from './hedging.ts'
import { eventsOf, refusalOf, valueOf } from './http-answers.ts'
import { httpConnectMs, httpHeadersTimeoutMs, httpKeptMs, httpOnlyConnectMs } from './limits.ts'
import type { ApiRequest, ApiWatchEvent, Transport } from './types.ts'

/** The headers of an answer, by their names in lower case. */
export type AnswerHeaders = Dispatcher.ResponseData['headers']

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
    return process.getBuiltinModule('node:tls').createSecureContext({ ca, cert: certificate, key })
  } catch (error) {
    throw badCredentials.make({ reason: messageOf(error) }, error)
  }
}

/** Loads undici only now: every command and the daemon load this file, and few of them speak HTTP. */
async function createAgent(options: HttpTransportOptions, secureContext: SecureContext, isSticky: boolean): Promise<Agent> {
  const { default: undici } = await import('undici')
  const timeout = options.connectMs ?? (options.servers.length > 1 ? httpConnectMs : httpOnlyConnectMs)
  return new undici.Agent({
    connect: { secureContext, servername: options.serverName, timeout },
    headersTimeout: httpHeadersTimeoutMs, bodyTimeout: 0, keepAliveMaxTimeout: httpKeptMs, allowH2: false,
    ...(isSticky ? { connections: 1 } : {}),
  })
}

/** Sends a request to one server, until `lost` is aborted. */
type Send = (server: string, lost: AbortSignal) => Promise<Dispatcher.ResponseData>

class OverHttp implements HttpTransport {
  readonly #options: HttpTransportOptions
  /** By whether their requests are sticky. */
  readonly #agents = new Map<boolean, Promise<Agent>>()
  #preferred = 0

  constructor(options: HttpTransportOptions) {
    this.#options = options
  }

  async send(request: ApiRequest, signal?: AbortSignal): Promise<unknown> {
    const answer = await this.#request(request, signal)
    return valueOf(answer.statusCode, await answer.body.text())
  }

  async *watch(request: ApiRequest, signal: AbortSignal): AsyncIterable<ApiWatchEvent> {
    const answer = await this.#request(request, signal)
    if (answer.statusCode >= 400) throw refusalOf(answer.statusCode, await answer.body.text())
    yield* eventsOf(answer.body)
  }

  async close(): Promise<void> {
    for (const agent of await Promise.all(this.#agents.values())) await agent.destroy()
  }

  async #request(request: ApiRequest, signal: AbortSignal | undefined): Promise<Dispatcher.ResponseData> {
    const { servers } = this.#options
    const agent = await this.#agentFor(request)
    const token = await this.#options.renewedToken?.() ?? this.#options.token
    const { hedgeAfterMs } = this.#options
    if (hedgeAfterMs !== undefined && servers.length > 1 && request.method === 'GET' && request.isSticky !== true) {
      const send: Send = (server, lost) =>
        agent.request(
          this.#asHttp(request, server, token, signal === undefined ? lost : AbortSignal.any([signal, lost])),
        )
      return this.#hedged(send, hedgeAfterMs, signal)
    }
    let failure: unknown
    for (let turn = 0; turn < servers.length; turn++) {
      const number = (this.#preferred + turn) % servers.length
      try {
        const answer = await agent.request(this.#asHttp(request, servers[number] ?? '', token, signal))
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

  async #hedged(send: Send, aloneMs: number, signal: AbortSignal | undefined): Promise<Dispatcher.ResponseData> {
    const { servers } = this.#options
    const first = this.#preferred
    const attempts = servers.map((_, turn) => async (lost: AbortSignal) => {
      const number = (first + turn) % servers.length
      const answer = await send(servers[number] ?? '', lost)
      // Nobody reads the body of an attempt that is aborted, and the one that is read reports its own errors.
      answer.body.on('error', () => undefined)
      return { number, answer }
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

  #agentFor({ isSticky = false }: ApiRequest): Promise<Agent> {
    const agent = this.#agents.get(isSticky) ?? createAgent(this.#options, secureContextOf(this.#options), isSticky)
    this.#agents.set(isSticky, agent)
    return agent
  }

  #asHttp(request: ApiRequest, server: string, token: string | undefined, signal: AbortSignal | undefined): Dispatcher.RequestOptions {
    const headers: { [name: string]: string } = { accept: 'application/json', 'user-agent': this.#options.userAgent ?? 'shoal' }
    if (this.#options.session !== undefined) headers['kubectl-session'] = this.#options.session
    if (token !== undefined) headers['authorization'] = `Bearer ${token}`
    if (request.body !== undefined) headers['content-type'] = request.contentType ?? 'application/json'
    return {
      origin: server, path: request.path, method: request.method, headers,
      ...(request.query === undefined ? {} : { query: { ...request.query } }),
      ...(request.body === undefined ? {} : { body: request.body instanceof Uint8Array ? request.body : JSON.stringify(request.body) }),
      ...(signal === undefined ? {} : { signal }),
    }
  }
}

/** Whether the connection itself failed, so that no server saw the request. */
function neverConnected(error: unknown): boolean {
  if (!(error instanceof Error) || !('code' in error)) return false
  return ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'UND_ERR_CONNECT_TIMEOUT'].includes(String(error.code))
}
