// Claims about members: how one is made of a record, and what can be read from those of others. It keeps nothing.
import type { PeerId } from '../base/ids.ts'
import type { MembershipMessage, Rumour } from '../message/membership.ts'
import type { MemberRecord } from './member-table.ts'

/** Alive or suspect. */
export const present = (record: MemberRecord): boolean => record.state === 'alive' || record.state === 'suspect'

/** Nobody refutes what a guest believes: to it, whoever speaks lives, unless it was the last word before leaving. */
export function isBack({ peer, state }: MemberRecord, { rumours }: MembershipMessage): boolean {
  return state === 'left'
    ? rumours.some((rumour) => rumour.peer === peer && rumour.state === 'alive')
    : state !== 'alive'
}

/** What `by` says of a member. */
export function claim(record: MemberRecord, state: Rumour['state'], by: PeerId): Rumour {
  const addresses = state === 'alive' ? record.addresses : []
  return {
    peer: record.peer,
    state,
    incarnation: record.incarnation,
    by,
    addresses,
    addressSequence: record.addressSequence,
  }
}

/** What a member says of itself. */
export function ownClaim({
  peer,
  state,
  incarnation,
  addresses,
  addressSequence,
}: Omit<MemberRecord, 'suspicion'>): Rumour {
  return { peer, state, incarnation, by: peer, addresses, addressSequence }
}

/** Whether a rumour names these addresses, under their number. */
export function sameHint(rumour: Rumour, own: Pick<MemberRecord, 'addresses' | 'addressSequence'>): boolean {
  return rumour.addressSequence === own.addressSequence && rumour.addresses.join() === own.addresses.join()
}
