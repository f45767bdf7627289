// What a machine signed that wants in, and whether it did: with the key of its invitation, or of the id that it had
// before it lost its log. The member that talks with it checks that, and so does whoever signs the newcomer's
// certificates, who has only that member's word otherwise.
import type { KeyObject } from 'node:crypto'
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { NodeRequest } from '../../identity/certificates.ts'
import { ed25519Public, peerPublicKey, verifyEd25519 } from '../../identity/peer-key.ts'
import type { StateReader } from '../../store/types.ts'
import {
  invitationKeyOf,
  invitationRecord,
  invitationUsesPrefix,
  parseObject,
  removedKeyOf,
  type Json,
} from '../records.ts'
import { transcript } from './join-messages.ts'

/** What the signature covers besides the request itself. */
export interface JoinProof {
  /** Empty when a member joins anew. */
  readonly invitation: string
  readonly instead: string | undefined
  readonly authorityHash: string
  readonly joinerNonce: string
  readonly memberNonce: string
  readonly signature: string
}

/** Whether the holder of this key asked `member` for exactly these certificates. */
export function isSignedBy(
  key: KeyObject,
  cluster: string,
  member: PeerId,
  request: Omit<NodeRequest, 'hosts'>,
  proof: JoinProof,
): boolean {
  const { peer, name, nodeCsr, servingCsr } = request
  return verifyEd25519(
    key,
    transcript({ ...proof, cluster, joiner: peer, member, nodeCsr, servingCsr, name }),
    Buffer.from(proof.signature, 'base64url'),
  )
}

/** The key of an invitation; undefined for one that is no key. */
export function invitationPublic(publicKey: string): KeyObject | undefined {
  const key = Buffer.from(publicKey, 'base64url')
  return key.length === 32 ? ed25519Public(key) : undefined
}

/** Whether the agreed state says that this machine was let in by what it shows here. */
export function hasJoined(
  store: StateReader,
  cluster: string,
  member: PeerId,
  request: NodeRequest,
  shown: Json,
): boolean {
  const proof = readProof(shown)
  if (proof === undefined) return false
  const { invitation, instead } = proof
  const key =
    instead === undefined ? keyOfInvitation(store, invitation, request.peer) : keyOfFormer(store, instead, request.peer)
  return key !== undefined && isSignedBy(key, cluster, member, request, proof)
}

function keyOfInvitation(store: StateReader, id: string, peer: PeerId): KeyObject | undefined {
  if (store.get(invitationUsesPrefix(id) + peer) === undefined) return undefined
  const record = invitationRecord(parseObject(store.get(invitationKeyOf(id))?.value))
  return record === undefined ? undefined : invitationPublic(record.publicKey)
}

const keyOfFormer = (store: StateReader, instead: PeerId, peer: PeerId): KeyObject | undefined =>
  parseObject(store.get(removedKeyOf(instead))?.value)?.['by'] === peer ? peerPublicKey(instead) : undefined

function readProof(value: Json): JoinProof | undefined {
  const { invitation, instead, authorityHash, joinerNonce, memberNonce, signature } = value
  if (typeof invitation !== 'string' || typeof authorityHash !== 'string' || typeof signature !== 'string')
    return undefined
  if (typeof joinerNonce !== 'string' || typeof memberNonce !== 'string') return undefined
  return {
    invitation,
    instead: typeof instead === 'string' ? instead : undefined,
    authorityHash,
    joinerNonce,
    memberNonce,
    signature,
  }
}
