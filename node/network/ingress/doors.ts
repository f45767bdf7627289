// Where clients come in: port 80 for HTTP/1.1, and port 443 for TLS, where a client chooses HTTP/2 or 1.1 by ALPN and is shown
// the certificate of the name that it asks for. Gateways may want more ports of either kind. What a client may take is bounded here: headers, streams, resets, time.
// It hands each request on as an exchange and finds no routes.
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { createServer as createHttp2Server, type Http2Server, type ServerHttp2Stream } from 'node:http2'
import { X509Certificate } from 'node:crypto'
import type { Server as NetServer, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { createSecureContext, createServer as createTlsServer, type SecureContext, type Server as TlsServer } from 'node:tls'
import { messageOf } from '../../base/errors.ts'
import { keyExchange } from '../../platform/key-exchange.ts'
import { ingressBodyBytesPerSecond, ingressConnections, ingressHeaderBytes, ingressResetBurst, ingressResetsPerSecond, ingressStreams } from '../limits.ts'
import { type Exchange, Exchange1, Exchange2, type Fields, hasBody } from './exchange.ts'
import { type CertificateOrigin, findCertificates, hostName, type ServedCertificate } from './routing.ts'
import type { IngressTimes } from './times.ts'

/** Ports to listen on; 0 takes a free one. */
export interface IngressPorts {
  readonly http: number
  readonly https: number
}

/** A port besides those that are always open. */
export interface ExtraPort {
  readonly port: number
  readonly isEncrypted: boolean
}

type ExtraServer = { readonly isEncrypted: false; readonly server: Server } | { readonly isEncrypted: true; readonly server: TlsServer }

/** Whom the doors tell. */
export interface DoorKeeper {
  /** A request; `raw` are its fields as the client wrote them. */
  asked(exchange: Exchange, raw: Fields): void
  /** A connection that is to change its protocol. */
  upgrade(incoming: IncomingMessage, socket: Duplex, head: Buffer): void
  /** A certificate cannot be shown. */
  broken(certificate: CertificateOrigin, reason: string): void
  /** A port that a Gateway wants cannot be had. */
  closed(port: number, reason: string): void
}

/** Listens on a port of all addresses; rejects when it is taken. */
function listen(server: NetServer, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    // Without an address: of both families, where there are two.
    server.listen(port, () => {
      server.removeListener('error', reject)
      resolve()
    })
  })
}

