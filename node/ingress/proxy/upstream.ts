// Requests to backends: over kept connections of HTTP/1.1, or as streams of one HTTP/2 connection a backend where the Service
// says so (sessions.ts). What was never sent counts as refused, so that it can go to another endpoint. It chooses no backend.
// Of HTTP/1.1, requests without a body go the fast way (pools.ts). Those with one, and upgrades, go through node:http.
import { Agent, type ClientRequest, type ClientRequestArgs, request } from 'node:http'
import { constants } from 'node:http2'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { ingressKeptConnections, ingressKeptForBodiesMs } from '../../network/limits.ts'
import type { Backend } from '../../network/proxy/model.ts'
import { backendIn, dial, type Dialing, lineKey, whenEstablished } from './dialing.ts'
import { type Fields, fieldsObject, flow, isWritten, type Sent, whenWhole } from './exchange.ts'
import { fromClient, pairsOf, requestFields, requestHeaders, unpadded, valuesOf } from './forwarding.ts'
import { acceptBareLineFeeds } from './line-ends.ts'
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

/** The answer that changes the protocol: from then on bytes go both ways, until either side closes. */
const joined = (backend: Socket, client: Readable): Pick<BackendAnswer, 'passTo' | 'drop'> => ({
  passTo: (answer, whole) => {
    backend.on('error', () => answer.destroy())
    backend.once('close', () => whole([]))
    answer.once('close', () => backend.destroy())
    client.pipe(backend).pipe(answer)
  },
  drop: () => void backend.destroy(),
})

export class Upstreams {
  readonly #times: IngressTimes
  readonly #pools: Pools
  /** For requests with a body, by `lineKey`. */
  readonly #agents = new Map<string, Agent>()
  readonly #sessions: Http2Sessions

  constructor(times: IngressTimes) {
    this.#times = times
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
    // What they keep ends by itself within a moment.
    for (const key of this.#agents.keys()) if (!backends.has(backendIn(key))) this.#agents.delete(key)
  }

  /** What is under way over HTTP/1.1 ends with whoever asked. */
  stop(): void {
    this.#pools.keepOnly(new Set())
    for (const agent of this.#agents.values()) agent.destroy()
    this.#sessions.stop()
  }

  #ask1(exchange: Sent, backend: Backend, manner: Manner, asker: Asker): Cancel {
    const { method, upgrade } = exchange
    const { target: path = exchange.target, edits } = manner
    const answerMs = timerMs(manner.answerMs ?? 0)
    const headers = requestHeaders(exchange.headers, exchange.client, upgrade, edits)
    if (upgrade === undefined && !exchange.hasBody) return this.#pools.ask(backend, { method, path, headers, headersTimeout: answerMs, bodyTimeout: answerMs }, asker, manner)
    const line = upgrade === undefined ? { agent: this.#agentOf(backend, manner) } : { createConnection: () => dial(backend, manner, this.#times, 'http/1.1') }
    const upstream = this.#request({ method, path, headers, ...line }, asker, (connected) => {
      if (upgrade !== undefined) return void connected.end()
      connected.setTimeout(timerMs(manner.sendMs ?? answerMs))
      exchange.body.pipe(connected, { end: false })
      whenWhole(exchange.body, () => {
        const trailers = fromClient(exchange.trailers())
        if (trailers.length === 0 || isWritten(() => connected.addTrailers(pairsOf(trailers)))) connected.end(() => connected.setTimeout(answerMs))
        else connected.destroy()
      })
    })
    upstream?.once('response', (body) => {
      body.once('aborted', () => asker.failed('broken'))
      asker.answered({ status: body.statusCode ?? 502, message: body.statusMessage ?? '', headers: body.rawHeaders, hasBody: true, ...streamed(body, () => body.rawTrailers) })
    })
    upstream?.once('upgrade', ({ statusMessage = '', rawHeaders }, socket, head) => {
      if (upgrade === undefined) {
        socket.destroy()
        return asker.failed('broken')
      }
      if (head.length > 0) socket.unshift(head)
      asker.answered({ status: 101, message: statusMessage, headers: rawHeaders, hasBody: true, ...joined(socket, exchange.body) })
    })
    return () => upstream?.destroy()
  }

  #agentOf(backend: Backend, dialing: Dialing): Agent {
    const key = lineKey(backend, dialing)
    let agent = this.#agents.get(key)
    if (agent === undefined) {
      // An agent heeds the hint of a backend only if it has a time of its own.
      agent = new Agent({ keepAlive: true, maxFreeSockets: ingressKeptConnections, timeout: ingressKeptForBodiesMs })
      agent.createConnection = () => dial(backend, dialing, this.#times, 'http/1.1')
      this.#agents.set(key, agent)
    }
    return agent
  }

  /** A request of HTTP/1.1; `connected` once its socket is there, so that what was not sent can be sent to another. */
  #request(options: ClientRequestArgs, asker: Asker, connected: (upstream: ClientRequest) => void): ClientRequest | undefined {
    let upstream: ClientRequest
    try {
      upstream = request({ ...options, setHost: false, timeout: 0 })
    } catch {
      // Characters that version 1.1 has no way to write.
      asker.failed('unusable')
      return undefined
    }
    let isConnected = false
    let isSilent = false
    upstream.once('socket', (own: Socket) => whenEstablished(own, () => {
      isConnected = true
      acceptBareLineFeeds(upstream, own)
      connected(upstream)
    }))
    upstream.once('timeout', () => {
      isSilent = true
      upstream.destroy()
    })
    upstream.on('error', () => asker.failed(isSilent ? 'silent' : isConnected ? 'broken' : 'refused'))
    return upstream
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
        stream = session.request(fields, exchange.hasBody ? { waitForTrailers: true } : { endStream: true })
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
