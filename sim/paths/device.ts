// A simulated WireGuard device, with those of its rules that the choice of paths has to live with (Donenfeld 2017,
// section 6): one endpoint a peer, which follows what arrives; one handshake in five seconds; handshakes that cross
// spoil each other; a session ends with its peer's entry.
import type { Dial, Endpoint, LinkSample, MachineId } from '../../protocol/paths/types.ts'
import type { World } from '../world/world.ts'

/** What travels between devices. */
export type Packet<Payload> = { readonly from: MachineId; readonly to: MachineId; readonly session: number } & (
  | { readonly kind: 'initiation' | 'response' }
  | { readonly kind: 'data'; readonly payload: Payload | undefined; readonly sizeBytes: number }
)

/** Where a peer is: at a UDP endpoint, or at the end of a TCP connection. */
export type Remote<Payload> =
  | { readonly transport: 'udp'; readonly endpoint: Endpoint }
  | { readonly transport: 'tcp'; readonly send: (packet: Packet<Payload>) => void; readonly close: () => void }

export interface DeviceDeps<Payload> {
  readonly world: World
  readonly sendUdp: (to: Endpoint, packet: Packet<Payload>, sizeBytes: number, isShortLived: boolean) => void
  readonly connect: (address: string) => Remote<Payload>
  readonly deliver: (link: MachineId, payload: Payload) => void
}

interface Entry<Payload> {
  remote: Remote<Payload> | undefined
  /** The one to send with comes first. */
  sessions: readonly number[]
  /** Answered, and not used by its initiator yet. */
  next: number | undefined
  initiated: number | undefined
  initiatedUs: number
  /** Since when data has been sent and nothing has come. */
  unansweredUs: number | undefined
  staged: { readonly payload: Payload; readonly sizeBytes: number }[]
  receivedBytes: number
  shortLivedUntilUs: number
}

const rekeyTimeoutUs = 5_000_000
const newHandshakeUs = 15_000_000
const punchUs = 3_000_000
/** IPv4, UDP and WireGuard. */
const overheadBytes = 60
const stagedMost = 128

const newEntry = <Payload>(): Entry<Payload> => ({
  remote: undefined,
  sessions: [],
  next: undefined,
  initiated: undefined,
  initiatedUs: Number.NEGATIVE_INFINITY,
  unansweredUs: undefined,
  staged: [],
  receivedBytes: 0,
  shortLivedUntilUs: 0,
})

export class Device<Payload> {
  readonly #deps: DeviceDeps<Payload>
  readonly #self: MachineId
  #peers: ReadonlySet<MachineId> = new Set()
  /** Of the peers that have been used. */
  readonly #entries = new Map<MachineId, Entry<Payload>>()

  constructor(deps: DeviceDeps<Payload>, self: MachineId) {
    this.#deps = deps
    this.#self = self
  }

  /** Has an entry for exactly these peers. */
  keep(ids: ReadonlySet<MachineId>): void {
    this.#peers = ids
    for (const id of this.#entries.keys()) if (!ids.has(id)) this.#entries.delete(id)
  }

  dial(dial: Dial): void {
    const before = this.#entries.get(dial.id)?.remote
    if (before?.transport === 'tcp') before.close()
    const entry = newEntry<Payload>()
    if (dial.kind === 'punch') entry.shortLivedUntilUs = this.#deps.world.nowUs + punchUs
    if (dial.kind !== 'hangUp') {
      const { host, port, transport } = dial.target
      entry.remote = transport === 'udp' ? { transport, endpoint: { host, port } } : this.#deps.connect(host)
    }
    this.#entries.set(dial.id, entry)
  }

  /**
   * As the daemon does once it has seen that UDP gets through: a link that this device has dialled over TCP keeps its
   * session.
   */
  leaveTcp(id: MachineId, endpoint: Endpoint): void {
    const entry = this.#entries.get(id)
    if (entry?.remote?.transport !== 'tcp') return
    entry.remote.close()
    entry.remote = { transport: 'udp', endpoint }
  }

  samples(ids: Iterable<MachineId>): readonly LinkSample[] {
    return [...ids].map((id) => {
      const { remote, receivedBytes, sessions } = this.#entries.get(id) ?? newEntry()
      const endpoint = remote?.transport === 'tcp' ? { host: '127.0.0.1', port: 50_000 } : remote?.endpoint
      return { id, receivedBytes, hasHandshake: sessions.length > 0, endpoint }
    })
  }

  send(to: MachineId, payload: Payload, sizeBytes: number): void {
    const entry = this.#entries.get(to)
    if (entry?.remote === undefined) return
    const { nowUs } = this.#deps.world
    const [session] = entry.sessions
    if (session === undefined) entry.staged = [...entry.staged, { payload, sizeBytes }].slice(-stagedMost)
    else this.#emit(entry, { kind: 'data', from: this.#self, to, session, payload, sizeBytes })
    entry.unansweredUs ??= nowUs
    if (session === undefined || nowUs - entry.unansweredUs > newHandshakeUs) this.#initiate(to, entry)
  }

  receive(packet: Packet<Payload>, remote: Remote<Payload>): void {
    const { from, session } = packet
    if (packet.to !== this.#self || !this.#peers.has(from)) return
    const entry = this.#entries.get(from) ?? newEntry<Payload>()
    this.#entries.set(from, entry)
    const isValid =
      packet.kind === 'initiation' ||
      (packet.kind === 'response' ? entry.initiated === session : [entry.next, ...entry.sessions].includes(session))
    if (!isValid) return
    entry.remote = remote
    entry.receivedBytes++
    entry.unansweredUs = undefined
    if (packet.kind === 'initiation') {
      entry.initiated = undefined
      entry.initiatedUs = this.#deps.world.nowUs
      entry.next = session
      return this.#emit(entry, { kind: 'response', from: this.#self, to: from, session })
    }
    if (!entry.sessions.includes(session)) this.#established(from, entry, session)
    if (packet.kind === 'data' && packet.payload !== undefined) this.#deps.deliver(from, packet.payload)
  }

  #established(to: MachineId, entry: Entry<Payload>, session: number): void {
    const isInitiator = entry.initiated === session
    entry.sessions = [session, ...entry.sessions.slice(0, 1)]
    entry.initiated = entry.next = undefined
    const staged = entry.staged.splice(0)
    // The other end may use the session only after it has received something by it.
    const first = isInitiator && staged.length === 0 ? [{ payload: undefined, sizeBytes: 0 }] : staged
    for (const one of first) this.#emit(entry, { kind: 'data', from: this.#self, to, session, ...one })
  }

  #initiate(to: MachineId, entry: Entry<Payload>): void {
    const { world } = this.#deps
    if (world.nowUs - entry.initiatedUs < rekeyTimeoutUs) return
    const session = world.random.integer(2 ** 31)
    entry.initiated = session
    entry.initiatedUs = world.nowUs
    this.#emit(entry, { kind: 'initiation', from: this.#self, to, session })
    world.after(rekeyTimeoutUs, () => {
      if (this.#entries.get(to) === entry && entry.initiated === session) this.#initiate(to, entry)
    })
  }

  #emit({ remote, shortLivedUntilUs }: Entry<Payload>, packet: Packet<Payload>): void {
    if (remote?.transport === 'tcp') return remote.send(packet)
    const isShortLived = packet.kind === 'initiation' && this.#deps.world.nowUs < shortLivedUntilUs
    const sizeBytes = overheadBytes + (packet.kind === 'data' ? packet.sizeBytes : 0)
    if (remote !== undefined) this.#deps.sendUdp(remote.endpoint, packet, sizeBytes, isShortLived)
  }
}
