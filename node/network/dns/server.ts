// The DNS server of one peer: UDP and TCP on the cluster's DNS address, answering the cluster's zone from this peer's copy and
// handing every other question to the machine's own resolvers. Every peer runs one, so no add-on can die.
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import packet, { type Answer, type Packet, type Question } from 'dns-packet'
import { type Clock, delay } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Counter, Metrics } from '../../base/metrics.ts'
import {
  dnsDrainPollMs, dnsForwardTimeoutMs,
  dnsAliasesMost, dnsAnswerBytes, dnsPlainUdpAnswerBytes, dnsRememberedAnswers, dnsRememberedQuestionBytes, dnsTcpConnections, dnsTcpIdleMs, dnsTtlSeconds, dnsUdpAnswerBytes,
} from '../limits.ts'
import { Listeners } from '../listeners.ts'
import { dnsAnswers } from '../metrics.ts'
import type { OuterNames } from './outer-names.ts'
import { answerSharedName } from './shared-names.ts'
import { answerShortName } from './short-names.ts'
import { shortened } from './shortened.ts'
import { codeMask, DnsUpstreams } from './upstreams.ts'
import { answer, type DnsRecord, type ZoneAnswer, type ZoneView } from './zone.ts'

export interface DnsDeps {
  readonly view: () => ZoneView & { readonly outerNames?: OuterNames }
  /** Another number whenever what the view shows may have changed: answers from before are not given again. */
  readonly version: () => number
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly listeners?: Listeners
}

export interface DnsOptions {
  readonly address: string
  readonly port: number
  /** Resolvers for every other name, as they are now. */
  readonly upstreams: () => readonly string[]
  /** Where they listen; another port than that of DNS for tests. */
  readonly upstreamPort?: number
  /** The one of them that is asked only for the names that it knows itself. */
  readonly withoutRecursion?: string
}

const authoritative = packet.AUTHORITATIVE_ANSWER | packet.RECURSION_AVAILABLE
const nameError = 3
const dnsPort = 53
const serverFailure = 2
const refused = 5
/** A message begins with its id (RFC 1035, 4.1.1). */
const idBytes = 2
const refusedBecauseMalformed = 1
/** A pointer to the name of the question, then type, class, time to live, length and address (RFC 1035, 3.2.1 and 3.4.1). */
const addressRecordBytes = { A: 16, AAAA: 28 } as const

/**
 * Who answers for the zone, and for how long an answer that there is nothing holds (RFC 2308, 3): resolvers between this one and the client
 * keep none that lacks it. The times are for secondary servers, of which there are none.
 */
const authorityOf = (name: string, serial: number): Answer => ({
  name, type: 'SOA', class: 'IN', ttl: dnsTtlSeconds,
  data: { mname: `ns.dns.${name}`, rname: `hostmaster.${name}`, serial, refresh: 7_200, retry: 1_800, expire: 86_400, minimum: dnsTtlSeconds },
})

const toAnswer = (record: DnsRecord): Answer => {
  const base = { name: record.name, ttl: dnsTtlSeconds, class: 'IN' as const }
  if (record.type === 'SRV') return { ...base, type: 'SRV', data: record.data }
  return { ...base, type: record.type, data: record.data }
}

/** An answer as it went out, and where its addresses lie in it: they come in another order each time. */
interface GivenAnswer {
  readonly reply: Buffer
  readonly addresses: number
  readonly bytesEach: number
}

export class DnsServer {
  readonly #deps: DnsDeps
  readonly #options: DnsOptions
  readonly #answers: Counter<'source'>
  readonly #connections = new Set<Socket>()
  readonly #upstreams: DnsUpstreams
  #udp: UdpSocket | undefined
  #tcp: Server | undefined
  /** Answers of the cluster as they went out, by the question's bytes, both without the id; for one version of the view. */
  readonly #given = new Map<string, GivenAnswer>()
  #givenVersion = Number.NaN
  #turn = 0

  constructor(deps: DnsDeps, options: DnsOptions) {
    this.#deps = deps
    this.#options = options
    this.#answers = deps.metrics.counter(dnsAnswers)
    const { upstreams: read, upstreamPort: port = dnsPort, withoutRecursion } = options
    this.#upstreams = new DnsUpstreams(deps.clock, { read, port, withoutRecursion })
  }

