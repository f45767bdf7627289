// Committed entries for everybody, over gossipsub. A batch travels in an envelope with one Ed25519 signature of the leader
// over what the batch says of itself; each peer checks signature and membership before it applies or forwards anything.
// Big batches are announced only, and fetched from whoever passed the announcement on. So is what the engine publishes for the
// second time, if somebody may have missed the first: gossipsub sends nothing twice. Order and holes are the engine's matter.
import { TopicValidatorResult, type GossipSub } from '@chainsafe/libp2p-gossipsub'
import type { KeyObject } from 'node:crypto'
import type { ClusterId, PeerId } from '../../../protocol/base/ids.ts'
import { decodeGossipBatch, encodeGossipBatch } from '../../../protocol/message/codec.ts'
import type { GossipBatch } from '../../../protocol/message/message.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { peerPublicKey, verifyEd25519, type PeerKey } from '../../identity/peer-key.ts'
import { scaledToMemory } from '../../platform/memory/capacity.ts'
import type { Host } from './host.ts'
import { frameMaxBytes, fullMeshPeers, gossipAgainMs, gossipInlineBytes, gossipKeptBytes, gossipKeptMs, requestTimeoutMs } from '../limits.ts'
import { parseObject } from '../records.ts'
import type { Refusals } from './refusals.ts'
import { Conversation } from './streams.ts'
import type { Trust } from './trust.ts'

const batchProtocol = '/shoal/batch/1'
const signatureBytes = 64

/** The topic of a cluster's life; another incarnation is another topic. */
export function gossipTopic(cluster: ClusterId): string {
  return `/shoal/${cluster.cluster}/${cluster.incarnation}`
}

/** What is signed: everything a batch says but the entries, whose hash chain it carries. Said again it is another message for gossipsub. */
function signedText(batch: Omit<GossipBatch, 'entries'>, again = false): Buffer {
  const { cluster, leader, term, first, last, chain } = batch
  const said = { cluster: cluster.cluster, incarnation: cluster.incarnation, leader, term, first, last, chain }
  return Buffer.from(JSON.stringify(again ? { ...said, again } : said))
}

/** Signature, length of the signed text, and the text. */
function seal(text: Buffer, key: PeerKey): Buffer {
  const head = Buffer.alloc(signatureBytes + 2)
  head.set(key.sign(text))
  head.writeUInt16BE(text.length, signatureBytes)
  return Buffer.concat([head, text])
}

/** Envelope: the sealed text, and the encoded batch or nothing. */
export function sealBatch(batch: GossipBatch, key: PeerKey): { readonly whole: Uint8Array; readonly announcement: Uint8Array } {
  const announcement = seal(signedText(batch), key)
  return { whole: Buffer.concat([announcement, encodeGossipBatch(batch)]), announcement }
}

/** An envelope whose signature holds. `body` is empty for an announcement. */
export interface OpenedEnvelope {
  readonly leader: PeerId
  readonly chain: string
  readonly text: Buffer
  readonly body: Buffer
  /** It is said once more, since somebody may have missed it. */
  readonly isAgain: boolean
}

/** Opens an envelope; undefined when it is malformed or not signed by the peer that it names. */
export function openEnvelope(bytes: Uint8Array, keyOf: (peer: PeerId) => KeyObject | undefined): OpenedEnvelope | undefined {
  if (bytes.length < signatureBytes + 2) return undefined
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const bodyAt = signatureBytes + 2 + buffer.readUInt16BE(signatureBytes)
  if (bodyAt > bytes.length) return undefined
  const text = buffer.subarray(signatureBytes + 2, bodyAt)
  const fields = parseObject(text)
  const leader = fields?.['leader']
  const chain = fields?.['chain']
  if (typeof leader !== 'string' || typeof chain !== 'string') return undefined
  const key = keyOf(leader)
  if (key === undefined || !verifyEd25519(key, text, buffer.subarray(0, signatureBytes))) return undefined
  return { leader, chain, text, body: buffer.subarray(bodyAt), isAgain: fields?.['again'] === true }
}

