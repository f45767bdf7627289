// Certificates renew while the peer runs: once the time has come, if they were signed in the future, or when the cluster has agreed on something that they do not say,
// as an address, it has new ones signed, by itself when it holds the authority's key, else by a peer that does. Whoever signs
// reads the addresses in the agreed state too, so a machine that has moved first has its new address agreed.
import { createHash, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { createPrivateKeyPem, type KeyedCertificate } from '../../identity/ca.ts'
import { createCsr, renewalDue, validity, type NodeRequest } from '../../identity/certificates.ts'
import type { StateReader } from '../../store/types.ts'
import type { PeerIdentity } from '../data-directory.ts'
import { guestNamesEachMs, guestNamesMs, renewAfterMs, renewRetryMs, renewWithinMs } from '../limits.ts'
import { peerKeyOf } from '../records.ts'
import { namesOf } from './signing-rules.ts'

/** Has both certificates of a member signed. */
type SignNode = (request: NodeRequest) => Promise<{ readonly node: string; readonly serving: string }>

/** What is renewed of an identity. */
export interface Certificates {
  readonly node: KeyedCertificate
  readonly serving: KeyedCertificate
}

/** Why certificates are due: `guests` when only addresses of guests lack, which has time. */
type Reason = 'age' | 'names' | 'guests'

/** Why the certificates of a member are to be renewed; undefined while they do, and for a peer that is no member. */
export function renewalReason(store: StateReader, { key, node, serving, authority }: PeerIdentity, nowMs: number): Reason | undefined {
  if (store.get(peerKeyOf(key.peerId)) === undefined) return undefined
  const isOld = [node, serving].some((pair) => {
    const { fromMs, toMs } = validity(pair.certificate)
    // Authorities before the first will open nothing before long.
    return renewalDue(fromMs, toMs, spreadOf(key.peerId), nowMs) || !isSignedBy(pair.certificate, authority)
  })
  if (isOld) return 'age'
  const { hosts, guests, servesApi } = namesOf(store, key.peerId)
  if (!servesUnder(serving.certificate, hosts) || isForApi(serving.certificate) !== servesApi) return 'names'
  return servesUnder(serving.certificate, guests) ? undefined : 'guests'
}

/** New certificates, or undefined while none are due. Throws what `sign` throws. */
export async function renewCertificates(sign: SignNode, store: StateReader, identity: PeerIdentity, nowMs: number): Promise<Certificates | undefined> {
  const { key, file, node, serving } = identity
  const reason = renewalReason(store, identity, nowMs)
  if (reason === undefined) return undefined
  // Only age asks for new keys. With the old ones whatever part of the new pairs is on disk after a crash fits the rest.
  const keys = reason === 'age' ? undefined : { node: node.privateKey, serving: serving.privateKey }
  return newCertificates(sign, file.name, key.peerId, namesOf(store, key.peerId).hosts, keys)
}

/** Whether a certificate is good for the API within the cluster. A member may have become a guest, or the reverse. */
const isForApi = (certificatePem: string): boolean => new X509Certificate(certificatePem).checkHost('kubernetes.default.svc') !== undefined

/** Whether the first certificate of `authorityPem` has signed the first of the other. */
function isSignedBy(certificatePem: string, authorityPem: string): boolean {
  return new X509Certificate(certificatePem).verify(new X509Certificate(authorityPem).publicKey)
}

/** Whether a certificate is good for all of these IP addresses and DNS names. */
export function servesUnder(certificatePem: string, addresses: readonly string[]): boolean {
  const certificate = new X509Certificate(certificatePem)
  // Each check decodes all names, of which a large cluster has thousands.
  const spelled = new Set(certificate.subjectAltName?.split(', '))
  const names = (address: string): boolean => (isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address)) !== undefined
  return addresses.every((address) => spelled.has(`IP Address:${address}`) || names(address))
}

