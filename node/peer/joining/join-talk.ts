// One talk of a machine that wants in with one peer: knock, challenge, application, welcome. What comes of it is the
// identity of a member, an error that is final, or a reason to ask somebody else or again. Rounds and waits are
// join-rounds.ts's matter.
import type { Libp2p } from 'libp2p'
import { multiaddr } from '@multiformats/multiaddr'
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { standingOf, storedRole } from '../../../protocol/base/roles.ts'
import type { Clock } from '../../base/clock.ts'
import { timestamp } from '../../base/clock.ts'
import { type ClusterNetwork, earlierNetwork } from '../../base/cluster-network.ts'
import type { ShoalError } from '../../base/errors.ts'
import { authorityHash } from '../../identity/ca.ts'
import { verifyNodeCertificate } from '../../identity/certificates.ts'
import type { PeerKey } from '../../identity/peer-key.ts'
import { tunnelKeyOf } from '../../identity/tunnel-key.ts'
import { hostsOf } from '../addresses.ts'
import type { PeerIdentity } from '../data-directory.ts'
import { joinClockWrong, joinNameTaken, joinRefused, joinWrongCluster } from '../errors.ts'
import { joinProtocol } from './join-door.ts'
import {
  encodeJson,
  readChallenge,
  readWelcome,
  transcript,
  type Application,
  type Challenge,
  type Refusal,
} from './join-messages.ts'
import {
  addressDialTimeoutMs,
  dialTimeoutMs,
  highestLevel,
  joinAgainMs,
  joinFrameBytes,
  joinTimeoutMs,
} from '../limits.ts'
import { Conversation, ConversationEnded } from '../wire/streams.ts'

export interface JoinOptions {
  readonly name: string
  /** Multiaddrs under which others will reach this peer. */
  readonly addresses: readonly string[]
  /** More IP addresses for the serving certificate. */
  readonly hosts: readonly string[]
  readonly zone: string
  /** The highest feature level of this build, unless a test plays another one. */
  readonly featureLevel?: number
  /** Asked before the machine applies; rejects if it does not fit into the cluster's network. */
  readonly check?: (network: ClusterNetwork) => Promise<void>
  /** Told what this machine waits for, each time that it waits. */
  readonly waits?: (why: string) => void
  /** Ends its waiting. */
  readonly signal?: AbortSignal
}

/** What lets a machine in. */
export interface Pass {
  /** The invitation's id; empty for a member that joins anew. */
  readonly invitation: string
  /** Multiaddrs of peers, with their ids, to ask one after the other. */
  readonly addresses: readonly string[]
  /** SHA-256 of the authority's public key, hex. */
  readonly authorityHash: string
  /** The id that the joiner had as a member before. */
  readonly instead: string | undefined
  /** Only members of this incarnation are asked to let it in; undefined for any. */
  readonly incarnation: number | undefined
  /** How long it waits for its turn, and for a majority. */
  readonly patienceMs: number
  readonly sign: (words: Uint8Array) => Uint8Array
  /** What an invitation or an old id that is not good any more is called. */
  readonly refused: (refusal: Refusal & { readonly code: 'expired' | 'usedUp' | 'unknown' }) => Error
}

/** The keys and requests of a machine that wants in. */
export interface Applicant {
  readonly key: PeerKey
  readonly nodeKey: string
  readonly servingKey: string
  readonly nodeCsr: string
  readonly servingCsr: string
}

/** This id was a member and is none any more; nobody has it twice. */
export class IdUsedUp extends Error {
  override readonly name = 'IdUsedUp'
}

/** This peer could not be asked; another may answer. */
export class Unreachable extends Error {
  override readonly name = 'Unreachable'
}

/** This peer cannot let anybody in now; another may, or the same one later. */
export class NotNow extends Error {
  override readonly name = 'NotNow'
  readonly afterMs: number
  /** What it comes to if there is no later. */
  readonly refusal: ShoalError | undefined

  constructor(why: string, afterMs: number, refusal?: ShoalError) {
    super(why)
    this.afterMs = afterMs
    this.refusal = refusal
  }
}

/** Asks one peer. Throws Unreachable, NotNow, IdUsedUp, and what is final. */
export async function askPeer(
  node: Libp2p,
  address: string,
  pass: Pass,
  applicant: Applicant,
  options: JoinOptions,
  clock: Clock,
): Promise<PeerIdentity> {
  let conversation
  let member
  try {
    const connection = await node.dial(multiaddr(address), { signal: AbortSignal.timeout(dialTimeoutMs) })
    member = connection.remotePeer.toString()
    conversation = new Conversation(await connection.newStream(joinProtocol), clock, joinFrameBytes)
  } catch (error) {
    // The kernel answers also for a peer that has no time to speak, as when many start on one machine.
    if (await listens(address))
      throw new NotNow(`${address} accepts connections, but does not respond as a Shoal node`, joinAgainMs)
    throw new Unreachable(address, { cause: error })
  }
  try {
    return await talk(conversation, { address, member, pass, applicant, options, clock })
  } catch (error) {
    // Versions before this one end the talk at once when they have no place.
    if (error instanceof ConversationEnded) throw new NotNow(`${address} closed the connection`, joinAgainMs)
    throw error
  } finally {
    await conversation.close()
  }
}

