// The API's port of a guest. It leads each connection on to a full peer as it is: TLS begins and ends there, so this
// machine can neither read nor change what passes. A connection ends with the peer that it leads to; the client's next
// one leads to another.
import { connect, createServer, type Server, type Socket } from 'node:net'
import { cannotListen } from '../apiserver/errors.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { MembershipView } from '../base/views.ts'
import { keepAliveMs } from '../kubelet/remote/limits.ts'
import { passageConnectMs, passagesMost, passagesOfOneMost } from './limits.ts'

export interface ApiPassageDeps {
  /** Addresses of full peers, live ones if there are any, in the order in which they are to be tried. */
  readonly hosts: () => readonly string[]
  readonly membership: Pick<MembershipView, 'onChange'>
  readonly logger: Logger
}

export interface ApiPassageOptions {
  /** The API's port, here and there. */
  readonly port: number
  /** Where it listens; everywhere if left out. */
  readonly address?: string
}

interface Passage {
  readonly client: Socket
  readonly server: Socket
  readonly host: string
}

export class ApiPassage implements Startable {
  readonly #deps: ApiPassageDeps
  readonly #options: ApiPassageOptions
  readonly #listener: Server
  readonly #passages = new Set<Passage>()
  /** Connections of clients, by their address. */
  readonly #clients = new Map<string, Set<Socket>>()
  #unfollow: (() => void) | undefined

  constructor(deps: ApiPassageDeps, options: ApiPassageOptions) {
    this.#deps = deps
    this.#options = options
    this.#listener = createServer(
      { allowHalfOpen: true, pauseOnConnect: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs },
      (client) => void this.#lead(client),
    )
    this.#listener.maxConnections = passagesMost
  }

  /** Throws `cannotListen`. */
  async start(): Promise<void> {
    const { port, address = '0.0.0.0' } = this.#options
    await new Promise<void>((resolve, reject) => {
      this.#listener.once('error', (error) => reject(cannotListen.make({ address, port, why: error.message }, error)))
      this.#listener.listen(port, address, resolve)
    })
    this.#unfollow = this.#deps.membership.onChange(() => this.#endLost())
  }

  async stop(): Promise<void> {
    this.#unfollow?.()
    const closed = new Promise<void>((resolve) => this.#listener.close(() => resolve()))
    for (const sockets of this.#clients.values()) for (const socket of sockets) socket.destroy()
    await closed
  }

  async #lead(client: Socket): Promise<void> {
    if (!this.#admit(client)) return
    const reached = await this.#reach(client)
    if (reached === undefined) {
      client.destroy()
      return
    }
    const passage = { client, ...reached }
    const { server } = reached
    this.#passages.add(passage)
    // Each passes on what has come before it ends. An end of one direction alone is passed on by the pipes.
    server.on('close', () => {
      this.#passages.delete(passage)
      client.destroySoon()
    })
    client.on('close', () => server.destroySoon())
    server.pipe(client)
    client.pipe(server)
  }

  #admit(client: Socket): boolean {
    const from = client.remoteAddress ?? ''
    const others = this.#clients.get(from) ?? new Set()
    // One that is gone already says nothing of its end any more.
    if (client.destroyed || others.size >= passagesOfOneMost) {
      client.destroy()
      return false
    }
    this.#clients.set(from, others.add(client))
    // What went wrong shows in the close that follows.
    client.on('error', () => undefined)
    client.on('close', () => {
      others.delete(client)
      if (others.size === 0) this.#clients.delete(from)
    })
    return true
  }

  async #reach(client: Socket): Promise<{ readonly server: Socket; readonly host: string } | undefined> {
    const hosts = this.#deps.hosts()
    for (const host of hosts) {
      const server = await connected(host, this.#options.port)
      if (client.destroyed) server?.destroy()
      if (client.destroyed) return undefined
      if (server !== undefined) return { server, host }
    }
    this.#deps.logger.debug('a client of the API could be led to no full peer', { hosts })
    return undefined
  }

  /**
   * Clients of a machine that died would wait for long. If nobody seems to live, this machine is cut off, and what is
   * open may go on.
   */
  #endLost(): void {
    const hosts = this.#deps.hosts()
    if (hosts.length > 0) for (const { host, server } of this.#passages) if (!hosts.includes(host)) server.destroy()
  }
}

/** Undefined if nobody takes the connection in time. */
function connected(host: string, port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port,
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveMs,
      timeout: passageConnectMs,
    })
    socket.once('connect', () => {
      socket.setTimeout(0)
      resolve(socket)
    })
    socket.once('timeout', () => socket.destroy())
    socket.on('error', () => undefined)
    socket.once('close', () => resolve(undefined))
  })
}
