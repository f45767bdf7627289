// Sends a request to a backend as a stream of HTTP/2, and reports the response or why there is none. The connections
// come from sessions.ts. Source: RFC 9113, section 8.
import { type ClientHttp2Stream, constants } from 'node:http2'
import type { Writable } from 'node:stream'
import { type Fields, fieldsObject, flow, isWritten, type Sent, whenWhole } from '../exchange.ts'
import { fromClient, requestFields, unpadded } from '../forwarding.ts'
import { areTooLarge, maxBackendAttempts, maxReplayBytes } from '../limits.ts'
import type { BackendSession, Opened } from '../sessions.ts'
import { timerMs } from '../times.ts'
import type { Asker, BackendFailure, Cancel, Manner } from '../types.ts'

/** One request, over as many streams as it takes. */
export class Http2Request {
  readonly #open: (opened: Opened) => void
  readonly #request: Sent
  readonly #manner: Manner
  readonly #asker: Asker
  readonly #answerMs: number
  #stream: ClientHttp2Stream | undefined
  #attempts = 0
  /** The body so far, while the request can still be sent again. */
  #replay: Buffer[] | undefined = []
  #sentBytes = 0
  #receiver: { readonly answer: Writable; readonly whole: (trailers: Fields) => void } | undefined
  #isAnswered = false
  #isOver = false

  constructor(open: (opened: Opened) => void, request: Sent, manner: Manner, asker: Asker) {
    this.#open = open
    this.#request = request
    this.#manner = manner
    this.#asker = asker
    this.#answerMs = timerMs(manner.answerMs ?? 0)
  }

  /** Sends the request as soon as a connection has room for it. */
  start(): Cancel {
    const waiting = this.#answerMs > 0 ? setTimeout(() => this.#fail('silent'), this.#answerMs) : undefined
    this.#open((session) => {
      clearTimeout(waiting)
      if (typeof session === 'string') this.#fail(session)
      else if (!this.#isOver) this.#send(session)
    })
    return () => this.#cancel()
  }

  #cancel(): void {
    this.#isOver = true
    this.#stream?.close(constants.NGHTTP2_CANCEL)
    // A stream that the backend has finished would otherwise stay, with all that nobody has read.
    this.#stream?.destroy()
  }

  #fail(failure: BackendFailure): void {
    if (this.#isOver) return
    this.#cancel()
    // Another endpoint would get only the rest of the body.
    this.#asker.failed(failure === 'refused' && this.#sentBytes > 0 ? 'broken' : failure)
  }

  #send(session: BackendSession): void {
    const { method, headers, client, hasBody } = this.#request
    const { sendMs = this.#answerMs, target = this.#request.target, edits, tls } = this.#manner
    const fields = requestFields(method, target, headers, client, edits, tls === undefined ? 'http' : 'https')
    try {
      this.#stream = session.request(fields, hasBody)
    } catch {
      // Fields that HTTP/2 has no way to write.
      return this.#fail('unusable')
    }
    this.#stream.setTimeout(hasBody ? timerMs(sendMs) : this.#answerMs)
    if (hasBody) this.#sendBody(this.#stream)
    this.#readResponse(this.#stream)
  }

  #sendBody(stream: ClientHttp2Stream): void {
    const { body } = this.#request
    const keep = (chunk: Buffer): void => {
      this.#sentBytes += chunk.length
      if (this.#sentBytes > maxReplayBytes) this.#replay = undefined
      this.#replay?.push(Buffer.from(chunk))
    }
    stream.on('wantTrailers', () => {
      stream.setTimeout(this.#answerMs)
      const trailers = fieldsObject(fromClient(this.#request.trailers()))
      if (!isWritten(() => stream.sendTrailers(trailers))) this.#fail('broken')
    })
    for (const chunk of this.#replay ?? []) stream.write(chunk)
    body.on('data', keep).pipe(stream, { end: false })
    stream.once('close', () => body.off('data', keep))
    whenWhole(body, () => stream.end())
  }

  #readResponse(stream: ClientHttp2Stream): void {
    let trailers: Fields = []
    stream.on('timeout', () => {
      // The backend may be waiting for a visitor who has paused.
      if (stream.isPaused()) stream.once('resume', () => stream.setTimeout(this.#answerMs))
      else this.#fail('silent')
    })
    stream.on('headers', (headers, _, raw) => {
      if (headers[':status'] === 103) this.#asker.hinted?.(unpadded(raw))
    })
    stream.on('response', ({ ':status': status = 502 }, flags, raw) => {
      if (this.#isOver || areTooLarge(raw)) return this.#fail('broken')
      this.#isAnswered = true
      this.#replay = undefined
      this.#asker.answered({
        status,
        message: '',
        headers: unpadded(raw),
        hasBody: (flags & constants.NGHTTP2_FLAG_END_STREAM) === 0,
        passTo: (answer, whole) => {
          this.#receiver = { answer, whole }
          flow(stream, answer)
        },
        drop: () => void stream.resume(),
      })
    })
    stream.on('trailers', (_, __, raw) => (trailers = unpadded(raw)))
    // What is wrong with a stream is told by its closing.
    stream.on('error', () => stream.destroy())
    stream.once('end', () => this.#finishIfWhole(stream, trailers))
    stream.once('close', () => {
      this.#finishIfWhole(stream, trailers)
      if (this.#isOver) return
      // Servers that limit the requests of a connection turn the surplus away with GOAWAY (section 8.7).
      if (stream.rstCode !== constants.NGHTTP2_REFUSED_STREAM || this.#replay === undefined) this.#fail('broken')
      else if (++this.#attempts < maxBackendAttempts) this.start()
      else this.#fail('refused')
    })
  }

  /** A stream also ends when it is cancelled, or loses its connection. */
  #finishIfWhole(stream: ClientHttp2Stream, trailers: Fields): void {
    if (this.#isOver || !this.#isAnswered || stream.rstCode !== constants.NGHTTP2_NO_ERROR) return
    this.#isOver = true
    // A backend that has sent everything may close its connection before a slow visitor has read it.
    const rest: Buffer | null = stream.removeAllListeners('data').read(stream.readableLength)
    if (rest !== null) this.#receiver?.answer.write(rest)
    this.#receiver?.whole(trailers)
  }
}
