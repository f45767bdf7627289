// The server of HTTP/1.1. It makes an exchange of each request, one at a time for a connection, and closes the
// connections of clients that are too slow. Source: RFC 9112, section 9.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { ingressBodyBytesPerSecond, ingressHeaderBytes } from '../../../network/limits.ts'
import { type Exchange, Exchange1, type Fields, hasBody, Upgrade } from '../exchange.ts'
import type { IngressTimes } from '../times.ts'
import type { Connection } from './clients.ts'
import { RawTargets } from './raw-targets.ts'

/** A connection on which more requests wait for an earlier one is closed. node:http sets no bound. */
export const maxPipelinedRequests = 128

/** Whom the server asks and tells. */
export interface Http1Deps {
  /** A request; `raw` are its fields as the client wrote them. */
  asked(exchange: Exchange, raw: Fields): void
  /** Whether the next response is to close its connection. */
  shouldClose(): boolean
}

/** An open connection. */
interface Client {
  readonly connection: Connection
  readonly targets: RawTargets
  /** Listens to the socket's data for as long as that is HTTP. */
  readonly mask: (chunk: Buffer) => void
  /** Each starts a request. The first is under way. */
  readonly requests: (() => void)[]
  /** Closes the connection unless it has a request. node:http does that only in a server that listens. */
  deadline: NodeJS.Timeout
}

/** Cuts a client off whose body comes too slowly to be meant; uploads may take as long as they need. */
function hurry(incoming: IncomingMessage, outgoing: ServerResponse, everyMs: number): void {
  const { socket } = incoming
  let before = socket.bytesRead
  const timer = setInterval(() => {
    const isSlow = socket.bytesRead - before < (ingressBodyBytesPerSecond * everyMs) / 1_000
    if (isSlow && !incoming.complete) socket.destroy()
    before = socket.bytesRead
  }, everyMs)
  outgoing.on('close', () => clearInterval(timer))
}

/**
 * Whether a connection may change its protocol. Many clients offer HTTP/2 with any request, bodies included, and are
 * content with an answer in version 1.1; behind a backend that took the offer no route would be looked for any more.
 */
const mayUpgrade = (incoming: IncomingMessage): boolean =>
  !hasBody(incoming) && !/\bh2c\b/i.test(incoming.headers.upgrade ?? '')

/** Serves the connections that it is handed. */
export class Http1Server {
  readonly #deps: Http1Deps
  readonly #times: IngressTimes
  readonly #server: Server
  readonly #clients = new WeakMap<Socket, Client>()

  constructor(deps: Http1Deps, times: IngressTimes) {
    this.#deps = deps
    this.#times = times
    this.#server = createServer({
      maxHeaderSize: ingressHeaderBytes,
      requestTimeout: 0,
      keepAliveTimeout: times.idleMs,
      insecureHTTPParser: false,
      requireHostHeader: true,
      shouldUpgradeCallback: mayUpgrade,
      optimizeEmptyRequests: true,
    })
    this.#server.setTimeout(times.requestMs, (socket) => {
      // A client that waits for a silent backend is not at fault, unlike one that does not take its response.
      if (socket.writableLength > 0) socket.destroy()
      else this.#closeIfIdle(socket)
    })
    this.#server.on('request', (incoming, outgoing) => {
      this.#enqueue(incoming, (client) => this.#start(client, incoming, outgoing))
    })
    this.#server.on('upgrade', (incoming, socket, head) => {
      socket.on('error', () => socket.destroy())
      const client = this.#clients.get(incoming.socket)
      if (client !== undefined) socket.off('data', client.mask)
      if (head.length > 0) socket.unshift(head)
      this.#enqueue(incoming, ({ connection }) => {
        deps.asked(new Upgrade(incoming, connection), incoming.rawHeaders)
      })
    })
  }

  /** Reads requests from the socket, beginning with the bytes that were put back into it. */
  accept(socket: Socket, connection: Connection): void {
    const targets = new RawTargets()
    const mask = (chunk: Buffer): void => targets.mask(chunk)
    const deadline = this.#deadline(socket, this.#times.headersMs)
    const client: Client = { connection, targets, mask, requests: [], deadline }
    this.#clients.set(socket, client)
    socket.once('close', () => clearTimeout(client.deadline))
    this.#server.emit('connection', socket)
    socket.prependListener('data', mask).resume()
  }

  #deadline(socket: Socket, afterMs: number): NodeJS.Timeout {
    return setTimeout(() => this.#closeIfIdle(socket), afterMs)
  }

  #closeIfIdle(socket: Socket): void {
    if (this.#clients.get(socket)?.requests.length === 0) socket.destroy()
  }

  /** A pipelined request must see what those before it have changed. */
  #enqueue(incoming: IncomingMessage, start: (client: Client) => void): void {
    const { socket } = incoming
    const client = this.#clients.get(socket)
    if (client === undefined || client.requests.length > maxPipelinedRequests) return void socket.destroy()
    if (!client.targets.restore(incoming)) return void socket.destroy()
    client.requests.push(() => start(client))
    if (client.requests.length === 1) start(client)
  }

  #start(client: Client, incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { socket } = incoming
    const { requestMs, idleMs, headersMs } = this.#times
    if (!socket.writable) return
    const exchange = new Exchange1(incoming, outgoing, client.connection, this.#deps.shouldClose())
    if (exchange.hasBody) hurry(incoming, outgoing, requestMs)
    this.#deps.asked(exchange, incoming.rawHeaders)
    exchange.onOver(() => {
      if (socket.destroyed) return
      clearTimeout(client.deadline)
      client.deadline = this.#deadline(socket, idleMs + headersMs)
      client.requests.shift()
      client.requests[0]?.()
    })
  }
}
