// One HTTP exchange, the same over HTTP/1.1 and HTTP/2: what the client sent, and how to answer. HTTP/2 is served from stream
// events, which is half again as fast as Node's compatibility layer. Nothing here knows of Kubernetes.
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { IncomingHttpHeaders as Http2Headers, ServerHttp2Stream } from 'node:http2'
import type { Readable, Writable } from 'node:stream'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ClientCertificate } from '../identity/authentication.ts'
import { uidAttribute } from '../identity/users.ts'
import { chunkedLines, joinedLines } from './http/joined-lines.ts'

export type Headers = { readonly [name: string]: string | readonly string[] }

/** The body was larger than the limit. */
export class BodyTooLarge extends Error {
  override readonly name = 'BodyTooLarge'
}

/** The client closed its connection or reset its stream. */
export class ClientGone extends Error {
  override readonly name = 'ClientGone'
}

/** What resets a stream whose answer cannot be finished. */
class AnswerCutOff extends Error {
  override readonly name = 'AnswerCutOff'
}

export interface Exchange {
  readonly method: string
  /** Path and query as sent. */
  readonly target: string
  /** Names in lower case. */
  readonly headers: IncomingHttpHeaders
  readonly certificate: ClientCertificate | undefined
  /** What its connection is known by, see connectionOf. */
  readonly connection?: string
  /**
   * Aborted when the client goes away. It is no getter: V8 puts those of a literal among its old objects, where they keep the whole request
   * in memory until all of the heap is collected.
   */
  signal(): AbortSignal
  /** Calls `tell` with the reason of that signal instead, without making one. One listener only. */
  onGone(tell: (reason: Error) => void): void
  /** The whole body. `arrived` is told of each part, and may throw to take no more. */
  body(limitBytes: number, arrived?: (sizeBytes: number) => void): Promise<Uint8Array>
  /** The body as it comes, however long it is, instead of all at once. */
  pieces(): AsyncGenerator<Uint8Array>
  /** The whole answer. Has one begun already, it is cut off: the client must not wait for the rest, nor take it for whole. */
  respond(code: number, headers: Headers, parts: readonly Uint8Array[]): void
  /** Begins an answer that is written in pieces. */
  begin(code: number, headers: Headers): Sink
}

/** Where the pieces of a long answer go. */
export interface Sink {
  /** Resolves when more may be written; false once the client is gone. */
  write(bytes: Uint8Array): Promise<boolean>
  /** The same for lines that leave at once and together, none of them empty. Undefined if more may be written right away. */
  send(lines: readonly Uint8Array[]): Promise<boolean> | undefined
  end(): void
}

/** What a connection is known by while it is open. */
export const connectionOf = ({ remoteAddress = '', remotePort = 0, localAddress = '' }: Pick<Socket, 'remoteAddress' | 'remotePort' | 'localAddress'>): string => `${remoteAddress} ${remotePort} ${localAddress}`

/** The client's address in the name of a connection. */
export const addressOf = (connection: string): string => connection.split(' ')[0] ?? ''

const names = new WeakMap<object, string>()

/** The same, made once for all requests of a connection. */
function nameOf(socket: Socket): string {
  let name = names.get(socket)
  if (name === undefined) names.set(socket, name = connectionOf(socket))
  return name
}

/** The reason of every abort by a client; made once, since each request ends with one. */
const clientGone = new ClientGone('the client is gone')

/** Of an authority that the cluster does not know, or not any more. */
const unverified: ClientCertificate = { commonName: '', organizations: [], expiresMs: Infinity, isUnverified: true }

/** Whether the client is gone. A signal costs more than many a read, so one is made when somebody asks for it. */
class Presence {
  #isOver = false
  #controller: AbortController | undefined
  #tell: ((reason: Error) => void) | undefined

  over(): void {
    this.#isOver = true
    this.#controller?.abort(clientGone)
    this.#tell?.(clientGone)
  }

