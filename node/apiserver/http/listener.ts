// The sockets of the API server: TLS with client certificates that are asked for and not required, HTTP/2 and HTTP/1.1 on
// one port, and upgrades for streams. Stopping ends every connection at once.
import { createSecureServer } from 'node:http2'
import type { Http2SecureServer, IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { ClientCertificate } from '../../identity/authentication.ts'
import { keyExchange } from '../../platform/key-exchange.ts'
import { dropUnsigned, judgeClient } from '../../platform/tls-clients.ts'
import { cannotListen } from '../errors.ts'
import { clientCertificate, connectionOf, exchangeOfHttp1, exchangeOfHttp2 } from '../exchange.ts'
import type { Exchange } from '../exchange.ts'
import { allowLongHeaders } from '../../platform/streams/long-headers.ts'
import { acceptBacklog, answeredBodyMs, handshakeMostMs, idleConnectionMs, keepAliveMs, maxHeaderBytes, maxLongHeaderConnections } from '../limits.ts'
import type { Connections } from './connections.ts'
import { limitHttp1Body, limitHttp2Body } from './unfinished-bodies.ts'

export interface ServingCertificate {
  /** PEM: the certificate and those that signed it. */
  readonly certificate: string
  readonly privateKey: string
  /** PEM of the authorities whose client certificates are believed. */
  readonly clientCa: string
}

export interface ListenerHandlers {
  readonly serve: (exchange: Exchange) => Promise<void>
  /** A client has connected. */
  readonly accepted?: () => void
  /** The time at which clients' certificates are judged; the machine's when absent. */
  readonly nowMs?: () => number
  /** How long a body may go on after its answer; `answeredBodyMs` when absent. */
  readonly bodyGraceMs?: number
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

/** Node would end an upload after five minutes. Other requests are limited in front.ts and unfinished-bodies.ts. */
const http1Options = { keepAliveTimeout: idleConnectionMs, requestTimeout: 0, headersTimeout: 60_000 }

export class Listener {
  readonly #server: Http2SecureServer
  readonly #sockets = new Set<Socket>()
  readonly #sessions = new Set<ServerHttp2Session>()
  #clientCa: string

  constructor(serving: ServingCertificate, handlers: ListenerHandlers, connections?: Connections) {
    this.#clientCa = serving.clientCa
    this.#server = createSecureServer({
      ...secureContext(serving), allowHTTP1: true, requestCert: true, rejectUnauthorized: false,
      // Unlike Node's other HTTP servers, this one leaves Nagle's algorithm on: a packet would wait up to 40 ms for the receipt of the last.
      noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs, http1Options,
      handshakeTimeout: handshakeMostMs, maxSessionMemory: 64, settings: { maxConcurrentStreams: 250, initialWindowSize: 1 << 20 },
    })
    const server = this.#server
    const { bodyGraceMs = answeredBodyMs } = handlers
    // Node's own refusal would keep the connection, and wait for the body.
    server.on('checkExpectation', (_request: IncomingMessage, response: ServerResponse) => {
      response.writeHead(417, { connection: 'close' }).end()
    })
    server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      limitHttp1Body(request, response, bodyGraceMs)
      void handlers.serve(exchangeOfHttp1(request, response))
    })
    // Listening for `request` made Node add its compatibility layer for HTTP/2; streams are served directly instead.
    server.removeAllListeners('stream')
    server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      limitHttp2Body(stream, bodyGraceMs)
      void handlers.serve(exchangeOfHttp2(stream, headers))
    })
    server.on('upgrade', handlers.upgrade)
    server.on('connection', (socket: Socket) => {
      this.#track(socket)
      handlers.accepted?.()
      if (connections === undefined) return
      const name = connectionOf(socket)
      if (connections.opened(socket)) socket.once('close', () => connections.closed(name))
      else socket.destroy()
    })
    server.on('secureConnection', (socket) => this.#track(socket))
    allowLongHeaders(server, { bytes: maxHeaderBytes, uncertifiedConnections: maxLongHeaderConnections })
    const { nowMs } = handlers
    if (nowMs !== undefined) server.prependListener('secureConnection', (socket: TLSSocket) => judgeClient(socket, this.#clientCa, nowMs()))
    server.on('session', (session) => {
      this.#sessions.add(session)
      session.on('close', () => this.#sessions.delete(session))
      session.on('error', () => session.destroy())
    })
    // Broken clients are their own trouble.
    server.on('tlsClientError', () => undefined)
    server.on('sessionError', () => undefined)
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.on('close', () => this.#sockets.delete(socket))
  }

  /** Begins to listen; answers the port. Throws `cannotListen`. */
  listen(address: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const server = this.#server
      const failed = (error: Error): void => reject(cannotListen.make({ address, port, why: error.message }, error))
      server.once('error', failed)
      server.listen(port, address, acceptBacklog, () => {
        server.off('error', failed)
        const bound = server.address()
        resolve(typeof bound === 'object' && bound !== null ? bound.port : port)
      })
    })
  }

  /** Takes another certificate for new connections, and ends those of clients whose own one no authority vouches for any more. */
  renew(serving: ServingCertificate): void {
    this.#server.setSecureContext(secureContext(serving))
    // To verify hundreds of clients holds the thread, and most renewals change only the names.
    if (serving.clientCa !== this.#clientCa) dropUnsigned(this.#sockets, serving.clientCa)
    this.#clientCa = serving.clientCa
  }

  /** Ends the connections of clients whose certificate counts no more, with all that is open on them. */
  drop(isOutdated: (certificate: ClientCertificate | undefined) => boolean): void {
    for (const socket of this.#sockets) if (socket instanceof TLSSocket && isOutdated(clientCertificate(socket))) socket.destroy()
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      for (const session of this.#sessions) session.destroy()
      for (const socket of this.#sockets) socket.destroy()
      if (!this.#server.listening) resolve()
      else this.#server.close(() => resolve())
    })
  }
}

function secureContext(serving: ServingCertificate): { cert: string; key: string; ca: string; ecdhCurve: string; minVersion: 'TLSv1.2' } {
  return { cert: serving.certificate, key: serving.privateKey, ca: serving.clientCa, ecdhCurve: keyExchange, minVersion: 'TLSv1.2' }
}
