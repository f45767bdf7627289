// One request and its answer as the Ingress proxy sees them, whatever version of HTTP the client speaks: who asks for what, the
// body as it comes, and the way back. Bodies and trailers flow in both directions at once. It knows no backend.
// Sources: RFC 9110 (messages), RFC 9113 section 8 (how HTTP/2 carries them).
import { type IncomingMessage, type ServerResponse, validateHeaderName, validateHeaderValue } from 'node:http'
import { constants, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import { atEndOfTurn } from '../../platform/turn.ts'
import { readTarget } from '../model/ingress/paths.ts'
import { clientOn, type Connection } from './doors/clients.ts'
import { type ClientFacts, pairsOf, unpadded, valuesOf, without } from './forwarding.ts'
import { maxUncountedBytes } from './limits.ts'

/** Names and values in turn, as they came. */
export type Fields = readonly string[]

export interface Exchange {
  readonly method: string
  /** Path and query, as a backend may be asked for them. */
  readonly target: string
  /** The normal form of the path; undefined if the request names none that can be routed. */
  readonly path: string | undefined
  /** The protocol to which the client wants to change its connection. */
  readonly upgrade?: string | undefined
  /** The request's headers, framing included, as version 1.1 writes them. */
  readonly headers: Fields
  readonly client: ClientFacts
  readonly body: Readable
  /** Whether a body may come. */
  readonly hasBody: boolean
  /** What the client sent behind its body; complete once that has ended. */
  trailers(): Fields
  /** Where the body of the answer goes after `begin`. */
  readonly answer: Writable
  readonly isBegun: boolean
  /** The client has gone, or has its whole answer. */
  readonly isOver: boolean
  /** Sends 103 Early Hints before the answer, if the client's version can carry them. */
  hint?(headers: Fields): void
  /** False when these headers cannot be written in the client's version: then nothing was, and another answer may begin. */
  begin(status: number, message: string, headers: Fields, hasBody: boolean): boolean
  /** The same as `begin`, the body and `end`, in one write; a character of the body is a byte. */
  answerWhole(status: number, message: string, headers: Fields, body: string): boolean
  /** The answer is whole. */
  end(trailers: Fields): void
  /** Breaks the answer off, so that it cannot look whole. */
  abort(): void
  /** Told once when the exchange is over, in whatever way. */
  onOver(listener: () => void): void
}

/** What of an exchange goes to a backend. */
export type Sent = Pick<Exchange, 'method' | 'target' | 'upgrade' | 'headers' | 'client' | 'body' | 'hasBody' | 'trailers'>

/** What all exchanges of HTTP/1.1 make of a request's head. */
class Head1 {
  readonly method: string
  readonly target: string
  readonly path: string | undefined
  readonly headers: Fields
  readonly client: ClientFacts

  constructor(incoming: IncomingMessage, connection: Connection) {
    const { method = 'GET', url = '/', rawHeaders } = incoming
    const read = readTarget(url)
    this.method = method
    this.target = read?.target ?? url
    this.path = read?.path
    // RFC 9112, section 3.2.2.
    this.headers = read?.authority === undefined ? rawHeaders : ['Host', read.authority, ...without(rawHeaders, (name) => name === 'host')]
    this.client = clientOn(connection, valuesOf(this.headers, 'host')[0] ?? '', this.headers)
  }
}

/** The rest of a refused upload is awaited until it pauses for so long, and for so long in all. */
const lingering = { pauseMs: 2_000, totalMs: 60_000 }

/** A request of HTTP/1.1. */
export class Exchange1 extends Head1 implements Exchange {
  readonly body: IncomingMessage
  readonly answer: ServerResponse
  readonly hasBody: boolean
  readonly #isVersion0: boolean
  /** The connection closes after the response. */
  #isLast: boolean

  constructor(incoming: IncomingMessage, outgoing: ServerResponse, connection: Connection, isLast: boolean) {
    super(incoming, connection)
    this.body = incoming
    this.answer = outgoing
    this.hasBody = hasBody(incoming)
    this.#isVersion0 = incoming.httpVersion !== '1.1'
    this.#isLast = isLast || valuesOf(this.headers, 'connection').some((value) => /\bclose\b/i.test(value))
  }

  get isBegun(): boolean {
    return this.answer.headersSent
  }

  get isOver(): boolean {
    return this.answer.destroyed
  }

  trailers(): Fields {
    return this.body.rawTrailers
  }

  hint(headers: Fields): void {
    // RFC 9110, section 15.2.
    if (!this.#isVersion0) isWritten(() => this.answer.writeInformation(103, [...headers]))
  }

  begin(status: number, message: string, headers: Fields): boolean {
    if (!this.#writeHead(status, message, headers)) return false
    // Sends the head even if the body is late, and otherwise in one packet with its beginning.
    this.answer.write('', 'latin1')
    return true
  }

  answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    if (!this.#writeHead(status, message, headers, String(body.length))) return false
    this.#finish(body)
    return true
  }

  end(trailers: Fields): void {
    if (trailers.length === 0 || isWritten(() => this.answer.addTrailers(pairsOf(trailers)))) this.#finish('')
    else this.abort()
  }

  abort(): void {
    this.answer.destroy()
  }

  onOver(listener: () => void): void {
    this.answer.on('close', listener)
  }

  #writeHead(status: number, message: string, headers: Fields, knownLength?: string): boolean {
    const isBodiless = this.method === 'HEAD' || status === 204 || status === 304
    const length = valuesOf(headers, 'content-length')[0] ?? (isBodiless ? undefined : knownLength)
    const isChunked = length === undefined && !isBodiless && !this.#isVersion0
    // node:http refuses Trailer without chunks, and garbles a Content-Disposition that comes after Content-Length.
    const sent = without(headers, (name) => name === 'content-length' || (name === 'trailer' && !isChunked))
    if (length !== undefined) sent.push('Content-Length', length)
    if (this.#isLast) sent.push('Connection', 'close')
    if (isWritten(() => this.answer.writeHead(status, message, sent))) return true
    // node:http keeps some of what it has refused, such as that no body follows: no further answer may depend on the next one's framing.
    this.#isLast = true
    return false
  }

  /** To close a connection during an upload resets it, and the client loses the response. RFC 9112, section 9.6. */
  #finish(rest: string): void {
    const { body, answer } = this
    const mayClose = this.#isLast || this.#isVersion0
    // The responses of one turn leave together, for the same reason as in `writeInBatch`.
    if (!mayClose || !this.hasBody || body.complete) return atEndOfTurn(() => answer.end(rest, 'latin1'))
    answer.write(rest, 'latin1')
    const end = (): void => void answer.end()
    const pause = setTimeout(end, lingering.pauseMs)
    const total = setTimeout(end, lingering.totalMs)
    this.onOver(() => [pause, total].forEach(clearTimeout))
    body.on('data', () => pause.refresh()).once('end', end)
    body.unpipe().resume()
  }
}

/** Whether a body may come with a request of HTTP/1.1. */
export function hasBody({ rawHeaders }: IncomingMessage): boolean {
  return valuesOf(rawHeaders, 'transfer-encoding').length > 0 || Number(valuesOf(rawHeaders, 'content-length')[0]) > 0
}

/** A request of HTTP/1.1 to change the protocol. Its connection is both its body and its answer, and ends with it. */
export class Upgrade extends Head1 implements Exchange {
  readonly upgrade: string | undefined
  readonly body: Socket
  readonly answer: Socket
  readonly hasBody = false
  isBegun = false

  constructor(incoming: IncomingMessage, connection: Connection) {
    super(incoming, connection)
    this.upgrade = incoming.headers.upgrade
    this.body = incoming.socket
    this.answer = incoming.socket
    incoming.socket.setTimeout(0)
  }

  get isOver(): boolean {
    return this.answer.destroyed
  }

  trailers(): Fields {
    return []
  }

  begin(status: number, message: string, headers: Fields): boolean {
    const all = pairsOf([...headers, 'Connection', status === 101 ? 'Upgrade' : 'close'])
    this.isBegun = isWritten(() => {
      for (const [name, value] of all) {
        validateHeaderName(name)
        validateHeaderValue(name, value)
      }
      this.answer.write(`HTTP/1.1 ${status} ${message}\r\n${all.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`, 'latin1')
    })
    return this.isBegun
  }

  answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    if (!this.begin(status, message, headers)) return false
    if (this.method !== 'HEAD') this.answer.write(body, 'latin1')
    this.end()
    return true
  }

  end(): void {
    this.answer.resume().destroySoon()
  }

  abort(): void {
    this.answer.destroy()
  }

  onOver(listener: () => void): void {
    this.answer.on('close', listener)
  }
}

/** The headers of HTTP/2 as version 1.1 writes them: a host, one cookie, and chunks for a body of unknown length. */
function asVersion1(raw: Fields, host: string, hasBody: boolean): Fields {
  const headers = ['host', host]
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const name = raw[at] ?? ''
    if (!name.startsWith(':') && name !== 'host' && name !== 'cookie') headers.push(name, raw[at + 1] ?? '')
  }
  const cookies = valuesOf(raw, 'cookie')
  if (cookies.length > 0) headers.push('cookie', cookies.join('; '))
  if (hasBody && valuesOf(raw, 'content-length').length === 0) headers.push('transfer-encoding', 'chunked')
  return headers
}

