// The reverse proxy of Ingress: finds the route, asks a backend, and passes bodies and trailers on as they come in both
// directions. A backend that refuses is passed over for another, and so is one that ends before it has answered a read. Framing is
// never passed through: node:http and node:http2 read each message strictly and write it anew, so that no two readers can disagree.
import { type IncomingMessage, STATUS_CODES } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Backend } from '../proxy/model.ts'
import { ingressTries } from '../limits.ts'
import { Doors, type IngressPorts } from './doors.ts'
import { Copying } from './copying.ts'
import { backendKey, type EndpointNews, Endpoints } from './endpoints.ts'
import { clientOf, type Exchange, type Sent } from './exchange.ts'
import { type ClientFacts, edited, endToEnd, namesTwoHosts } from './forwarding.ts'
import { repeatable } from './pools.ts'
import { type CertificateOrigin, hostName, type TableNews } from './routing.ts'
import { ingressTimes } from './times.ts'
import type { BackendFailure, Cancel, Target } from './types.ts'
import { Upstreams } from './upstream.ts'
import { findWay, indexWays, type Way, type WayIndex } from './ways.ts'

export class IngressServer {
  readonly #upstreams: Upstreams
  readonly #copying: Copying
  readonly #doors: Doors
  #index: WayIndex = { routes: new Map(), rules: new Map() }
  #endpoints = new Endpoints({ routes: [] })
  /** All backends of the table, as `address:port`. */
  #inService: ReadonlySet<string> = new Set()
  #usualPorts: ReadonlySet<number> = new Set()
  /** The backend where the next request begins, so that all get their share. */
  #turn = 0

  /** `broken` is told of a certificate that cannot be shown, `closed` of a port of a Gateway that cannot be had. */
  constructor(broken: (certificate: CertificateOrigin, reason: string) => void, times = ingressTimes, closed: (port: number, reason: string) => void = () => undefined) {
    this.#upstreams = new Upstreams(times)
    this.#copying = new Copying((...asked) => this.#upstreams.ask(...asked))
    this.#doors = new Doors({
      asked: (exchange, raw) => this.#answer(exchange, raw),
      upgrade: (incoming, socket, head) => this.#upgrade(incoming, socket, head),
      broken, closed,
    }, times)
  }

  /** Rejects when a port is taken. */
  async start(ports: IngressPorts): Promise<void> {
    await this.#doors.start(ports)
    const { http, https } = this.#doors.ports()
    this.#usualPorts = new Set([http, https])
  }

  /** The ports that it listens on. */
  ports(): IngressPorts {
    return this.#doors.ports()
  }

  async stop(): Promise<void> {
    this.#upstreams.stop()
    await this.#doors.stop()
  }

  /** Puts a table into force for what is asked from now on. */
  use(table: TableNews): void {
    this.#index = indexWays(table)
    this.#doors.open(table.gateways?.listeners ?? [])
    this.#doors.show(table.certificates)
    this.#endpoints = new Endpoints(table)
    this.#letOthersGo()
  }

  /** Puts other backends into force for some Services of the table. */
  useEndpoints(news: EndpointNews): void {
    this.#endpoints.change(news)
    this.#letOthersGo()
  }

  #letOthersGo(): void {
    this.#inService = this.#endpoints.inService()
    this.#upstreams.keepOnly(this.#inService)
  }

  #way(method: string, target: string, headers: readonly string[], { host, port, isEncrypted }: ClientFacts): Way {
    const way = findWay(this.#index, { method, target, headers, host: hostName(host), port, isEncrypted, isUsualPort: this.#usualPorts.has(port) }, Math.random)
    return way.kind === 'answer' ? way : { kind: 'target', target: this.#endpoints.current(way.target) }
  }

  /** The backends in the order in which this request tries them. */
  #order(backends: readonly Backend[]): readonly Backend[] {
    const start = this.#turn++ % Math.max(1, backends.length)
    return [...backends.slice(start), ...backends.slice(0, start)].slice(0, ingressTries)
  }

  #answer(exchange: Exchange, raw: readonly string[]): void {
    if (namesTwoHosts(raw)) return refuse(exchange, 400, 'The request names more than one host.')
    if (exchange.method === 'CONNECT') return refuse(exchange, 405, 'This proxy opens no tunnels.')
    const way = this.#way(exchange.method, exchange.target, exchange.headers, exchange.client)
    if (way.kind === 'answer') return refuse(exchange, way.status, way.why, way.headers)
    const { target } = way
    if (target.backends.length === 0) return refuse(exchange, 503, `The Service ${target.service} has no endpoint that is ready.`)
    const errand: Errand = { isLate: false, sent: target.copies === undefined ? exchange : this.#copying.begin(exchange, target.copies) }
    if (target.wholeMs !== undefined) this.#limit(exchange, target, target.wholeMs, errand)
    this.#try(exchange, target, this.#order(target.backends), errand)
  }

  /** Ends it when the whole answer has taken too long. */
  #limit(exchange: Exchange, target: Target, wholeMs: number, errand: Errand): void {
    const timer = setTimeout(() => {
      errand.isLate = true
      errand.cancel?.()
      if (exchange.isBegun) exchange.abort()
      else refuse(exchange, ...fault('silent', target))
    }, wholeMs)
    exchange.onOver(() => clearTimeout(timer))
  }

  #try(exchange: Exchange, target: Target, [backend, ...others]: readonly Backend[], errand: Errand): void {
    if (backend === undefined) return refuse(exchange, 502, `No endpoint of the Service ${target.service} accepts connections.`)
    const cancel = this.#upstreams.ask(errand.sent, backend, target, {
      answered: (answer) => {
        if (errand.isLate) return answer.drop()
        const { status, message, headers, hasBody } = answer
        const own = endToEnd(headers)
        if (!exchange.begin(status, message || (STATUS_CODES[status] ?? ''), target.answerEdits === undefined ? own : edited(own, target.answerEdits), hasBody)) {
          answer.drop()
          return refuse(exchange, 502, `The Service ${target.service} answered with headers that cannot be passed on.`)
        }
        answer.passTo(exchange.answer, (trailers) => exchange.end(endToEnd(trailers)))
      },
      failed: (failure) => {
        if (exchange.isOver || errand.isLate) return
        // An answer that ends too early must not look whole.
        if (exchange.isBegun) return exchange.abort()
        const successor = this.#successor(exchange, backend, failure)
        if (successor !== undefined) this.#try(exchange, successor, this.#order(successor.backends), errand)
        else if (failure === 'refused') this.#try(exchange, target, others, errand)
        else refuse(exchange, ...fault(failure, target))
      },
    })
    errand.cancel = cancel
    // A client that goes away takes its request with it.
    exchange.onOver(cancel)
  }

  /**
   * Who answers in place of a backend that failed after it had left the table: its Pod is ending, and servers that end reset what they have
   * not read yet. One that is still in the table may have died of this very request, which therefore goes to no other.
   */
  #successor(exchange: Exchange, backend: Backend, failure: BackendFailure): Target | undefined {
    const maySendAgain = failure === 'refused' || (failure === 'broken' && !exchange.hasBody && repeatable.has(exchange.method))
    if (!maySendAgain || this.#inService.has(backendKey(backend))) return undefined
    const way = this.#way(exchange.method, exchange.target, exchange.headers, exchange.client)
    return way.kind === 'answer' || way.target.backends.length === 0 ? undefined : way.target
  }

  #upgrade(incoming: IncomingMessage, socket: Duplex, head: Buffer): void {
    const protocol = incoming.headers.upgrade
    if (protocol === undefined || namesTwoHosts(incoming.rawHeaders)) return refuseSocket(socket, 404)
    const way = this.#way(incoming.method ?? 'GET', incoming.url ?? '/', incoming.rawHeaders, clientOf(incoming))
    if (way.kind === 'answer') refuseSocket(socket, way.status, way.headers)
    else this.#tryUpgrade(incoming, socket, head, protocol, way.target, this.#order(way.target.backends))
  }

  #tryUpgrade(incoming: IncomingMessage, socket: Duplex, head: Buffer, protocol: string, target: Target, [backend, ...others]: readonly Backend[]): void {
    if (backend === undefined) return refuseSocket(socket, 503)
    const upstream = this.#upstreams.upgrade(incoming, backend, protocol, target, (failure) => {
      if (failure === 'refused') this.#tryUpgrade(incoming, socket, head, protocol, target, others)
      else refuseSocket(socket, 502)
    })
    upstream?.once('upgrade', (answer, own, ownHead) => {
      upstream.setTimeout(0)
      own.setTimeout(0)
      incoming.socket.setTimeout(0)
      own.on('error', () => socket.destroy())
      own.once('close', () => socket.destroy())
      socket.once('close', () => own.destroy())
      socket.write(headOf(answer))
      if (ownHead.length > 0) socket.write(ownHead)
      if (head.length > 0) own.write(head)
      own.pipe(socket).pipe(own)
    })
    upstream?.once('response', (answer) => {
      socket.write(headOf(answer, endToEnd(answer.rawHeaders)))
      answer.pipe(socket)
    })
  }
}

