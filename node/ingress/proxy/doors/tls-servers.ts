// The servers that end TLS for the connections that the doors hand them, each with the certificate of the name that its
// client asks for.
import { createHmac, randomBytes, X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import {
  createSecureContext,
  createServer,
  type SecureContext,
  type Server,
  type TlsOptions,
  type TLSSocket,
} from 'node:tls'
import { messageOf } from '../../../base/errors.ts'
import { keyExchange } from '../../../platform/key-exchange.ts'
import { ticketLifetimeSeconds } from '../limits.ts'
import { type CertificateOrigin, findCertificates, hostName, type ServedCertificate } from '../routing.ts'

/** Whom the servers tell. */
export interface TlsKeeper {
  /** A handshake is over. `authorities` are those by which the client's certificate was found valid. */
  secured(socket: TLSSocket, authorities: string | undefined): void
  /** A certificate cannot be shown. */
  broken(certificate: CertificateOrigin, reason: string): void
}

const common = { ecdhCurve: keyExchange, minVersion: 'TLSv1.2' } as const
const httpProtocols = ['h2', 'http/1.1']

const idOf = ({ certificate, key, clients }: ServedCertificate): string =>
  `${certificate}${key}${clients?.authorities ?? ''}${clients?.isOptional ?? ''}`
const pairOf = (served: ServedCertificate | undefined): TlsOptions =>
  served === undefined ? {} : { cert: served.certificate, key: served.key }

/** A server stays in memory for as long as one of its connections. */
const eraseTicketKeys = (server: Server): void => server.setTicketKeys(randomBytes(48))

/** A certificate that can be shown. */
interface Prepared {
  readonly context: SecureContext
  /**
   * Servers for it alone, by whether they are for HTTP. A session that a client resumes is thus one of the same check
   * of clients.
   */
  readonly servers: Map<boolean, Server>
}

/** Ports are undefined for the one that Ingress has for TLS. */
export class TlsServers {
  readonly #keeper: TlsKeeper
  readonly #handshakeMs: number
  readonly #ticketSecret: Uint8Array
  /** The server of each port, and what it shows to clients that name no host. */
  readonly #shared = new Map<number | undefined, { readonly server: Server; readonly unnamed: string | undefined }>()
  #certificates: readonly ServedCertificate[] = []
  #prepared = new Map<string, Prepared>()
  #checkingPorts: ReadonlySet<number | undefined> = new Set()

  constructor(keeper: TlsKeeper, handshakeMs: number, ticketSecret: Uint8Array = randomBytes(32)) {
    this.#ticketSecret = ticketSecret
    this.#keeper = keeper
    this.#handshakeMs = handshakeMs
  }

  /** Shows these certificates from now on. Those that cannot be used are told of and left out. */
  show(certificates: readonly ServedCertificate[]): void {
    const prepared = new Map<string, Prepared>()
    this.#certificates = certificates.filter((served) => {
      const id = idOf(served)
      try {
        prepared.set(
          id,
          this.#prepared.get(id) ??
            prepared.get(id) ?? { context: createSecureContext({ ...common, ...pairOf(served) }), servers: new Map() },
        )
        return true
      } catch (error) {
        this.#keeper.broken(served, messageOf(error))
        return false
      }
    })
    this.#prepared = prepared
    this.#checkingPorts = new Set(
      this.#certificates.filter(({ clients }) => clients !== undefined).map(({ port }) => port),
    )
    for (const [port, { unnamed }] of this.#shared)
      if (this.find('', port)?.certificate !== unnamed) this.#shared.delete(port)
  }

  /** Derives ticket keys from this secret from now on. The old secret and its keys are overwritten. */
  rotateTickets(secret: Uint8Array): void {
    this.#ticketSecret.set(secret)
    for (const { server } of this.#shared.values()) eraseTicketKeys(server)
    this.#shared.clear()
    for (const { servers } of this.#prepared.values()) {
      for (const server of servers.values()) eraseTicketKeys(server)
      servers.clear()
    }
  }

  /** Whether some host of the port asks clients for certificates. */
  checksClients(port: number | undefined): boolean {
    return this.#checkingPorts.has(port)
  }

  /** The certificate for a name. Without one the handshake is refused: no certificate of somebody else is shown. */
  find(host: string, port: number | undefined): ServedCertificate | undefined {
    const found = findCertificates(this.#certificates, host, port)
    const [first] = found
    if (found.length < 2 || host === '') return first
    const alike = found.filter(({ clients }) => clients?.authorities === first?.clients?.authorities)
    return alike.find(({ certificate }) => new X509Certificate(certificate).checkHost(host) !== undefined) ?? first
  }

  /** Ends TLS for HTTP, with whichever certificate the client asks for. */
  accept(socket: Socket, port: number | undefined): void {
    let shared = this.#shared.get(port)
    if (shared === undefined) {
      const unnamed = this.find('', port)
      const SNICallback: TlsOptions['SNICallback'] = (name, done) =>
        done(null, this.#preparedOf(this.find(hostName(name), port))?.context)
      shared = {
        unnamed: unnamed?.certificate,
        server: this.#create(
          { ...pairOf(unnamed), ALPNProtocols: httpProtocols, SNICallback },
          undefined,
          `port ${port} ${unnamed?.certificate}`,
        ),
      }
      this.#shared.set(port, shared)
    }
    shared.server.emit('connection', socket)
  }

  /** Ends TLS with this certificate, and with its check of clients. */
  acceptWith(socket: Socket, served: ServedCertificate, isHttp: boolean): void {
    const servers = this.#preparedOf(served)?.servers
    const { clients } = served
    // Where any client is served, none is checked: a wrong signature ends a handshake that comes in several packets,
    // whatever Node is told.
    const authorities = clients?.isOptional === true ? undefined : clients?.authorities
    const server =
      servers?.get(isHttp) ??
      this.#create(
        {
          ...pairOf(served),
          ...(isHttp ? { ALPNProtocols: httpProtocols } : {}),
          ...(clients === undefined
            ? {}
            : { ca: authorities ?? [], requestCert: true, rejectUnauthorized: !clients.isOptional }),
        },
        authorities,
        `certificate ${isHttp} ${idOf(served)}`,
      )
    servers?.set(isHttp, server)
    server.emit('connection', socket)
  }

  #preparedOf(served: ServedCertificate | undefined): Prepared | undefined {
    return served === undefined ? undefined : this.#prepared.get(idOf(served))
  }

  /** A client can resume its session at the server of the same `identity` in any thread, and at no other. */
  #create(options: TlsOptions, authorities: string | undefined, identity: string): Server {
    const ticketKeys = createHmac('sha384', this.#ticketSecret).update(identity).digest()
    // By default the context is derived from the arguments, which differ between threads.
    const sessions = { ticketKeys, sessionIdContext: 'shoal-ingress', sessionTimeout: ticketLifetimeSeconds }
    const server = createServer(
      { ...common, ...options, ...sessions, handshakeTimeout: this.#handshakeMs },
      (socket) => {
        socket.on('error', () => socket.destroy()).disableRenegotiation()
        // A resumed session counts as authorized even if it began without a certificate.
        const isVerified =
          authorities !== undefined && socket.getPeerX509Certificate() !== undefined && socket.authorized
        this.#keeper.secured(socket, isVerified ? authorities : undefined)
      },
    )
    // Not even the end of the time for it ends a handshake, unless it is ended here.
    server.on('tlsClientError', (_, socket) => void socket.destroy())
    return server
  }
}