export interface GossipDeps {
  readonly host: Host
  readonly trust: Trust
  readonly clock: Clock
  readonly logger: Logger
  readonly refusals: Refusals
  readonly key: PeerKey
  readonly cluster: ClusterId
  /** Whether a member is there, as far as this peer knows. */
  readonly isPresent: (peer: PeerId) => boolean
}

interface KeptBatch {
  /** Its envelope. */
  readonly bytes: Uint8Array
  readonly keptMs: number
  /** Whom this peer sent it when it published it; undefined for what others published. */
  sentTo: ReadonlySet<PeerId> | undefined
}

export class Gossip {
  readonly #deps: GossipDeps
  readonly #receive: (batch: GossipBatch) => void
  readonly #topic: string
  readonly #keys = new Map<PeerId, KeyObject | undefined>()
  /** Batches of a moment ago by chain, the oldest first: for those who ask, and so that nothing is fetched twice. */
  readonly #kept = new Map<string, KeptBatch>()
  #keptBytes = 0
  readonly #maxKeptBytes = scaledToMemory(gossipKeptBytes)
  readonly #fetching = new Set<string>()
  /** Peers to which gossip will open its stream anew. */
  readonly #mending = new Set<PeerId>()
  #lostMs = Number.NEGATIVE_INFINITY

  constructor(deps: GossipDeps, receive: (batch: GossipBatch) => void) {
    this.#deps = deps
    this.#receive = receive
    this.#topic = gossipTopic(deps.cluster)
  }

  async start(): Promise<void> {
    const service = this.#service()
    service.topicValidators.set(this.#topic, (from, message) => this.#validate(from.toString(), message.data))
    service.subscribe(this.#topic)
    this.#deps.host.onGossipLost((peer) => this.#mend(peer))
    await this.#deps.host.handle(batchProtocol, (from, stream) => {
      const conversation = new Conversation(stream, this.#deps.clock, 1_024)
      if (this.#deps.trust.mayHold(from)) void this.#serve(conversation)
      else conversation.abort()
    })
  }

  publish(batch: GossipBatch): void {
    const { key } = this.#deps
    const before = this.#kept.get(batch.chain)
    if (before?.sentTo !== undefined) {
      if (this.#mayLack(before.sentTo, before.keptMs)) void this.#send(seal(signedText(batch, true), key))
      return
    }
    const { whole, announcement } = sealBatch(batch, key)
    const kept = this.#keep(batch.chain, whole)
    kept.sentTo = new Set()
    void this.#send(whole.length <= gossipInlineBytes ? whole : announcement).then((peers) => { kept.sentTo = peers })
  }

  /** Answers to whom it went. */
  async #send(bytes: Uint8Array): Promise<ReadonlySet<PeerId>> {
    try {
      const { recipients } = await this.#service().publish(this.#topic, bytes)
      return new Set(recipients.map(String))
    } catch (error) {
      this.#deps.logger.debug('a batch was not published', { reason: String(error) })
      return new Set()
    }
  }

  /** Whether somebody may have missed what was sent to these at that time. In a large cluster not everybody is connected to this peer, so nobody knows. */
  #mayLack(sentTo: ReadonlySet<PeerId>, sentMs: number): boolean {
    const { trust, key, isPresent } = this.#deps
    if (this.#lostMs >= sentMs || !this.#isFullMesh) return true
    return trust.holders().some((peer) => peer !== key.peerId && !sentTo.has(peer) && isPresent(peer))
  }

  /** Whether every member is connected with every other, unless a link between two is broken. */
  get #isFullMesh(): boolean {
    return this.#deps.trust.holders().length <= fullMeshPeers
  }

  /**
   * What to tell gossipsub of a batch that is fine. All who are connected with its publisher have it from there: to pass it on would bring
   * it to each of them six times. Who is not gets it when it is said again.
   */
  #verdict(from: PeerId, { leader, isAgain }: OpenedEnvelope): TopicValidatorResult {
    return from === leader && !isAgain && this.#isFullMesh ? TopicValidatorResult.Ignore : TopicValidatorResult.Accept
  }