  onGone(tell: (reason: Error) => void): void {
    this.#tell = tell
    if (this.#isOver) tell(clientGone)
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      if (this.#isOver) this.#controller.abort(clientGone)
    }
    return this.#controller.signal
  }
}

const certificates = new WeakMap<object, { readonly certificate: ClientCertificate | undefined }>()

/** The client certificate of a connection; read once per connection. */
export function clientCertificate(socket: TLSSocket): ClientCertificate | undefined {
  const known = certificates.get(socket)
  if (known !== undefined) return known.certificate
  const certificate = readCertificate(socket)
  certificates.set(socket, { certificate })
  return certificate
}

function readCertificate(socket: TLSSocket): ClientCertificate | undefined {
  if (!socket.authorized) {
    const shown = socket.getPeerX509Certificate()
    return shown && { ...unverified, expiresMs: shown.validToDate.getTime() }
  }
  const { subject, subjectaltname: alternativeNames, valid_to: validTo, fingerprint256 } = socket.getPeerCertificate()
  if (subject === undefined || typeof subject.CN !== 'string') return undefined
  const organizations: unknown = subject.O
  const uid: unknown = Reflect.get(subject, uidAttribute)
  // With several uids, or an empty one, it is not clear who this is.
  if (uid !== undefined && (typeof uid !== 'string' || uid === '')) return unverified
  return {
    commonName: subject.CN, alternativeNames, x509: socket.getPeerX509Certificate(), expiresMs: Date.parse(validTo),
    uid, fingerprint: fingerprint256.replaceAll(':', '').toLowerCase(),
    organizations: Array.isArray(organizations) ? organizations.map(String) : typeof organizations === 'string' ? [organizations] : [],
  }
}

/** An exchange over HTTP/1.1. */
export function exchangeOfHttp1(request: IncomingMessage, response: ServerResponse): Exchange {
  const presence = new Presence()
  response.on('close', () => presence.over())
  response.on('error', () => presence.over())
  // Whoever reads the body hears of its end before the answer's is told.
  request.on('error', () => presence.over())
  const socket = request.socket
  return {
    method: request.method ?? 'GET',
    target: request.url ?? '/',
    headers: request.headers,
    certificate: isTls(socket) ? clientCertificate(socket) : undefined,
    connection: nameOf(socket),
    signal: () => presence.signal,
    onGone: (tell) => presence.onGone(tell),
    body: (limitBytes, arrived) => readAll(request, limitBytes, arrived),
    pieces: () => piecesOf(request),
    respond: (code, headers, parts) => {
      if (response.headersSent) {
        if (!response.writableEnded) response.destroy()
        return
      }
      if (response.destroyed) return
      response.writeHead(code, withLength(headers, parts))
      if (request.method === 'HEAD') response.end()
      else response.end(parts.length === 1 ? parts[0] : Buffer.concat(parts))
    },
    begin: (code, headers) => {
      response.writeHead(code, mutable(headers))
      response.flushHeaders()
      // Node would make four writes of each line, and hold them until the next tick. An answer that waits behind another has no socket yet.
      const own = response.chunkedEncoding ? response.socket : null
      return own === null ? sinkOf(response) : { ...sinkOf(response), send: (lines) => sendTo(own, chunkedLines(lines)) }
    },
  }
}

/** An exchange over a stream of HTTP/2. */
export function exchangeOfHttp2(stream: ServerHttp2Stream, headers: Http2Headers): Exchange {
  const presence = new Presence()
  stream.on('close', () => presence.over())
  stream.on('aborted', () => presence.over())
  // A reset by the client is an end like any other.
  stream.on('error', () => presence.over())
  const socket = stream.session?.socket
  return {
    method: headers[':method'] ?? 'GET',
    target: headers[':path'] ?? '/',
    headers,
    certificate: socket !== undefined && isTls(socket) ? clientCertificate(socket) : undefined,
    ...(socket === undefined ? {} : { connection: nameOf(socket) }),
    signal: () => presence.signal,
    onGone: (tell) => presence.onGone(tell),
    body: (limitBytes, arrived) => readAll(stream, limitBytes, arrived),
    pieces: () => piecesOf(stream),
    respond: (code, given, parts) => {
      if (stream.headersSent) {
        if (!stream.writableEnded) stream.destroy(new AnswerCutOff('the answer failed after it had begun'))
        return
      }
      if (stream.destroyed) return
      stream.respond({ ':status': code, ...withLength(given, parts) })
      if (headers[':method'] === 'HEAD') stream.end()
      else stream.end(parts.length === 1 ? parts[0] : Buffer.concat(parts))
    },
    begin: (code, given) => {
      if (!stream.destroyed) stream.respond({ ':status': code, ...mutable(given) })
      return sinkOf(stream)
    },
  }
}

/** Asked by reading, not by `in`: the socket of an HTTP/2 session is a proxy. */
function isTls(socket: object): socket is TLSSocket {
  return typeof Reflect.get(socket, 'getPeerCertificate') === 'function'
}

type OwnHeaders = { [name: string]: string | string[] }

function mutable(headers: Headers): OwnHeaders {
  const own: OwnHeaders = {}
  for (const name in headers) {
    const value = headers[name] ?? []
    own[name] = typeof value === 'string' ? value : [...value]
  }
  return own
}

function withLength(headers: Headers, parts: readonly Uint8Array[]): OwnHeaders {
  const own = mutable(headers)
  own['content-length'] = String(sizeOf(parts))
  return own
}

const sizeOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, part) => sum + part.length, 0)

