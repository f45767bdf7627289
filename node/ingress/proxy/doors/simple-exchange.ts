// The exchange of a simple request. It writes its response straight to the socket. Source: RFC 9112, sections 4 to 6.
import type { Socket } from 'node:net'
import { Readable, type Writable } from 'node:stream'
import { required } from '../../../../protocol/base/assert.ts'
import { type Exchange, type Fields, Head1 } from '../exchange.ts'
import { isFieldValue, isToken, valuesOf } from '../forwarding.ts'
import { writeInBatch } from '../write-batch.ts'
import { BodyWriter, type Framing } from './body-writer.ts'
import type { Connection } from './clients.ts'
import type { SimpleRequest } from './simple-request.ts'

/** The connection that an exchange answers on. */
export interface ResponseChannel {
  readonly socket: Socket
  readonly client: Connection
  /** The header lines that say whether the connection stays open. */
  connectionLines(): string
  /** The response has a body that takes its time. */
  streaming(): void
  /** The whole response has left the process. */
  readonly sent: () => void
}

/** Undefined if a field cannot be written in HTTP/1.1. */
function linesOf(fields: Fields): string | undefined {
  let lines = ''
  for (let at = 0; at + 1 < fields.length; at += 2) {
    const name = fields[at] ?? ''
    const value = fields[at + 1] ?? ''
    if (!isToken(name) || !isFieldValue(value)) return undefined
    lines += `${name}: ${value}\r\n`
  }
  return lines
}

/** Creates no stream unless the body of its response comes in parts. */
export class SimpleExchange extends Head1 implements Exchange {
  readonly hasBody = false
  isBegun = false
  readonly #channel: ResponseChannel
  readonly #listeners: (() => void)[] = []
  #body: Readable | undefined
  #writer: BodyWriter | undefined
  #isClosed = false

  constructor(request: SimpleRequest, channel: ResponseChannel) {
    super(request, channel.client)
    this.#channel = channel
  }

  get body(): Readable {
    this.#body ??= Readable.from([])
    return this.#body
  }

  get answer(): Writable {
    return required(this.#writer, 'a response that has begun')
  }

  get isOver(): boolean {
    return this.#isClosed || this.#channel.socket.destroyed
  }

  trailers(): Fields {
    return []
  }

  begin(status: number, message: string, headers: Fields): boolean {
    const { socket, sent } = this.#channel
    const length = valuesOf(headers, 'content-length')[0]
    const framing = this.#framingOf(status, length)
    const head = this.#headOf(status, message, headers, framing === 'chunked' ? 'Transfer-Encoding: chunked\r\n' : '')
    if (head === undefined) return false
    this.isBegun = true
    this.#channel.streaming()
    this.#writer = new BodyWriter(socket, framing).on('error', () => this.abort()).on('finish', sent)
    socket.write(head, 'latin1')
    return true
  }

  answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    const { socket, sent } = this.#channel
    const framing = this.#framingOf(status, valuesOf(headers, 'content-length')[0])
    if (typeof framing === 'number' && framing !== body.length) return false
    const head = this.#headOf(
      status,
      message,
      headers,
      framing === 'chunked' ? `Content-Length: ${body.length}\r\n` : '',
    )
    if (head === undefined) return false
    this.isBegun = true
    writeInBatch(socket, framing === 'none' ? head : head + body, sent)
    return true
  }

  end(trailers: Fields): void {
    const lines = linesOf(trailers)
    if (lines === undefined || this.#writer === undefined) return this.abort()
    this.#writer.trailers = lines
    this.#writer.end()
  }

  abort(): void {
    if (!this.#isClosed) this.#channel.socket.destroy()
  }

  onOver(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Called once by its connection, when the response was sent or the client has gone. */
  close(): void {
    this.#isClosed = true
    this.#writer?.destroy()
    for (const listener of this.#listeners) listener()
  }

  #framingOf(status: number, length: string | undefined): Framing {
    if (this.method === 'HEAD' || status === 204 || status === 304) return 'none'
    return length === undefined ? 'chunked' : Number(length)
  }

  #headOf(status: number, message: string, headers: Fields, framingLine: string): string | undefined {
    const lines = linesOf(headers)
    if (this.isBegun || lines === undefined || status < 200 || !isFieldValue(message)) return undefined
    // RFC 9110, section 6.6.1.
    const date = valuesOf(headers, 'date').length > 0 ? '' : `Date: ${new Date().toUTCString()}\r\n`
    return `HTTP/1.1 ${status} ${message}\r\n${lines}${date}${this.#channel.connectionLines()}${framingLine}\r\n`
  }
}
