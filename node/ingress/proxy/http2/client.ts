// Sends a request to a backend as a stream of HTTP/2, and reports the response or why there is none. The connections
// come from sessions.ts. Source: RFC 9113, section 8.
import { type ClientHttp2Stream, constants } from 'node:http2'
import type { Backend } from '../../../network/proxy/model.ts'
import { type Fields, fieldsObject, flow, isWritten, type Sent, whenWhole } from '../exchange.ts'
import { fromClient, requestFields, unpadded } from '../forwarding.ts'
import { areTooLarge } from '../limits.ts'
import type { Http2Sessions, Opened } from '../sessions.ts'
import { timerMs } from '../times.ts'
import type { Asker, BackendFailure, Cancel, Manner } from '../types.ts'

function cancel(stream: ClientHttp2Stream): void {
  stream.close(constants.NGHTTP2_CANCEL)
  // A stream that the backend has finished would otherwise stay, with all that nobody has read.
  stream.destroy()
}

function sendBody(stream: ClientHttp2Stream, request: Sent, answerMs: number): void {
  stream.on('wantTrailers', () => {
    stream.setTimeout(timerMs(answerMs))
    if (!isWritten(() => stream.sendTrailers(fieldsObject(fromClient(request.trailers()))))) cancel(stream)
  })
  request.body.pipe(stream, { end: false })
  whenWhole(request.body, () => stream.end())
}

function readResponse(stream: ClientHttp2Stream, request: Sent, answerMs: number, asker: Asker): void {
  let [isWhole, isAnswered, isSilent] = [false, false, false]
  let trailers: Fields = []
  stream.on('timeout', () => {
    // The backend waits for a visitor who has paused.
    if (stream.isPaused()) return void stream.once('resume', () => stream.setTimeout(timerMs(answerMs)))
    isSilent = true
    cancel(stream)
  })
  stream.on('headers', (headers, _, raw) => {
    if (headers[':status'] === 103) asker.hinted?.(unpadded(raw))
  })
  stream.on('response', ({ ':status': status = 502 }, flags, raw) => {
    if (areTooLarge(raw)) return cancel(stream)
    isAnswered = true
    asker.answered({
      status,
      message: '',
      headers: unpadded(raw),
      hasBody: (flags & constants.NGHTTP2_FLAG_END_STREAM) === 0,
      passTo: (answer, whole) => {
        flow(stream, answer)
        stream.once('end', () => (isWhole ? whole(trailers) : undefined))
      },
      drop: () => void stream.resume(),
    })
  })
  stream.on('trailers', (_, __, raw) => (trailers = unpadded(raw)))
  // It ends also when it is cancelled, or loses its connection.
  stream.once('end', () => (isWhole = stream.rstCode === constants.NGHTTP2_NO_ERROR))
  // What is wrong with a stream is told by its closing.
  stream.on('error', () => stream.destroy())
  stream.once('close', () => {
    if (isAnswered && isWhole) return
    const isRefused = !isAnswered && !request.hasBody && stream.rstCode === constants.NGHTTP2_REFUSED_STREAM
    if (isSilent) asker.failed('silent')
    else asker.failed(isRefused ? 'refused' : 'broken')
  })
}

/** Sends the request as soon as a connection has room for it. */
export function askByHttp2(
  sessions: Http2Sessions,
  request: Sent,
  backend: Backend,
  manner: Manner,
  asker: Asker,
): Cancel {
  const { answerMs = 0, sendMs = answerMs, target = request.target, edits, tls } = manner
  const scheme = tls === undefined ? 'http' : 'https'
  const fields = requestFields(request.method, target, request.headers, request.client, edits, scheme)
  let stream: ClientHttp2Stream | undefined
  let isOver = false
  const fail = (failure: BackendFailure): void => {
    if (!isOver) asker.failed(failure)
    isOver = true
  }
  const waiting = answerMs > 0 ? setTimeout(() => fail('silent'), timerMs(answerMs)) : undefined
  const send: Opened = (session) => {
    clearTimeout(waiting)
    if (isOver) return
    if (typeof session === 'string') return fail(session)
    try {
      stream = session.request(fields, request.hasBody)
    } catch {
      // Fields that HTTP/2 has no way to write.
      return fail('unusable')
    }
    stream.setTimeout(timerMs(request.hasBody ? sendMs : answerMs))
    readResponse(stream, request, answerMs, asker)
    if (request.hasBody) sendBody(stream, request, answerMs)
  }
  sessions.open(backend, send, manner)
  return () => {
    isOver = true
    if (stream !== undefined) cancel(stream)
  }
}
