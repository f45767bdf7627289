// Requests to backends: over kept connections of HTTP/1.1 (pools.ts), or as streams of HTTP/2 where the Service
// says so (sessions.ts). What was never sent counts as refused, so that it can go to another endpoint. It chooses no backend.
import { constants } from 'node:http2'
import type { Readable } from 'node:stream'
import type { Backend } from '../../network/proxy/model.ts'
import { type Fields, fieldsObject, flow, isWritten, type Sent, whenWhole } from './exchange.ts'
import { fromClient, requestFields, requestHeaders, unpadded, valuesOf } from './forwarding.ts'
import { Pools } from './pools.ts'
import { Http2Sessions } from './sessions.ts'
import { type IngressTimes, timerMs } from './times.ts'
import type { Asker, BackendAnswer, Cancel, Manner } from './types.ts'

/** The body of an answer that is a stream. `trailers` is asked at its end, and answers undefined if it was cut off. */
const streamed = (body: Readable, trailers: () => Fields | undefined): Pick<BackendAnswer, 'passTo' | 'drop'> => ({
  passTo: (answer, whole) => {
    flow(body, answer)
    body.once('end', () => {
      const last = trailers()
      if (last !== undefined) whole(last)
    })
  },
  drop: () => void body.resume(),
})

export class Upstreams {
  readonly #pools: Pools
  readonly #sessions: Http2Sessions

  constructor(times: IngressTimes) {
    this.#pools = new Pools(times)
    this.#sessions = new Http2Sessions(times)
  }

  /** Sends the request of an exchange. */
  ask(exchange: Sent, backend: Backend, manner: Manner, asker: Asker): Cancel {
    const cancel = manner.isHttp2 && exchange.upgrade === undefined ? this.#ask2(exchange, backend, manner, asker) : this.#ask1(exchange, backend, manner, asker)
    if (!exchange.hasBody) return cancel
    return () => {
      cancel()
      // What a backend left of the body after it answered is read to its end: the client's next request comes behind it.
      exchange.body.unpipe()
      exchange.body.resume()
    }
  }

  /** Lets connections go whose backends are in no table any more; what is under way on them goes on. */
  keepOnly(backends: ReadonlySet<string>): void {
    this.#pools.keepOnly(backends)
    this.#sessions.keepOnly(backends)
  }

  /** What is under way over HTTP/1.1 ends with whoever asked. */
  stop(): void {
    this.#pools.keepOnly(new Set())
    this.#sessions.stop()
  }

  #ask1(exchange: Sent, backend: Backend, manner: Manner, asker: Asker): Cancel {
    const { method, upgrade } = exchange
    const { target: path = exchange.target, edits } = manner
    const tunnel = upgrade === undefined ? undefined : exchange.body
    const answerMs = tunnel === undefined ? timerMs(manner.answerMs ?? 0) : 0
    return this.#pools.ask(backend, {
      method, path, tunnel,
      headers: requestHeaders(exchange.headers, exchange.client, upgrade, edits),
      content: exchange.hasBody ? exchange : undefined,
      sendTimeout: timerMs(manner.sendMs ?? answerMs), headersTimeout: answerMs, bodyTimeout: answerMs,
    }, asker, manner)
  }

  #ask2(exchange: Sent, backend: Backend, manner: Manner, asker: Asker): Cancel {
    const { answerMs = 0, sendMs = answerMs, target = exchange.target, edits, tls } = manner
    let cancel: Cancel | undefined
    let isCancelled = false
    this.#sessions.open(backend, (session) => {
      if (session === undefined) return asker.failed('refused')
      if (isCancelled) return
      const fields = requestFields(exchange.method, target, exchange.headers, exchange.client, edits, tls === undefined ? 'http' : 'https')
      let stream
      try {
        stream = session.request(fields, { endStream: !exchange.hasBody, waitForTrailers: exchange.hasBody })
      } catch {
        // Fields that HTTP/2 has no way to write.
        return asker.failed('unusable')
      }
      let [isWhole, isAnswered, isSilent] = [false, false, false]
      let trailers: Fields = []
      stream.setTimeout(timerMs(exchange.hasBody ? sendMs : answerMs))
      stream.on('timeout', () => {
        isSilent = true
        stream.close(constants.NGHTTP2_CANCEL)
      })
      stream.on('headers', (headers, _, raw) => {
        if (headers[':status'] === 103) asker.hinted?.(unpadded(raw))
      })
      stream.on('response', (_, flags, raw) => {
        isAnswered = true
        const status = Number(valuesOf(raw, ':status')[0] ?? 502)
        const hasBody = (flags & constants.NGHTTP2_FLAG_END_STREAM) === 0
        asker.answered({ status, message: '', headers: unpadded(raw), hasBody, ...streamed(stream, () => (isWhole ? trailers : undefined)) })
      })
      stream.on('trailers', (_, __, raw) => (trailers = unpadded(raw)))
      // It ends also when it is cancelled, or loses its connection.
      stream.once('end', () => (isWhole = stream.rstCode === constants.NGHTTP2_NO_ERROR))
      // What is wrong with a stream is told by its closing.
      stream.on('error', () => stream.destroy())
      stream.once('close', () => {
        if (isAnswered && isWhole) return
        const isRefused = !isAnswered && !exchange.hasBody && stream.rstCode === constants.NGHTTP2_REFUSED_STREAM
        asker.failed(isSilent ? 'silent' : isRefused ? 'refused' : 'broken')
      })
      cancel = () => stream.close(constants.NGHTTP2_CANCEL)
      if (!exchange.hasBody) return
      stream.on('wantTrailers', () => {
        stream.setTimeout(timerMs(answerMs))
        if (!isWritten(() => stream.sendTrailers(fieldsObject(fromClient(exchange.trailers()))))) cancel?.()
      })
      exchange.body.pipe(stream, { end: false })
      whenWhole(exchange.body, () => stream.end())
    }, manner)
    return () => {
      isCancelled = true
      cancel?.()
    }
  }
}
