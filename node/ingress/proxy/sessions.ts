// The HTTP/2 connections to backends, one a backend, with prior knowledge or over TLS: the Service's port or the route
// says so. A connection that ends is made anew by the next request; one that its backend winds down takes no new ones.
// Source: RFC 9113, section 3.3; Kubernetes documentation, Service, "Application protocol".
import { type ClientHttp2Session, connect } from 'node:http2'
import { ingressHeaderBytes } from '../../network/limits.ts'
import type { Backend } from '../../network/proxy/model.ts'
import { backendIn, dial, type Dialing, lineKey } from './dialing.ts'
import type { IngressTimes } from './times.ts'

export class Http2Sessions {
  /** Those that take requests, by `lineKey`. */
  readonly #sessions = new Map<string, ClientHttp2Session>()
  /** These and those that only finish what is under way. */
  readonly #open = new Set<ClientHttp2Session>()
  readonly #times: IngressTimes

  constructor(times: IngressTimes) {
    this.#times = times
  }

  /** Calls back with a connection that takes requests, at once where there is one; with undefined when the backend refuses. */
  open(backend: Backend, opened: (session: ClientHttp2Session | undefined) => void, dialing: Dialing = {}): void {
    const key = lineKey(backend, dialing)
    const known = this.#sessions.get(key)
    // One that has ended says so only a moment later.
    const session = known === undefined || known.closed || known.destroyed ? this.#begin(key, backend, dialing) : known
    if (session === undefined) return opened(undefined)
    if (!session.connecting) return opened(session)
    let isTold = false
    const tell = (result: ClientHttp2Session | undefined): void => {
      if (isTold) return
      isTold = true
      opened(result)
    }
    session.once('connect', () => tell(session))
    session.once('close', () => tell(undefined))
  }

  /** Winds down the connections to all others than these (`address:port`). */
  keepOnly(backends: ReadonlySet<string>): void {
    for (const [key, session] of this.#sessions) {
      if (backends.has(backendIn(key))) continue
      this.#sessions.delete(key)
      session.close()
    }
  }

  stop(): void {
    for (const session of this.#open) session.destroy()
  }

  #begin(key: string, backend: Backend, dialing: Dialing): ClientHttp2Session | undefined {
    // Every error closes the connection, and its closing is what is acted on.
    const socket = dial(backend, dialing, this.#times, 'h2').on('error', () => socket.destroy())
    if (socket.destroyed) return undefined
    // What a client may say twice in version 1.1 it may say twice here. Node's types know the option of servers alone.
    // Values with blanks around them would be dropped without a word; `unpadded` repairs them.
    const lenient: object = { strictSingleValueFields: false, strictFieldWhitespaceValidation: false }
    const session = connect('http://backend.invalid', { ...lenient, createConnection: () => socket, settings: { enablePush: false, maxHeaderListSize: ingressHeaderBytes } })
    // Each request that comes before the connection is made waits for it.
    session.setMaxListeners(0)
    const forget = (): void => {
      if (this.#sessions.get(key) === session) this.#sessions.delete(key)
    }
    session.setTimeout(this.#times.idleMs, () => {
      forget()
      session.close()
    })
    session.on('goaway', forget)
    session.on('error', () => session.destroy())
    session.once('close', () => {
      forget()
      this.#open.delete(session)
    })
    this.#sessions.set(key, session)
    this.#open.add(session)
    return session
  }
}
