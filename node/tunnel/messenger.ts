// The socket on which this machine speaks with the others about their paths, at its link address. Only WireGuard
// delivers to it from another link address, and only for that machine's key: so the sender's address says over which
// link a message came.
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { MessageError } from '../../protocol/message/errors.ts'
import { idOfLink, linkAddressOf } from '../../protocol/paths/addresses.ts'
import { decodePathMessage, encodePathMessage, type PathMessage } from '../../protocol/paths/messages.ts'
import type { MachineId } from '../../protocol/paths/types.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { messagesPerSecond, pathsPort } from './limits.ts'

export interface MessengerDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly receive: (link: MachineId, message: PathMessage) => void
}

export class Messenger {
  readonly #deps: MessengerDeps
  readonly #range: string
  readonly #self: MachineId
  #socket: Socket | undefined
  #second = 0
  readonly #counts = new Map<MachineId, number>()
  /** The address of each link that was sent to, and the reverse: computing one costs as much as decoding a message. */
  readonly #addresses = new Map<MachineId, string>()
  readonly #links = new Map<string, MachineId>()

  constructor(deps: MessengerDeps, range: string, self: MachineId) {
    this.#deps = deps
    this.#range = range
    this.#self = self
  }

  /** Listens, unless it does already; the device must have its addresses. */
  async open(): Promise<void> {
    if (this.#socket !== undefined) return
    const socket = createSocket('udp4')
    try {
      await once(socket.bind(pathsPort, linkAddressOf(this.#range, this.#self)), 'listening')
    } catch (error) {
      socket.close()
      throw error
    }
    // The kernel refuses to send over a link that has no endpoint; that is a lost probe like any other.
    socket.on('error', () => undefined)
    socket.on('message', (bytes, { address, port }) => {
      const link = port === pathsPort ? (this.#links.get(address) ?? idOfLink(this.#range, address)) : undefined
      if (link !== undefined && this.#isWithinRate(link)) this.#read(link, bytes)
    })
    this.#socket = socket
  }

  send(link: MachineId, message: PathMessage): void {
    this.#socket?.send(encodePathMessage(message), pathsPort, this.#addresses.get(link) ?? this.#addLink(link))
  }

  close(): void {
    this.#socket?.close()
    this.#socket = undefined
  }

  #addLink(link: MachineId): string {
    const address = linkAddressOf(this.#range, link)
    this.#addresses.set(link, address)
    this.#links.set(address, link)
    return address
  }

  #isWithinRate(link: MachineId): boolean {
    const second = Math.floor(this.#deps.clock.bootMs() / 1_000)
    if (second !== this.#second) this.#counts.clear()
    this.#second = second
    const count = (this.#counts.get(link) ?? 0) + 1
    this.#counts.set(link, count)
    return count <= messagesPerSecond
  }

  #read(link: MachineId, bytes: Uint8Array): void {
    let message
    try {
      message = decodePathMessage(bytes)
    } catch (error) {
      if (!(error instanceof MessageError)) throw error
      return this.#deps.logger.debug('a message about paths was refused', { link, reason: error.message })
    }
    this.#deps.receive(link, message)
  }
}
