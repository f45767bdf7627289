// Where clients come in: port 80 for HTTP, port 443 for TLS, and the ports that Gateways want. A door learns from the first bytes of a
// connection who the client is (the PROXY protocol) and what it wants (a version of HTTP, a name), and hands the connection to whoever
// serves that. It reads no request and finds no route of one.
import { createServer, type Server, type Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { messageOf } from '../../base/errors.ts'
import type { TrustedProxies } from '../model/ingress/trusted-proxies.ts'
import { ingressConnections, ingressProbeAfterMs } from '../../network/limits.ts'
import type { Listeners } from '../../network/listeners.ts'
import { readServerName } from './doors/client-hello.ts'
import { type Connection, connectionAt, isAmong } from './doors/clients.ts'
import { Http1Server } from './doors/http1-server.ts'
import { peek, readPreface } from './doors/peeking.ts'
import { readProxiedClient } from './doors/proxy-protocol.ts'
import { type TlsKeeper, TlsServers } from './doors/tls-servers.ts'
import { BufferBudget } from './http2/buffer-budget.ts'
import { type Http2Deps, serveHttp2 } from './http2/server.ts'
import { findStream, hostName, type StreamRoute, type TableNews } from './routing.ts'
import type { IngressTimes } from './times.ts'

/** Ports to listen on; 0 takes a free one. */
export interface IngressPorts {
  readonly http: number
  readonly https: number
}

/** Whom the doors tell. */
export interface DoorKeeper extends Pick<Http2Deps, 'asked'>, Pick<TlsKeeper, 'broken'> {
  /** A connection whose bytes go to a Service as they are. */
  streamed(socket: Socket, route: StreamRoute, address: string): void
  /** A port that a Gateway wants cannot be had. */
  closed(port: number, reason: string): void
  /** Is offered each new connection, and says whether it took it for another thread. */
  readonly divert?: ((socket: Socket, door: DoorName) => boolean) | undefined
  /** Doors with the same secret resume each other's TLS sessions. */
  readonly ticketSecret?: Uint8Array | undefined
}

/** One of the usual ports, or the number of another. */
export type DoorName = keyof IngressPorts | number

/** What clients speak at a port. */
type DoorKind = 'http' | 'tcp' | 'tls'

const usualKinds = { http: 'http', https: 'tls' } as const

/** A connection that has come in. */
interface Arrival {
  readonly socket: Socket
  connection: Connection
  /** Where its bytes go once TLS has ended. */
  stream?: StreamRoute | undefined
}

/** The port that a server listens on; 0 before it does. */
function portOf(server: Server): number {
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** The same for a socket and for the one that TLS wraps around it. */
const endsOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress} ${socket.localPort}`

/** Nothing else ends a silent WebSocket or stream of events whose client has vanished. */
const doorOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: ingressProbeAfterMs }

export class Doors {
  readonly #keeper: DoorKeeper
  readonly #times: IngressTimes
  readonly #listeners: Listeners
  readonly #plain: Http1Server
  readonly #http2: Http2Deps
  readonly #tls: TlsServers
  readonly #http = this.#createDoor('http')
  readonly #https = this.#createDoor('https')
  readonly #extra = new Map<number, Server>()
  #usualPorts: IngressPorts = { http: 0, https: 0 }
  #extraKinds: ReadonlyMap<number, DoorKind> = new Map()
  /** By `endsOf`. */
  readonly #arrivals = new Map<string, Arrival>()
  #streams: ReadonlyMap<number | undefined, readonly StreamRoute[]> = new Map()
  #proxies: TrustedProxies | undefined
  #opensPorts = true
  #toShed = 0

  constructor(keeper: DoorKeeper, times: IngressTimes, listeners: Listeners) {
    this.#listeners = listeners
    this.#keeper = keeper
    this.#times = times
    const asked: DoorKeeper['asked'] = (exchange, raw) => keeper.asked(exchange, raw)
    this.#plain = new Http1Server({ asked, shouldClose: () => this.#toShed-- > 0 }, times)
    this.#http2 = { asked, times, budget: new BufferBudget(), shouldClose: () => this.#toShed === Number.POSITIVE_INFINITY }
    this.#tls = new TlsServers({ broken: (...told) => keeper.broken(...told), secured: (...told) => this.#secured(...told) }, times.headersMs, keeper.ticketSecret)
  }

  /** How many are open in this thread. */
  get connections(): number {
    return this.#arrivals.size
  }

  /** False if another thread listens for it. */
  get opensPorts(): boolean {
    return this.#opensPorts
  }

  /** In place of `start`, if another thread listens on these ports and those of the tables. */
  startWithoutListening(ports: IngressPorts): void {
    this.#usualPorts = ports
    this.#opensPorts = false
  }

  /** Serves a connection from which nothing was read yet. */
  enter(socket: Socket, door: DoorName): void {
    // The table has no number for the usual ports.
    const port = typeof door === 'number' ? door : undefined
    this.#identify(socket, (arrival) => {
      const kind = typeof door === 'number' ? this.#extraKinds.get(door) : usualKinds[door]
      if (kind === 'http') this.#enterPlain(arrival)
      else if (kind === 'tls') this.#enterTls(arrival, port)
      else this.#stream(socket, this.#streams.get(port)?.[0], arrival)
    })
  }

  /**
   * Has so many clients of HTTP/1.1 reconnect after their next response; infinity includes those of HTTP/2. To close an idle
   * connection would race with the client's next request.
   */
  shed(count: number): void {
    this.#toShed = count
  }

  /** Replaces the `ticketSecret`. */
  rotateTickets(secret: Uint8Array): void {
    this.#tls.rotateTickets(secret)
  }

  /** Rejects when a port is taken. */
  async start(ports: IngressPorts): Promise<void> {
    this.#usualPorts = ports
    await this.#listeners.listen(this.#http, { port: ports.http })
    await this.#listeners.listen(this.#https, { port: ports.https })
    this.#usualPorts = { http: portOf(this.#http), https: portOf(this.#https) }
  }

  /** The ports that it listens on. */
  ports(): IngressPorts {
    return this.#usualPorts
  }

  /** Accepts no more connections, and resolves when the open ones have ended. */
  async drain(): Promise<void> {
    for (const door of [this.#http, this.#https, ...this.#extra.values()]) door.close()
    this.shed(Number.POSITIVE_INFINITY)
    const open = [...this.#arrivals.values()]
    await Promise.all(open.map(({ socket }) => new Promise((resolve) => socket.once('close', resolve))))
  }

  async stop(): Promise<void> {
    const doors = [this.#http, this.#https, ...this.#extra.values()]
    this.#extra.clear()
    const closed = doors.map((door) => new Promise((resolve) => void door.close(resolve)))
    for (const { socket } of this.#arrivals.values()) socket.destroy()
    await Promise.all(closed)
  }

  /** Opens the ports of a table and closes others; one that is taken is told of, and tried again with the next table. */
  use({ gateways, streams = [], certificates, proxies }: TableNews): void {
    if (certificates !== undefined) this.#tls.show(certificates)
    this.#proxies = proxies
    this.#streams = Map.groupBy(streams, ({ port }) => port)
    const kinds = new Map<number, DoorKind>()
    for (const { port, mode } of streams) if (port !== undefined) kinds.set(port, mode === 'tcp' ? 'tcp' : 'tls')
    for (const { port, isEncrypted } of gateways?.listeners ?? []) kinds.set(port, isEncrypted ? 'tls' : 'http')
    for (const port of Object.values(this.ports())) kinds.delete(port)
    this.#extraKinds = kinds
    if (!this.#opensPorts) return
    for (const [port, door] of this.#extra) {
      if (kinds.has(port)) continue
      this.#extra.delete(port)
      // What is under way goes on.
      door.close()
    }
    for (const port of kinds.keys()) if (!this.#extra.has(port)) this.#open(port)
  }

  #open(port: number): void {
    const door = this.#createDoor(port)
    this.#extra.set(port, door)
    this.#listeners.listen(door, { port }).catch((error: unknown) => {
      if (this.#extra.get(port) === door) this.#extra.delete(port)
      this.#keeper.closed(port, messageOf(error))
    })
  }

  #createDoor(name: DoorName): Server {
    const door = createServer(doorOptions, (socket) => {
      if (this.#keeper.divert?.(socket, name) !== true) this.enter(socket, name)
    })
    door.maxConnections = ingressConnections
    return door
  }

  /** Finds out who the client is. A proxy that is to send a header must: else its client could write one. */
  #identify(socket: Socket, known: (arrival: Arrival) => void): void {
    const ends = endsOf(socket)
    const { ranges = [], useProxyProtocol = false } = this.#proxies ?? {}
    const { address: direct, isEncrypted, port } = connectionAt(socket)
    const from = (address: string): Connection => ({ address, isEncrypted, port, proxies: ranges.length > 0 && isAmong(ranges, address) ? ranges : undefined })
    const arrival: Arrival = { socket, connection: from(direct) }
    this.#arrivals.set(ends, arrival)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => {
      if (this.#arrivals.get(ends) === arrival) this.#arrivals.delete(ends)
    })
    if (!useProxyProtocol || arrival.connection.proxies === undefined) return known(arrival)
    peek(socket, this.#times.headersMs, readProxiedClient, (client) => {
      if (client !== undefined) arrival.connection = { ...from(client.address), scheme: client.usesTls ? 'https' : undefined }
      known(arrival)
    })
  }

  #enterPlain({ socket, connection }: Arrival): void {
    peek(socket, this.#times.headersMs, readPreface, (isHttp2) => {
      if (isHttp2) return serveHttp2(socket, connection, this.#http2)
      socket.allowHalfOpen = true
      this.#plain.accept(socket, connection)
    })
  }

  #enterTls(arrival: Arrival, port: number | undefined): void {
    const { socket } = arrival
    if (!this.#streams.has(port) && !this.#tls.checksClients(port)) return this.#tls.accept(socket, port)
    peek(socket, this.#times.headersMs, readServerName, (name) => {
      const host = hostName(name)
      const served = this.#tls.find(host, port)
      arrival.stream = findStream(this.#streams.get(port) ?? [], host, served)
      if (arrival.stream?.mode === 'passthrough') this.#stream(socket, arrival.stream, arrival)
      else if (served === undefined) socket.destroy()
      else if (arrival.stream === undefined && served.clients === undefined) this.#tls.accept(socket, port)
      else this.#tls.acceptWith(socket, served, arrival.stream === undefined)
    })
  }

  #secured(socket: TLSSocket, clientAuthorities: string | undefined): void {
    const arrival = this.#arrivals.get(endsOf(socket))
    if (arrival === undefined) return void socket.destroy()
    if (arrival.stream !== undefined) return this.#stream(socket, arrival.stream, arrival)
    const serverName = typeof socket.servername === 'string' ? hostName(socket.servername) : undefined
    arrival.connection = { ...arrival.connection, isEncrypted: true, serverName, clientAuthorities }
    if (socket.alpnProtocol === 'h2') serveHttp2(socket, arrival.connection, this.#http2)
    else this.#plain.accept(socket, arrival.connection)
  }

  #stream(socket: Socket, route: StreamRoute | undefined, { connection }: Arrival): void {
    if (route === undefined) socket.destroy()
    else this.#keeper.streamed(socket, route, connection.address)
  }
}
