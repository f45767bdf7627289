// The desk at which a member lets machines in: checks clock and invitation, verifies the signature, has use, name and peer
// agreed in one transaction, and only then signs. The transaction is idempotent by peer id, so that a joiner whose answer
// got lost asks again, another member if need be. A member that lost its log comes back by its old key and under a new id,
// which takes the place of the old one in the same way. It never sees a socket; frames come from the door.
import { randomBytes } from 'node:crypto'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { timeLevel } from '../../../protocol/base/levels.ts'
import { isFollower, standingOf, storedRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { ipv4Number } from '../../../protocol/paths/endpoints.ts'
import type { Clock } from '../../base/clock.ts'
import { timestamp } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { authorityHash } from '../../identity/ca.ts'
import { checkNodeName, isApiName } from '../../identity/certificates.ts'
import type { InvitationRecord } from '../../identity/invitation.ts'
import { peerPublicKey } from '../../identity/peer-key.ts'
import { hostsOf, outerAddresses } from '../addresses.ts'
import type { StateReader } from '../../store/types.ts'
import type { ClusterKeys } from '../keys/cluster-keys.ts'
import { featureLevelUnknown, noAgreement, noSigner } from '../errors.ts'
import { defaultHolders } from '../holders/limits.ts'
import { hasPublicAddress, placeOfTrusted } from '../holders/places.ts'
import { agreedLevel, levelUnchanged } from '../writes/feature-levels.ts'
import {
  encodeJson, encodeWelcome, readApplication, readKnock, type Application, type Challenge, type Knock, type Refusal, type Welcome,
} from './join-messages.ts'
import { invitationPublic, isSignedBy, type JoinProof } from './join-proof.ts'
import { joinAgainMs, joinClockSkewMs, joinTimeoutMs, welcomeMembersMost, welcomeRelaysMost } from '../limits.ts'
import type { Lineage } from '../lineage.ts'
import {
  agreedNetwork, dataKeyKeyOf, invitationKeyOf, invitationRecord, invitationUsesPrefix, levelKeyOf, nameKeyOf, parseObject, peerKeyOf, peerRecord, putJson, readPeer, readPeers,
  removedKeyOf, storedRecord, upgradeReportKeyOf,
} from '../records.ts'
import type { Signing } from '../keys/signing.ts'
import { locationOf, misfit, placeNewcomer } from './tunnel-places.ts'

export interface JoinDeskDeps {
  readonly store: StateReader
  readonly clock: Clock
  readonly logger: Logger
  readonly keys: ClusterKeys
  readonly signing: Signing
  /** Whether a machine answers under the key of this peer. */
  readonly answers: (peer: PeerId) => Promise<boolean>
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
}

export interface JoinDeskOptions {
  readonly cluster: string
  readonly lineage: Lineage
  readonly self: PeerId
  /** So many machines hold the state. */
  readonly holders?: number | undefined
}

interface Session {
  readonly remote: PeerId
  readonly knock: Knock
  readonly nonce: string
  readonly startedMs: number
}

export class JoinDesk {
  readonly #deps: JoinDeskDeps
  readonly #cluster: Lineage & { readonly cluster: string }
  readonly #self: PeerId
  readonly #holders: number
  readonly #sessions = new Map<number, Session>()

  constructor(deps: JoinDeskDeps, options: JoinDeskOptions) {
    this.#deps = deps
    this.#cluster = { cluster: options.cluster, ...options.lineage }
    this.#self = options.self
    this.#holders = options.holders ?? defaultHolders
  }

  /** The answer to one frame of a conversation. */
  async answer(number: number, remote: PeerId, frame: Uint8Array): Promise<Uint8Array> {
    this.#expire()
    const session = this.#sessions.get(number)
    this.#sessions.delete(number)
    if (session !== undefined) return encodeWelcome(await this.#apply(session, readApplication(frame)))
    const knock = readKnock(frame)
    return encodeJson(knock === undefined ? other('the request cannot be read; is it a newer version of shoal?') : this.#knocked(number, remote, knock))
  }

  #knocked(number: number, remote: PeerId, knock: Knock): Challenge | Refusal {
    const authority = this.#deps.keys.authorityCertificate()
    const role = this.#member(this.#self)?.role
    // It may have been a full peer when the invitation was made.
    if (role === 'guest') return other('the contacted node is a guest, which cannot admit nodes')
    if (authority === undefined) return notYet
    const nonce = randomBytes(16).toString('hex')
    this.#sessions.set(number, { remote, knock, nonce, startedMs: this.#deps.clock.bootMs() })
    return { kind: 'challenge', ...this.#cluster, authority, nonce, wallMs: this.#deps.clock.wallMs(), network: agreedNetwork(this.#deps.store) }
  }

  async #apply(session: Session, application: Application | undefined): Promise<Welcome | Refusal> {
    const { store, clock, logger, keys } = this.#deps
    const authority = keys.authorityCertificate()
    if (application === undefined || authority === undefined) return other('the request cannot be read')
    const nowMs = clock.wallMs()
    // Below the level the newcomer would go by its own clock.
    const isClockWrong = agreedLevel(store) < timeLevel && Math.abs(nowMs - session.knock.wallMs) > joinClockSkewMs
    if (isClockWrong) return { kind: 'refusal', code: 'clock', detail: timestamp(nowMs) }
    if (application.instead !== undefined) return this.#applyAnew(session, application, application.instead, authority)
    const invitation = invitationRecord(parseObject(store.get(invitationKeyOf(session.knock.invitation))?.value))
    if (invitation === undefined) return { kind: 'refusal', code: 'unknown', detail: session.knock.invitation }
    const key = invitationPublic(invitation.publicKey)
    const proof = proofOf(session, application, authority)
    if (key === undefined || !isSignedBy(key, this.#cluster.cluster, this.#self, { ...application, peer: session.remote }, proof)) return other('the invitation could not be verified')
    try {
      checkNodeName(application.name)
    } catch {
      return other(`${JSON.stringify(application.name)} is not a valid node name`)
    }
    // Its certificate is for its own name, and with one of these it could be taken for the API.
    if (invitation.role !== 'peer' && isApiName(application.name)) {
      return other(`a ${invitation.role} cannot be named ${application.name}, which is a name of the API; choose another with --name`)
    }
    const refusal = await this.#agree(session.remote, application, invitation, nowMs)
    if (refusal !== undefined) return refusal
    logger.info('a peer joined', { peer: session.remote, name: application.name, invitation: invitation.id })
    return this.#welcome(session.remote, application, proof)
  }

  /** A member that lost its log, and with it what it voted. Only the holder of the old key can say so. */
  async #applyAnew(session: Session, application: Application, instead: PeerId, authority: string): Promise<Welcome | Refusal> {
    const key = peerPublicKey(instead)
    const proof = proofOf(session, application, authority)
    if (key === undefined || !isSignedBy(key, this.#cluster.cluster, this.#self, { ...application, peer: session.remote }, proof)) return other('the old key could not be verified')
    // Whoever shows the key of a peer that lives is a copy of it, and has lost nothing that this one needs.
    const former = this.#member(instead)
    if (former !== undefined && this.#member(session.remote) === undefined && await this.#deps.answers(instead)) {
      const kept = hostsOf(outerAddresses(former)).join(', ')
      this.#deps.logger.warn('a machine shows the key of a peer that lives, and says that its log is lost; it is refused', { name: application.name, addresses: hostsOf(application.addresses), kept })
      return other(`another machine, at ${kept}, is using this node's key; to replace that machine, stop it first`)
    }
    const refusal = await this.#replace(session.remote, application, instead)
    if (refusal !== undefined) return refusal
    this.#deps.logger.warn('a peer that lost its log joined anew', { peer: session.remote, name: application.name, instead })
    return this.#welcome(session.remote, application, proof)
  }

  #member(peer: PeerId): PeerRecord | undefined {
    return readPeer(this.#deps.store, peer)
  }

  /** Use, name and peer in one transaction. Undefined when the peer is a member now, also when it already was. */
  async #agree(peer: PeerId, application: Application, invitation: InvitationRecord, nowMs: number): Promise<Refusal | undefined> {
    const { store, keys } = this.#deps
    const { name, zone } = application
    if (this.#member(peer)?.name === name) return undefined
    if (nowMs > invitation.expiresMs) return { kind: 'refusal', code: 'expired', detail: timestamp(invitation.expiresMs) }
    const dataKey = keys.dataKeyFor(peer)
    if (dataKey === undefined) return notYet
    const agreed = agreedLevel(store)
    if (application.level < agreed) return other(featureLevelUnknown.make({ agreed, known: application.level }).message)
    const placed = placeNewcomer(store, application, invitation.role)
    if ('why' in placed) return other(placed.why)
    const { role, conditions } = invitation.role === 'peer' ? placeOfTrusted(store, this.#holders) : { role: invitation.role, conditions: [] }
    const record = storedRecord({ peer, name, ...standingOf(role), ...placed.location, zone })
    const uses = invitationUsesPrefix(invitation.id)
    const transaction: Transaction = {
      conditions: [
        { kind: 'present', key: invitationKeyOf(invitation.id), live: false },
        { kind: 'absent', key: nameKeyOf(name) },
        { kind: 'absent', key: peerKeyOf(peer) },
        { kind: 'absent', key: removedKeyOf(peer) },
        { kind: 'limit', prefix: uses, limit: invitation.uses },
        ...placed.conditions,
        ...conditions,
        levelUnchanged(store),
      ],
      writes: [
        putJson(nameKeyOf(name), peer), putJson(peerKeyOf(peer), record), putJson(uses + peer, nowMs), putJson(levelKeyOf(peer), application.level),
        // Others do not keep the state, so they get no key to it.
        ...(role === 'peer' ? [dataKey] : []),
      ],
    }
    return this.#commit(peer, application, transaction, [
      { kind: 'refusal', code: 'unknown', detail: invitation.id },
      { kind: 'refusal', code: 'nameTaken', detail: name },
      { kind: 'refusal', code: 'other', detail: 'this node is already a member under another name' },
      { kind: 'refusal', code: 'removed', detail: peer },
      { kind: 'refusal', code: 'usedUp', detail: String(invitation.uses) },
    ], () => this.#agree(peer, application, invitation, nowMs))
  }

  /** The new id in the place of the old one, which is removed for good: all in one transaction, so there is never a second Node. */
  async #replace(peer: PeerId, application: Application, instead: PeerId): Promise<Refusal | undefined> {
    const { store, keys, clock } = this.#deps
    const { name, zone, addresses } = application
    const unknown: Refusal = { kind: 'refusal', code: 'unknown', detail: instead }
    if (this.#member(peer)?.name === name) return undefined
    if (store.get(removedKeyOf(instead)) !== undefined) return unknown
    const old = parseObject(store.get(peerKeyOf(instead))?.value)
    const role = peerRecord(old)?.role
    const dataKey = keys.dataKeyFor(peer)
    if (role === undefined || dataKey === undefined) return notYet
    if (peerRecord(old)?.name !== name || peer === instead) return unknown
    const agreed = agreedLevel(store)
    if (application.level < agreed) return other(featureLevelUnknown.make({ agreed, known: application.level }).message)
    const why = misfit(store, application)
    if (why !== undefined) return other(why)
    // The machine keeps its address in the tunnel; its WireGuard key follows from the new peer key.
    const place = peerRecord(old)?.tunnel
    const location = locationOf(addresses, place === undefined ? undefined : { ...place, key: application.tunnelKey ?? '' })
    const transaction: Transaction = {
      conditions: [{ kind: 'present', key: peerKeyOf(instead), live: false }, { kind: 'absent', key: peerKeyOf(peer) }, { kind: 'absent', key: removedKeyOf(peer) }, levelUnchanged(store)],
      writes: [
        { kind: 'delete', key: peerKeyOf(instead) }, { kind: 'delete', key: dataKeyKeyOf(instead) }, { kind: 'delete', key: levelKeyOf(instead) },
        { kind: 'delete', key: upgradeReportKeyOf(instead) },
        putJson(removedKeyOf(instead), { name, removedMs: clock.wallMs(), lostLog: true, by: peer }),
        // The record as it is stored: a newer version may have put more into it than this one reads.
        putJson(peerKeyOf(peer), { ...old, peer, ...location, zone }), putJson(nameKeyOf(name), peer), putJson(levelKeyOf(peer), application.level),
        ...(role === 'peer' ? [dataKey] : []),
      ],
    }
    return this.#commit(peer, application, transaction, [unknown, unknown, unknown], () => this.#replace(peer, application, instead))
  }

  /** Undefined when the peer is a member now. `refusals`: by condition; the conditions behind them say that the state is as it was read, and ask for `again`. */
  async #commit(
    peer: PeerId, { name }: Application, transaction: Transaction, refusals: readonly Refusal[], again: () => Promise<Refusal | undefined>,
  ): Promise<Refusal | undefined> {
    let result
    try {
      result = await this.#deps.commit(transaction, joinTimeoutMs / 2)
    } catch (error) {
      if (noAgreement.is(error)) return { kind: 'refusal', code: 'noMajority', detail: error.message }
      throw error
    }
    if (result.kind === 'applied') return undefined
    // The level was raised meanwhile, or another machine has joined and may have taken the same address in the tunnel, or the last place among the holders.
    if (result.condition >= refusals.length) return again()
    // Lost a race against its own earlier question: then it is a member, and that is what was asked.
    if (this.#member(peer)?.name === name) return undefined
    return refusals[result.condition] ?? other('the cluster changed meanwhile; try again')
  }

  async #welcome(peer: PeerId, application: Application, proof: JoinProof): Promise<Welcome | Refusal> {
    const member = this.#member(peer)
    if (member === undefined) return notYet
    const { name, nodeCsr, servingCsr, hosts } = application
    try {
      const { node, serving } = await this.#deps.signing.node({ peer, name, hosts, nodeCsr, servingCsr }, { ...proof })
      const peers = firstKnown(member, readPeers(this.#deps.store))
      return { kind: 'welcome', ...standingOf(storedRole(member)), nodeCertificate: node, servingCertificate: serving, peers }
    } catch (error) {
      // It is a member by now; asked again, it only has to be signed for.
      if (noSigner.is(error)) return { kind: 'refusal', code: 'noMajority', detail: error.message }
      throw error
    }
  }

  #expire(): void {
    const nowMs = this.#deps.clock.bootMs()
    for (const [number, session] of this.#sessions) if (nowMs - session.startedMs > joinTimeoutMs) this.#sessions.delete(number)
  }
}

/**
 * The members that a newcomer is told of. A guest asks full peers for all others, and so does anybody if they do not fit into the answer.
 * Behind NAT it may reach those only through a follower with a public address.
 */
function firstKnown(newcomer: PeerRecord, all: readonly PeerRecord[]): readonly PeerRecord[] {
  if (newcomer.role !== 'guest' && all.length <= welcomeMembersMost) return all
  // As hubs are chosen: the lowest address in the tunnel first.
  const placeOf = ({ tunnel }: PeerRecord): number => ipv4Number(tunnel?.address ?? '')
  const relays = all.filter((record) => isFollower(record) && hasPublicAddress(record)).toSorted((a, b) => placeOf(a) - placeOf(b)).slice(0, welcomeRelaysMost)
  return all.filter((record) => record.role === 'peer' || record.peer === newcomer.peer || relays.includes(record))
}

/** What the joiner signed besides its application. */
const proofOf = ({ knock, nonce }: Session, { instead, signature }: Application, authority: string): JoinProof => ({
  invitation: knock.invitation, instead, authorityHash: authorityHash(authority), joinerNonce: knock.nonce, memberNonce: nonce, signature,
})

const other = (detail: string): Refusal => ({ kind: 'refusal', code: 'other', detail })

const notYet: Refusal = { kind: 'refusal', code: 'busy', detail: 'this node has not caught up with the cluster yet; try again in a moment', afterMs: joinAgainMs }
