// The client of HTTP/1.1. Each backend has a pool of connections that are kept between requests. They are written (requests.ts) and
// read (responses.ts) without a client library, which would take a third of the proxy's time.
import type { Socket } from 'node:net'
import { type Readable, Transform, type Writable } from 'node:stream'
import { ingressBackendConnections, ingressKeptConnections, ingressKeptForBodiesMs, ingressKeptMarginMs, ingressKeptMs } from '../../network/limits.ts'
import type { Backend } from '../../network/proxy/model.ts'
import { backendIn, dial, type Dialing, lineKey, whenEstablished } from './dialing.ts'
import type { Fields } from './exchange.ts'
import { type BackendRequest, headOf, readOnAfterReset, sendBody, writeInBatch } from './requests.ts'
import { type ResponseHead, ResponseReader, type ResponseSink } from './responses.ts'
import type { IngressTimes } from './times.ts'
import type { Asker, BackendAnswer, BackendFailure, Cancel } from './types.ts'

/** A request, and how long its backend may take. */
export interface Question extends BackendRequest {
  /** Of a request to change the protocol: what the client sends after 101. */
  readonly tunnel?: Readable | undefined
  /** How long nothing may move while the request's body is sent. */
  readonly sendTimeout?: number
  /** How long the backend may be silent before and within its answer; 0 is for ever. */
  readonly headersTimeout: number
  readonly bodyTimeout: number
}

/** Methods that change nothing, and so may be sent again if a connection broke before their answer. RFC 9110, section 9.2.1. */
export const repeatable: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS'])

const mayRepeat = ({ method, content }: Question): boolean => content === undefined && repeatable.has(method)

/** All connections are read into this: each is done with its bytes before the next is read. */
const readBuffer = Buffer.allocUnsafeSlow(131_072)
/** Large reads are cheaper, but each slow client holds one. So they become small once many answers wait for their clients. */
const smallReadBuffer = readBuffer.subarray(0, 16_384)
/** A backend is not read while its client has so much to take. Streams would accept 64 KiB, of which TLS keeps a copy. */
const maxUnwrittenBytes = 16_384
const manyHeldAnswers = 64
let heldAnswers = 0
const nextReadBuffer = (): Buffer => (heldAnswers < manyHeldAnswers ? readBuffer : smallReadBuffer)

/** A connection with one request at a time. */
interface Line {
  readonly socket: Socket
  errand: Errand | undefined
  /** When its last answer ended, and until when it may be asked again; undefined while it is new. */
  kept: { readonly sinceMs: number; readonly untilMs: number } | undefined
}

/** The connections to one backend. */
class Pool {
  /** For requests that name no host. */
  readonly host: string
  readonly #backend: Backend
  readonly #dialing: Dialing
  readonly #times: IngressTimes
  /** Those without a request. The one used last is taken first, so that what is not needed any more ends. */
  readonly #free: Line[] = []
  #count = 0
  #isClosed = false
  #sweep: NodeJS.Timeout | undefined

  constructor(backend: Backend, dialing: Dialing, times: IngressTimes) {
    this.host = `${backend.address.includes(':') ? `[${backend.address}]` : backend.address}:${backend.port}`
    this.#backend = backend
    this.#dialing = dialing
    this.#times = times
  }

  /** A connection that has been idle for less than so long, or else a new one; undefined when there are too many. */
  take(idleMs: number): Line | undefined {
    const nowMs = performance.now()
    for (let line = this.#free.pop(); line !== undefined; line = this.#free.pop()) {
      const { sinceMs = 0, untilMs = 0 } = line.kept ?? {}
      if (line.socket.readyState === 'open' && nowMs < untilMs && nowMs - sinceMs < idleMs) return line
      line.socket.destroy()
    }
    return this.open()
  }

