// Writes the body of an HTTP/1.1 response to its socket, and holds it to its framing. Source: RFC 9112, section 6.
import type { Socket } from 'node:net'
import { Writable } from 'node:stream'

/** How a body ends: after so many bytes, or with its last chunk. `none` discards it. */
export type Framing = number | 'chunked' | 'none'

type Done = (error?: Error | null) => void

/** One TLS record. A slow client holds no more than this and one read from its backend. */
const highWaterMark = 16_384

/** It fails if the body is longer or shorter than its headers said. */
export class BodyWriter extends Writable {
  /** The lines to send after the last chunk. */
  trailers = ''
  readonly #socket: Socket
  readonly #framing: Framing
  #bytes = 0

  constructor(socket: Socket, framing: Framing) {
    super({ highWaterMark })
    this.#socket = socket
    this.#framing = framing
  }

  override _writev(writes: readonly { readonly chunk: Buffer }[], done: Done): void {
    const socket = this.#socket
    const framing = this.#framing
    const bytes = writes.reduce((sum, { chunk }) => sum + chunk.length, 0)
    this.#bytes += bytes
    if (bytes === 0 || framing === 'none') return done()
    if (framing !== 'chunked' && this.#bytes > framing) return done(new Error('the body exceeds its length'))
    const chunks = writes.map(({ chunk }) => chunk)
    const parts = framing === 'chunked' ? [`${bytes.toString(16)}\r\n`, ...chunks, '\r\n'] : chunks
    socket.cork()
    for (const [index, part] of parts.entries()) socket.write(part, index === parts.length - 1 ? done : undefined)
    socket.uncork()
  }

  override _final(done: Done): void {
    const framing = this.#framing
    if (typeof framing === 'number' && this.#bytes < framing) return done(new Error('the body ends before its length'))
    const ending = framing === 'chunked' ? `0\r\n${this.trailers}\r\n` : ''
    if (ending === '' && this.#socket.writableLength === 0) done()
    else this.#socket.write(ending, 'latin1', done)
  }
}