/** A stream of HTTP/2. */
export class Exchange2 implements Exchange {
  readonly method: string
  readonly target: string
  readonly path: string | undefined
  readonly headers: Fields
  readonly client: ClientFacts
  readonly answer: ServerHttp2Stream
  readonly hasBody: boolean
  #received: Fields = []
  #sent: Fields = []

  constructor(stream: ServerHttp2Stream, raw: Fields, connection: Connection) {
    const first = (name: string): string | undefined => valuesOf(raw, name)[0]
    const host = first(':authority') ?? first('host') ?? ''
    const written = first(':path') ?? '/'
    const read = readTarget(written)
    this.answer = stream
    this.method = first(':method') ?? 'GET'
    this.target = read?.target ?? written
    this.path = read?.path
    this.hasBody = !stream.endAfterHeaders
    this.headers = asVersion1(raw, host, this.hasBody)
    this.client = clientOn(connection, host, raw)
    if (this.hasBody) stream.on('trailers', (_, __, trailers) => (this.#received = unpadded(trailers)))
    if (first('expect')?.toLowerCase() === '100-continue') stream.additionalHeaders({ ':status': 100 })
  }

  get body(): ServerHttp2Stream {
    return this.answer
  }

  get isBegun(): boolean {
    return this.answer.headersSent
  }

  get isOver(): boolean {
    return this.answer.destroyed || this.answer.closed
  }

  trailers(): Fields {
    return this.#received
  }

  hint(headers: Fields): void {
    isWritten(() => this.answer.additionalHeaders({ ...fieldsObject(headers), ':status': 103 }))
  }

  begin(status: number, _: string, headers: Fields, hasBody: boolean): boolean {
    if (this.isOver) return true
    const isBodiless = !hasBody || this.method === 'HEAD' || status === 204 || status === 304
    if (!isWritten(() => this.answer.respond([':status', String(status), ...headers], isBodiless ? { endStream: true } : { waitForTrailers: true }))) return false
    if (!isBodiless) this.answer.once('wantTrailers', () => this.#sendTrailers())
    return true
  }

  answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    if (body === '' || this.method === 'HEAD' || this.isOver) return this.begin(status, message, headers, false)
    // A stream that waits for trailers stays open, and so counts for the budget of buffers, until its body is written.
    const isLarge = body.length > maxUncountedBytes
    const isBegun = isLarge ? this.begin(status, message, headers, true) : isWritten(() => this.answer.respond([':status', String(status), ...headers]))
    if (!isBegun) return false
    if (this.answer.writable) this.answer.end(body, 'latin1')
    return true
  }

  end(trailers: Fields): void {
    this.#sent = trailers
    this.answer.end()
  }

  abort(): void {
    this.answer.close(constants.NGHTTP2_INTERNAL_ERROR)
  }

  onOver(listener: () => void): void {
    this.answer.on('close', listener)
  }

  #sendTrailers(): void {
    if (!isWritten(() => this.answer.sendTrailers(fieldsObject(this.#sent)))) this.abort()
  }
}

/** node:http and node:http2 throw at what they cannot write: nobody may end the proxy of all others by one odd header. */
export function isWritten(write: () => void): boolean {
  try {
    write()
    return true
  } catch {
    // The caller ends this one exchange.
    return false
  }
}

/**
 * Calls back once the body of a request has come whole; at once if it has. A stream of HTTP/2 ends unread if it is empty, and also
 * ends when its client has broken it off.
 */
export function whenWhole(body: Readable, then: () => void): void {
  const ended = (): void => {
    if (!('aborted' in body && body.aborted === true)) then()
  }
  if (body.readableEnded) ended()
  else body.once('end', ended)
}

/** Passes a body on as fast as it is taken. Unlike a pipe it ends and watches nothing: that is the exchange's business already. */
export function flow(from: Readable, to: Writable): void {
  from.on('data', (chunk: Buffer) => {
    if (to.write(chunk)) return
    from.pause()
    to.once('drain', () => from.resume())
  })
}

/** As node:http2 takes trailers: several values of a name in a list. */
export function fieldsObject(fields: Fields): { readonly [name: string]: string | string[] } {
  const object: { [name: string]: string | string[] } = Object.create(null)
  for (const [name, value] of pairsOf(fields)) {
    const key = name.toLowerCase()
    const before = object[key]
    object[key] = before === undefined ? value : [...(Array.isArray(before) ? before : [before]), value]
  }
  return object
}
