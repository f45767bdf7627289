// The libp2p host of a peer: TCP, Noise, yamux, identify and gossipsub, with limits set from what a cluster needs.
// It knows connections and streams; who is trusted and what is said is decided by its callers.
// Gossipsub sees trusted peers only: the registrar that it is given holds everybody else back.
import { createLibp2p, type Libp2p } from 'libp2p'
import { gossipsub, type GossipSub, type GossipSubComponents } from '@chainsafe/libp2p-gossipsub'
import { identify, type Identify } from '@libp2p/identify'
import type { Connection, Ed25519PrivateKey, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { peerIdFromString } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createHash } from 'node:crypto'
import { required } from '../../../protocol/base/assert.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { withCarried } from './carried.ts'
import { connectLimit } from './connect-limit.ts'
import type { Copies } from './copies.ts'
import { listenFailed } from '../errors.ts'
import { gateRegistrar, whenAdmitted } from './gate.ts'
import { GossipStreams } from './gossip-streams.ts'
import {
  acceptBacklog, addressDialTimeoutMs, dialTimeoutMs, frameMaxBytes, gossipBeatMs, gossipBeatsKept, gossipRestMs, handshakeMs, inboundPerSecond, keepAliveMs, maxConnections, maxPendingInbound, maxStrangers,
  maxStreamsPerProtocol, requestTimeoutMs,
} from '../limits.ts'
import { oneWrite } from './one-write.ts'
import { type OwnRun, runProtocol } from './runs.ts'
import { sealing } from './sealing.ts'
import { ConversationEnded } from './streams.ts'
import { Strangers } from './strangers.ts'
import type { Trust } from './trust.ts'

type Node = Libp2p<{ readonly identify: Identify; readonly gossip?: GossipSub }>

export interface HostOptions {
  readonly key: Ed25519PrivateKey
  readonly listen: readonly string[]
  /** The one topic that may be subscribed to; a guest has none, and no gossip. */
  readonly topic: string | undefined
  /** A stranger's connection was closed, since too many of them are connected. */
  readonly crowded?: (peer: PeerId) => void
  /** Keeps machines apart that show the same key; without it the newest connection counts, as in versions before this one. */
  readonly copies?: Copies<Connection>
  /** Answers others who ask the same of us. */
  readonly run?: OwnRun
  /** Connections may carry datagrams for WireGuard at this port. */
  readonly wireGuardPort?: number | undefined
}

/** What happens on the host's connections. */
export interface HostEvents {
  /** A connection opened; there may be several with one peer. */
  readonly connected: (peer: PeerId) => void
  /** The last connection with a peer is gone. */
  readonly disconnected: (peer: PeerId) => void
}

const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs } as const
/** libp2p would end a connection after two silent minutes. Among many peers most are silent for longer, and would be made again and again. */
const neverInactive = { inboundSocketInactivityTimeout: 0, outboundSocketInactivityTimeout: 0 } as const
const tcpOptions = { dialOpts: socketOptions, listenOpts: socketOptions, backlog: acceptBacklog, ...neverInactive } as const

export class Host {
  readonly #node: Node
  readonly #byPeer: ConnectionsByPeer
  readonly #gossipStreams: GossipStreams
  readonly #copies: Copies<Connection> | undefined
  /** Those with whom a connection or a stream was opened since `takeUnused`. */
  readonly #used = new Set<PeerId>()

