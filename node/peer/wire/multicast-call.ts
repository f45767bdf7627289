// How peers find each other when the addresses of all have changed while they were off. Whoever hears of no leader calls out
// on its networks where it is; members that hear it know where to dial. A call is signed and names nobody else. Like every
// address it is a hint: who answers there is proved by the connection. Where networks do not meet, somebody has to say an address.
import type { ClusterId, PeerId } from '../../../protocol/base/ids.ts'
import type { Logger } from '../../base/logger.ts'
import { peerPublicKey, verifyEd25519, type PeerKey } from '../../identity/peer-key.ts'
import type { Multicast, MulticastOptions } from '../../platform/multicast.ts'
import { hostsOf } from '../addresses.ts'
import { callBytes, callGroup, callPort, callsHeard, callsToLook } from '../limits.ts'
import { parseObject, strings } from '../records.ts'

/** Where a peer says that it is. */
export interface Call {
  readonly peer: PeerId
  readonly addresses: readonly string[]
}

const wordsOf = (cluster: string, { peer, addresses }: Call): Uint8Array => Buffer.from(JSON.stringify(['shoal call 1', cluster, peer, addresses]))

/** A call as it is sent; undefined when the addresses do not fit into a packet. */
export function encodeCall(key: PeerKey, { cluster }: ClusterId, addresses: readonly string[]): Uint8Array | undefined {
  const call: Call = { peer: key.peerId, addresses }
  const bytes = Buffer.from(JSON.stringify({ ...call, signature: Buffer.from(key.sign(wordsOf(cluster, call))).toString('base64url') }))
  return bytes.length > callBytes ? undefined : bytes
}

/** Who calls, as far as it can be known without looking at the signature. */
export function readCall(bytes: Uint8Array): (Call & { readonly signature: string }) | undefined {
  const value = bytes.length > callBytes ? undefined : parseObject(bytes)
  const { peer, signature } = value ?? {}
  return typeof peer === 'string' && typeof signature === 'string' ? { peer, signature, addresses: strings(value?.['addresses']) } : undefined
}

/** Whether a call is of the peer that it names, and meant for this cluster. */
export function isGenuine({ signature, ...call }: Call & { readonly signature: string }, { cluster }: ClusterId): boolean {
  const key = peerPublicKey(call.peer)
  return key !== undefined && verifyEd25519(key, wordsOf(cluster, call), Buffer.from(signature, 'base64url'))
}

export interface FindingDeps {
  readonly logger: Logger
  readonly key: PeerKey
  readonly cluster: ClusterId
  readonly multicast: (options: MulticastOptions, heard: (bytes: Uint8Array) => void, failed: (error: Error) => void) => Multicast
  /** Where this peer listens, and what it tells others to dial. */
  readonly listens: () => readonly string[]
  readonly addresses: () => readonly string[]
  /** A member that we have no connection with. */
  readonly isMissed: (peer: PeerId) => boolean
  readonly found: (call: Call) => void
}

export class Finding {
  readonly #deps: FindingDeps
  readonly #multicast: Multicast
  /** Signatures that may still be looked at in this turn: a flood costs no more. */
  #left = callsHeard
  #turns = 0

  constructor(deps: FindingDeps) {
    this.#deps = deps
    const ownAddresses = (): readonly string[] => hostsOf(deps.listens()).filter((host) => host.includes('.'))
    this.#multicast = deps.multicast({ group: callGroup, port: callPort, addresses: ownAddresses }, (bytes) => this.#heard(bytes), (error) => {
      deps.logger.info('calls of peers at new addresses are not heard here', { reason: error.message })
    })
  }

  /** Every `callMs`. `lonely`: this peer hears of no leader, and of no holder if it is attached to some. */
  turn(lonely: boolean): void {
    const { key, cluster, addresses } = this.#deps
    this.#left = callsHeard
    if (lonely || this.#turns++ % callsToLook === 0) this.#multicast.renew()
    const call = lonely ? encodeCall(key, cluster, addresses()) : undefined
    if (call !== undefined) this.#multicast.send(call)
  }

  stop(): void {
    this.#multicast.close()
  }

  #heard(bytes: Uint8Array): void {
    const { key, cluster, isMissed, found, logger } = this.#deps
    const call = readCall(bytes)
    // A group hears itself, too.
    if (call === undefined || call.peer === key.peerId || !isMissed(call.peer) || this.#left <= 0) return
    this.#left--
    if (!isGenuine(call, cluster)) return
    logger.debug('a member called out where it is', { peer: call.peer, addresses: call.addresses })
    found({ peer: call.peer, addresses: call.addresses })
  }
}
