// Connects the streams of a SPDY connection to those of Node, with back-pressure in both directions.
import type { Socket } from 'node:net'
import { Writable } from 'node:stream'
import { SpdyClient } from '../../platform/streams/spdy-client.ts'

/** Receives what the other side sends on a channel. */
export interface Receiver {
  /** It is not ended with the channel. */
  readonly sink?: Writable
  readonly onData?: (bytes: Buffer) => void
  readonly onEnd?: () => void
}

/** The channels of one connection. */
export class Channels {
  /** Settles when the connection has ended. */
  readonly closed: Promise<void>
  readonly #socket: Socket
  readonly #spdy: SpdyClient
  readonly #receivers = new Map<number, Receiver>()
  readonly #fullSinks = new Set<Writable>()

  constructor(socket: Socket) {
    this.#socket = socket
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()))
    this.#spdy = new SpdyClient(socket, Buffer.alloc(0), {
      onData: (stream, bytes, isLast) => this.#receive(stream, bytes, isLast),
      onEnd: () => this.close(),
    })
    socket.once('end', () => this.close())
  }

  /** Opens a channel. The other side sees the end of the returned stream as the end of its input. */
  open(headers: Readonly<Record<string, string>>, receiver: Receiver = {}): Writable {
    const stream = this.#spdy.open(headers)
    this.#receivers.set(stream, receiver)
    const send = (bytes: Buffer, isLast: boolean, done: () => void): void => {
      if (this.#spdy.send(stream, bytes, isLast)) done()
      else this.#socket.once('drain', done)
    }
    return new Writable({
      write: (bytes: Buffer, _encoding, done) => send(bytes, false, done),
      final: (done) => send(Buffer.alloc(0), true, done),
    })
  }

  close(): void {
    this.#spdy.close()
  }

  #receive(stream: number, bytes: Buffer, isLast: boolean): void {
    const { sink, onData, onEnd } = this.#receivers.get(stream) ?? {}
    onData?.(bytes)
    if (sink?.destroyed === true) this.close()
    else if (sink !== undefined && bytes.length > 0 && !sink.write(bytes)) this.#pauseFor(sink)
    if (!isLast) return
    this.#receivers.delete(stream)
    onEnd?.()
  }

  #pauseFor(sink: Writable): void {
    if (this.#fullSinks.has(sink)) return
    this.#fullSinks.add(sink)
    this.#spdy.pause()
    const resume = (): void => {
      sink.off('drain', resume).off('finish', resume).off('close', resume)
      this.#fullSinks.delete(sink)
      if (this.#fullSinks.size === 0) this.#spdy.resume()
    }
    sink.on('drain', resume).on('finish', resume).on('close', resume)
  }
}