  private constructor(node: Node, byPeer: ConnectionsByPeer, gossipStreams: GossipStreams, copies: Copies<Connection> | undefined) {
    this.#node = node
    this.#byPeer = byPeer
    this.#gossipStreams = gossipStreams
    this.#copies = copies
    node.addEventListener('connection:open', ({ detail }) => this.#used.add(detail.remotePeer.toString()))
    node.addEventListener('peer:disconnect', ({ detail }) => this.#used.delete(detail.toString()))
  }

  /** Makes and starts a host. Throws SHOAL_LISTEN_FAILED. */
  static async create(trust: Trust, options: HostOptions): Promise<Host> {
    const gossipStreams = new GossipStreams()
    const node = await createLibp2p({
      privateKey: options.key,
      addresses: { listen: [...options.listen] },
      transports: [(components) => {
        const transport = connectLimit(oneWrite(tcp(tcpOptions)(components)), addressDialTimeoutMs)
        return options.wireGuardPort === undefined ? transport : withCarried(transport, options.wireGuardPort)
      }],
      connectionEncrypters: [noise({ crypto: sealing })],
      streamMuxers: [yamux({ maxInboundStreams: maxStreamsPerProtocol, maxOutboundStreams: maxStreamsPerProtocol, enableKeepAlive: false })],
      connectionManager: {
        maxConnections, inboundConnectionThreshold: inboundPerSecond, maxIncomingPendingConnections: maxPendingInbound,
        dialTimeout: dialTimeoutMs + handshakeMs, addressDialTimeout: addressDialTimeoutMs + handshakeMs, inboundUpgradeTimeout: handshakeMs, reconnectRetries: 0,
      },
      // Membership is the failure detector; a second one with times of its own would only disagree with it. So yamux asks nobody, either.
      connectionMonitor: { enabled: false },
      services: {
        // Earlier versions ask, and gossip only with peers that answer. We know what a member speaks, and spare both sides the signed records.
        identify: identify({ runOnConnectionOpen: false }),
        ...(options.topic === undefined ? {} : { gossip: gossip(trust, gossipStreams, options.topic, options.copies) }),
      },
      start: false,
    })
    const byPeer = indexConnections(node)
    boundStrangers(node, trust, options.crowded ?? (() => undefined))
    const { copies, run } = options
    node.addEventListener('connection:open', ({ detail }) => void copies?.admits(detail.remotePeer.toString(), detail))
    node.addEventListener('connection:open', ({ detail }) => gossipStreams.open(detail.remotePeer, detail))
    node.addEventListener('connection:close', ({ detail }) => copies?.closed(detail.remotePeer.toString(), detail))
    if (run !== undefined) await node.handle(runProtocol, (stream, connection) => run.answer(connection.remotePeer.toString(), stream))
    try {
      await node.start()
    } catch (error) {
      await node.stop()
      throw listenFailed.make({ addresses: options.listen }, error)
    }
    return new Host(node, byPeer, gossipStreams, copies)
  }

  /** Throws on a host without a topic. */
  get gossip(): GossipSub {
    return required(this.#node.services.gossip, 'gossip')
  }

  /** Calls `lost` with each peer to which gossip has no stream any more. */
  onGossipLost(lost: (peer: PeerId) => void): void {
    this.#gossipStreams.onLost = lost
  }

  /** Has gossip open a stream to a peer that is connected, if it has none. The oldest connection is the one that stays. */
  openGossip(peer: PeerId): void {
    const connection = this.#connections(peer).at(-1)
    if (connection !== undefined) this.#gossipStreams.open(connection.remotePeer, connection)
  }

  /** Where it listens, as multiaddrs without the peer id. */
  addresses(): readonly string[] {
    return this.#node.getMultiaddrs().map((address) => address.toString().replace(/\/p2p\/[^/]+$/, ''))
  }

  subscribe(events: HostEvents): void {
    this.#node.addEventListener('connection:open', (event) => events.connected(event.detail.remotePeer.toString()))
    this.#node.addEventListener('peer:disconnect', (event) => events.disconnected(event.detail.toString()))
  }

  /** Answers streams of a protocol, at most so many at once on a connection. */
  handle(protocol: string, handler: (from: PeerId, stream: Stream) => void, maxInboundStreams = maxStreamsPerProtocol): Promise<void> {
    const limits = { maxInboundStreams, maxOutboundStreams: maxStreamsPerProtocol }
    return this.#node.handle(protocol, (stream: Stream, connection: Connection) => {
      const from = connection.remotePeer.toString()
      this.#used.add(from)
      return whenAdmitted(this.#copies, connection, stream, () => handler(from, stream))
    }, limits)
  }

  connected(peer: PeerId): boolean {
    return this.#connections(peer).length > 0
  }

  /** A new stream on the newest connection, dialling when there is none. */
  async open(peer: PeerId, addresses: readonly string[], protocol: string): Promise<Stream> {
    const open = this.#connections(peer)
    const connection = open.find((one) => this.#copies?.isSettled(one) !== false) ?? open[0] ?? await this.#dial(peer, addresses)
    this.#used.add(peer)
    const isAdmitted = this.#copies?.admits(peer, connection) ?? true
    if (isAdmitted !== true && !(await isAdmitted)) throw new ConversationEnded('another machine shows the key of this peer')
    return connection.newStream(protocol, { signal: AbortSignal.timeout(requestTimeoutMs), maxOutboundStreams: maxStreamsPerProtocol })
  }

  /**
   * Closes all connections with a peer but the oldest; what used the others opens its streams anew. While one of them has a stream of the
   * protocol `spared`, nothing is closed, and the answer is `later`.
   */
  keepOne(peer: PeerId, spared?: string): 'later' | undefined {
    const open = this.#connections(peer)
    // While it is not known whose they are, the oldest may be the one that leads nowhere.
    if (open.some((one) => (this.#copies?.admits(peer, one) ?? true) !== true)) return undefined
    const surplus = open.slice(0, -1)
    if (surplus.some(({ streams }) => streams.some(({ protocol }) => protocol === spared))) return 'later'
    for (const connection of surplus) connection.abort(new Error('another connection is kept'))
    return undefined
  }

  /** Connected peers with whom neither side has opened a stream since the last call. */
  takeUnused(): readonly PeerId[] {
    const unused = this.#node.getPeers().map(String).filter((peer) => !this.#used.has(peer))
    this.#used.clear()
    return unused
  }

  /** Ends all connections with a peer at once. */
  drop(peer: PeerId): void {
    for (const connection of this.#connections(peer)) connection.abort(new Error('dropped'))
  }

  /** Ends the connections with a peer that this one dialled, and that do not lead to one of these addresses. */
  dropOthers(peer: PeerId, addresses: readonly string[]): void {
    for (const connection of this.#connections(peer)) {
      const isListed = addresses.some((address) => connection.remoteAddr.toString().startsWith(address))
      if (connection.direction === 'outbound' && !isListed) connection.abort(new Error('dropped'))
    }
  }

  /** Ends the connections with a peer that were made longer ago than `youngMs`. Answers whether others are left. */
  dropOld(peer: PeerId, youngMs: number, wallMs: number): boolean {
    for (const connection of this.#connections(peer)) if (Math.abs(wallMs - connection.timeline.open) >= youngMs) connection.abort(new Error('dropped'))
    return this.connected(peer)
  }

  stop(): Promise<void> {
    return Promise.resolve(this.#node.stop())
  }

  /** Also a connection that the peer makes meanwhile will do: our own may lead to a machine that fell silent in the handshake. */
  async #dial(peer: PeerId, addresses: readonly string[]): Promise<Connection> {
    const targets = addresses.map((address) => multiaddr(`${address}/p2p/${peer}`))
    const theirs = Promise.withResolvers<Connection>()
    const opened = ({ detail }: CustomEvent<Connection>): void => {
      if (detail.remotePeer.toString() === peer) theirs.resolve(detail)
    }
    this.#node.addEventListener('connection:open', opened)
    try {
      return await Promise.race([this.#node.dial(targets.length === 0 ? peerIdFromString(peer) : targets), theirs.promise])
    } finally {
      this.#node.removeEventListener('connection:open', opened)
    }
  }

  /** Open connections with a peer, the newest first. */
  #connections(peer: PeerId): Connection[] {
    const open = [...this.#byPeer.get(peer) ?? []].filter(({ status }) => status === 'open')
    return open.sort((a, b) => b.timeline.open - a.timeline.open)
  }
}

type ConnectionsByPeer = ReadonlyMap<PeerId, ReadonlySet<Connection>>

/** A holder has hundreds, and looks for a peer's with each question. To be called before anybody else listens for connections. */
function indexConnections(node: Node): ConnectionsByPeer {
  const byPeer = new Map<PeerId, Set<Connection>>()
  node.addEventListener('connection:open', ({ detail }) => {
    const peer = detail.remotePeer.toString()
    if (detail.status === 'open') byPeer.set(peer, (byPeer.get(peer) ?? new Set<Connection>()).add(detail))
  })
  node.addEventListener('connection:close', ({ detail }) => {
    const peer = detail.remotePeer.toString()
    byPeer.get(peer)?.delete(detail)
    if (byPeer.get(peer)?.size === 0) byPeer.delete(peer)
  })
  return byPeer
}

/** Strangers neither crowd members out nor leave a trace: what libp2p notes of a peer it would keep for hours. */
function boundStrangers(node: Node, trust: Trust, crowded: (peer: PeerId) => void): void {
  const strangers = new Strangers(trust, maxStrangers, crowded)
  node.addEventListener('connection:open', ({ detail }) => strangers.opened(detail.remotePeer.toString(), detail))
  node.addEventListener('connection:close', ({ detail }) => strangers.closed(detail))
  node.addEventListener('peer:disconnect', ({ detail }) => {
    if (!trust.trusted(detail.toString())) void node.peerStore.delete(detail)
  })
}

function gossip(trust: Trust, streams: GossipStreams, topic: string, copies: Copies<Connection> | undefined): (components: GossipSubComponents) => GossipSub {
  const create = gossipsub({
    globalSignaturePolicy: 'StrictNoSign',
    msgIdFn: (message) => createHash('sha256').update(message.data).digest().subarray(0, 20),
    allowedTopics: [topic],
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    emitSelf: false,
    fallbackToFloodsub: false,
    doPX: false,
    // Tags only choose which connections libp2p closes if there are too many, and each costs a write to its store.
    tagMeshPeers: false,
    // Versions before this one answer in one message, however long it gets.
    maxInboundDataLength: frameMaxBytes,
    // All of them are members. Points are taken from peers that share an address, and from those that are slow.
    scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, decayInterval: gossipRestMs },
    // Each who gets a batch would tell six others not to send it, which they do not anyway: see Gossip's verdict.
    idontwantMinDataSize: Number.POSITIVE_INFINITY,
    heartbeatInterval: gossipBeatMs,
    mcacheLength: gossipBeatsKept,
    mcacheGossip: gossipBeatsKept,
    maxOutboundBufferSize: frameMaxBytes,
    maxInboundStreams: maxStreamsPerProtocol,
    maxOutboundStreams: maxStreamsPerProtocol,
  })
  return ({ privateKey, peerId, peerStore, connectionManager, logger, registrar }) => create({
    privateKey, peerId, peerStore, connectionManager, logger, registrar: gateRegistrar(registrar, trust, streams, copies),
  })
}
