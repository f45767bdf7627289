// The UDP ports of Gateways. Each client gets a socket of its own towards one endpoint, so that answers find their way
// back, and stays with that endpoint while it serves. What cannot be delivered is dropped, as anywhere in UDP. Source:
// Gateway API reference, UDPRoute.
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv4, isIPv6 } from 'node:net'
import { messageOf } from '../../../base/errors.ts'
import type { Listeners } from '../../../network/listeners.ts'
import type { Backend } from '../../../network/proxy/model.ts'
import { backendKey } from '../endpoints.ts'
import { shareOf } from '../gateway-rules.ts'
import type { DatagramRoute } from '../gateway-table.ts'
import type { Target } from '../types.ts'
import { datagramFlows, datagramIdleMs, datagramQueueBytes, datagramRebindMs } from './limits.ts'

/** What the ports need of the proxy. */
export interface DatagramDeps {
  readonly listeners: Listeners
  /** The target with its backends of now. */
  readonly current: (target: Target) => Target
  /** A port cannot be had. */
  readonly closed: (port: number, reason: string) => void
}

/** One client, and the endpoint that it speaks to. */
interface Flow {
  readonly socket: Socket
  readonly backend: Backend
  readonly idle: NodeJS.Timeout
}

function send(socket: Socket, datagram: Buffer, { address, port }: Backend): void {
  if (socket.getSendQueueSize() < datagramQueueBytes) socket.send(datagram, port, address)
}

/** Binds a port of one address, or of all: of both families, where there are two. */
function bound(port: number, address: string | undefined, type: 'udp4' | 'udp6'): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket(type)
    const failed = (error: NodeJS.ErrnoException): void => {
      socket.close()
      if (type === 'udp6' && error.code === 'EAFNOSUPPORT') resolve(bound(port, address, 'udp4'))
      else reject(error)
    }
    socket.once('error', failed)
    socket.bind(port, address, () => resolve(socket.removeListener('error', failed)))
  })
}

class DatagramPort {
  route: DatagramRoute
  readonly #deps: DatagramDeps
  /** By the client's address and port; the one that was silent longest comes first. */
  readonly #flows = new Map<string, Flow>()
  #socket: Socket | undefined
  #isClosed = false

  constructor(route: DatagramRoute, deps: DatagramDeps) {
    this.route = route
    this.#deps = deps
  }

  /** Rejects when the port is taken. */
  async open(): Promise<void> {
    const { port, address } = this.route
    const type = isIPv4(address ?? '') ? 'udp4' : 'udp6'
    const at = address === undefined ? { port } : { port, host: address }
    const socket = await this.#deps.listeners.bind(at, () => bound(port, address, type))
    if (this.#isClosed) return void socket.close()
    this.#socket = socket
    socket.on('message', (datagram, client) => this.#pass(socket, datagram, client))
    // An error of a bound socket is about one datagram, which is lost.
    socket.on('error', () => undefined)
  }

  close(): void {
    this.#isClosed = true
    this.#socket?.close()
    for (const key of this.#flows.keys()) this.#forget(key)
  }

  /** Forgets the clients of endpoints that the route leads to no more; their next datagram finds another. */
  review(): void {
    const backends = this.route.shares.flatMap(({ weight, target }) =>
      target === undefined || weight === 0 ? [] : this.#deps.current(target).backends,
    )
    const serving = new Set(backends.map(backendKey))
    for (const [key, { backend }] of this.#flows) if (!serving.has(backendKey(backend))) this.#forget(key)
  }

  #pass(listening: Socket, datagram: Buffer, client: RemoteInfo): void {
    // Nothing can be sent back to port 0.
    if (client.port === 0) return
    const key = backendKey(client)
    const flow = this.#flows.get(key) ?? this.#begin(key, listening, client)
    if (flow === undefined) return
    this.#touch(key, flow)
    send(flow.socket, datagram, flow.backend)
  }

  #begin(key: string, listening: Socket, client: RemoteInfo): Flow | undefined {
    const target = shareOf(this.route, Math.random())?.target
    const backends = target === undefined ? [] : this.#deps.current(target).backends
    const backend = backends[Math.floor(Math.random() * backends.length)]
    if (backend === undefined) return undefined
    const [longestSilent] = this.#flows.keys()
    if (longestSilent !== undefined && this.#flows.size >= datagramFlows) this.#forget(longestSilent)
    const socket = createSocket(isIPv6(backend.address) ? 'udp6' : 'udp4')
    const flow = { socket, backend, idle: setTimeout(() => this.#forget(key), datagramIdleMs) }
    socket.on('message', (answer, from) => {
      // Anybody can reach this socket, and only the endpoint may speak to the client.
      if (backendKey(from) !== backendKey(backend)) return
      this.#touch(key, flow)
      send(listening, answer, client)
    })
    socket.on('error', () => {
      if (this.#flows.get(key) === flow) this.#forget(key)
    })
    return flow
  }

  #touch(key: string, flow: Flow): void {
    flow.idle.refresh()
    this.#flows.delete(key)
    this.#flows.set(key, flow)
  }

  #forget(key: string): void {
    const flow = this.#flows.get(key)
    this.#flows.delete(key)
    clearTimeout(flow?.idle)
    flow?.socket.close()
  }
}

const socketKey = ({ address = '*', port }: DatagramRoute): string => `${address} ${port}`

/** See the head of this file. */
export class Datagrams {
  readonly #deps: DatagramDeps
  readonly #ports = new Map<string, DatagramPort>()

  constructor(deps: DatagramDeps) {
    this.#deps = deps
  }

  /** Serves these ports and closes others; one that is taken is told of, and tried again with the next call. */
  use(routes: readonly DatagramRoute[]): void {
    for (const [key, port] of this.#ports) {
      const route = routes.find((one) => socketKey(one) === key)
      if (route !== undefined) port.route = route
      else {
        port.close()
        this.#ports.delete(key)
      }
    }
    for (const route of routes) if (!this.#ports.has(socketKey(route))) this.#open(route)
  }

  /** To be called when routes or endpoints have changed. */
  review(): void {
    for (const port of this.#ports.values()) port.review()
  }

  #open(route: DatagramRoute): void {
    const port = new DatagramPort(route, this.#deps)
    const key = socketKey(route)
    this.#ports.set(key, port)
    const retry = (): void => {
      if (this.#ports.get(key) === port) this.#open(port.route)
    }
    port.open().catch((error: NodeJS.ErrnoException) => {
      // Another node announces the address now. Only a socket that is bound to it replies from it.
      if (error.code === 'EADDRNOTAVAIL') return void setTimeout(retry, datagramRebindMs).unref()
      if (this.#ports.get(key) === port) this.#ports.delete(key)
      this.#deps.closed(route.port, messageOf(error))
    })
  }
}
