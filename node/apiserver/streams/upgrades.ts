// Connections that stop being HTTP: exec, attach and port-forward, and watches and logs for browsers. A WebSocket carries exec's
// channels, or a whole SPDY connection for kubectl's port-forward. Older clients upgrade to SPDY themselves, and those in Python forward
// ports over the WebSocket that the container runtime speaks: there, bytes are passed on as they are.
// The kubelet is asked first, so that a refusal is an HTTP answer that the client understands.
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'
import { createWebSocketStream, WebSocketServer } from 'ws'
import type { WebSocket } from 'ws'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { User } from '../../identity/users.ts'
import { ApiError } from '../../client/errors.ts'
import { joinStreams } from '../../platform/streams/joined-streams.ts'
import type { Aggregation } from '../aggregation.ts'
import type { Handler } from '../handler.ts'
import { clientCertificate, connectionOf } from '../exchange.ts'
import type { Front } from '../http/front.ts'
import type { KubeletConnections } from '../kubelets/kubelet-connection.ts'
import type { Renderer } from '../bodies/render.ts'
import { answerHeaders, requestHeaders } from '../passed-headers.ts'
import { raiseConnection } from '../repeating.ts'
import type { Raised } from '../repeating.ts'
import { truthy } from '../request-info.ts'
import type { RequestInfo, ResourceRequest } from '../request-info.ts'
import { pods } from '../../resources/pod/pod.ts'
import type { Rest } from '../rest.ts'
import { badRequest, internalError } from '../status.ts'
import { admitConnection } from '../subresources/admitting.ts'
import { attach, exec, portForward } from '../subresources/connect.ts'
import { proxiedTo } from '../subresources/proxy.ts'
import type { Subresource } from '../subresources/types.ts'
import { channelProtocols } from './framing.ts'
import { dialSpdy, dialWebSocket } from '../kubelets/kubelet-dial.ts'
import type { Upgraded } from '../kubelets/kubelet-dial.ts'
import { streamTarget } from '../kubelets/target.ts'
import type { StreamKind } from '../kubelets/target.ts'
import { bridgeExec, channelsOf } from './websocket-exec.ts'
import { sendReading } from './websocket-reading.ts'

export interface UpgradesDeps {
  readonly front: Pick<Front, 'enter' | 'upgraded'>
  readonly handler: Pick<Handler, 'requestInfo' | 'authorize' | 'handle'>
  readonly aggregation: Pick<Aggregation, 'serviceOf' | 'raise'>
  readonly rest: Rest
  readonly kubelets: KubeletConnections
  readonly renderer: Renderer
  readonly logger: Logger
}

const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io'
const spdyExecProtocols = ['v4.channel.k8s.io']

export class Upgrades {
  readonly #deps: UpgradesDeps
  readonly #webSockets = new WebSocketServer({ noServer: true, clientTracking: false, handleProtocols: (offered) => channelProtocols.find((known) => offered.has(known)) ?? false })
  readonly #readings = new WebSocketServer({ noServer: true, clientTracking: false, handleProtocols: (offered) => [...offered].find((one) => !isBearer(one)) ?? false })
  readonly #open = new Set<Duplex>()

