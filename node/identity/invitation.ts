// An invitation is one string that makes a machine a peer: where to ask, which authority to believe, and an Ed25519 seed
// that proves the right to join. The agreed state keeps only the public key, so reading it does not let anybody in.
// The string carries a checksum, so that a damaged copy is told from a wrong one.
import { randomBytes } from 'node:crypto'
import type { PeerRole } from '../../protocol/base/roles.ts'
import { invitationBodyIn, invitationPrefix, invitationText, invitationTextMaxChars } from '../platform/text/invitation.ts'
import { invitationDamaged } from './errors.ts'
import { invitationMaxAddresses } from './limits.ts'
import { ed25519PublicRaw } from './peer-key.ts'

/** What the string says. */
export interface Invitation {
  /** Names its record in the state. */
  readonly id: string
  /** Multiaddrs of peers, with their ids, to ask one after the other. */
  readonly addresses: readonly string[]
  /** SHA-256 of the authority's public key, hex. */
  readonly authorityHash: string
  /** 32 bytes. */
  readonly seed: Uint8Array
}

/** The record in the agreed state at `/shoal/invitations/<id>`. How often it was used is counted by keys of their own. */
export interface InvitationRecord {
  readonly id: string
  /** Raw Ed25519 public key, base64url. */
  readonly publicKey: string
  /** Wall clock, milliseconds since 1970. */
  readonly expiresMs: number
  /** How many peers may join by it. */
  readonly uses: number
  readonly role: PeerRole
}

/** A new invitation, still without addresses, and the record that makes it good. */
export function createInvitation(
  authorityHash: string, terms: { readonly expiresMs: number; readonly uses: number; readonly role: PeerRole },
): { readonly invitation: Omit<Invitation, 'addresses'>; readonly record: InvitationRecord } {
  const seed = randomBytes(32)
  const id = randomBytes(4).toString('hex')
  return {
    invitation: { id, authorityHash, seed },
    record: { id, publicKey: Buffer.from(ed25519PublicRaw(seed)).toString('base64url'), ...terms },
  }
}

/** The one-line string. */
export function formatInvitation(invitation: Invitation): string {
  const body = Buffer.from(JSON.stringify([
    invitation.id, invitation.addresses.slice(0, invitationMaxAddresses), Buffer.from(invitation.authorityHash, 'hex').toString('base64url'), Buffer.from(invitation.seed).toString('base64url'),
  ]))
  return invitationText(body)
}

/** The inverse of formatInvitation, also for a string that was wrapped or quoted. Throws SHOAL_INVITATION_DAMAGED. */
export function parseInvitation(text: string): Invitation {
  const body = invitationBodyIn(text)
  if (body === undefined) throw invitationDamaged.make({ why: damageOf(text) })
  return fields(body)
}

function damageOf(text: string): string {
  if (text.length > invitationTextMaxChars) return 'it is too long'
  if (text.toLowerCase().includes(invitationPrefix)) return 'its checksum does not match, so a part is missing or changed'
  return /shoal\d+\./.test(text) ? 'it was created by a newer version of Shoal' : `it does not begin with ${invitationPrefix}`
}

function fields(body: Buffer): Invitation {
  let value: unknown
  try {
    value = JSON.parse(body.toString())
  } catch (error) {
    throw invitationDamaged.make({ why: 'its content cannot be read' }, error)
  }
  const [id, addresses, hash, seed] = Array.isArray(value) ? value.map((item: unknown) => item) : []
  if (typeof id !== 'string' || typeof hash !== 'string' || typeof seed !== 'string' || !Array.isArray(addresses)) {
    throw invitationDamaged.make({ why: 'its content has an unexpected format' })
  }
  const seedBytes = Buffer.from(seed, 'base64url')
  const hashBytes = Buffer.from(hash, 'base64url')
  const list = addresses.filter((address): address is string => typeof address === 'string')
  if (seedBytes.length !== 32 || hashBytes.length !== 32 || list.length === 0) throw invitationDamaged.make({ why: 'its content has an unexpected format' })
  return { id, addresses: list, authorityHash: hashBytes.toString('hex'), seed: seedBytes }
}
