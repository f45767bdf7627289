// Runs the Ingress proxy by the daemon's orders: starts it with the first table, and reports what people must know.
import { messageOf } from '../../base/errors.ts'
import { type Logger, silentLogger } from '../../base/logger.ts'
import { Listeners } from '../../network/listeners.ts'
import type { IngressPorts } from './doors.ts'
import type { EndpointNews } from './endpoints.ts'
import { useClusterDns } from './resolving.ts'
import type { CertificateOrigin, ServedCertificate, TableNews } from './routing.ts'
import { IngressServer, type ServerParts } from './server.ts'
import { ThreadPool } from './threads/pool.ts'
import { Scaler } from './threads/scaler.ts'
import { ingressTimes } from './times.ts'
import { AccessLogWriter } from './traffic/access-log.ts'
import { TrafficRecorder } from './traffic/recorder.ts'

/** What the proxy is told. `unwanted`: there is nothing to serve, so it gives up its ports and keys. */
export type IngressOrder =
  | { readonly kind: 'table'; readonly table: TableNews; readonly ports: IngressPorts }
  | { readonly kind: 'endpoints'; readonly news: EndpointNews }
  | { readonly kind: 'unwanted' }

/** What the proxy says. */
export type IngressReport =
  | { readonly kind: 'listening' }
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'broken'; readonly certificate: CertificateOrigin; readonly reason: string }
  | { readonly kind: 'closed'; readonly port: number; readonly reason: string }

/** The proxy, as the part that makes its tables sees it. */
export interface IngressProxy {
  /** Whether it serves from a table of an earlier daemon. */
  hasEarlierTable(): boolean
  tell(order: IngressOrder): void
  /** `connected` is called when it must be told everything again. The result ends both. */
  follow(reported: (report: IngressReport) => void, connected: () => void): () => void
}

/** What the proxy has only in an edge process. */
export interface EdgeDeps {
  /** The daemon's, which holds the access log and buffered requests. */
  readonly dataDirectory: string
  readonly logger: Logger
  /** The cluster's DNS server on this node, as `address:port`. */
  readonly dnsServer?: string
}

/** See the head of this file. */
export class IngressHost {
  readonly traffic = new TrafficRecorder((entry) => this.#accessLog?.write(entry))
  readonly #accessLog: AccessLogWriter | undefined
  readonly #report: (report: IngressReport) => void
  readonly #listeners: Listeners
  readonly #edge: EdgeDeps | undefined
  #pool: ThreadPool | undefined
  #scaler: Scaler | undefined
  #certificates: readonly ServedCertificate[] = []

  constructor(report: (report: IngressReport) => void, listeners: Listeners, edge?: EdgeDeps) {
    this.#accessLog = edge && new AccessLogWriter(edge.dataDirectory, edge.logger)
    useClusterDns(edge?.dnsServer)
    this.#report = report
    this.#edge = edge
    this.#listeners = listeners
  }

  get isServing(): boolean {
    return this.#pool !== undefined
  }

  /** Carries out one order. The next one must wait for it. */
  async apply(order: IngressOrder): Promise<void> {
    if (order.kind === 'endpoints') return this.#pool?.useEndpoints(order.news)
    if (order.kind === 'unwanted') {
      this.#certificates = []
      return this.#stop()
    }
    this.#certificates = order.table.certificates ?? this.#certificates
    if (this.#pool === undefined) await this.#start({ ...order.table, certificates: this.#certificates }, order.ports)
    else this.#pool.use(order.table)
    await this.#listeners.settled()
  }

  /** Accepts no more connections, and resolves when the open ones have ended. */
  async drain(): Promise<void> {
    this.#scaler?.stop()
    await this.#pool?.drain()
    await this.#accessLog?.flush()
  }

  async #start(table: TableNews, ports: IngressPorts): Promise<void> {
    const broken = ({ hosts, ingress, secret, isGateway = false }: CertificateOrigin, reason: string): void =>
      this.#report({ kind: 'broken', certificate: { hosts, ingress, secret, isGateway }, reason })
    const closed = (port: number, reason: string): void => this.#report({ kind: 'closed', port, reason })
    const createServer = (parts: ServerParts): IngressServer =>
      new IngressServer(broken, ingressTimes, closed, this.#listeners, parts)
    this.#pool = new ThreadPool(
      createServer,
      this.traffic,
      this.#edge?.logger ?? silentLogger,
      this.#edge?.dataDirectory,
    )
    this.#scaler = this.#edge && new Scaler(this.#pool, this.#edge.logger)
    const failure = this.#pool.server.start(ports).then(() => undefined, messageOf)
    // In the same turn, so that no client arrives before the table.
    this.#pool.use(table)
    const reason = await failure
    if (reason === undefined) return this.#report({ kind: 'listening' })
    await this.#stop()
    this.#report({ kind: 'failed', reason })
  }

  async #stop(): Promise<void> {
    await this.#listeners.settled()
    this.#scaler?.stop()
    await this.#pool?.stop()
    this.#pool = undefined
  }
}

/** A proxy in the calling thread. It serves for as long as it is followed. */
export function proxyInProcess(): IngressProxy {
  let host: IngressHost | undefined
  let applied = Promise.resolve()
  const tell = (order: IngressOrder): void => {
    applied = applied.then(() => host?.apply(order))
  }
  return {
    hasEarlierTable: () => false,
    tell,
    follow: (reported) => {
      host = new IngressHost(reported, new Listeners())
      return () => tell({ kind: 'unwanted' })
    },
  }
}
