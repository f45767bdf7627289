// Serves an HTTP/1.1 connection for as long as its requests are simple, which saves the streams and timers that
// node:http creates for each. At the first other bytes, it hands the connection over to node:http for good.
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { ingressHeaderBytes, ingressKeptMarginMs } from '../../../network/limits.ts'
import type { IngressTimes } from '../times.ts'
import type { Connection } from './clients.ts'
import type { RequestKeeper } from './http-servers.ts'
import { type ResponseChannel, SimpleExchange } from './simple-exchange.ts'
import { readSimpleRequest } from './simple-request.ts'

/** What all such connections share. */
export interface SimpleConnectionDeps extends Pick<RequestKeeper, 'asked'> {
  readonly times: IngressTimes
  /** Takes the connections with other requests. */
  readonly fallback: Server
  /** Whether the next response is to close its connection. */
  shouldClose(): boolean
}

/** Has one request under way at a time. */
export class SimpleConnection implements ResponseChannel {
  readonly socket: Socket
  readonly client: Connection
  readonly #deps: SimpleConnectionDeps
  #exchange: SimpleExchange | undefined
  /** What the client has sent before it had its response. */
  #pipelined: Buffer | undefined
  #isLast = false

  constructor(socket: Socket, client: Connection, deps: SimpleConnectionDeps) {
    this.socket = socket
    this.client = client
    this.#deps = deps
  }

  /** Begins to read requests. */
  start(): void {
    this.#listen('on')
    this.socket.setTimeout(this.#deps.times.headersMs).resume()
  }

  connectionLines(): string {
    if (this.#isLast) return 'Connection: close\r\n'
    return `Connection: keep-alive\r\nKeep-Alive: timeout=${Math.floor(this.#deps.times.idleMs / 1_000)}\r\n`
  }

  streaming(): void {
    this.socket.setTimeout(this.#deps.times.requestMs)
  }

  readonly sent = (): void => {
    const { socket } = this
    this.#closeExchange()
    if (this.#isLast || !socket.writable) return socket.destroySoon()
    const idleMs = this.#deps.times.idleMs + ingressKeptMarginMs
    if (socket.timeout !== idleMs) socket.setTimeout(idleMs)
    const next = this.#pipelined
    this.#pipelined = undefined
    if (next !== undefined) this.#onData(next)
  }

  readonly #onData = (bytes: Buffer): void => {
    if (this.#isLast) return
    if (this.#exchange !== undefined) return this.#keepForLater(bytes)
    const request = readSimpleRequest(bytes)
    if (request === undefined) return this.#handOver(bytes)
    this.#isLast = request.isLast || this.#deps.shouldClose()
    this.#exchange = new SimpleExchange(request, this)
    this.#deps.asked(this.#exchange, request.rawHeaders)
  }

  /** A client that waits for a silent backend is not at fault. The timer starts again with the next write. */
  readonly #onTimeout = (): void => {
    const { socket } = this
    if (this.#exchange === undefined) socket.destroy()
    else if (socket.timeout !== this.#deps.times.requestMs) this.streaming()
    else if (socket.writableLength > 0) socket.destroy()
  }

  readonly #onEnd = (): void => void this.socket.end()

  readonly #onError = (): void => void this.socket.destroy()

  readonly #closeExchange = (): void => {
    const exchange = this.#exchange
    this.#exchange = undefined
    exchange?.close()
  }

  #listen(change: 'on' | 'off'): void {
    const events: NodeJS.EventEmitter = this.socket
    events[change]('data', this.#onData)
    events[change]('timeout', this.#onTimeout)
    events[change]('end', this.#onEnd)
    events[change]('error', this.#onError)
    events[change]('close', this.#closeExchange)
  }

  #keepForLater(bytes: Buffer): void {
    this.#pipelined = this.#pipelined === undefined ? bytes : Buffer.concat([this.#pipelined, bytes])
    // So much is no simple request, so the handover will resume the socket.
    if (this.#pipelined.length > ingressHeaderBytes) this.socket.pause()
  }

  /** node:http reads past the socket's buffer, so it must get all bytes so far before any more can arrive. */
  #handOver(bytes: Buffer): void {
    const { socket } = this
    this.#listen('off')
    const unread = [bytes]
    while (socket.readableLength > 0) unread.push(socket.read())
    this.#deps.fallback.emit('connection', socket)
    socket.resume().emit('data', Buffer.concat(unread))
  }
}
