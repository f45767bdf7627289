// The listening sockets of a process, by name. Each is inherited from the previous process if that has it, and opened
// otherwise. An inherited one is the very same socket, so connections that wait in its queue are not lost.
import { Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { Server } from 'node:net'

/** A socket at which clients arrive. */
export type Listener = Server | UdpSocket

/** Asks the previous process for a socket. */
export type Inherit = (name: string) => Promise<Listener | undefined>

/** Where a socket listens. Without a host: on all addresses of both families. */
export interface ListenAddress {
  readonly port: number
  readonly host?: string
}

/** Processes of different versions must agree on these names. */
const nameOf = (protocol: 'tcp' | 'udp', { host = '*', port }: ListenAddress): string => `${protocol} ${host} ${port}`

/** See the head of this file. */
export class Listeners {
  readonly #inherit: Inherit | undefined
  readonly #open = new Map<string, Listener>()
  readonly #opening = new Set<Promise<unknown>>()

  constructor(inherit?: Inherit) {
    this.#inherit = inherit
  }

  /** Makes the server listen. Rejects if the port is taken. */
  async listen(server: Server, address: ListenAddress): Promise<void> {
    await this.#add(nameOf('tcp', address), async (inherited) => {
      await once(server.listen(inherited instanceof Server ? inherited : address), 'listening')
      return server
    })
  }

  /** The UDP socket at this address; `open` binds a new one. */
  bind(address: ListenAddress, open: () => Promise<UdpSocket>): Promise<UdpSocket> {
    return this.#add(nameOf('udp', address), async (inherited) => (inherited instanceof UdpSocket ? inherited : open()))
  }

  /** The open socket of this name, for the next process. */
  get(name: string): Listener | undefined {
    const listener = this.#open.get(name)
    // A closed server emits its event only when its last connection has ended.
    return listener instanceof Server && !listener.listening ? undefined : listener
  }

  /** Resolves when each socket that was asked for so far is open or has failed. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#opening)
  }

  async #add<T extends Listener>(name: string, open: (inherited?: Listener) => Promise<T>): Promise<T> {
    const opening = this.#inherit?.(name).then(open) ?? open()
    this.#opening.add(opening)
    const listener = await opening.finally(() => this.#opening.delete(opening))
    this.#open.set(name, listener)
    const events: NodeJS.EventEmitter = listener
    events.once('close', () => {
      if (this.#open.get(name) === listener) this.#open.delete(name)
    })
    return listener
  }
}
