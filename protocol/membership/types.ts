// What membership says about peers, and the door through which it is driven. Membership is soft: it may take an
// endpoint out of service at once, but only the agreed log removes a peer or moves its work.
import type { BootMs, PeerId } from '../base/ids.ts'
import type { MembershipMessage } from '../message/membership.ts'

/** How a peer looks from here. `left` was said by the peer itself. */
export type MemberState = 'alive' | 'suspect' | 'dead' | 'left'

/** Addresses are hints, ordered by a sequence number that the peer itself raises. */
export interface AddressHint {
  /** Multiaddrs without the peer id, best first. */
  readonly addresses: readonly string[]
  readonly sequence: number
}

export interface Member {
  readonly peer: PeerId
  readonly state: MemberState
  /** Raised by the peer itself to refute a suspicion (SWIM, section 4.2). */
  readonly incarnation: number
  readonly hint: AddressHint
  /** When this state was entered, by the local boot-time clock. */
  readonly sinceMs: BootMs
}

/** Everything membership wants done since it was last asked. */
export interface MembershipOutput {
  readonly send: readonly { readonly to: PeerId; readonly message: MembershipMessage }[]
  /** Members whose state, incarnation or hint changed. */
  readonly changed: readonly Member[]
}

/**
 * What the transport saw: a connection ended or could not be made; or every address of the peer answered that nobody listens
 * there, which its kernel says at once when the process is gone.
 */
export type ConnectionLoss = 'lost' | 'refused'

export interface MembershipOptions {
  readonly self: PeerId
  /** Others take its word for itself only. */
  readonly isGuest?: boolean
  /** Peers have to connect with the others first, and call `announce` when they have. Until then they probe nobody in turn, and newcomers are not probed. */
  readonly arrives?: boolean | undefined
}

/** SWIM with Lifeguard as a state machine. No clock: time comes with each call. */
export interface MembershipMachine {
  /** A peer admitted by the agreed log; starts alive. Known peers only get a newer hint. `isGuest`: its word counts for itself only. */
  admit(peer: PeerId, hint: AddressHint, nowMs: BootMs, isGuest?: boolean): void
  /** One that was just admitted was seen so until now, by other means. If it was dead or had left, it stays so until it speaks. */
  inherit(member: Member): void
  /** A peer removed by the agreed log. */
  remove(peer: PeerId): void
  step(from: PeerId, message: MembershipMessage, nowMs: BootMs): void
  /** `watched`: peers that somebody else asks all the time, and who would say if one of them was silent. */
  tick(nowMs: BootMs, restedMs?: number, watched?: ReadonlySet<PeerId>): void
  /** When a tick has something to do, if nothing happens until then: a probe, news to tell, or the end of a wait. */
  dueMs(): BootMs
  /** A peer answered something else than a ping, or shows itself as often as others would answer. */
  answered(peer: PeerId, nowMs: BootMs): void
  /** The measured round trip to a member: 0 on a LAN, and until it has answered a ping. */
  roundTripMs(peer: PeerId): number
  /** The transport has no connection any more: probe at once instead of waiting for this peer's turn. */
  connectionLost(peer: PeerId, loss: ConnectionLoss, nowMs: BootMs): void
  /** This peer's own new addresses, to be spread. */
  announce(addresses: readonly string[]): void
  /** Tells everybody that this peer leaves on purpose. */
  leave(nowMs: BootMs): void
  /** Everybody, this peer included and first. */
  members(): readonly Member[]
  take(): MembershipOutput
}
