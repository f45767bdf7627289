// The reverse proxy of Ingress and Gateways, put together: the doors take requests and connections in, the table says whose they are,
// the gate applies the annotations of a route that has some, and the relay has a Service answer.
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { Gathering } from '../../base/gathering.ts'
import { challengeAnswer } from '../model/challenges.ts'
import { systemClock } from '../../platform/clock.ts'
import { ingressPromptBackends } from '../../network/limits.ts'
import { Listeners } from '../../network/listeners.ts'
import { isAddressAllowed } from './annotated/access.ts'
import { RequestBuffers } from './annotated/buffering.ts'
import { Gate, type GateDeps } from './annotated/gate.ts'
import { httpsRedirect } from './annotated/rewriting.ts'
import type { Ask } from './copying.ts'
import { type DoorKeeper, type DoorName, Doors, type IngressPorts } from './doors.ts'
import { backendKey, type EndpointNews, Endpoints } from './endpoints.ts'
import type { Exchange, Fields } from './exchange.ts'
import { namesTwoHosts, schemeOf } from './forwarding.ts'
import { Datagrams } from './gateway/datagrams.ts'
import { DedicatedServers } from './gateway/dedicated-servers.ts'
import { shareOf } from './gateway-rules.ts'
import { refuse, Relay } from './relay.ts'
import { type CertificateOrigin, hostName, type StreamRoute, type TableNews } from './routing.ts'
import { joinToBackend } from './streaming.ts'
import { type IngressTimes, ingressTimes } from './times.ts'
import { TrafficRecorder } from './traffic/recorder.ts'
import { inTurn } from './traffic/round-robin.ts'
import { asSiteCheck } from './traffic/site-check.ts'
import type { OwnAnswer, Target } from './types.ts'
import { Upstreams } from './upstream.ts'
import { findWay, type FoundWay, indexWays, type WayIndex } from './ways.ts'

const plainText = ['content-type', 'text/plain', 'x-content-type-options', 'nosniff']

