// Messages of membership in a large cluster: between an attached machine and its holder, and among holders. They need
// `sizeLevel`.
import type { PeerId } from '../base/ids.ts'
import type { MembershipMessage, Rumour } from './membership.ts'

/** An attached machine lives. Answered with `MemberStates`, unless it leaves. */
export interface Heartbeat {
  readonly kind: 'heartbeat'
  readonly sequence: number
  /** Up to which of this holder's changes it has all; 0 for none. */
  readonly seen: number
  /** To this holder, as the machine measured it. */
  readonly roundTripMs: number
  readonly leaves: boolean
}

export type StateOf = Pick<Rumour, 'peer' | 'state'>

/** Who lives, as a holder sees it. */
export interface MemberStates {
  readonly kind: 'memberStates'
  /** Of the heartbeat that it answers; 0 if it answers none. */
  readonly sequence: number
  /** The holder misses most holders, or half of them and the leader. */
  readonly isCutOff: boolean
  /** It has the changes after `from` and up to `to`. If `from` is 0, it has all members that are not alive instead. */
  readonly from: number
  readonly to: number
  readonly states: readonly StateOf[]
  /** In an answer: the next heartbeat is wanted so many times later than usual. Absent for 1. */
  readonly pace?: number
}

export interface ListVersion {
  readonly holder: PeerId
  readonly version: number
}

/** Whom a holder hears, and who told it that it leaves. */
export interface HeardList extends ListVersion {
  readonly heard: readonly PeerId[]
  readonly left: readonly PeerId[]
  /** The slowest pace of their heartbeats, and so how late they notice that the holder is gone. Absent for 1. */
  readonly pace?: number
}

export type AttachmentMessage =
  | Heartbeat
  | MemberStates
  /** The lists that a holder has; answered with newer ones. */
  | { readonly kind: 'listVersions'; readonly versions: readonly ListVersion[]; readonly isStarting: boolean }
  /**
   * `isComplete`, to one that is starting: with these it has all lists of a cluster that has been running for a while.
   */
  | { readonly kind: 'heardLists'; readonly lists: readonly HeardList[]; readonly isComplete: boolean }

/** In the order of their numbers on the wire. */
export const attachmentKinds = ['heartbeat', 'memberStates', 'listVersions', 'heardLists'] as const

const kinds: ReadonlySet<string> = new Set(attachmentKinds)

/** Tells the two kinds of messages apart that travel in the zone of membership. */
export const isAttachmentMessage = (message: MembershipMessage | AttachmentMessage): message is AttachmentMessage =>
  kinds.has(message.kind)
