// Requests to backends: over kept connections of HTTP/1.1 (pools.ts), or as streams of HTTP/2 where the Service
// says so (sessions.ts). What was never sent counts as refused, so that it can go to another endpoint. It chooses no backend.
import type { Backend } from '../../network/proxy/model.ts'
import type { Sent } from './exchange.ts'
import { requestHeaders } from './forwarding.ts'
import { Http2Request } from './http2/client.ts'
import { Pools } from './pools.ts'
import { Http2Sessions } from './sessions.ts'
import { type IngressTimes, timerMs } from './times.ts'
import type { Asker, Cancel, Manner } from './types.ts'

export class Upstreams {
  readonly #pools: Pools
  readonly #sessions: Http2Sessions

  constructor(times: IngressTimes) {
    this.#pools = new Pools(times)
    this.#sessions = new Http2Sessions(times)
  }

  /** Sends the request of an exchange. */
  ask(exchange: Sent, backend: Backend, manner: Manner, asker: Asker): Cancel {
    const cancel = manner.isHttp2 && exchange.upgrade === undefined ? new Http2Request((opened) => this.#sessions.open(backend, opened, manner), exchange, manner, asker).start() : this.#ask1(exchange, backend, manner, asker)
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
}