/** Certificates of a node for new keys, or for these. */
export async function newCertificates(
  sign: SignNode, name: string, peer: string, hosts: readonly string[], keys?: { readonly node: string; readonly serving: string },
): Promise<Certificates> {
  const nodeKey = keys?.node ?? createPrivateKeyPem()
  const servingKey = keys?.serving ?? createPrivateKeyPem()
  const signed = await sign({ peer, name, hosts, nodeCsr: await createCsr(nodeKey), servingCsr: await createCsr(servingKey) })
  return { node: { privateKey: nodeKey, certificate: signed.node }, serving: { privateKey: servingKey, certificate: signed.serving } }
}

export interface RenewalDeps {
  readonly store: StateReader
  readonly clock: Clock
  readonly logger: Logger
  readonly sign: SignNode
  readonly identity: () => PeerIdentity
  /** Where the own state does not have them: asks which authorities the cluster has now, PEM. */
  readonly authorities?: (() => Promise<string | undefined>) | undefined
  /** Takes new ones into use, or other authorities. */
  readonly renewed: (changed: Partial<Certificates & Pick<PeerIdentity, 'authority'>>) => void
}

/** Looks whenever it is told to. */
export class Renewal {
  readonly #deps: RenewalDeps
  #last: Promise<void> = Promise.resolve()
  /** Nothing was due at the last look, or it was renewed. */
  #isDone = false
  #nextTryMs = 0
  /** Guests that joined or moved are to be named soon. */
  #collects = false

  constructor(deps: RenewalDeps) {
    this.#deps = deps
  }

  /** The cluster has another authority: certificates by the old one are renewed once the other peers know the new one, too. */
  authorityChanged(): void {
    const { clock, identity } = this.#deps
    clock.after(renewAfterMs + renewWithinMs * spreadOf(identity().key.peerId), () => void this.look())
  }

  /** What the last look found may hold no more: `untilDone` looks again. */
  doubt(): void {
    this.#isDone = false
    this.#nextTryMs = 0
  }

  /** To be called often while there is a majority: looks for the first time, and again after a failure. */
  untilDone(): void {
    const nowMs = this.#deps.clock.bootMs()
    if (this.#isDone || nowMs < this.#nextTryMs) return
    this.#nextTryMs = nowMs + renewRetryMs
    void this.look()
  }

  /** Renews what is due, one renewal after another: of two at once the older could be the last word. */
  look(): Promise<void> {
    return (this.#last = this.#last.then(() => this.#look(false)))
  }

  async #look(areCollected: boolean): Promise<void> {
    const { store, clock, logger, sign, identity, authorities, renewed } = this.#deps
    const { name } = identity().file
    try {
      const authority = await authorities?.()
      if (authority !== undefined && authority !== identity().authority) renewed({ authority })
      const reason = renewalReason(store, identity(), clock.wallMs())
      if (!areCollected && reason === 'guests') return this.#collect()
      const certificates = reason === undefined ? undefined : await renewCertificates(sign, store, identity(), clock.wallMs())
      this.#isDone = true
      if (certificates === undefined) return
      renewed(certificates)
      logger.info('certificates were renewed', { name })
    } catch (error) {
      this.#isDone = false
      logger.warn('certificates were not renewed', { reason: messageOf(error) })
    }
  }

  /** Many guests may join at a time: one renewal for all of them. */
  #collect(): void {
    this.#isDone = true
    if (this.#collects) return
    this.#collects = true
    const members = this.#deps.identity().file.peers.length
    this.#deps.clock.after(Math.max(guestNamesMs, members * guestNamesEachMs), () => {
      this.#collects = false
      this.#last = this.#last.then(() => this.#look(true))
    })
  }
}

/** A number in [0, 1) that is fixed for a peer. */
function spreadOf(peerId: string): number {
  return createHash('sha256').update(peerId).digest().readUInt32BE(0) / 2 ** 32
}
