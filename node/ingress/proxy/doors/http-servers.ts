// The servers that read HTTP/1.1 and HTTP/2 from the connections that the doors hand them, and make an exchange of each
// request. What a client may take is bounded here: headers, streams, resets, time.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createHttp2Server, type Http2Server, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  ingressBodyBytesPerSecond,
  ingressHeaderBytes,
  ingressResetBurst,
  ingressResetsPerSecond,
  ingressStreams,
} from '../../../network/limits.ts'
import { type Exchange, Exchange1, Exchange2, type Fields, hasBody, Upgrade } from '../exchange.ts'
import { unpadded } from '../forwarding.ts'
import type { IngressTimes } from '../times.ts'
import type { Connection } from './clients.ts'

/** Whom the servers ask and tell. */
export interface RequestKeeper {
  connectionOf(socket: Socket): Connection
  /** A request; `raw` are its fields as the client wrote them. */
  asked(exchange: Exchange, raw: Fields): void
}

/** Cuts a client off whose body comes too slowly to be meant; uploads may take as long as they need. */
function hurry(incoming: IncomingMessage, everyMs: number): void {
  let before = incoming.socket.bytesRead
  const timer = setInterval(() => {
    const now = incoming.socket.bytesRead
    if (now - before < (ingressBodyBytesPerSecond * everyMs) / 1_000) incoming.socket.destroy()
    before = now
  }, everyMs)
  for (const over of ['end', 'close']) incoming.once(over, () => clearInterval(timer))
}

/** How many requests of each connection wait for the answers to earlier ones. */
const waiting = new WeakMap<Socket, number>()

/**
 * Counts a pipelined request; false if its connection has too many. Each takes a connection to a backend, and node:http
 * sets no bound.
 */
function mayWait(socket: Socket, outgoing: ServerResponse): boolean {
  const count = (waiting.get(socket) ?? 0) + 1
  waiting.set(socket, count)
  outgoing.once('socket', () => waiting.set(socket, (waiting.get(socket) ?? 1) - 1))
  return count <= ingressStreams
}

/**
 * Whether a connection may change its protocol. Many clients offer HTTP/2 with any request, bodies included, and are
 * content with an answer in version 1.1; behind a backend that took the offer no route would be looked for any more.
 */
const mayUpgrade = (incoming: IncomingMessage): boolean =>
  !hasBody(incoming) && !/\bh2c\b/i.test(incoming.headers.upgrade ?? '')

/** The server of HTTP/1.1. */
export function createPlain(keeper: RequestKeeper, times: IngressTimes): Server {
  const server = createServer({
    maxHeaderSize: ingressHeaderBytes,
    headersTimeout: times.headersMs,
    requestTimeout: 0,
    keepAliveTimeout: times.idleMs,
    connectionsCheckingInterval: times.checkEveryMs,
    insecureHTTPParser: false,
    requireHostHeader: true,
    shouldUpgradeCallback: mayUpgrade,
    optimizeEmptyRequests: true,
  })
  server.timeout = times.requestMs
  const latestResponses = new WeakMap<Socket, ServerResponse>()
  server.on('timeout', (socket: Socket) => {
    const isIdle = latestResponses.get(socket)?.writableFinished === true
    // A client that does not take what it asked for. One that waits for more of a silent answer is no such client.
    if (isIdle || socket.writableLength > 0) socket.destroy()
    else socket.setTimeout(times.requestMs)
  })
  server.on('request', (incoming, outgoing) => {
    latestResponses.set(incoming.socket, outgoing)
    if (outgoing.socket === null && !mayWait(incoming.socket, outgoing)) return void incoming.socket.destroy()
    const exchange = new Exchange1(incoming, outgoing, keeper.connectionOf(incoming.socket))
    if (exchange.hasBody) hurry(incoming, times.requestMs)
    keeper.asked(exchange, incoming.rawHeaders)
  })
  server.on('upgrade', (incoming, socket: Duplex, head) => {
    socket.on('error', () => socket.destroy())
    if (head.length > 0) socket.unshift(head)
    keeper.asked(new Upgrade(incoming, keeper.connectionOf(incoming.socket)), incoming.rawHeaders)
  })
  // It is handed its connections and never listens, but only this makes it look for clients that are late.
  server.emit('listening')
  return server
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
