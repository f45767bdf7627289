// One connection to the API server of a full peer, over which all requests and watches go at once (HTTP/2). It knows
// whether the server still answers: a machine that died says nothing, so it is asked for signs of life. Which server is
// asked is decided in servers.ts.
// Source: RFC 9113, sections 6.7 (PING) and 8.7 (which requests were certainly not processed).
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2'
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls'
import type { Clock } from '../../base/clock.ts'
import { connectionLost } from '../errors.ts'
import { textOf } from '../http-answers.ts'
import {
  httpHeadersTimeoutMs,
  missedBeatsMost,
  serverAnswersWithinMs,
  serverHeardLatelyMs,
  serverReadMs,
} from '../limits.ts'
import type { ApiRequest } from '../types.ts'

/** PEM: whom to believe, and who this machine is. */
export interface Credentials {
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** Makes a connection and judges the server's certificate, if that is not left to TLS and the machine's clock. */
  readonly dial?: (options: ConnectionOptions, refuse: (error: Error) => void) => TLSSocket
}

/** An answer whose body is still to be read. */
export interface Begun {
  readonly code: number
  /** How old the copy is that it came from, if the server had no majority. */
  readonly oldRevision: number | undefined
  /** Throws connectionLost if the connection ends before it. */
  readonly body: AsyncIterable<Uint8Array>
}

/** An answer in full. */
export interface Whole extends Pick<Begun, 'code' | 'oldRevision'> {
  readonly text: string
}

/** What a server may send before it hears that it arrived: a page of a list takes few turns, also over a slow line. */
const windowBytes = 1 << 20

export class Session {
  readonly server: string
  readonly credentials: Credentials
  readonly #clock: Clock
  readonly #socket: TLSSocket
  readonly #http2: ClientHttp2Session
  readonly #watches = new Set<ClientHttp2Stream>()
  #heardMs = -Infinity
  #missedBeats = 0
  /** The sign of life that is waited for. */
  #sign: (PromiseWithResolvers<boolean> & { readonly sinceMs: number }) | undefined
  #isEnding = false