/** A request that is being answered. */
interface Errand {
  /** What backends are sent. */
  readonly sent: Sent
  /** Its time is over, and the client knows. */
  isLate: boolean
  cancel?: Cancel
}

function fault(failure: Exclude<BackendFailure, 'refused'>, { service }: Target): readonly [status: number, why: string] {
  switch (failure) {
    case 'silent': return [504, `The Service ${service} did not answer in time.`]
    case 'broken': return [502, `The Service ${service} broke the connection off.`]
    case 'unusable': return [400, 'The request has a header or a path that cannot be passed on.']
  }
}

const linesOf = (headers: readonly string[]): string => Array.from({ length: headers.length / 2 }, (_, i) => `${headers[2 * i] ?? ''}: ${headers[2 * i + 1] ?? ''}\r\n`).join('')

function headOf(answer: IncomingMessage, headers: readonly string[] = answer.rawHeaders): string {
  const isFinal = answer.statusCode !== 101
  return `HTTP/1.1 ${answer.statusCode ?? 502} ${answer.statusMessage ?? ''}\r\n${linesOf(headers)}${isFinal ? 'Connection: close\r\n' : ''}\r\n`
}

function refuse(exchange: Exchange, status: number, why: string, headers: readonly string[] = []): void {
  exchange.begin(status, STATUS_CODES[status] ?? '', [...(why === '' ? [] : ['content-type', 'text/plain; charset=utf-8', 'x-content-type-options', 'nosniff']), ...headers], why !== '')
  if (exchange.method !== 'HEAD' && why !== '') exchange.answer.write(`${why}\n`)
  exchange.end([])
}

function refuseSocket(socket: Duplex, status: number, headers: readonly string[] = []): void {
  socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${linesOf(headers)}Connection: close\r\nContent-Length: 0\r\n\r\n`)
}
