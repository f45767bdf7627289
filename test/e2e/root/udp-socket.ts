// A UDP socket in a network namespace of `shoal up --homes`, which a test drives: socket-main.ts holds it there.
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Writable } from 'node:stream'
import { eventually } from '../../support/eventually.ts'
import type { Homes, Where } from '../../support/clusters/homes.ts'

export interface Endpoint {
  readonly address: string
  readonly port: number
}

/** A datagram with the end that it goes to, or came from. */
export interface Datagram extends Endpoint {
  readonly text: string
  readonly ttl?: number
}

let sentCount = 0

export class UdpSocket {
  readonly received: Datagram[] = []
  readonly #orders: Writable

  private constructor(orders: Writable) {
    this.#orders = orders
  }

  static async open(homes: Homes, where: Where, port: number): Promise<UdpSocket> {
    const child = await homes.start(where, process.execPath, join(import.meta.dirname, 'socket-main.ts'), String(port))
    child.stderr.pipe(process.stderr)
    const lines = createInterface(child.stdout)
    await once(lines, 'line')
    const socket = new UdpSocket(child.stdin)
    lines.on('line', (line) => socket.received.push(JSON.parse(line)))
    return socket
  }

  /** Sends a text that no other datagram has, and answers it. */
  send(to: Endpoint, { bytes = 0, ttl = 64 } = {}): string {
    const text = `${++sentCount}.`.padEnd(bytes, 'x')
    this.#orders.write(`${JSON.stringify({ address: to.address, port: to.port, text, ttl })}\n`)
    return text
  }

  has(text: string): boolean {
    return this.received.some((datagram) => datagram.text === text)
  }

  /** Waits for the text, and answers where it seemed to come from. */
  async source(text: string): Promise<Endpoint> {
    const { address, port } = await eventually(`the datagram ${text.slice(0, 8)}`, () =>
      this.received.find((datagram) => datagram.text === text),
    )
    return { address, port }
  }
}