  constructor(deps: UpgradesDeps) {
    this.#deps = deps
    this.#webSockets.on('headers', (headers, request) => {
      if (tunnels.has(request)) headers.push(`Sec-WebSocket-Protocol: ${tunnelProtocol}`)
    })
  }

  /** Serves one upgrade to its end; never throws. */
  async handle(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    this.#open.add(socket)
    socket.on('close', () => this.#open.delete(socket))
    socket.on('error', () => socket.destroy())
    try {
      const url = new URL(request.url ?? '/', 'https://api')
      const method = request.method ?? 'GET'
      const info = this.#deps.handler.requestInfo(method, url.pathname, url.searchParams)
      const certificate = request.socket instanceof TLSSocket ? clientCertificate(request.socket) : undefined
      const headers = { ...bearerOf(headerList(request.headers['sec-websocket-protocol'])), ...request.headers }
      const sender = { method, target: url.pathname + url.search, headers, certificate, connection: connectionOf(request.socket) }
      const asked = { path: url.pathname, query: url.searchParams, info }
      await this.#deps.front.upgraded(sender, asked, socket, (user) => this.#serve(request, socket, head, { info, user, url }))
    } catch (error) {
      refuse(socket, error)
    }
  }

  close(): void {
    for (const socket of this.#open) socket.destroy()
    this.#webSockets.close()
    this.#readings.close()
  }

  async #serve(request: IncomingMessage, socket: Duplex, head: Buffer, { info, user, url }: { readonly info: RequestInfo; readonly user: User; readonly url: URL }): Promise<void> {
    const offered = headerList(request.headers['sec-websocket-protocol'])
    this.#deps.handler.authorize({ user, query: url.searchParams }, info)
    const release = this.#deps.front.enter(user, info, true)
    if (socket.destroyed) release()
    else socket.once('close', release)
    const upgrade = (request.headers.upgrade ?? '').toLowerCase()
    if (upgrade === 'websocket' && info.kind === 'resource' && (info.verb === 'watch' || info.subresource === 'log')) {
      await this.#read(request, socket, head, { info, user, url })
      return
    }
    const service = info.kind === 'resource' ? this.#deps.aggregation.serviceOf(info.group, info.version, user) : undefined
    if (service !== undefined) {
      passRaised(socket, head, await this.#deps.aggregation.raise(service, { user, path: url.pathname, query: url.searchParams }, raisingHeaders(request)))
      return
    }
    if (info.kind === 'resource' && info.subresource === 'proxy') {
      passRaised(socket, head, await this.#proxy(request, { info, user, url }))
      return
    }
    const kind = info.kind === 'resource' && info.group === '' && info.resource === 'pods' ? streamKind(info.subresource) : undefined
    if (info.kind !== 'resource' || kind === undefined) throw badRequest('this path does not speak the protocol of the upgrade')
    // A WebSocket begins with a GET, but the right to read is not the right to enter a container.
    if (info.verb !== 'create') this.#deps.handler.authorize({ user, query: url.searchParams }, { ...info, verb: 'create' })
    await admitConnection(this.#deps.rest, { user, query: url.searchParams }, { definition: pods, namespace: info.namespace, name: info.name }, doors[kind])
    const target = await streamTarget(this.#deps, kind, info.namespace, info.name, url.searchParams)
    if (upgrade === 'websocket') {
      const named = offered.filter((one) => !isBearer(one))
      if (kind === 'portforward') {
        if (named.includes(tunnelProtocol)) await this.#tunnel(request, socket, head, await untilGone(socket, dialSpdy(target, ['portforward.k8s.io'])))
        else passOn(socket, head, await untilGone(socket, dialWebSocket(target, webSocketHeaders(request, named))))
        return
      }
      if (named.length > 0 && !named.some((one) => channelProtocols.includes(one))) throw badRequest(`unable to upgrade: one of the WebSocket protocols ${channelProtocols.join(', ')} is needed`)
      const upgraded = await untilGone(socket, dialSpdy(target, spdyExecProtocols))
      this.#webSockets.handleUpgrade(request, socket, head, (webSocket) => bridgeExec(webSocket, upgraded, channelsOf(url.searchParams, truthy)))
      return
    }
    if (upgrade !== 'spdy/3.1') throw badRequest('Upgrade request required')
    passOn(socket, head, await untilGone(socket, dialSpdy(target, headerList(request.headers['x-stream-protocol-version']))))
  }

  /** Has a program behind a proxy upgrade the connection. */
  async #proxy(request: IncomingMessage, { info, user, url }: { readonly info: ResourceRequest; readonly user: User; readonly url: URL }): Promise<Raised> {
    const { rest } = this.#deps
    const definition = rest.kinds.stored(info.group, info.resource)
    if (definition === undefined) throw badRequest('this is not the path of a proxy')
    const { upstream } = await proxiedTo(this.#deps, { user, query: url.searchParams, path: url.pathname }, { definition, namespace: info.namespace, name: info.name })
    return raiseConnection(upstream, raisingHeaders(request))
  }

  /** Answers a watch, or a request for a log, in messages. */
  async #read(request: IncomingMessage, socket: Duplex, head: Buffer, asked: { readonly info: ResourceRequest; readonly user: User; readonly url: URL }): Promise<void> {
    // It hung up while it was found out who it is, and will not say so again.
    if (socket.destroyed) return
    const gone = new AbortController()
    socket.on('close', () => gone.abort())
    const body = { contentType: '', bytes: () => Promise.resolve(new Uint8Array()) }
    const { pathname: path, searchParams: query } = asked.url
    const answer = await this.#deps.handler.handle({ method: 'GET', path, query, user: asked.user, body, userAgent: request.headers['user-agent'] ?? '', signal: () => gone.signal }, asked.info)
    this.#readings.handleUpgrade(request, socket, head, (webSocket) => void sendReading(webSocket, this.#deps.renderer, answer))
  }

  /** Accepts a WebSocket whose messages are the bytes of a SPDY connection. */
  #tunnel(request: IncomingMessage, socket: Duplex, head: Buffer, upgraded: Upgraded): Promise<void> {
    // The library refuses protocol names with a slash: it is not told of this one, and the answer gets its header by hand.
    delete request.headers['sec-websocket-protocol']
    tunnels.add(request)
    return new Promise((resolve) => {
      this.#webSockets.handleUpgrade(request, socket, head, (webSocket: WebSocket) => {
        join(createWebSocketStream(webSocket), upgraded)
        resolve()
      })
    })
  }
}

