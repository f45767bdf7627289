// The connections of the transport over HTTP: it keeps them between requests, and limits the waits for them. It uses
// Node's own client, because loading another one takes more CPU time than all requests of a command.
import { type ClientRequest, Agent as PlainAgent, type IncomingMessage, request } from 'node:http'
import { Agent } from 'node:https'
import type { SecureContext } from 'node:tls'
import { httpHeadersTimeoutMs, httpKeptMs } from './limits.ts'

/** How to connect. */
export interface ConnectionOptions {
  readonly secureContext: SecureContext
  readonly servername: string | undefined
  readonly connectMs: number
}

/** A request as it is sent. */
export interface HttpRequest {
  readonly method: string
  /** With its query. */
  readonly path: string
  readonly headers: { readonly [name: string]: string }
  readonly body: Uint8Array | undefined
  /** Such requests follow each other on one connection. */
  readonly isSticky: boolean
}

/** A watch may be silent for hours, and routers forget idle connections. */
const keepAliveMs = 60_000

class ConnectTimeout extends Error {}

/** Whether the connection itself failed, so that no server saw the request. */
export function neverConnected(error: unknown): boolean {
  if (error instanceof ConnectTimeout) return true
  if (!(error instanceof Error) || !('code' in error)) return false
  return ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND'].includes(String(error.code))
}

function limitWaiting(outgoing: ClientRequest, connectMs: number): void {
  const giveUpAfter = (ms: number, error: () => Error): (() => void) => {
    const timer = setTimeout(() => outgoing.destroy(error()), ms)
    const cancel = (): void => clearTimeout(timer)
    outgoing.once('response', cancel).once('close', cancel)
    return cancel
  }
  outgoing.once('socket', (socket) => {
    giveUpAfter(httpHeadersTimeoutMs, () => new RangeError(`no answer within ${httpHeadersTimeoutMs} ms`))
    if (!socket.connecting) return
    const connected = giveUpAfter(connectMs, () => new ConnectTimeout(`no connection within ${connectMs} ms`))
    socket.once(outgoing.protocol === 'https:' ? 'secureConnect' : 'connect', connected)
  })
}

/** Connections to any number of servers. */
export class HttpConnections {
  readonly #options: ConnectionOptions
  /** By protocol, and by whether their requests are sticky. */
  readonly #agents = new Map<string, PlainAgent>()
  /** Each ends a request that is open. */
  readonly #open = new Set<(reason: Error) => void>()

  constructor(options: ConnectionOptions) {
    this.#options = options
  }

  /** Resolves when the answer begins. An aborted `signal` fails the request or the body with its reason. */
  send(server: string, { isSticky, body, ...head }: HttpRequest, signal?: AbortSignal): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const url = new URL(server)
      const outgoing = request(url, {
        method: head.method,
        path: url.pathname.replace(/\/$/, '') + head.path,
        headers: body === undefined ? head.headers : { ...head.headers, 'content-length': body.length },
        agent: this.#agentFor(url.protocol, isSticky),
      })
      let answer: IncomingMessage | undefined
      const end = (reason: Error): void => {
        // A request that waits for its connection would tell only when it gets one.
        reject(reason)
        answer?.destroy(reason)
        outgoing.destroy()
      }
      const abort = (): void => end(signal?.reason)
      this.#open.add(end)
      signal?.addEventListener('abort', abort)
      outgoing.once('close', () => {
        this.#open.delete(end)
        signal?.removeEventListener('abort', abort)
      })
      outgoing.on('error', reject)
      outgoing.once('response', (response) => resolve((answer = response)))
      limitWaiting(outgoing, this.#options.connectMs)
      outgoing.end(body)
    })
  }

  /** Ends all requests with this reason, and all connections. */
  close(reason: Error): void {
    for (const end of this.#open) end(reason)
    for (const agent of this.#agents.values()) agent.destroy()
  }

  #agentFor(protocol: string, isSticky: boolean): PlainAgent {
    const key = `${protocol} ${isSticky}`
    const known = this.#agents.get(key)
    if (known !== undefined) return known
    const { secureContext, servername } = this.#options
    // The agent's timeout closes only connections that have no request.
    const pool = { keepAlive: true, keepAliveMsecs: keepAliveMs, timeout: httpKeptMs }
    const options = { ...pool, maxSockets: isSticky ? 1 : Infinity }
    const agent = protocol === 'http:' ? new PlainAgent(options) : new Agent({ ...options, secureContext, servername })
    this.#agents.set(key, agent)
    return agent
  }
}
