// The DNS server and the Ingress proxy of an edge process. Neither listens before it has its first table.
import { existsSync, readFileSync } from 'node:fs'
import { systemClock } from '../platform/clock.ts'
import { DnsServer } from '../network/dns/server.ts'
import { ZoneCopy, type ZoneNews } from '../network/dns/zone-copy.ts'
import type { IngressHost, IngressOrder } from '../ingress/proxy/host.ts'
import type { Listeners } from '../network/listeners.ts'
import type { EdgeReport, EdgeSettings, Pong } from './messages.ts'
import { forgetRedirectedQueries } from './successor-dns.ts'
import type { EdgeTelemetry } from './telemetry.ts'

/** What the servers need of their process. */
export interface ServersDeps {
  readonly listeners: Listeners
  readonly telemetry: EdgeTelemetry
  readonly report: (report: EdgeReport) => void
}

/** Resolvers of this machine, as its resolv.conf names them. */
function upstreamResolvers(own: string): readonly string[] {
  if (!existsSync('/etc/resolv.conf')) return []
  const lines = readFileSync('/etc/resolv.conf', 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('nameserver'))
  return lines.map((line) => line.split(/\s+/)[1] ?? '').filter((address) => address !== '' && address !== own)
}

/** See the head of this file. Each call must wait for the one before. */
export class EdgeServers {
  readonly #deps: ServersDeps
  readonly #settings: EdgeSettings
  readonly #zone: ZoneCopy
  #dns: DnsServer | undefined
  #successorDns: DnsServer | undefined
  #ingress: IngressHost | undefined
  #hasZone = false
  #knowsIngress = false

  constructor(deps: ServersDeps, settings: EdgeSettings) {
    this.#deps = deps
    this.#settings = settings
    this.#zone = new ZoneCopy(settings.nodeName, settings.domain)
  }

  get servesDns(): boolean {
    return this.#dns !== undefined
  }

  get servesIngress(): boolean {
    return this.#ingress?.isServing === true
  }

  /** Whether a previous process is needed for nothing any more. */
  get isComplete(): boolean {
    return this.servesDns && this.#knowsIngress
  }

  /** Takes out what has happened since the last ping. */
  takePong(): Pong {
    return { ...this.#deps.telemetry.take(), traffic: this.#ingress?.traffic.take() }
  }

  async useZone(news: ZoneNews): Promise<void> {
    this.#zone.apply(news)
    if (!news.isWhole) return
    this.#hasZone = true
    // Only a daemon of this build sends a zone, so a rollback has been given up.
    await this.#successorDns?.drain()
    this.#successorDns = undefined
    await this.startDns()
  }

  /** Starts the DNS server if it has a zone and does not run yet. */
  async startDns(): Promise<void> {
    if (!this.#hasZone || this.servesDns) return
    this.#dns = await this.#listenForDns(this.#settings.dnsPort)
    if (this.servesDns) this.#deps.report({ kind: 'dns-listening' })
  }

  /** Also answers at the successor's port, if that is another; successor-dns.ts says why. */
  async openSuccessorDns(port: number | undefined): Promise<void> {
    if (!this.servesDns || port === undefined || port === this.#settings.dnsPort) return
    this.#successorDns ??= await this.#listenForDns(port)
  }

  async #listenForDns(port: number): Promise<DnsServer | undefined> {
    const {
      listeners,
      telemetry: { logger, dnsMetrics: metrics },
    } = this.#deps
    const { dnsAddress: address } = this.#settings
    const dns = new DnsServer(
      { view: () => this.#zone, version: () => this.#zone.version, clock: systemClock(), logger, metrics, listeners },
      { address, port, upstreams: () => upstreamResolvers(address) },
    )
    try {
      await dns.start()
    } catch (error) {
      logger.error('the DNS server cannot listen', { error })
      await dns.stop()
      return undefined
    }
    return dns
  }

  async useIngress(order: IngressOrder): Promise<void> {
    if (order.kind === 'table' && this.#ingress === undefined) {
      // A cluster without Ingresses and Gateways never loads the proxy.
      const { IngressHost } = await import('../ingress/proxy/host.ts')
      const { dataDirectory, dnsAddress, dnsPort } = this.#settings
      const edge = { dataDirectory, logger: this.#deps.telemetry.logger, dnsServer: `${dnsAddress}:${dnsPort}` }
      this.#ingress = new IngressHost(
        (report) => this.#deps.report({ kind: 'proxy', report }),
        this.#deps.listeners,
        edge,
      )
    }
    await this.#ingress?.apply(order)
    this.#knowsIngress ||= order.kind !== 'endpoints'
  }

  /** Gives up all ports, and resolves when what is open has ended. */
  async drain(): Promise<void> {
    await Promise.all([this.#drainDns(), this.#ingress?.drain()])
  }

  async #drainDns(): Promise<void> {
    if (this.#successorDns !== undefined) await forgetRedirectedQueries(this.#settings, this.#deps.telemetry.logger)
    await Promise.all([this.#dns?.drain(), this.#successorDns?.drain()])
  }
}
