// Asks the resolvers of this machine for names outside the cluster. Which they are is looked up again now and then, since machines
// change their networks; like glibc, it always asks them in their order: the first may be the only one that knows the LAN's names.
// It answers nothing itself.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import packet from 'dns-packet'
import type { Clock } from '../../base/clock.ts'
import type { NameServer } from '../../objects/services/custom-dns.ts'
import { dnsForwardsInFlight, dnsForwardTimeoutMs, dnsSilentKeptMs, dnsSilentTimeoutMs, dnsUpstreamsFreshMs } from '../limits.ts'

export interface UpstreamsOptions {
  /** Addresses of the resolvers, as they are now. */
  readonly read: () => readonly string[]
  readonly port: number
  /** This one is asked only for the names that it knows itself. */
  readonly withoutRecursion?: string | undefined
}

/** The flags of a message, behind its id (RFC 1035, 4.1.1). */
const flagsAt = 2
/** The lowest bits of the flags. */
export const codeMask = 0xf
/** SERVFAIL, NOTIMP and REFUSED say nothing about the name, so the next resolver is asked. */
const failureCodes: ReadonlySet<number> = new Set([2, 4, 5])

export class DnsUpstreams {
  readonly #clock: Clock
  readonly #options: UpstreamsOptions
  #known: { readonly addresses: readonly string[]; readonly readMs: number } | undefined
  /** Until when each resolver gets the short timeout, so that a dead one does not cost every question the full one. */
  readonly #silentUntilMs = new Map<string, number>()
  #underWay = 0

  constructor(clock: Clock, options: UpstreamsOptions) {
    this.#clock = clock
    this.#options = options
  }

  /** Whether no question waits for its answer. */
  get isIdle(): boolean {
    return this.#underWay === 0
  }

  /**
   * The first answer, else the last failure, or undefined. `isLongFine`: the asker takes more than fits into a packet.
   * `servers` take the place of the machine's.
   */
  async ask(message: Buffer, isLongFine: boolean, servers?: readonly NameServer[]): Promise<Buffer | undefined> {
    if (this.#underWay >= dnsForwardsInFlight) return undefined
    this.#underWay++
    try {
      return await this.#askInOrder(servers ?? this.#inOrder(), message, isLongFine)
    } finally {
      this.#underWay--
    }
  }

  async #askInOrder(servers: readonly NameServer[], message: Buffer, isLongFine: boolean): Promise<Buffer | undefined> {
    const newlySilent: string[] = []
    let failure: Buffer | undefined
    for (const { address, port } of servers) {
      const wasSilent = this.#clock.bootMs() < (this.#silentUntilMs.get(address) ?? 0)
      const question = address === this.#options.withoutRecursion ? nonRecursive(message) : message
      const reply = await overUdp(address, port, question, wasSilent ? dnsSilentTimeoutMs : dnsForwardTimeoutMs)
      if (reply === undefined) {
        if (!wasSilent) newlySilent.push(address)
        continue
      }
      this.#silentUntilMs.delete(address)
      const flags = reply.readUInt16BE(flagsAt)
      if (failureCodes.has(flags & codeMask)) {
        failure = reply
        continue
      }
      for (const silent of newlySilent) this.#silentUntilMs.set(silent, this.#clock.bootMs() + dnsSilentKeptMs)
      const isCut = (flags & packet.TRUNCATED_RESPONSE) !== 0
      return isCut && isLongFine ? (await overTcp(address, port, question)) ?? reply : reply
    }
    // A slow resolver is better than none.
    if (failure === undefined) for (const { address } of servers) this.#silentUntilMs.delete(address)
    return failure
  }

  #inOrder(): readonly NameServer[] {
    const nowMs = this.#clock.bootMs()
    if (this.#known === undefined || nowMs - this.#known.readMs > dnsUpstreamsFreshMs) this.#known = { addresses: this.#options.read(), readMs: nowMs }
    return this.#known.addresses.map((address) => ({ address, port: this.#options.port }))
  }
}

function nonRecursive(message: Buffer): Buffer {
  const copy = Buffer.from(message)
  copy.writeUInt16BE(message.readUInt16BE(flagsAt) & ~packet.RECURSION_DESIRED, flagsAt)
  return copy
}

function overUdp(address: string, port: number, message: Buffer, timeoutMs: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
    const finish = (reply: Buffer | undefined): void => {
      clearTimeout(timer)
      socket.close()
      resolve(reply)
    }
    const timer = setTimeout(() => finish(undefined), timeoutMs)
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
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk])
      if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) finish(received.subarray(2, 2 + received.readUInt16BE(0)))
    })
    const length = Buffer.alloc(2)
    length.writeUInt16BE(message.length)
    socket.write(Buffer.concat([length, message]))
  })
}
