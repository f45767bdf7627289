// The kubelet's HTTPS server on port 10250: logs, streams and a few questions, for the API servers of the cluster and for
// monitoring. Callers show a certificate of the cluster's CA or a bearer token. Streams are not understood here: after the runtime
// has given an address, bytes are passed between caller and runtime as they are.
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Readable, Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { TLSSocket } from 'node:tls'
import type { PeerCertificate } from 'node:tls'
import type { Clock } from '../../base/clock.ts'
import { ClusterClock } from '../../base/cluster-clock.ts'
import { messageOf } from '../../base/errors.ts'
import { expositionType } from '../../base/exposition.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { unlessAborted } from '../../base/unless-aborted.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { historyContentType } from '../../objects/logs/history.ts'
import { keyExchange } from '../../platform/key-exchange.ts'
import { dropUnsigned, judgeClient } from '../../platform/tls-clients.ts'
import { kubeletCannotListen, kubeletRefused } from '../errors.ts'
import type { Images } from '../images/images.ts'
import { allowLongHeaders } from '../../platform/streams/long-headers.ts'
import { callerIdleMs, callerSilentMs, endpointOutWaitMs, serverHeaderBytes } from '../limits.ts'
import type { LogKeeper } from '../logs/keeper.ts'
import { readLog } from '../logs/reader.ts'
import type { Runtime } from '../runtime/types.ts'
import type { PastUse } from '../stats/past.ts'
import { resourceMetricsText, summaryOf } from '../stats/summary.ts'
import type { MachinePressures, MachineStats, VolumeStats } from '../stats/summary.ts'
import type { KubeletOptions, ServerCertificates } from '../types.ts'
import type { VolumeContents } from '../volumes/contents.ts'
import { replacedKeptMs } from '../volumes/kept/limits.ts'
import { isMachine, machineOf } from './access.ts'
import type { Access, ServeCommand, ServeCopies } from './access.ts'
import { alsoListen } from './more-addresses.ts'
import { OpenRequests } from './open-requests.ts'
import { passThrough } from './pass-through.ts'
import { parseRequest } from './requests.ts'
import type { KubeletRequest } from './requests.ts'
import { Targets } from './targets.ts'

export interface ServerDeps {
  readonly access: Access
  readonly runtime: Runtime
  readonly clock: Clock
  readonly logger: Logger
  readonly waitEndpointOut: (address: string, timeoutMs: number) => Promise<boolean>
  readonly pods: () => readonly Pod[]
  readonly logFolder: (pod: Pod) => string
  readonly logs?: LogKeeper
  readonly metrics: Pick<Metrics, 'text'>
  readonly loadImage: (archive: Readable) => Promise<void>
  /** What makes an archive of an image that is here; undefined when there is none. */
  readonly archiveOf: Images['archiveOf']
  readonly images: Pick<Images, 'partOf' | 'holdings' | 'take'>
  /** Where a package of Shoal lies that other peers may have; undefined when it is not here. */
  readonly packageFile?: (hash: string) => string | undefined
  readonly volumes: Pick<VolumeContents, 'archive' | 'replace' | 'revert'>
  readonly serveCopies?: ServeCopies
  readonly serveCommand?: ServeCommand | undefined
  /** The counters or the access log of this machine's Ingress proxy. */
  readonly ingressTraffic?: (query: URLSearchParams) => Promise<readonly object[]>
  readonly stats: () => MachineStats
  readonly volumeStats?: () => Promise<readonly VolumeStats[]>
  readonly pressures?: () => Promise<MachinePressures>
  /** What was used in the last hour. */
  readonly pastUse: () => PastUse
  /** What is looked up for /metrics/cadvisor, /metrics/probes and /metrics/slis. */
  readonly containerMetrics: () => Promise<string>
  readonly probeMetrics: () => string
  readonly healthMetrics: () => string
}