/** The port that a server listens on; 0 before it does. */
function portOf(server: NetServer): number {
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** Cuts a client off whose body comes too slowly to be meant; uploads may take as long as they need. */
function hurry(incoming: IncomingMessage, everyMs: number): void {
  let before = incoming.socket.bytesRead
  const timer = setInterval(() => {
    const now = incoming.socket.bytesRead
    if (now - before < ingressBodyBytesPerSecond * everyMs / 1_000) incoming.socket.destroy()
    before = now
  }, everyMs)
  for (const over of ['end', 'close']) incoming.once(over, () => clearInterval(timer))
}

/**
 * Whether a connection may change its protocol. Many clients offer HTTP/2 with any request, bodies included, and are content with
 * an answer in version 1.1; behind a backend that took the offer no route would be looked for any more.
 */
const mayUpgrade = (incoming: IncomingMessage): boolean => !hasBody(incoming) && !/\bh2c\b/i.test(incoming.headers.upgrade ?? '')

function createPlain(keeper: DoorKeeper, times: IngressTimes): Server {
  const server = createServer({
    maxHeaderSize: ingressHeaderBytes, headersTimeout: times.headersMs, requestTimeout: 0, keepAliveTimeout: times.idleMs,
    connectionsCheckingInterval: times.checkEveryMs, insecureHTTPParser: false, requireHostHeader: true, shouldUpgradeCallback: mayUpgrade,
  })
  server.timeout = times.requestMs
  server.on('timeout', (socket: Socket) => {
    // A client that does not take what it asked for. One that waits for more of a silent answer is no such client.
    if (socket.writableLength > 0) socket.destroy()
    else socket.setTimeout(times.requestMs)
  })
  server.on('request', (incoming, outgoing) => {
    const exchange = new Exchange1(incoming, outgoing)
    if (exchange.hasBody) hurry(incoming, times.requestMs)
    keeper.asked(exchange, incoming.rawHeaders)
  })
  server.on('upgrade', (incoming, socket: Duplex, head) => {
    socket.on('error', () => socket.destroy())
    keeper.upgrade(incoming, socket, head)
  })
  return server
}

function createMultiplexed(keeper: DoorKeeper, times: IngressTimes): Http2Server {
  const server = createHttp2Server({
    settings: { maxConcurrentStreams: ingressStreams, maxHeaderListSize: ingressHeaderBytes }, streamResetBurst: ingressResetBurst, streamResetRate: ingressResetsPerSecond,
  })
  server.on('session', (session) => {
    const open = new Set<ServerHttp2Stream>()
    let streamsThisTurn = 0
    session.on('stream', (stream) => {
      // After too many resets nghttp2 says GOAWAY, but first goes through all that it has read, and each request would dial a backend.
      if (streamsThisTurn++ === 0) setImmediate(() => (streamsThisTurn = 0))
      if (streamsThisTurn > ingressStreams + ingressResetBurst) session.destroy()
      open.add(stream)
      stream.once('close', () => open.delete(stream))
    })
    // In this time nothing moved, in neither direction: either nobody waits for an answer, or one is there and is not taken.
    session.setTimeout(times.idleMs)
    // Decided a turn later: after a standstill, what has come meanwhile is read first.
    session.on('timeout', () => void setImmediate(() => {
      if (open.size === 0 || [...open].some(({ bufferSize }) => bufferSize > 0)) session.destroy()
      else session.setTimeout(times.idleMs)
    }))
    // Every error closes the connection; whose fault it was does not matter here.
    session.on('error', () => session.destroy())
  })
  server.on('stream', (stream, _, __, raw) => {
    stream.on('error', () => stream.destroy())
    keeper.asked(new Exchange2(stream, raw), raw)
  })
  return server
}

export class Doors {
  readonly #keeper: DoorKeeper
  readonly #times: IngressTimes
  readonly #plain: Server
  readonly #multiplexed: Http2Server
  readonly #secure: TlsServer
  /** Connections that came in by TLS, from the first byte on. */
  readonly #encrypted = new Set<Socket>()
  /** Servers of further ports. */
  readonly #extra = new Map<number, ExtraServer>()
  #certificates: readonly ServedCertificate[] = []
  #contexts = new Map<string, SecureContext>()
  /** What servers show to clients that name no host. */
  readonly #unnamed = new WeakMap<TlsServer, string | undefined>()

  constructor(keeper: DoorKeeper, times: IngressTimes) {
    this.#keeper = keeper
    this.#times = times
    this.#plain = createPlain(keeper, times)
    this.#multiplexed = createMultiplexed(keeper, times)
    this.#secure = this.#createSecure()
    this.#plain.maxConnections = ingressConnections
  }

  /** For a port besides the usual one, or that one. */
  #createSecure(port?: number): TlsServer {
    const server = createTlsServer({
      ALPNProtocols: ['h2', 'http/1.1'], ecdhCurve: keyExchange, noDelay: true, handshakeTimeout: this.#times.headersMs,
      SNICallback: (name, done) => done(null, this.#context(name, port)),
    }, (socket) => void (socket.alpnProtocol === 'h2' ? this.#multiplexed : this.#plain).emit('connection', socket))
    // Not even the end of the time for it ends a handshake, unless it is ended here.
    server.on('tlsClientError', (_, socket) => void socket.destroy())
    server.on('connection', (socket: Socket) => {
      this.#encrypted.add(socket)
      socket.once('close', () => this.#encrypted.delete(socket))
    })
    server.maxConnections = ingressConnections
    return server
  }

  /** Rejects when a port is taken. */
  async start(ports: IngressPorts): Promise<void> {
    await listen(this.#plain, ports.http)
    await listen(this.#secure, ports.https)
  }

  /** The ports that it listens on. */
  ports(): IngressPorts {
    return { http: portOf(this.#plain), https: portOf(this.#secure) }
  }

  async stop(): Promise<void> {
    const extra = [...this.#extra.values()]
    this.#extra.clear()
    await Promise.all([this.#plain, this.#secure, ...extra.map(({ server }) => server)].map((server) => new Promise<void>((resolve) => {
      server.close(() => resolve())
      for (const plain of [this.#plain, ...extra.flatMap((one) => (one.isEncrypted ? [] : [one.server]))]) plain.closeAllConnections()
      for (const socket of this.#encrypted) socket.destroy()
    })))
  }

  /** Opens these ports besides the usual ones, and closes others; one that is taken is told of, and tried again with the next call. */
  open(wanted: readonly ExtraPort[]): void {
    const { http, https } = this.ports()
    const ports = new Map(wanted.filter(({ port }) => port !== http && port !== https).map((one) => [one.port, one.isEncrypted]))
    for (const [port, { isEncrypted, server }] of this.#extra) {
      if (ports.get(port) === isEncrypted) continue
      this.#extra.delete(port)
      // What is under way goes on.
      server.close()
    }
    for (const [port, isEncrypted] of ports) {
      if (this.#extra.has(port)) continue
      const opened: ExtraServer = isEncrypted ? { isEncrypted, server: this.#createSecure(port) } : { isEncrypted, server: createPlain(this.#keeper, this.#times) }
      opened.server.maxConnections = ingressConnections
      this.#extra.set(port, opened)
      listen(opened.server, port).catch((error: unknown) => {
        if (this.#extra.get(port) === opened) this.#extra.delete(port)
        this.#keeper.closed(port, messageOf(error))
      })
    }
  }

  /** Shows these certificates from now on, or else the same as before, at all ports that are open. Those that cannot be used are told of and left out. */
  show(certificates: readonly ServedCertificate[] | undefined): void {
    if (certificates === undefined) return this.#showUnnamed()
    const contexts = new Map<string, SecureContext>()
    this.#certificates = certificates.filter((served) => {
      const id = `${served.certificate}${served.key}`
      try {
        contexts.set(id, this.#contexts.get(id) ?? contexts.get(id) ?? createSecureContext({ cert: served.certificate, key: served.key, ecdhCurve: keyExchange, minVersion: 'TLSv1.2' }))
        return true
      } catch (error) {
        this.#keeper.broken(served, messageOf(error))
        return false
      }
    })
    this.#contexts = contexts
    this.#showUnnamed()
  }

  /** Clients that come by an address name no host: they are shown what is for every host, if there is such a certificate. */
  #showUnnamed(): void {
    const show = (server: TlsServer, port?: number): void => {
      const [served] = findCertificates(this.#certificates, '', port)
      // Sessions that clients resume live as long as the context does.
      if (this.#unnamed.get(server) === served?.certificate) return
      this.#unnamed.set(server, served?.certificate)
      server.setSecureContext({ ecdhCurve: keyExchange, ...(served === undefined ? {} : { cert: served.certificate, key: served.key, minVersion: 'TLSv1.2' }) })
    }
    show(this.#secure)
    for (const [port, one] of this.#extra) if (one.isEncrypted) show(one.server, port)
  }

  /** Without one the handshake is refused: no certificate of somebody else is shown. */
  #context(name: string, port: number | undefined): SecureContext | undefined {
    const host = hostName(name)
    const found = findCertificates(this.#certificates, host, port)
    const served = found.length > 1 ? found.find(({ certificate }) => new X509Certificate(certificate).checkHost(host) !== undefined) ?? found[0] : found[0]
    return served === undefined ? undefined : this.#contexts.get(`${served.certificate}${served.key}`)
  }
}
