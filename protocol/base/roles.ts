// As what a machine belongs to the cluster. A peer is trusted: it holds the state and may vote and sign. A witness only
// votes. A guest runs Pods and has of the state what those need. A follower is a trusted machine of a large cluster
// that does not hold the state just now: for all code that does not care it is a guest.

export type PeerRole = 'peer' | 'witness' | 'guest'

/** A role, and whether a guest is trusted. */
export interface Standing {
  readonly role: PeerRole
  /** Of a follower, whose role is `guest`. Nobody else has it. */
  readonly trusted?: true
}

/**
 * What the agreed table says of a member's role. A follower has a role of its own there, and no further field: under
 * older builds a guest could write any field into its own record, but never another role.
 */
export type StoredRole = PeerRole | 'follower'

/** The role that a record names; one that names none is from a time when all were peers. */
export function peerRole(value: unknown): PeerRole {
  if (value === 'guest' || value === 'follower') return 'guest'
  return value === 'witness' ? value : 'peer'
}

/** What the role that is stored in a record means. */
export const standingOf = (stored: unknown): Standing =>
  stored === 'follower' ? { role: 'guest', trusted: true } : { role: peerRole(stored) }

/** The reverse of `standingOf`. */
export const storedRole = (member: Standing): StoredRole => (isFollower(member) ? 'follower' : member.role)

/** Whether a machine is trusted and does not hold the state. */
export const isFollower = (member: Partial<Standing> | undefined): boolean =>
  member?.role === 'guest' && member.trusted === true

/** Whether a machine holds the state, or may at any time be made to. */
export const isTrusted = (member: Partial<Standing> | undefined): boolean =>
  member?.role === 'peer' || isFollower(member)

/** Whether a machine is a guest and no more: its word counts for itself alone. */
export const isUntrustedGuest = (member: Partial<Standing> | undefined): boolean =>
  member?.role === 'guest' && member.trusted !== true
