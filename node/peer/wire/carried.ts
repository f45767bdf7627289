// Lets WireGuard's datagrams in at the peers' TCP port, for machines whose UDP does not get here
// (node/tunnel/carrier.ts is their end). The first bytes of a connection say whether it is libp2p's or carries
// datagrams. Those go to the local WireGuard as if they had come to its UDP port: it is WireGuard that proves who sent
// them, and a connection that it does not answer is ended.
import type {
  CreateListenerOptions,
  MultiaddrConnection,
  StreamMessageEvent,
  Transport,
  Upgrader,
} from '@libp2p/interface'
import { datagramSocket, frameReader, framesGreeting, frameWriter } from '../../platform/datagram-frames.ts'
import { carriedMost, carriedSilenceMs, handshakeMs, maxPendingInbound } from '../limits.ts'
import { mappingUpgrader } from './mapping-upgrader.ts'

/** The same transport, whose listeners pass carried datagrams to this UDP port of the machine. */
export function withCarried(transport: Transport, wireGuardPort: number): Transport {
  const createListener = transport.createListener.bind(transport)
  const door = new Door(wireGuardPort)
  transport.createListener = (options: CreateListenerOptions) => {
    const upgrader: Upgrader = {
      ...mappingUpgrader(options.upgrader, (connection) => connection),
      upgradeInbound: async (connection, upgrade) => {
        if (!(await door.takes(connection))) await options.upgrader.upgradeInbound(connection, upgrade)
      },
    }
    return createListener({ ...options, upgrader })
  }
  return transport
}

class Door {
  readonly #port: number
  /** Oldest first: connections that have said nothing yet, or nothing that WireGuard has answered. */
  readonly #unproven = new Set<MultiaddrConnection>()
  #proven = 0

  constructor(port: number) {
    this.#port = port
  }

  /**
   * Resolves true if the connection carries datagrams, and false if it is libp2p's. Rejects if it ends before it says.
   */
  async takes(connection: MultiaddrConnection): Promise<boolean> {
    const timer = setTimeout(() => connection.abort(new Error('nothing that counts was said')), handshakeMs).unref()
    const settle = (): boolean => {
      clearTimeout(timer)
      return this.#unproven.delete(connection)
    }
    connection.addEventListener('close', settle, { once: true })
    this.#unproven.add(connection)
    // The newest stays: whoever holds a place without a word has done so longest.
    if (this.#unproven.size > maxPendingInbound)
      this.#unproven.values().next().value?.abort(new Error('too many connections wait'))
    if ((await firstByte(connection)) !== framesGreeting[0]) {
      settle()
      return false
    }
    this.#carry(connection, settle)
    return true
  }

  #carry(connection: MultiaddrConnection, settle: () => boolean): void {
    const socket = datagramSocket()
    const write = frameWriter({
      write: (bytes) => connection.status === 'open' && connection.send(bytes),
      waitingBytes: () => (connection.writableNeedsDrain ? Number.POSITIVE_INFINITY : 0),
    })
    // WireGuard answers elsewhere once the machine has connected anew, or has found a way for UDP.
    const silence = setTimeout(
      () => connection.abort(new Error('WireGuard no longer answers here')),
      carriedSilenceMs,
    ).unref()
    socket.on('message', (datagram, from) => {
      if (from.port !== this.#port) return
      if (settle()) this.#count(connection)
      silence.refresh()
      write(datagram)
    })
    socket.bind(0, '127.0.0.1')
    const read = frameReader((datagram) => socket.send(datagram, this.#port, '127.0.0.1'))
    let greeting = framesGreeting
    connection.addEventListener('message', ({ data }) => {
      const bytes = data.subarray()
      const length = Math.min(greeting.length, bytes.length)
      if (!greeting.subarray(0, length).equals(bytes.subarray(0, length)))
        return connection.abort(new Error('not a greeting'))
      greeting = greeting.subarray(length)
      read(bytes.subarray(length))
    })
    connection.addEventListener(
      'close',
      () => {
        clearTimeout(silence)
        socket.close()
      },
      { once: true },
    )
  }

  #count(connection: MultiaddrConnection): void {
    connection.addEventListener('close', () => this.#proven--, { once: true })
    if (++this.#proven > carriedMost) connection.abort(new Error('too many connections carry datagrams'))
  }
}

/** Looks at the first byte, and leaves it to be read. */
function firstByte(connection: MultiaddrConnection): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const closed = (): void => reject(new Error('closed before its first byte'))
    const came = ({ data }: StreamMessageEvent): void => {
      connection.removeEventListener('message', came)
      connection.removeEventListener('close', closed)
      const bytes = data.subarray()
      connection.unshift(bytes)
      resolve(bytes[0])
    }
    connection.addEventListener('message', came)
    connection.addEventListener('close', closed)
  })
}
