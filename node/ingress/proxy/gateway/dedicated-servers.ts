// One server for each dedicated Gateway, which knows no routes or certificates but that Gateway's. They open no ports:
// the shared server hands them the connections that arrive at their addresses.
import type { Socket } from 'node:net'
import type { TableNews } from '../routing.ts'

/** What is needed of a server. */
interface Served {
  use(table: TableNews): void
  drain(): Promise<void>
  stop(): Promise<void>
}

/** See the head of this file. */
export class DedicatedServers<Server extends Served> {
  /** Including those whose Gateway is gone, until their last connection ends. */
  readonly all = new Set<Server>()
  readonly #create: () => Server
  readonly #byGateway = new Map<string, Server>()
  readonly #byAddress = new Map<string, Server>()

  constructor(create: () => Server) {
    this.#create = create
  }

  /** The server for the address at which the connection arrived. */
  at(socket: Socket): Server | undefined {
    if (this.#byAddress.size === 0) return undefined
    return this.#byAddress.get(socket.localAddress?.replace(/^::ffff:/, '') ?? '')
  }

  /** Gives each server its part of the table. */
  use({ dedicated, proxies, challenges, secured, checkKey }: TableNews): void {
    for (const [gateway, server] of this.#byGateway) {
      if (dedicated?.has(gateway) === true) continue
      this.#byGateway.delete(gateway)
      void this.#retire(server)
    }
    this.#byAddress.clear()
    for (const [gateway, table] of dedicated ?? []) {
      const server = this.#byGateway.get(gateway) ?? this.#create()
      this.all.add(server)
      this.#byGateway.set(gateway, server)
      for (const address of table.addresses) this.#byAddress.set(address, server)
      server.use({ ...table, routes: [], proxies, challenges, secured, checkKey })
    }
  }

  async #retire(server: Server): Promise<void> {
    server.use({ routes: [], certificates: [] })
    await server.drain()
    await server.stop()
    this.all.delete(server)
  }
}
