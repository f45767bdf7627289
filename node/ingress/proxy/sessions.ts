// The HTTP/2 connections to backends, with prior knowledge or over TLS: the Service's port or the route says so.
// A backend gets another connection when those that it has are at their limit of streams.
// Source: RFC 9113, sections 3.3 and 5.1.2; Kubernetes documentation, Service, "Application protocol".
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2'
import type { Socket } from 'node:net'
import type { Backend } from '../../network/proxy/model.ts'
import { BufferBudget } from './http2/buffer-budget.ts'
import { backendIn, dial, type Dialing, lineKey, whenEstablished } from './dialing.ts'
import * as limits from './limits.ts'
import type { IngressTimes } from './times.ts'
import type { BackendFailure } from './types.ts'

/** Is given a connection on which to send one request at once, or why there is none. */
export type Opened = (session: BackendSession | BackendFailure) => void

/** One connection. It takes requests once the backend has said how many it allows. */
export class BackendSession {
  readonly socket: Socket
  readonly #session: ClientHttp2Session
  readonly #budget: BufferBudget
  readonly #waiting: ((failure?: BackendFailure) => void)[] = []
  /** Undefined until the backend's settings arrive. */
  maxStreams: number | undefined
  #streams = 0
  #requests = 0
  #resets = 0
  #isRetired = false

  constructor(socket: Socket, idleMs: number, budget: BufferBudget) {
    this.socket = socket
    this.#budget = budget
    const session = connect('http://backend.invalid', { ...limits.backendOptions, createConnection: () => socket })
    this.#session = session
    let failure: BackendFailure = 'refused'
    whenEstablished(socket, () => (failure = 'broken'))
    session.once('remoteSettings', () => session.setLocalWindowSize(limits.connectionWindowBytes))
    session.on('remoteSettings', ({ maxConcurrentStreams = Number.POSITIVE_INFINITY }) => {
      this.maxStreams = Math.min(maxConcurrentStreams, limits.maxBackendStreams)
      for (const ready of this.#waiting.splice(0)) ready()
    })
    session.setTimeout(idleMs, () => {
      for (const ready of this.#waiting.splice(0)) ready('silent')
      this.retire()
    })
    session.on('error', () => socket.destroy())
    // After GOAWAY, Node would take a reset for the regular end of all streams.
    socket.prependListener('error', (error) => session.destroy(error))
    socket.once('close', () => {
      for (const ready of this.#waiting.splice(0)) ready(failure)
    })
  }

  get hasRoom(): boolean {
    if (this.#isRetired || this.#session.closed || this.#session.destroyed || this.socket.destroyed) return false
    return this.#streams + this.#waiting.length < (this.maxStreams ?? limits.maxBackendStreams)
  }

  /** Calls back when the backend's settings have arrived, or with the reason why they will not. */
  whenReady(ready: (failure?: BackendFailure) => void): void {
    this.#waiting.push(ready)
  }

  /** Throws at fields that HTTP/2 cannot carry. */
  request(fields: readonly string[], hasBody: boolean): ClientHttp2Stream {
    const stream = this.#session.request(fields, { waitForTrailers: hasBody, endStream: !hasBody })
    this.#streams++
    this.#requests++
    this.#budget.add(stream, stream)
    return stream.once('close', () => {
      this.#streams--
      this.#budget.remove(stream)
      if (stream.rstCode === constants.NGHTTP2_CANCEL) this.#resets++
      const isWornOut = this.#requests >= limits.maxBackendRequests || this.#resets >= limits.maxBackendResets
      if (isWornOut || this.#isRetired) this.retire()
    })
  }

  /** Takes no more requests, and closes after the last one. */
  retire(): void {
    this.#isRetired = true
    if (this.#streams > 0) return
    for (const ready of this.#waiting.splice(0)) ready('refused')
    this.#session.destroy()
  }
}

/** The connections of one thread. */
export class Http2Sessions {
  /** By `lineKey`, the oldest first, so that surplus ones become idle. */
  readonly #sessions = new Map<string, Set<BackendSession>>()
  readonly #budget = new BufferBudget()
  readonly #times: IngressTimes

  constructor(times: IngressTimes) {
    this.#times = times
  }

  /** Calls back at once if a connection has room. */
  open(backend: Backend, opened: Opened, dialing: Dialing = {}): void {
    const key = lineKey(backend, dialing)
    const known = this.#sessions.get(key)?.values()
    const session = known?.find(({ hasRoom }) => hasRoom) ?? this.#begin(key, backend, dialing)
    if (session === undefined) opened('refused')
    else if (session.maxStreams !== undefined) opened(session)
    else session.whenReady((failure) => (failure === undefined ? this.open(backend, opened, dialing) : opened(failure)))
  }

  /** Winds down the connections to all others than these (`address:port`). */
  keepOnly(backends: ReadonlySet<string>): void {
    for (const [key, sessions] of this.#sessions) {
      if (!backends.has(backendIn(key))) for (const session of sessions) session.retire()
    }
  }

  stop(): void {
    for (const sessions of this.#sessions.values()) for (const { socket } of sessions) socket.destroy()
  }

  #begin(key: string, backend: Backend, dialing: Dialing): BackendSession | undefined {
    const sessions = this.#sessions.get(key) ?? new Set()
    const allowsNothing = sessions.values().some(({ maxStreams }) => maxStreams === 0)
    if (allowsNothing || sessions.size >= limits.maxBackendSessions) return undefined
    // Every error closes the connection, and its closing is what is acted on.
    const socket = dial(backend, dialing, this.#times, 'h2').on('error', () => socket.destroy())
    if (socket.destroyed) return undefined
    const session = new BackendSession(socket, this.#times.idleMs, this.#budget)
    this.#sessions.set(key, sessions.add(session))
    socket.once('close', () => {
      sessions.delete(session)
      if (sessions.size === 0) this.#sessions.delete(key)
    })
    return session
  }
}