/** By events: an iterator over the stream costs more than decoding a small body. */
function readAll(source: Readable, limitBytes: number, arrived: (sizeBytes: number) => void = () => undefined): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let sizeBytes = 0
    // A source that is given up half-way must live on to carry the answer.
    const giveUp = (error: unknown): void => {
      source.off('data', take).pause()
      reject(error)
    }
    const take = (chunk: Buffer): void => {
      sizeBytes += chunk.length
      if (sizeBytes > limitBytes * 4) {
        giveUp(new BodyTooLarge())
        source.destroy()
      }
      // What comes beyond the limit is read and dropped, so that the client gets to see the answer.
      if (sizeBytes > limitBytes) return
      try {
        arrived(chunk.length)
        chunks.push(chunk)
      } catch (error) {
        giveUp(error)
      }
    }
    if (source.readableEnded) return resolve(new Uint8Array())
    if (source.destroyed) return reject(clientGone)
    source.on('data', take).once('error', reject).once('close', () => reject(clientGone))
    source.once('end', () => (sizeBytes > limitBytes ? reject(new BodyTooLarge()) : resolve(Buffer.concat(chunks))))
  })
}

async function* piecesOf(source: Readable): AsyncGenerator<Uint8Array> {
  try {
    yield* source.iterator({ destroyOnReturn: false })
  } finally {
    // What nobody takes any more is read and dropped, so that the client gets to see the answer.
    source.resume()
  }
}

function sinkOf(target: Writable): Sink {
  return {
    write: (bytes) => sendTo(target, bytes) ?? Promise.resolve(true),
    send: (lines) => sendTo(target, joinedLines(lines)),
    end: () => {
      if (!target.destroyed) target.end()
    },
  }
}

function sendTo(target: Writable, bytes: Uint8Array): Promise<boolean> | undefined {
  if (target.destroyed || target.writableEnded) return Promise.resolve(false)
  return target.write(bytes) ? undefined : drainOf(target)
}

/** False if it is closed instead. */
function drainOf(target: Writable): Promise<boolean> {
  return new Promise((resolve) => {
    const done = (more: boolean) => (): void => {
      target.off('drain', drained)
      target.off('close', closed)
      resolve(more)
    }
    const drained = done(true)
    const closed = done(false)
    target.on('drain', drained)
    target.on('close', closed)
  })
}

/** The exchange, with the headers of its answer passed through `change`. */
export function withHeaders(exchange: Exchange, change: (headers: Headers, code: number) => Headers): Exchange {
  return {
    ...exchange,
    respond: (code, headers, parts) => exchange.respond(code, change(headers, code), parts),
    begin: (code, headers) => exchange.begin(code, change(headers, code)),
  }
}
