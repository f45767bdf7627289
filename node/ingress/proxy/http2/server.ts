// The server of HTTP/2. It makes an exchange of each stream, shares the memory of a connection among its uploads, and
// ends streams and connections on which nothing moves. Source: RFC 9113.
import { subscribe } from 'node:diagnostics_channel'
import { performServerHandshake, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import type { Connection } from '../doors/clients.ts'
import { type Exchange, Exchange2, type Fields } from '../exchange.ts'
import { unpadded } from '../forwarding.ts'
import * as limits from '../limits.ts'
import type { IngressTimes } from '../times.ts'
import type { BufferBudget } from './buffer-budget.ts'

/** What the connections of a thread share. */
export interface Http2Deps {
  /** A request; `raw` are its fields as the client wrote them. */
  asked(exchange: Exchange, raw: Fields): void
  /** Whether clients are to reconnect after their next request. */
  shouldClose(): boolean
  readonly budget: BufferBudget
  readonly times: IngressTimes
}

/** The streams of this server. The channel below also reports those of other servers in the process. */
const ownStreams = new Set<unknown>()
const isOwn = (stream: unknown): stream is ServerHttp2Stream => ownStreams.has(stream)

// Node keeps a closed stream until its body is read and its whole batch of frames is written, and counts it against
// the limit of streams. It would reset the requests that the client has rightly sent by then.
subscribe('http2.server.stream.close', (message) => {
  if (message instanceof Object && 'stream' in message && isOwn(message.stream)) message.stream.destroy()
})

/**
 * Returns a function to call with each upload. With large windows, the uploads that wait for a busy backend would use
 * up the connection's memory, and block the ones that the backend is reading.
 */
function uploadWindows(session: ServerHttp2Session): (upload: ServerHttp2Stream) => void {
  let uploads = 0
  let windowBytes = limits.largeWindowBytes
  let maxBytes = limits.largeWindowBytes
  const announce = (wantedBytes: number): void => {
    const initialWindowSize = Math.min(wantedBytes, maxBytes)
    if (initialWindowSize !== windowBytes && !session.destroyed) session.settings({ initialWindowSize })
    windowBytes = initialWindowSize
  }
  // Git sends a small request before each large one.
  session.once('stream', (_, headers) => {
    if (limits.oldGit.userAgent.test(headers['user-agent'] ?? '')) maxBytes = limits.oldGit.windowBytes
    announce(windowBytes)
  })
  return (upload) => {
    if (++uploads > limits.maxLargeUploads) announce(limits.smallWindowBytes)
    upload.on('close', () => {
      uploads--
      // Node closes a connection that has ten unacknowledged changes.
      if (uploads <= limits.maxLargeUploads / 2 && !session.pendingSettingsAck) announce(limits.largeWindowBytes)
    })
  }
}

/**
 * Resets a stream whose client does not take its response, or does not send the body that it announced. Silence alone
 * is no fault: events and gRPC messages may be hours apart.
 */
function resetWhenStalled(stream: ServerHttp2Stream, hasLength: boolean, afterMs: number): void {
  stream.setTimeout(afterMs)
  stream.on('timeout', () => {
    const owesBody = hasLength && stream.state.remoteClose === 0 && stream.readableLength === 0
    if (owesBody || stream.writableLength > 0) stream.destroy(new Error('the client has stalled'))
    else stream.setTimeout(afterMs)
  })
}

/** Serves a connection until it closes. */
export function serveHttp2(socket: Socket, connection: Connection, deps: Http2Deps): void {
  const { budget, times } = deps
  const session = performServerHandshake(socket, limits.visitorOptions)
  session.setLocalWindowSize(limits.connectionWindowBytes)
  const addUpload = uploadWindows(session)
  let openStreams = 0
  let streamsThisTurn = 0
  let deadline = setTimeout(() => {
    if (openStreams > 0) return
    session.close()
    // Node waits until the client has read everything, which it may never do.
    deadline = setTimeout(() => socket.destroy(), times.requestMs)
  }, times.idleMs)
  socket.once('close', () => clearTimeout(deadline))
  // Every error closes the connection; whose fault it was does not matter here.
  session.on('error', () => socket.destroy())
  session.on('stream', (stream, headers, _, raw) => {
    stream.on('error', () => stream.destroy())
    // After too many resets nghttp2 says GOAWAY, but first goes through all that it has read, and each request would
    // dial a backend.
    if (streamsThisTurn++ === 0) setImmediate(() => (streamsThisTurn = 0))
    if (streamsThisTurn > limits.maxStreamsPerTurn) return session.destroy()
    // It was taken back in the packet that brought it.
    if (stream.destroyed || stream.closed) return
    if (limits.areTooLarge(raw)) return stream.respond({ ':status': 431 }, { endStream: true })
    // This sends GOAWAY, and open streams go on (section 6.8).
    if (deps.shouldClose()) setImmediate(() => session.close())
    openStreams++
    ownStreams.add(stream)
    budget.add(stream, socket)
    stream.on('close', () => {
      ownStreams.delete(stream)
      budget.remove(stream)
      if (--openStreams === 0) deadline.refresh()
    })
    const length = headers['content-length']
    const isSmall = stream.endAfterHeaders || Number(length) <= limits.smallWindowBytes
    if (!isSmall) addUpload(stream)
    resetWhenStalled(stream, length !== undefined, times.requestMs)
    const fields = unpadded(raw)
    deps.asked(new Exchange2(stream, fields, connection), fields)
  })
}