  async start(): Promise<void> {
    const { listeners = new Listeners() } = this.#deps
    const { address: host, port } = this.#options
    const udp = await listeners.bind({ host, port }, () => this.#bindUdp())
    this.#udp = udp
    udp.on('message', (message, from) => this.#overUdp(message, from))
    udp.on('error', (error) => this.#deps.logger.warn('the DNS socket failed', { error }))
    const tcp = createServer({ noDelay: true }, (socket) => this.#overTcp(socket))
    this.#tcp = tcp
    tcp.maxConnections = dnsTcpConnections
    await listeners.listen(tcp, { host, port: this.port() })
  }

  async #bindUdp(): Promise<UdpSocket> {
    // Answers go to addresses as they came: Node would look each one up, a turn of the loop and a tenth of the answer's cost.
    const udp = createSocket({ type: 'udp4', reuseAddr: true, lookup: (address, _options, callback) => callback(null, address, 4) })
    this.#udp = udp
    const bound = once(udp, 'listening')
    udp.bind(this.#options.port, this.#options.address)
    await bound
    return udp
  }

  /** Stops without losing an answer, while another process answers at the same sockets. */
  async drain(): Promise<void> {
    const { clock } = this.#deps
    this.#tcp?.close()
    // Forwarded questions are answered through the UDP socket, so it is closed at a moment without any.
    const untilMs = clock.bootMs() + dnsForwardTimeoutMs
    while (!this.#upstreams.isIdle && clock.bootMs() < untilMs) await delay(clock, dnsDrainPollMs)
    this.#udp?.close()
    this.#udp = undefined
    if (this.#connections.size > 0) await delay(clock, dnsForwardTimeoutMs)
    await this.stop()
  }

  /** The port in use; differs from the wanted one when that was 0. */
  port(): number {
    return this.#udp?.address().port ?? this.#options.port
  }

  async stop(): Promise<void> {
    const { udp, tcp } = { udp: this.#udp, tcp: this.#tcp }
    this.#udp = undefined
    this.#tcp = undefined
    for (const socket of this.#connections) socket.destroy()
    await Promise.all([
      udp === undefined ? undefined : new Promise<void>((resolve) => udp.close(resolve)),
      tcp === undefined ? undefined : new Promise<void>((resolve) => tcp.close(() => resolve())),
    ])
  }

  #overUdp(message: Buffer, from: RemoteInfo): void {
    const send = (reply: Buffer): void => this.#udp?.send(reply.length <= dnsPlainUdpAnswerBytes ? reply : cutTo(takenOverUdp(message), reply), from.port, from.address)
    this.#resolve(message, from.address, false, send, (error) => this.#deps.logger.debug('a DNS question failed', { error }))
  }

  #overTcp(socket: Socket): void {
    this.#connections.add(socket)
    socket.on('close', () => this.#connections.delete(socket))
    socket.on('error', () => socket.destroy())
    socket.setTimeout(dnsTcpIdleMs, () => socket.destroy())
    let pending = Buffer.alloc(0)
    const send = (whole: Buffer): void => {
      if (socket.destroyed) return
      const reply = cutTo(dnsAnswerBytes, whole)
      const length = Buffer.alloc(2)
      length.writeUInt16BE(reply.length)
      socket.write(Buffer.concat([length, reply]))
    }
    // Who does not take the answers is asked for no more questions: they would fill the server's memory.
    const read = (): void => {
      while (!socket.writableNeedDrain && pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
        const message = pending.subarray(2, 2 + pending.readUInt16BE(0))
        pending = pending.subarray(2 + message.length)
        this.#resolve(message, socket.remoteAddress ?? '', true, send, () => socket.destroy())
      }
      if (socket.writableNeedDrain) socket.pause()
      else socket.resume()
    }
    socket.on('data', (chunk: Buffer) => {
      pending = Buffer.concat([pending, chunk])
      read()
    })
    socket.on('drain', read)
  }

  /** Answers one message, at once where the answer is the cluster's; not at all when it is not worth one. */
  #resolve(message: Buffer, client: string, isLongFine: boolean, send: (reply: Buffer) => void, failed: (error: unknown) => void): void {
    try {
      const remembered = this.#known(message)
      // A name that others miss may exist on one of this client's networks.
      const isMissing = remembered !== undefined && (remembered.readUInt16BE(idBytes) & codeMask) === nameError
      const given = isMissing && this.#deps.view().networksOfClient?.(client) !== undefined ? undefined : remembered
      if (given === undefined) this.#resolveAnew(message, client, isLongFine, send, failed)
      else send(given)
    } catch (error) {
      failed(error)
    }
  }

  #resolveAnew(message: Buffer, client: string, isLongFine: boolean, send: (reply: Buffer) => void, failed: (error: unknown) => void): void {
    const query = decode(message)
    if (query === undefined) return
    const question = query.questions?.[0]
    if (query.type !== 'query' || question === undefined) return send(encode(query, packet.RECURSION_AVAILABLE | refusedBecauseMalformed, []))
    const { domain } = this.#deps.view()
    if (question.type === 'SOA' && question.name.toLowerCase() === domain) return send(this.#remembered(message, encode(query, authoritative, [this.#authority()]), []))
    const result = answer(this.#deps.view(), { name: question.name, type: question.type })
    const short = result.kind === 'outside' ? answerShortName(this.#deps.view(), question, client, client === this.#options.address) : undefined
    const own = short ?? (result.kind === 'found' ? undefined : answerSharedName(this.#deps.view(), question, client))
    // It depends on who asks, so it is not remembered.
    if (own !== undefined) return void this.#follow(query, question.type, own, isLongFine).then(send).catch(failed)
    if (aliasIn(result, question.type) !== undefined) return void this.#follow(query, question.type, result, isLongFine).then(send).catch(failed)
    switch (result.kind) {
      case 'found':
        return send(this.#remembered(message, encode(query, authoritative, result.records.map(toAnswer), result.additional.map(toAnswer), result.records.length === 0 ? [this.#authority()] : []), result.records))
      case 'missing':
        return send(this.#remembered(message, encode(query, authoritative | nameError, [], [], [this.#authority()]), []))
      case 'outside': {
        // So asks the resolver of a Pod that has DNS servers of its own.
        if (!wantsRecursion(query) && this.#deps.view().namespaceOfClient?.(client) !== undefined)
          return send(encode(query, packet.RECURSION_AVAILABLE | refused, []))
        // It is not remembered, since a short name comes first for some clients.
        const host = this.#deps.view().outerNames?.answer(question)
        if (host !== undefined)
          return void this.#follow(query, question.type, host, isLongFine).then(send).catch(failed)
        // Also what is too long for UDP and cannot be read, so that it cannot be cut.
        this.#forward(message, query, isLongFine).then(send).catch(failed)
      }
    }
  }

  /**
   * The answer for a Service that is a name of another: the alias and what that name has. The resolvers of C libraries do
   * not ask again for what an alias leads to, they take this for all there is.
   */
  async #follow(query: Packet, type: Question['type'], first: ZoneAnswer, isLongFine: boolean): Promise<Buffer> {
    const found: Answer[] = []
    let step = first
    for (let aliases = 0; aliases < dnsAliasesMost && step.kind === 'found'; aliases++) {
      found.push(...step.records.map(toAnswer))
      const name = aliasIn(step, type)
      if (name === undefined) break
      step = answer(this.#deps.view(), { name, type })
      if (step.kind === 'outside') step = this.#deps.view().outerNames?.answer({ name, type }) ?? step
      if (step.kind !== 'outside') continue
      const asked: Packet = { type: 'query', id: query.id ?? 0, flags: packet.RECURSION_DESIRED, questions: [{ type, name }] }
      const reply = packet.decode(await this.#forward(packet.encode(asked), asked, isLongFine))
      return encode(query, packet.RECURSION_AVAILABLE | ((reply.flags ?? 0) & (codeMask | packet.TRUNCATED_RESPONSE)), [...found, ...(reply.answers ?? [])])
    }
    this.#answers.add({ source: 'cluster' })
    const isNothing = step.kind === 'missing' || (step.kind === 'found' && step.records.length === 0)
    return encode(query, authoritative | (step.kind === 'missing' ? nameError : 0), found, [], isNothing ? [this.#authority()] : [])
  }

  #authority(): Answer {
    // Any number that grows with time, also over restarts.
    return authorityOf(this.#deps.view().domain, Math.floor(this.#deps.clock.wallMs() / 1000))
  }

  /** The answer to a question that was asked before, with the id of this one. */
  #known(message: Buffer): Buffer | undefined {
    const version = this.#deps.version()
    if (version !== this.#givenVersion) {
      this.#given.clear()
      this.#givenVersion = version
    }
    const given = this.#given.get(message.toString('latin1', idBytes))
    if (given === undefined) return undefined
    this.#answers.add({ source: 'cluster' })
    return this.#turned(given, message)
  }

  #remembered(message: Buffer, reply: Buffer, records: readonly DnsRecord[]): Buffer {
    this.#answers.add({ source: 'cluster' })
    const type = records[0]?.type
    const bytes = type === 'A' || type === 'AAAA' ? addressRecordBytes[type] : undefined
    const given = { reply, addresses: bytes !== undefined && records.every((record) => record.type === type) ? records.length : 0, bytesEach: bytes ?? 0 }
    if (message.length <= dnsRememberedQuestionBytes) {
      if (this.#given.size >= dnsRememberedAnswers) this.#given.clear()
      this.#given.set(message.toString('latin1', idBytes), given)
    }
    return this.#turned(given, message)
  }

  /**
   * The answer under the id of this question. Another address comes first each time: many clients take the first, and one
   * Pod of a headless Service would have them all.
   */
  #turned({ reply: given, addresses, bytesEach }: GivenAnswer, message: Buffer): Buffer {
    const reply = Buffer.from(given)
    message.copy(reply, 0, 0, idBytes)
    if (addresses < 2) return reply
    const start = given.length - addresses * bytesEach
    const first = start + (this.#turn++ % addresses) * bytesEach
    given.copy(reply, start, first)
    given.copy(reply, start + given.length - first, start, first)
    return reply
  }

  async #forward(message: Buffer, query: Packet, isLongFine: boolean): Promise<Buffer> {
    const custom = this.#deps.view().outerNames?.serversFor(query.questions?.[0]?.name ?? '')
    // A query to this server's own address would come back for ever.
    const others = custom?.filter(({ address }) => address !== this.#options.address)
    const reply = await this.#upstreams.ask(message, isLongFine, others)
    this.#answers.add({ source: reply === undefined ? 'error' : 'upstream' })
    return reply ?? encode(query, packet.RECURSION_AVAILABLE | serverFailure, [])
  }
}

/** The name that an answer leads to instead of having what was asked for. */
function aliasIn(result: ZoneAnswer, type: string): string | undefined {
  const last = result.kind === 'found' ? result.records.at(-1) : undefined
  return last?.type === 'CNAME' && type !== 'CNAME' ? last.data.replace(/\.$/, '') : undefined
}

const wantsRecursion = ({ flags = 0 }: Packet): boolean => (flags & packet.RECURSION_DESIRED) !== 0

function decode(message: Buffer): Packet | undefined {
  try {
    return packet.decode(message)
  } catch {
    // Not DNS: the sender learns nothing, as from a closed port.
    return undefined
  }
}

function encode(query: Packet, flags: number, answers: readonly Answer[], additionals: readonly Answer[] = [], authorities: readonly Answer[] = []): Buffer {
  const recursionDesired = (query.flags ?? 0) & packet.RECURSION_DESIRED
  return shortened(packet.encode({
    type: 'response',
    ...(query.id === undefined ? {} : { id: query.id }),
    flags: flags | recursionDesired,
    questions: query.questions ?? [],
    answers: [...answers],
    authorities: [...authorities],
    additionals: [...additionals],
  }))
}

/** The longest answer that the asker takes over UDP: it says so, or knows the first edition of DNS only (RFC 6891, 6.2.3). */
function takenOverUdp(message: Buffer): number {
  const wanted = decode(message)?.additionals?.find((record) => record.type === 'OPT')?.udpPayloadSize ?? 0
  return Math.max(dnsPlainUdpAnswerBytes, Math.min(wanted, dnsUdpAnswerBytes))
}

/** As much of the answer as fits, with the sign that there is more: older resolvers never come again over TCP. */
function cutTo(bytes: number, reply: Buffer): Buffer {
  if (reply.length <= bytes) return reply
  const full = packet.decode(reply)
  const answers = full.answers ?? []
  for (let kept = answers.length; ; kept = Math.floor(kept / 2)) {
    const cut = shortened(packet.encode({ ...full, flags: (full.flags ?? 0) | packet.TRUNCATED_RESPONSE, answers: answers.slice(0, kept), additionals: [] }))
    if (cut.length <= bytes || kept === 0) return cut
  }
}