/** Whether a connection to the address is accepted, by whomever. */
function listens(address: string): Promise<boolean> {
  const [, , host = '', , port = ''] = address.split('/')
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: addressDialTimeoutMs })
    const end = (answer: boolean) => (): void => {
      socket.destroy()
      resolve(answer)
    }
    // Where this process itself had no time, the answer may be there, and is read in the rest of this turn.
    socket
      .once('connect', end(true))
      .once('error', end(false))
      .once('timeout', () => setImmediate(end(false)))
  })
}

interface Talk {
  readonly address: string
  readonly member: string
  readonly pass: Pass
  readonly applicant: Applicant
  readonly options: JoinOptions
  readonly clock: Clock
}

async function talk(conversation: Conversation, about: Talk): Promise<PeerIdentity> {
  const { address, member, pass, applicant, options, clock } = about
  const nonce = randomBytes(16).toString('hex')
  await conversation.write(
    encodeJson({ kind: 'knock', invitation: pass.invitation, nonce, wallMs: clock.wallMs() }),
    joinTimeoutMs,
  )
  const challenge = readChallenge(await conversation.read(joinTimeoutMs))
  if (challenge === undefined) throw new Unreachable(address)
  if (challenge.kind === 'refusal') throw refused(challenge, about)
  checkChallenge(challenge, about)
  const { network } = challenge
  await options.check?.(network ?? earlierNetwork)
  const words = transcript({
    cluster: challenge.cluster,
    authorityHash: pass.authorityHash,
    joiner: applicant.key.peerId,
    member,
    joinerNonce: nonce,
    memberNonce: challenge.nonce,
    nodeCsr: applicant.nodeCsr,
    servingCsr: applicant.servingCsr,
    name: options.name,
    instead: pass.instead,
  })
  const application: Application = {
    kind: 'apply',
    name: options.name,
    zone: options.zone,
    level: options.featureLevel ?? highestLevel,
    addresses: options.addresses,
    hosts: [...new Set([...hostsOf(options.addresses), ...options.hosts])],
    nodeCsr: applicant.nodeCsr,
    servingCsr: applicant.servingCsr,
    instead: pass.instead,
    tunnelKey: tunnelKeyOf(applicant.key).publicKey,
    signature: Buffer.from(pass.sign(words)).toString('base64url'),
  }
  await conversation.write(encodeJson(application), joinTimeoutMs)
  const welcome = readWelcome(await conversation.read(joinTimeoutMs))
  if (welcome === undefined) throw new Unreachable(address)
  if (welcome.kind === 'refusal') throw refused(welcome, about)
  // Only the holder of the authority's key can have signed this: the member is of the pinned cluster.
  verifyNodeCertificate(welcome.nodeCertificate, challenge.authority, applicant.key.peerId, challenge.wallMs)
  const tunnel = welcome.peers.find(({ peer }) => peer === applicant.key.peerId)?.tunnel
  const file = {
    cluster: challenge.cluster,
    incarnation: challenge.incarnation,
    left: challenge.left,
    name: options.name,
    ...standingOf(storedRole(welcome)),
    zone: options.zone,
    peers: welcome.peers,
    ran: 0,
    logged: 0,
    ...(network === undefined ? {} : { network }),
    ...(tunnel === undefined ? {} : { tunnel }),
  }
  return {
    key: applicant.key,
    file,
    authority: challenge.authority,
    node: { certificate: welcome.nodeCertificate, privateKey: applicant.nodeKey },
    serving: { certificate: welcome.servingCertificate, privateKey: applicant.servingKey },
  }
}

/** The pinned authority and the incarnation. */
function checkChallenge(challenge: Challenge, { address, pass }: Talk): void {
  let hash
  try {
    hash = authorityHash(challenge.authority)
  } catch {
    // No certificate at all: as little the pinned one as any other.
    hash = undefined
  }
  if (hash !== pass.authorityHash) throw joinWrongCluster.make({ address })
  if (pass.incarnation !== undefined && pass.incarnation !== challenge.incarnation)
    throw joinRefused.make({ why: `it is at incarnation ${challenge.incarnation} of the cluster` })
}

function refused(refusal: Refusal, { pass, options, clock }: Talk): Error {
  const { code, detail } = refusal
  switch (code) {
    case 'expired':
    case 'usedUp':
    case 'unknown':
      return pass.refused({ ...refusal, code })
    case 'nameTaken':
      return joinNameTaken.make({ name: options.name })
    case 'removed':
      return new IdUsedUp(detail)
    case 'clock':
      return joinClockWrong.make({ ownTime: timestamp(clock.wallMs()), theirTime: detail })
    case 'busy':
      return new NotNow(detail, refusal.afterMs ?? joinAgainMs)
    case 'noMajority':
      return new NotNow(detail, joinAgainMs, joinRefused.make({ why: detail }))
    case 'other':
      return joinRefused.make({ why: detail })
  }
}