export class KubeletServer {
  readonly #deps: ServerDeps
  readonly #options: Pick<KubeletOptions, 'port' | 'listenAddress' | 'moreListenAddresses' | 'certificates'>
  readonly #targets: Targets
  readonly #openRequests: OpenRequests
  readonly #sockets = new Set<Duplex>()
  #server: Server | undefined
  readonly #endings: (() => void)[] = []
  /** PEM: whose clients are believed. */
  #authorities = ''

  constructor(deps: ServerDeps, options: Pick<KubeletOptions, 'port' | 'listenAddress' | 'moreListenAddresses' | 'certificates'>) {
    this.#deps = deps
    this.#options = options
    this.#targets = new Targets(deps)
    this.#openRequests = new OpenRequests(deps)
  }

  /** Listens; without certificates it serves nothing. */
  async start(): Promise<void> {
    const { certificates } = this.#options
    if (certificates === undefined) return
    // A caller that is gone without a word is noticed by the machines' own questions.
    const server = createServer({
      ...contextOf(certificates), requestCert: true, rejectUnauthorized: false, keepAlive: true, keepAliveInitialDelay: callerSilentMs,
      keepAliveTimeout: callerIdleMs,
    })
    // An image takes as long as it takes; Node would cut it off after five minutes.
    server.requestTimeout = 0
    server.on('request', (request, response) => void this.#answer(request, response))
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => void this.#upgrade(request, socket, head))
    // Before the handshake too: one that never ends would hold up the stop.
    server.on('connection', (socket) => this.#follow(socket))
    server.on('secureConnection', (socket) => this.#follow(socket))
    this.#authorities = certificates.ca
    allowLongHeaders(server, { bytes: serverHeaderBytes, uncertifiedConnections: 0 })
    server.prependListener('secureConnection', (socket: TLSSocket) => judgeClient(socket, this.#authorities, this.#deps.clock.wallMs()))
    this.#server = server
    await new Promise<void>((resolve, reject) => {
      const refuse = (error: Error): void => reject(kubeletCannotListen.make({ port: this.#options.port, reason: error.message }, error))
      server.once('error', refuse)
      server.listen({ port: this.#options.port, ...(this.#options.listenAddress === undefined ? {} : { host: this.#options.listenAddress }) }, () => {
        server.off('error', refuse)
        resolve()
      })
    })
    for (const host of this.#options.moreListenAddresses ?? []) this.#endings.push(alsoListen(this.#deps, server, { host, port: this.port() }))
  }

  async stop(): Promise<void> {
    const server = this.#server
    if (server === undefined) return
    this.#server = undefined
    for (const end of this.#endings.splice(0)) end()
    this.#openRequests.stop()
    const closed = new Promise<void>((resolve) => server.close(() => resolve()))
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }

  renew(certificates: ServerCertificates): void {
    this.#server?.setSecureContext(contextOf(certificates))
    this.#authorities = certificates.ca
    dropUnsigned(this.#sockets, certificates.ca)
  }

  port(): number {
    const address: AddressInfo | string | null | undefined = this.#server?.address()
    return typeof address === 'object' && address !== null ? address.port : this.#options.port
  }

  #follow(socket: Duplex): void {
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
  }

  /** The parsed request of a caller who may make it. Rejects with kubeletRefused. */
  async #admit(request: IncomingMessage): Promise<KubeletRequest> {
    // Lines of logs are stamped by the machine's clock.
    const parsed = parseRequest(request.url ?? '/', ClusterClock.of(this.#deps.clock).machine.wallMs())
    if (parsed === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: 'there is nothing at this path' })
    const { method = 'GET', headers: { authorization }, socket } = request
    const { subject, subjectaltname: alternativeNames, fingerprint256: fingerprint } = certificateOf(request)
    const question = { subject, alternativeNames, fingerprint, authorization, method, kind: parsed.kind, ...('image' in parsed ? { image: parsed.image } : {}) }
    const refusal = await this.#deps.access.refusal(question)
    if (refusal !== undefined) throw kubeletRefused.make(refusal)
    if (subject !== undefined) this.#openRequests.add(socket, question)
    return parsed
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      await this.#serve(await this.#admit(request), request, response)
    } catch (error) {
      const httpStatus = kubeletRefused.is(error) ? error.details.httpStatus : 500
      if (httpStatus === 500) this.#deps.logger.warn('a request to the kubelet failed', { url: request.url, error })
      if (response.headersSent) response.destroy()
      else response.writeHead(httpStatus, { 'content-type': 'text/plain' }).end(`${messageOf(error)}\n`)
    }
  }

  async #serve(asked: KubeletRequest, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const json = (value: unknown): void => void response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(value))
    const metrics = (text: string): void => void response.writeHead(200, { 'content-type': expositionType }).end(text)
    switch (asked.kind) {
      case 'healthz':
        response.writeHead(200, { 'content-type': 'text/plain' }).end('ok')
        return
      case 'metrics':
        metrics(await this.#deps.metrics.text())
        return
      case 'containerMetrics':
        metrics(await this.#deps.containerMetrics())
        return
      case 'healthMetrics':
        metrics(this.#deps.healthMetrics())
        return
      case 'probeMetrics':
        metrics(this.#deps.probeMetrics())
        return
      case 'pods':
        json({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items: this.#deps.pods() })
        return
      case 'runningPods':
        json({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items: await this.#targets.runningPods() })
        return
      case 'statsSummary':
        json(asked.isBrief === true ? summaryOf(this.#deps.stats()) : summaryOf(this.#deps.stats(), await this.#deps.volumeStats?.(), await this.#deps.pressures?.()))
        return
      case 'statsPast':
        json(this.#deps.pastUse())
        return
      case 'ingressTraffic':
        json(await this.#deps.ingressTraffic?.(asked.query) ?? [])
        return
      case 'resourceMetrics':
        metrics(resourceMetricsText(this.#deps.stats()))
        return
      case 'endpointOut':
        json({ out: await this.#deps.waitEndpointOut(asked.address, endpointOutWaitMs) })
        return
      case 'loadImage':
        if (request.method !== 'POST') throw kubeletRefused.make({ httpStatus: 405, reason: 'use POST to upload an image archive' })
        await this.#deps.loadImage(request)
        json({ loaded: true })
        return
      case 'sendImage': {
        const archive = await this.#deps.archiveOf(asked.image, asked.pulled)
        if (archive === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: `${asked.image} was not loaded here` })
        // Said at once: who asks waits for this little, and for the archive as long as it takes.
        response.writeHead(200, { 'content-type': 'application/x-tar' }).flushHeaders()
        await pipeline(await archive(), response)
        return
      }
      case 'sendImagePart':
        await this.#sendImagePart(asked, response)
        return
      case 'heldImages':
        json(await this.#deps.images.holdings())
        return
      case 'keepImage':
        if (request.method !== 'POST') throw kubeletRefused.make({ httpStatus: 405, reason: 'use POST to request a copy of an image' })
        await this.#deps.images.take(asked.image, asked.from)
        json({ kept: true })
        return
      case 'volumeContent': {
        if (request.method === 'POST' && asked.revertSteps !== undefined) {
          json({ replacedMs: await this.#deps.volumes.revert(asked.volume, asked.revertSteps) })
          return
        }
        if (request.method === 'POST') {
          await this.#deps.volumes.replace(asked.volume, request)
          json({ replaced: true, keptMs: replacedKeptMs })
          return
        }
        const archive = await this.#deps.volumes.archive(asked.volume)
        response.writeHead(200, { 'content-type': 'application/gzip' }).flushHeaders()
        await pipeline(archive, response)
        return
      }
      case 'dockerData':
        json(await (await import('../docker/survey.ts')).answerAboutDocker(asked.query))
        return
      case 'command':
        // No role gives a user all that the command can do.
        if (!isMachine(certificateOf(request).subject)) throw kubeletRefused.make({ httpStatus: 403, reason: 'Forbidden (only followers can forward commands)' })
        if (this.#deps.serveCommand === undefined) throw kubeletRefused.make({ httpStatus: 501, reason: "this node does not store the cluster's state" })
        await this.#deps.serveCommand(asked.target, { request, response })
        return
      case 'volumeCopies':
        if (this.#deps.serveCopies === undefined) throw kubeletRefused.make({ httpStatus: 501, reason: 'this node stores no volume copies' })
        await this.#deps.serveCopies({ ...asked, machine: machineOf(certificateOf(request).subject) }, { request, response })
        return
      case 'sendPackage': {
        const file = this.#deps.packageFile?.(asked.hash)
        if (file === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: 'this node does not have the package' })
        response.writeHead(200, { 'content-type': 'application/octet-stream' })
        await pipeline(createReadStream(file), response)
        return
      }
      case 'containerLogs':
        await this.#sendLog(asked, response)
        return
      case 'logHistory':
        await this.#sendHistory(asked.query, response)
        return
      default:
        throw kubeletRefused.make({ httpStatus: 400, reason: 'upgrade request required' })
    }
  }

  async #sendImagePart({ image, layer }: Extract<KubeletRequest, { readonly kind: 'sendImagePart' }>, response: ServerResponse): Promise<void> {
    const part = await this.#deps.images.partOf(image, layer)
    if (part === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: `this node does not have ${layer ?? image}` })
    if (typeof part === 'string') response.writeHead(200, { 'content-type': 'application/json' }).end(part)
    else await pipeline(part, response.writeHead(200, { 'content-type': 'application/x-tar' }))
  }

  async #sendLog(asked: Extract<KubeletRequest, { readonly kind: 'containerLogs' }>, response: ServerResponse): Promise<void> {
    const source = await this.#targets.log(asked)
    await this.#sendChunks(response, 'text/plain', (signal) => readLog(source, asked.options, this.#deps.clock, signal))
  }

  async #sendHistory(query: URLSearchParams, response: ServerResponse): Promise<void> {
    const { logs } = this.#deps
    if (logs === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: 'this node keeps no log history' })
    const { readHistory } = await import('../logs/history.ts')
    await this.#sendChunks(response, historyContentType, (signal) => readHistory(logs, query, signal))
  }

  async #sendChunks(response: ServerResponse, contentType: string, read: (signal: AbortSignal) => AsyncIterable<Uint8Array>): Promise<void> {
    if (response.destroyed) return
    const abort = new AbortController()
    response.once('close', () => abort.abort())
    const chunks = read(abort.signal)
    response.writeHead(200, { 'content-type': contentType })
    response.flushHeaders()
    for await (const chunk of chunks) {
      if (!response.write(chunk)) await unlessAborted(once(response, 'drain'), abort.signal)
    }
    response.end()
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => socket.destroy())
    try {
      const url = new URL(await this.#targets.stream(await this.#admit(request)))
      passThrough(request, socket, head, url)
    } catch (error) {
      const httpStatus = kubeletRefused.is(error) ? error.details.httpStatus : 500
      const text = messageOf(error)
      socket.end(`HTTP/1.1 ${httpStatus} Refused\r\nContent-Type: text/plain\r\nContent-Length: ${Buffer.byteLength(text)}\r\nConnection: close\r\n\r\n${text}`)
    }
  }
}

/** Anybody may show a certificate that he made himself: only one that the CA has signed says who asks. */
const certificateOf = ({ socket }: IncomingMessage): Partial<PeerCertificate> => (socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate() : {})

const contextOf = (certificates: ServerCertificates): { readonly cert: string; readonly key: string; readonly ca: string; readonly ecdhCurve: string; readonly minVersion: 'TLSv1.2' } => ({
  cert: certificates.certificate, key: certificates.key, ca: certificates.ca, ecdhCurve: keyExchange, minVersion: 'TLSv1.2',
})
