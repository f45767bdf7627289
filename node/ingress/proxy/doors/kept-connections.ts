// Moves clients that keep their connections over to the next proxy or to another thread. To close an idle connection
// would race with the client's next request, so the answer to that request says that it is the last one.
import type { Http2Server, ServerHttp2Session } from 'node:http2'
import type { IngressTimes } from '../times.ts'

/** See the head of this file. */
export class KeptConnections {
  readonly #sessions = new Set<ServerHttp2Session>()
  #toClose = 0

  constructor(multiplexed: Http2Server) {
    multiplexed.on('session', (session) => {
      this.#sessions.add(session)
      session.on('stream', () => {
        // This sends GOAWAY, and open streams go on (RFC 9113, section 6.8).
        if (this.#toClose === Number.POSITIVE_INFINITY) setImmediate(() => session.close())
      })
      session.once('close', () => this.#sessions.delete(session))
    })
  }

  /** Closes so many HTTP/1.1 connections, each after its next response. Infinity includes those of HTTP/2. */
  shed(count: number): void {
    this.#toClose = count
  }

  /** Whether the response to a request that has just come is to close its connection. Ask once for each. */
  shouldClose(): boolean {
    if (this.#toClose === 0) return false
    this.#toClose--
    return true
  }

  /** Moves all clients. The timer closes connections that stay idle for longer than their clients were promised. */
  phaseOut({ idleMs, checkEveryMs }: IngressTimes): NodeJS.Timeout {
    this.shed(Number.POSITIVE_INFINITY)
    return setInterval(() => {
      for (const session of this.#sessions) session.close()
    }, idleMs + checkEveryMs)
  }
}