const bearerPrefix = 'base64url.bearer.authorization.k8s.io.'
const isBearer = (protocol: string): boolean => protocol.startsWith(bearerPrefix)

/** Browsers cannot set headers of a WebSocket: they send their token as if it were one more protocol. */
function bearerOf(offered: readonly string[]): { readonly authorization?: string } {
  const token = offered.find(isBearer)
  return token === undefined ? {} : { authorization: `Bearer ${Buffer.from(token.slice(bearerPrefix.length), 'base64url').toString()}` }
}

const tunnels = new WeakSet<IncomingMessage>()

const doors: { readonly [kind in StreamKind]: Subresource } = { attach, exec, portforward: portForward }
const streamKind = (subresource: string): StreamKind | undefined => (['exec', 'attach', 'portforward'] as const).find((kind) => kind === subresource)
const headerList = (value: string | readonly string[] | undefined): readonly string[] =>
  (typeof value === 'string' ? [value] : value ?? []).flatMap((one) => one.split(',')).map((one) => one.trim()).filter((one) => one !== '')

/** What the runtime needs to answer a client's handshake. Extensions are left out: none is needed, and the bytes are not looked at. */
function webSocketHeaders(request: IncomingMessage, protocols: readonly string[]): { readonly [name: string]: string } {
  const { 'sec-websocket-key': key = '', 'sec-websocket-version': version = '' } = request.headers
  return { 'sec-websocket-key': key, 'sec-websocket-version': version, ...(protocols.length === 0 ? {} : { 'sec-websocket-protocol': protocols.join(', ') }) }
}

/** The kubelet's connection, which ends with the client's whatever becomes of the upgrade: the client may hang up at any time. */
async function untilGone(client: Duplex, dialled: Promise<Upgraded>): Promise<Upgraded> {
  const upgraded = await dialled
  client.once('close', () => upgraded.socket.destroy())
  if (client.destroyed) upgraded.socket.destroy()
  return upgraded
}

const handshakeHeaders = ['Upgrade', 'X-Stream-Protocol-Version', 'Sec-WebSocket-Accept', 'Sec-WebSocket-Protocol']

/** Gives the client the kubelet's answer, and from then on the bytes of both. */
function passOn(socket: Duplex, head: Buffer, upgraded: Upgraded): void {
  const lines = handshakeHeaders.map((name) => [name, upgraded.headers[name.toLowerCase()]]).filter(([, value]) => value !== undefined)
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`)
  if (head.length > 0) upgraded.socket.write(head)
  join(socket, upgraded)
}

/** What another server may see of a request to upgrade. A browser's token is among the protocols that it offers, and is for this server alone. */
function raisingHeaders({ headers }: IncomingMessage): OutgoingHttpHeaders {
  const { 'sec-websocket-protocol': offered, ...others } = requestHeaders(headers)
  const protocols = headerList(typeof offered === 'number' ? undefined : offered).filter((one) => !isBearer(one))
  return { ...others, ...(protocols.length === 0 ? {} : { 'sec-websocket-protocol': protocols.join(', ') }), connection: 'Upgrade', upgrade: headers.upgrade }
}

/** Gives the client what another server answered, and after an upgrade the bytes of both. */
function passRaised(socket: Duplex, head: Buffer, raised: Raised): void {
  if ('refusal' in raised) {
    socket.write(headOf(raised.refusal, 'Connection: close'))
    raised.refusal.pipe(socket)
    return
  }
  socket.once('close', () => raised.socket.destroy())
  if (socket.destroyed) raised.socket.destroy()
  socket.write(headOf(raised.answer, `Connection: Upgrade\r\nUpgrade: ${raised.answer.headers.upgrade ?? ''}`))
  if (head.length > 0) raised.socket.write(head)
  join(socket, raised)
}

/** The beginning of an answer that another server gave. */
function headOf({ statusCode, statusMessage, headers }: IncomingMessage, connection: string): string {
  const lines = Object.entries(answerHeaders(headers)).filter(([name]) => name !== 'content-length').flatMap(([name, value]) => [value].flat().map((one) => `${name}: ${one}\r\n`))
  return `HTTP/1.1 ${statusCode ?? 502} ${statusMessage ?? ''}\r\n${connection}\r\n${lines.join('')}\r\n`
}

function join(client: Duplex, { head, socket }: Pick<Upgraded, 'head' | 'socket'>): void {
  if (head.length > 0) client.write(head)
  joinStreams(client, socket)
}

function refuse(socket: Duplex, error: unknown): void {
  const refusal = error instanceof ApiError ? error : internalError(messageOf(error))
  const body = Buffer.from(`${JSON.stringify(refusal.status)}\n`)
  if (socket.destroyed) return
  // Otherwise the client could keep its own half of the connection open.
  socket.once('finish', () => socket.destroy())
  socket.end(`HTTP/1.1 ${refusal.code} ${refusal.reason || 'Error'}\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`)
}