  open(): Line | undefined {
    if (this.#count >= ingressBackendConnections) return undefined
    const callback = (length: number): boolean => {
      if (line.errand === undefined) socket.destroy()
      else line.errand.read(readBuffer.subarray(0, length))
      return true
    }
    const socket = dial(this.#backend, this.#dialing, this.#times, 'http/1.1', { buffer: nextReadBuffer, callback })
    const line: Line = { socket, errand: undefined, kept: undefined }
    this.#count++
    readOnAfterReset(socket)
    // What is wrong with a connection is told by its closing.
    socket.on('error', () => socket.destroy())
    socket.on('timeout', () => line.errand?.timedOut())
    socket.once('end', () => line.errand?.ended())
    socket.once('close', () => {
      this.#count--
      line.errand?.closed()
    })
    return line
  }

  /** Takes a connection back whose backend keeps it for so long. */
  release(line: Line, keptMs: number): void {
    const forMs = Math.min(keptMs - ingressKeptMarginMs, ingressKeptMs)
    if (forMs <= 0 || this.#isClosed || this.#free.length >= ingressKeptConnections) return void line.socket.destroy()
    const sinceMs = performance.now()
    line.kept = { sinceMs, untilMs: sinceMs + forMs }
    this.#free.push(line)
    this.#sweep ??= setTimeout(() => this.#endIdle(), ingressKeptMs).unref()
  }

  /** Ends each connection as soon as nothing is under way on it. */
  close(): void {
    this.#isClosed = true
    clearTimeout(this.#sweep)
    for (const { socket } of this.#free.splice(0)) socket.destroy()
  }

  #endIdle(): void {
    const nowMs = performance.now()
    for (const line of this.#free.splice(0)) {
      if ((line.kept?.untilMs ?? 0) > nowMs) this.#free.push(line)
      else line.socket.destroy()
    }
    this.#sweep = this.#free.length === 0 ? undefined : this.#sweep?.refresh()
  }
}

/** One request on its way, and its answer on the way back. */
class Errand implements ResponseSink {
  readonly #pool: Pool
  readonly #question: Question
  readonly #text: string
  readonly #asker: Asker
  readonly #reader: ResponseReader
  /** Undefined once it is over. */
  #line: Line | undefined
  #progress: 'connecting' | 'sent' | 'heard' | 'answered' = 'connecting'
  #answer: Writable | undefined
  #whole: ((trailers: Fields) => void) | undefined
  /** The client has not taken what it was given, so it is not the backend that is waited for. */
  #isHeld = false
  #unwrittenBytes = 0
  /** A part of this answer that has been written, to hold the next. Those of slow clients would otherwise pile up until a full collection. */
  #spare: Buffer | undefined
  /** The backend awaits more of the request's body. */
  #isSending = false
  #stopSending: (() => void) | undefined

  constructor(pool: Pool, question: Question, text: string, asker: Asker) {
    this.#pool = pool
    this.#question = question
    this.#text = text
    this.#asker = asker
    this.#reader = new ResponseReader(this, question.method, question.tunnel !== undefined)
  }

  send(line: Line | undefined): void {
    if (line === undefined) return this.#asker.failed('refused')
    this.#line = line
    this.#progress = 'connecting'
    line.errand = this
    whenEstablished(line.socket, () => {
      if (this.#line !== line) return
      this.#progress = 'sent'
      const { headers, content } = this.#question
      this.#isSending = content !== undefined
      this.#allowSilence()
      writeInBatch(line.socket, this.#text)
      if (content !== undefined) this.#stopSending = sendBody(line.socket, headers, content, (isWhole) => this.#sent(isWhole))
    })
  }

  cancel(): void {
    const socket = this.#leave()?.socket
    if (socket !== undefined) whenEstablished(socket, () => socket.destroy())
  }

  read(bytes: Buffer): void {
    if (this.#progress === 'sent') this.#progress = 'heard'
    const result = this.#reader.read(bytes)
    if (result === 'malformed') this.#fail('broken')
    else if (result === 'whole') this.#finish()
  }

  hints(headers: Fields): void {
    if (this.#line !== undefined) this.#asker.hinted?.(headers)
  }

  head({ status, message, headers, whole }: ResponseHead): void {
    this.#progress = 'answered'
    this.#allowSilence()
    const passTo: BackendAnswer['passTo'] = (answer, onWhole) => {
      this.#answer = answer
      this.#whole = onWhole
      if (whole !== undefined && whole !== '') answer.write(whole, 'latin1')
      if (status === 101 && this.#line !== undefined) this.#question.tunnel?.pipe(this.#line.socket)
    }
    this.#asker.answered({ status, message, headers, hasBody: true, whole, passTo, drop: ignore })
  }

  body(part: Buffer): void {
    const socket = this.#line?.socket
    const answer = this.#answer
    if (socket === undefined || answer === undefined) return
    const { length } = part
    // A slice of Node's shared pool would keep the whole pool alive for a slow client.
    const copy = this.#spare?.length === length ? this.#spare : Buffer.allocUnsafeSlow(length)
    this.#spare = undefined
    part.copy(copy)
    this.#unwrittenBytes += length
    answer.write(copy, () => this.#written(copy))
    if (this.#unwrittenBytes < maxUnwrittenBytes) return
    this.#hold(true)
    socket.pause()
  }

  timedOut(): void {
    if (!this.#isHeld) this.#fail(this.#progress === 'answered' ? 'broken' : 'silent')
  }

  ended(): void {
    if (this.#reader.endsWithConnection) this.#finish()
    else this.#line?.socket.destroy()
  }

  closed(): void {
    const wasKept = this.#line?.kept !== undefined
    if (!wasKept || this.#progress !== 'sent' || !mayRepeat(this.#question)) return this.#fail(this.#progress === 'connecting' ? 'refused' : 'broken')
    // Its other end had closed it meanwhile, and read nothing of this request. A new connection is not kept: this happens once.
    this.#leave()
    this.send(this.#pool.open())
  }

  #written(part: Buffer): void {
    const isMoreExpected = part.length === nextReadBuffer().length
    // A filter calls back when it has passed a part on, which may then still wait to be sent.
    const isFiltered = this.#answer instanceof Transform
    if (isMoreExpected && !isFiltered) this.#spare = part
    this.#unwrittenBytes -= part.length
    if (this.#unwrittenBytes > 0 || !this.#isHeld) return
    this.#hold(false)
    this.#line?.socket.resume().setTimeout(this.#silenceMs())
  }

  #sent(isWhole: boolean): void {
    if (!isWhole) return this.#fail('unusable')
    this.#isSending = false
    this.#allowSilence()
  }

  #silenceMs(): number {
    const { headersTimeout, bodyTimeout, sendTimeout = headersTimeout } = this.#question
    if (this.#isSending) return sendTimeout
    return this.#progress === 'answered' ? bodyTimeout : headersTimeout
  }

  #allowSilence(): void {
    const ms = this.#silenceMs()
    const socket = this.#line?.socket
    if (socket !== undefined && (socket.timeout ?? 0) !== ms) socket.setTimeout(ms)
  }

  #hold(isHeld: boolean): void {
    heldAnswers += Number(isHeld) - Number(this.#isHeld)
    this.#isHeld = isHeld
  }

  #leave(): Line | undefined {
    this.#hold(false)
    const line = this.#line
    this.#line = undefined
    if (line === undefined) return undefined
    line.errand = undefined
    this.#stopSending?.()
    return line
  }

  #finish(): void {
    if (this.#isHeld) this.#line?.socket.resume()
    const line = this.#leave()
    if (line === undefined) return
    // The backend would take the next request for the rest of this one.
    const isUnfinished = this.#isSending || line.socket.writableLength > 0
    this.#pool.release(line, isUnfinished ? 0 : this.#reader.keptMs)
    this.#whole?.(this.#reader.trailers)
  }

  #fail(failure: BackendFailure): void {
    const line = this.#leave()
    if (line === undefined) return
    line.socket.destroy()
    this.#asker.failed(failure)
  }
}

const ignore = (): void => undefined

export class Pools {
  /** By `lineKey`. */
  readonly #pools = new Map<string, Pool>()
  readonly #times: IngressTimes

  constructor(times: IngressTimes) {
    this.#times = times
  }

  ask(backend: Backend, question: Question, asker: Asker, dialing: Dialing = {}): Cancel {
    const key = lineKey(backend, dialing)
    let pool = this.#pools.get(key)
    if (pool === undefined) this.#pools.set(key, (pool = new Pool(backend, dialing, this.#times)))
    const text = headOf(question, pool.host)
    if (text === undefined) {
      asker.failed('unusable')
      return ignore
    }
    const errand = new Errand(pool, question, text, asker)
    errand.send(pool.take(mayRepeat(question) ? ingressKeptMs : ingressKeptForBodiesMs))
    return () => errand.cancel()
  }

  /** Lets go of all other backends than these (`address:port`); what is under way goes on. */
  keepOnly(backends: ReadonlySet<string>): void {
    for (const [key, pool] of this.#pools) {
      if (backends.has(backendIn(key))) continue
      this.#pools.delete(key)
      pool.close()
    }
  }
}
