// The server that reads HTTP/2 from the connections that the doors hand it, and makes an exchange of each
// request. What a client may take is bounded here: headers, streams, resets, time.
import { createServer as createHttp2Server, type Http2Server, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import {
  ingressHeaderBytes,
  ingressResetBurst,
  ingressResetsPerSecond,
  ingressStreams,
} from '../../../network/limits.ts'
import { type Exchange, Exchange2, type Fields } from '../exchange.ts'
import { unpadded } from '../forwarding.ts'
import type { IngressTimes } from '../times.ts'
import type { Connection } from './clients.ts'

/** Whom the servers ask and tell. */
export interface RequestKeeper {
  connectionOf(socket: Socket): Connection
  /** A request; `raw` are its fields as the client wrote them. */
  asked(exchange: Exchange, raw: Fields): void
}

/** The server of HTTP/2. */
export function createMultiplexed(keeper: RequestKeeper, times: IngressTimes): Http2Server {
  const server = createHttp2Server({
    settings: { maxConcurrentStreams: ingressStreams, maxHeaderListSize: ingressHeaderBytes },
    streamResetBurst: ingressResetBurst,
    streamResetRate: ingressResetsPerSecond,
    // What a backend may say twice in version 1.1 it may say twice here.
    strictSingleValueFields: false,
    // Values with blanks around them would be dropped without a word; `unpadded` repairs them.
    strictFieldWhitespaceValidation: false,
  })
  server.on('session', (session) => {
    const open = new Set<ServerHttp2Stream>()
    const connection = keeper.connectionOf(session.socket)
    let streamsThisTurn = 0
    session.on('stream', (stream, _, __, raw) => {
      stream.on('error', () => stream.destroy())
      // After too many resets nghttp2 says GOAWAY, but first goes through all that it has read, and each request would
      // dial a backend.
      if (streamsThisTurn++ === 0) setImmediate(() => (streamsThisTurn = 0))
      if (streamsThisTurn > ingressStreams + ingressResetBurst) return session.destroy()
      // It was taken back in the packet that brought it.
      if (stream.destroyed || stream.closed) return
      open.add(stream)
      stream.once('close', () => open.delete(stream))
      const fields = unpadded(raw)
      keeper.asked(new Exchange2(stream, fields, connection), fields)
    })
    // In this time nothing moved, in neither direction: either nobody waits for an answer, or one is there and is not
    // taken.
    session.setTimeout(times.idleMs)
    // Decided a turn later: after a standstill, what has come meanwhile is read first.
    session.on(
      'timeout',
      () =>
        void setImmediate(() => {
          if (open.size === 0 || [...open].some(({ bufferSize }) => bufferSize > 0)) session.destroy()
          else session.setTimeout(times.idleMs)
        }),
    )
    // Every error closes the connection; whose fault it was does not matter here.
    session.on('error', () => session.destroy())
  })
  return server
}