/** Why no route is looked for, if none is. */
function refusalOf({ method, path, client }: Exchange, raw: Fields): OwnAnswer | undefined {
  if (namesTwoHosts(raw)) return { status: 400, why: 'The request names more than one host.', headers: [] }
  if (method === 'CONNECT') return { status: 405, why: 'This proxy opens no tunnels.', headers: [] }
  // It goes into the URLs of redirects and of external authentication.
  if (/[/\\?#@\s]/.test(client.host)) return { status: 400, why: 'The host of the request is no name.', headers: [] }
  if (path === undefined) return { status: 400, why: 'The path leads above the root, or servers would disagree about it.', headers: [] }
  return undefined
}

/** What a server shares with those of other threads. It makes its own of what is missing. */
export interface ServerParts extends Pick<GateDeps, 'limiter' | 'passwords'>, Pick<DoorKeeper, 'divert' | 'ticketSecret'> {
  readonly traffic?: TrafficRecorder
  /** Where the bodies of requests are buffered. */
  readonly directory?: string | undefined
}

export class IngressServer {
  readonly #traffic: TrafficRecorder
  readonly #times: IngressTimes
  readonly #upstreams: Upstreams
  readonly #relay: Relay
  readonly #gate: Gate
  readonly doors: Doors
  readonly #datagrams: Datagrams
  readonly #dedicated: DedicatedServers<IngressServer>
  /** Closes what is open to backends that have gone. No request goes there meanwhile. */
  readonly #closing: Gathering
  #acme: Pick<TableNews, 'challenges' | 'secured'> = {}
  #checkKey: string | undefined
  #index: WayIndex = indexWays({ routes: [] })
  #endpoints = new Endpoints({ routes: [] })
  #usualPorts: ReadonlySet<number> = new Set()

  /** `broken` is told of a certificate that cannot be shown, `closed` of a port of a Gateway that cannot be had. */
  constructor(
    broken: (certificate: CertificateOrigin, reason: string) => void,
    times = ingressTimes,
    closed: (port: number, reason: string) => void = () => undefined,
    listeners = new Listeners(),
    parts: ServerParts = {},
  ) {
    const { traffic = new TrafficRecorder(), limiter, passwords, divert, ticketSecret } = parts
    this.#dedicated = new DedicatedServers(() => {
      const server = new IngressServer(broken, times, closed, listeners, { ...parts, traffic })
      server.startWithoutListening(this.ports())
      return server
    })
    this.#traffic = traffic
    this.#times = times
    this.#upstreams = new Upstreams(times)
    const inService = (): ReadonlySet<string> => this.#endpoints.inService()
    const manyBackends = (): number => (inService().size > ingressPromptBackends ? inService().size : 0)
    this.#closing = new Gathering(systemClock(), manyBackends, () => this.#upstreams.keepOnly(inService()))
    const ask: Ask = (sent, backend, manner, asker) => this.#upstreams.ask(sent, backend, manner, asker)
    this.#relay = new Relay({
      ask,
      buffers: new RequestBuffers(parts.directory ?? tmpdir()),
      isInService: (backend) => inService().has(backendKey(backend)),
      successorOf: (exchange, target) => this.#successorOf(exchange, target),
    })
    this.#gate = new Gate({
      ask, limiter, passwords,
      current: (target) => this.#endpoints.current(target),
      ownPorts: () => this.#usualPorts,
      deliver: (exchange, delivery) => this.#relay.deliver(exchange, delivery),
    })
    this.#datagrams = new Datagrams({ current: (target) => this.#endpoints.current(target), closed, listeners })
    this.doors = new Doors({
      asked: (exchange, raw) => this.#answer(exchange, raw),
      streamed: (socket, route, address) => this.#stream(socket, route, address),
      divert: (socket, door) => {
        if (divert?.(socket, door) !== true) this.enter(socket, door)
        return true
      },
      broken, closed, ticketSecret,
    }, times, listeners)
  }

  /** Its own, and those of the Gateways that have their own addresses. */
  get allDoors(): readonly Doors[] {
    return [this, ...this.#dedicated.all].map(({ doors }) => doors)
  }

  /** Serves a new connection by the table of the address at which it arrived. */
  enter(socket: Socket, door: DoorName): void {
    const { doors } = this.#dedicated.at(socket) ?? this
    doors.enter(socket, door)
  }

  /** Rejects when a port is taken. */
  async start(ports: IngressPorts): Promise<void> {
    // Clients arrive at the first port while the second is opened.
    this.#usualPorts = new Set([ports.http, ports.https])
    await this.doors.start(ports)
    const { http, https } = this.doors.ports()
    this.#usualPorts = new Set([http, https])
  }

  /** In place of `start`, for a thread that is handed its connections. */
  startWithoutListening(ports: IngressPorts): void {
    this.#usualPorts = new Set([ports.http, ports.https])
    this.doors.startWithoutListening(ports)
  }

  /** The ports that it listens on. */
  ports(): IngressPorts {
    return this.doors.ports()
  }

  /** Gives up its ports, and resolves when the open connections have ended. */
  async drain(): Promise<void> {
    this.#datagrams.use([])
    await Promise.all(this.allDoors.map((doors) => doors.drain()))
  }

  async stop(): Promise<void> {
    this.#closing.cancel()
    this.#upstreams.stop()
    this.#datagrams.use([])
    await Promise.all([this.doors.stop(), this.#gate.stop(), ...this.#dedicated.all.values().map((server) => server.stop())])
  }

  /** Puts a table into force for what is asked from now on. */
  use(table: TableNews): void {
    this.#acme = { challenges: table.challenges, secured: table.secured }
    this.#checkKey = table.checkKey
    this.#index = indexWays(table)
    if (table.routes.some(({ policy }) => policy?.realm !== undefined)) this.#gate.preparePasswords()
    this.doors.use(table)
    this.#dedicated.use(table)
    if (this.doors.opensPorts) this.#datagrams.use(table.gateways?.datagrams ?? [])
    this.#endpoints = new Endpoints(table)
    this.#letOthersGo()
  }

  /** Puts other backends into force for some Services of the table. */
  useEndpoints(news: EndpointNews): void {
    this.#endpoints.change(news)
    for (const server of this.#dedicated.all) server.useEndpoints(news)
    this.#letOthersGo()
  }

  #letOthersGo(): void {
    this.#closing.changed()
    this.#datagrams.review()
  }

  #way({ method, target, headers, client }: Exchange, host: string, path: string): FoundWay {
    const { port, isEncrypted, scheme, serverName, clientAuthorities } = client
    const isUsualPort = this.#usualPorts.has(port)
    return findWay(this.#index, { method, target, path, headers, host, port, isEncrypted, scheme, serverName, clientAuthorities, isUsualPort }, Math.random)
  }

  #answer(asked: Exchange, raw: Fields): void {
    const { path = '', target, client } = asked
    const refusal = refusalOf(asked, raw)
    if (refusal !== undefined) return refuse(this.#traffic.track(asked), refusal)
    const host = hostName(client.host)
    const proof = challengeAnswer(this.#acme.challenges, host, target)
    if (proof !== undefined) return void asked.answerWhole(200, 'OK', [...plainText, 'content-length', String(proof.length)], proof)
    const way = this.#way(asked, host, path)
    const exchange = asSiteCheck(asked, host, this.#checkKey) ?? this.#traffic.track(asked, way.route ?? way.rule)
    if (way.kind === 'answer') {
      const isSecured = way.status === 404 && this.#acme.secured?.has(host) === true
      return refuse(exchange, (isSecured ? httpsRedirect({ scheme: schemeOf(client), host, path, target }) : undefined) ?? way)
    }
    if (way.route?.policy === undefined) this.#relay.deliver(exchange, { target: this.#endpoints.current(way.target) })
    else this.#gate.pass(exchange, path, way.route, way.route.policy)
  }

  /** Behind a gate, only the Service that the request was admitted to may answer, and it is asked in the same way. */
  #successorOf(exchange: Exchange, failed: Target): Target | undefined {
    const way = this.#way(exchange, hostName(exchange.client.host), exchange.path ?? '')
    if (way.kind === 'answer') return undefined
    if (way.route?.policy === undefined) return this.#endpoints.current(way.target)
    const same = [way.route, way.route.policy.canary?.target].find((target) => target?.service === failed.service && target.portName === failed.portName)
    return same === undefined ? undefined : { ...failed, backends: this.#endpoints.current(same).backends }
  }

  #stream(socket: Socket, route: StreamRoute, address: string): void {
    const target = isAddressAllowed(route, address) ? shareOf(route, Math.random())?.target : undefined
    if (target === undefined) socket.destroy()
    else joinToBackend(socket, inTurn(this.#endpoints.current(target).backends), target, this.#times)
  }
}