  /** A stream of gossip ended; while the peer is connected it gets another one. */
  #mend(peer: PeerId): void {
    const { clock, host, trust } = this.#deps
    this.#lostMs = clock.bootMs()
    if (this.#mending.has(peer)) return
    this.#mending.add(peer)
    clock.after(gossipAgainMs, () => {
      this.#mending.delete(peer)
      if (trust.mayHold(peer)) host.openGossip(peer)
    })
  }

  #service(): GossipSub {
    return this.#deps.host.gossip
  }

  #validate(from: PeerId, data: Uint8Array): TopicValidatorResult {
    const envelope = openEnvelope(data, (peer) => this.#keyOf(peer))
    if (envelope === undefined || !this.#deps.trust.trusted(envelope.leader)) return this.#reject(from)
    if (envelope.body.length === 0) {
      void this.#fetch(from, envelope.chain)
      return this.#verdict(from, envelope)
    }
    if (!this.#take(envelope)) return this.#reject(from)
    this.#keep(envelope.chain, data)
    return this.#verdict(from, envelope)
  }

  #reject(from: PeerId): TopicValidatorResult {
    this.#deps.refusals.refused('gossip', from)
    return TopicValidatorResult.Reject
  }

  /** Hands a batch over when its content is what was signed. */
  #take(envelope: OpenedEnvelope): boolean {
    let batch
    try {
      batch = decodeGossipBatch(this.#deps.cluster, envelope.body)
    } catch {
      // Not what the envelope promises: the caller counts it against the sender.
      return false
    }
    if (!signedText(batch).equals(envelope.text)) return false
    this.#receive(batch)
    return true
  }

  #keyOf(peer: PeerId): KeyObject | undefined {
    if (!this.#keys.has(peer)) {
      if (this.#keys.size > 1_000) this.#keys.clear()
      this.#keys.set(peer, peerPublicKey(peer))
    }
    return this.#keys.get(peer)
  }

  #keep(chain: string, bytes: Uint8Array): KeptBatch {
    const kept: KeptBatch = { bytes, keptMs: this.#deps.clock.bootMs(), sentTo: undefined }
    this.#forget(chain)
    this.#kept.set(chain, kept)
    this.#keptBytes += bytes.length
    for (const [oldest, { keptMs }] of this.#kept) {
      if (oldest === chain || (this.#keptBytes <= this.#maxKeptBytes && kept.keptMs - keptMs <= gossipKeptMs)) break
      this.#forget(oldest)
    }
    return kept
  }

  #forget(chain: string): void {
    this.#keptBytes -= this.#kept.get(chain)?.bytes.length ?? 0
    this.#kept.delete(chain)
  }

  async #fetch(from: PeerId, chain: string): Promise<void> {
    if (this.#kept.has(chain) || this.#fetching.has(chain)) return
    this.#fetching.add(chain)
    let conversation
    try {
      conversation = new Conversation(await this.#deps.host.open(from, [], batchProtocol), this.#deps.clock, frameMaxBytes)
      await conversation.write(Buffer.from(chain), requestTimeoutMs)
      const bytes = await conversation.read(requestTimeoutMs)
      const envelope = openEnvelope(bytes, (peer) => this.#keyOf(peer))
      if (envelope !== undefined && envelope.chain === chain && this.#deps.trust.trusted(envelope.leader) && this.#take(envelope)) this.#keep(chain, bytes)
    } catch (error) {
      // The engine notices the hole and fetches the entries from somebody.
      this.#deps.logger.debug('an announced batch was not fetched', { from, reason: String(error) })
    } finally {
      this.#fetching.delete(chain)
      await conversation?.close()
    }
  }

  async #serve(conversation: Conversation): Promise<void> {
    try {
      const chain = Buffer.from(await conversation.read(requestTimeoutMs)).toString()
      const kept = this.#kept.get(chain)
      if (kept !== undefined) await conversation.write(kept.bytes, requestTimeoutMs)
    } catch (error) {
      this.#deps.logger.debug('a batch was not served', { reason: String(error) })
    }
    await conversation.close()
  }
}
