// Asks the resolvers of this machine for names outside the cluster. Which they are is looked up again now and then, since machines
// change their networks; the one that answered last is asked first, so that a dead one costs one question its time and not all.
// It answers nothing itself.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import packet from 'dns-packet'
import type { Clock } from '../../base/clock.ts'
import { dnsForwardsInFlight, dnsForwardTimeoutMs, dnsUpstreamsFreshMs } from '../limits.ts'

export interface UpstreamsOptions {
  /** Addresses of the resolvers, as they are now. */
  readonly read: () => readonly string[]
  readonly port: number
}

/** The flags of a message, behind its id (RFC 1035, 4.1.1). */
const flagsAt = 2

export class DnsUpstreams {
  readonly #clock: Clock
  readonly #options: UpstreamsOptions
  #known: { readonly addresses: readonly string[]; readonly readMs: number } | undefined
  #answered: string | undefined
  #underWay = 0

  constructor(clock: Clock, options: UpstreamsOptions) {
    this.#clock = clock
    this.#options = options
  }

  /** Whether no question waits for its answer. */
  get isIdle(): boolean {
    return this.#underWay === 0
  }

  /** The first answer, or undefined. `isLongFine`: the asker takes more than fits into a packet. */
  async ask(message: Buffer, isLongFine: boolean): Promise<Buffer | undefined> {
    if (this.#underWay >= dnsForwardsInFlight) return undefined
    this.#underWay++
    try {
      for (const address of this.#inOrder()) {
        const reply = await overUdp(address, this.#options.port, message)
        if (reply === undefined) continue
        this.#answered = address
        const isCut = (reply.readUInt16BE(flagsAt) & packet.TRUNCATED_RESPONSE) !== 0
        return isCut && isLongFine ? (await overTcp(address, this.#options.port, message)) ?? reply : reply
      }
      return undefined
    } finally {
      this.#underWay--
    }
  }

  #inOrder(): readonly string[] {
    const nowMs = this.#clock.bootMs()
    if (this.#known === undefined || nowMs - this.#known.readMs > dnsUpstreamsFreshMs) this.#known = { addresses: this.#options.read(), readMs: nowMs }
    const { addresses } = this.#known
    const first = addresses.filter((address) => address === this.#answered)
    return [...first, ...addresses.filter((address) => address !== this.#answered)]
  }
}

function overUdp(address: string, port: number, message: Buffer): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
    const finish = (reply: Buffer | undefined): void => {
      clearTimeout(timer)
      socket.close()
      resolve(reply)
    }
    const timer = setTimeout(() => finish(undefined), dnsForwardTimeoutMs)
    socket.once('error', () => finish(undefined))
    socket.on('message', (reply) => {
      // Only the answer to this very question: same id.
      if (reply.length > flagsAt + 1 && reply.readUInt16BE(0) === message.readUInt16BE(0)) finish(reply)
    })
    // Not as the callback of `connect`, which Node calls as well when there is no way to the address.
    socket.once('connect', () => socket.send(message))
    socket.connect(port, address)
  })
}

function overTcp(address: string, port: number, message: Buffer): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, address)
    const finish = (reply: Buffer | undefined): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(reply)
    }
    const timer = setTimeout(() => finish(undefined), dnsForwardTimeoutMs)
    let received = Buffer.alloc(0)
    socket.on('error', () => finish(undefined))
    socket.on('close', () => finish(undefined))
    socket.on('data', (chunk) => {
      received = Buffer.concat([received, chunk])
      if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) finish(received.subarray(2, 2 + received.readUInt16BE(0)))
    })
    const length = Buffer.alloc(2)
    length.writeUInt16BE(message.length)
    socket.write(Buffer.concat([length, message]))
  })
}