  constructor(server: string, credentials: Credentials, clock: Clock, ended: (failure: Error | undefined) => void) {
    this.server = server
    this.credentials = credentials
    this.#clock = clock
    const { ca, certificate: cert, key, dial } = credentials
    const { hostname, port } = new URL(server)
    const target = {
      host: hostname.replace(/^\[|\]$/g, ''),
      port: Number(port || 443),
      ca,
      cert,
      key,
      ALPNProtocols: ['h2'],
    }
    this.#socket = dial?.(target, (error) => this.#http2.destroy(error)) ?? connectTls(target)
    // Node would wait for the server to end its side too, which one that is gone never does.
    this.#socket.once('finish', () => this.#socket.destroy())
    this.#http2 = connect(server, {
      createConnection: () => this.#socket,
      settings: { enablePush: false, initialWindowSize: windowBytes },
    })
    this.#http2.once('connect', () => {
      // Node also reports the connection of a session that was ended while it dialled.
      if (!this.#http2.destroyed) this.#http2.setLocalWindowSize(windowBytes)
    })
    let failure: Error | undefined
    // Every error closes the connection, and its closing is what is acted on.
    this.#http2.on('error', (error) => {
      failure ??= error
      this.end()
    })
    this.#http2.on('goaway', () => this.finish())
    this.#http2.once('close', () => {
      this.#isEnding = true
      this.#heard(false)
      ended(failure)
    })
  }

  /** Whether requests may begin. */
  get isOpen(): boolean {
    return !this.#isEnding
  }

  /** Whether it was heard since the last beat but one. */
  get isHeard(): boolean {
    return this.isOpen && this.#heardMs > 0 && this.#missedBeats === 0
  }

  /**
   * Whether the server answers. False when it has not for `withinMs`, which does not end what is open: who asks after
   * others have waited that long is told at once.
   */
  async answers(withinMs = serverAnswersWithinMs): Promise<boolean> {
    if (!this.isOpen) return false
    const nowMs = this.#clock.bootMs()
    if (nowMs - this.#heardMs < serverHeardLatelyMs) return true
    const sign = this.#signOfLife()
    const leftMs = withinMs - (nowMs - sign.sinceMs)
    if (leftMs <= 0) return false
    const limit = Promise.withResolvers<boolean>()
    const timer = this.#clock.after(leftMs, () => limit.resolve(false))
    const isHeard = await Promise.race([sign.promise, limit.promise])
    timer.cancel()
    return isHeard && this.isOpen
  }

  /** The server's kernel has taken the connection, and the server has not come to it yet. */
  get #isQueued(): boolean {
    return this.#heardMs === -Infinity && !this.#socket.connecting
  }

  /**
   * To be called every serverBeatMs: ends the connection, also one that is being made, if too many signs of life in a
   * row stayed out.
   */
  beat(isAttached: boolean): void {
    if (this.#sign !== undefined) {
      const ifAttached = this.#isQueued ? missedBeatsMost.queued : missedBeatsMost.attached
      this.#missedBeats++
      if (this.#missedBeats >= (isAttached ? ifAttached : missedBeatsMost.usual)) this.end()
      return
    }
    this.#signOfLife()
  }

  /** One request, and its answer in full. */
  async send(request: ApiRequest, signal: AbortSignal | undefined): Promise<Whole> {
    const { code, oldRevision, body } = await this.#begin(
      request,
      signal,
      request.method === 'GET' ? serverReadMs : httpHeadersTimeoutMs,
    )
    return { code, oldRevision, text: await textOf(body) }
  }

  /** Begins a watch; its body ends when the server ends it. */
  watch(request: ApiRequest, signal: AbortSignal): Promise<Begun> {
    return this.#begin(request, signal, serverReadMs, this.#watches)
  }

  /** Takes no more requests; ends with the last that is under way. */
  finish(): void {
    if (this.#isEnding) return
    this.#isEnding = true
    this.#http2.close()
    this.#stopDialling()
  }

  /** Its watches are to go on with another server; requests that are under way still get their answers. */
  leave(): void {
    for (const stream of this.#watches) stream.destroy(this.#lost(true))
    this.finish()
  }

  /** Ends it with all that is open. */
  end(): void {
    this.#isEnding = true
    // For the server it is an end like any other.
    this.#http2.destroy(this.#lost(true), constants.NGHTTP2_NO_ERROR)
    this.#stopDialling()
    // What is still to be written to a server that is gone must not keep the process.
    this.#socket.unref()
  }

  /**
   * Node would first let the connection come about. With a server that is gone, that keeps the process from ending for
   * two minutes.
   */
  #stopDialling(): void {
    if (this.#http2.connecting) this.#socket.destroy()
  }

  #lost(wasSent: boolean, cause?: unknown): Error {
    return connectionLost.make({ server: this.server, wasSent }, cause)
  }

  /** Resolves with true when the server answers, with false when the connection ends. One for all who ask meanwhile. */
  #signOfLife(): PromiseWithResolvers<boolean> & { readonly sinceMs: number } {
    if (this.#sign !== undefined) return this.#sign
    const sign = { ...Promise.withResolvers<boolean>(), sinceMs: this.#clock.bootMs() }
    this.#sign = sign
    if (this.#http2.connecting) this.#http2.once('connect', () => this.#ping())
    else this.#ping()
    return sign
  }

  #ping(): void {
    if (this.#http2.destroyed) return this.#heard(false)
    this.#http2.ping((error) => this.#heard(error === null))
  }

  #heard(isAlive: boolean): void {
    if (isAlive) {
      this.#missedBeats = 0
      this.#heardMs = this.#clock.bootMs()
    }
    this.#sign?.resolve(isAlive)
    this.#sign = undefined
  }

  #begin(
    request: ApiRequest,
    signal: AbortSignal | undefined,
    withinMs: number,
    among?: Set<ClientHttp2Stream>,
  ): Promise<Begun> {
    const { promise, resolve, reject } = Promise.withResolvers<Begun>()
    let stream: ClientHttp2Stream
    try {
      stream = this.#http2.request(headersOf(request), {
        endStream: request.body === undefined,
        ...(signal === undefined ? {} : { signal }),
      })
    } catch (error) {
      // It closed a moment ago.
      return Promise.reject(this.#lost(false, error))
    }
    const timer = this.#clock.after(withinMs, () => stream.destroy(this.#lost(true)))
    among?.add(stream)
    stream.once('response', (headers) => {
      timer.cancel()
      this.#heardMs = this.#clock.bootMs()
      const revision = headers['x-shoal-revision']
      resolve({
        code: headers[':status'] ?? 0,
        oldRevision: revision === undefined ? undefined : Number(revision),
        body: this.#bodyOf(stream, signal),
      })
    })
    let failure: Error | undefined
    stream.once('error', (error) => {
      failure = error
    })
    stream.once('close', () => {
      timer.cancel()
      among?.delete(stream)
      if (signal?.aborted === true) reject(signal.reason)
      else reject(this.#lost(!stream.pending && stream.rstCode !== constants.NGHTTP2_REFUSED_STREAM, failure))
    })
    if (request.body !== undefined) stream.end(JSON.stringify(request.body))
    return promise
  }

  async *#bodyOf(stream: ClientHttp2Stream, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of stream) yield chunk
    } catch (error) {
      signal?.throwIfAborted()
      throw connectionLost.is(error) ? error : this.#lost(true, error)
    }
    // A stream that was reset may end as if it were whole.
    if (stream.aborted || stream.rstCode !== constants.NGHTTP2_NO_ERROR) throw this.#lost(true)
  }
}

function headersOf(request: ApiRequest): { readonly [name: string]: string } {
  const query = new URLSearchParams(request.query).toString()
  return {
    ':method': request.method,
    ':path': query === '' ? request.path : `${request.path}?${query}`,
    accept: 'application/json',
    'user-agent': 'shoal',
    ...(request.body === undefined ? {} : { 'content-type': request.contentType ?? 'application/json' }),
  }
}
