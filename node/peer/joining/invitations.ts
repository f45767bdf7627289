// Invitations in the agreed state: making, listing and deleting them. The string with the secret is shown once, when the
// invitation is made; the state keeps what is needed to recognise it.
import { guestLevel } from '../../../protocol/base/levels.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import type { PeerRole } from '../../../protocol/base/roles.ts'
import { isPublic } from '../../../protocol/paths/endpoints.ts'
import { delay, timestamp, type Clock } from '../../base/clock.ts'
import type { InvitationSummary } from '../../base/control.ts'
import { authorityHash } from '../../identity/ca.ts'
import { invitationUnknown } from '../../identity/errors.ts'
import { createInvitation, formatInvitation } from '../../identity/invitation.ts'
import type { StateReader } from '../../store/types.ts'
import { outerAddresses } from '../addresses.ts'
import { guestsNotYet, noAgreement } from '../errors.ts'
import { invitationKeyOf, invitationRecord, invitationsPrefix, invitationUsesPrefix, parseObject, putJson, readPeers } from '../records.ts'

/** What the management of the cluster's own records needs. */
export interface ManageDeps {
  readonly store: StateReader
  readonly clock: Clock
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
  /** Where this peer is reached now: after a move the agreed table may not say so yet. */
  readonly own?: () => Pick<PeerRecord, 'peer' | 'addresses' | 'endpoints'>
}

const lookEveryMs = 50

/** How long a management command waits for agreement. */
export const manageTimeoutMs = 20_000

export interface InvitationTerms {
  readonly lifeMs: number
  readonly uses: number
  readonly role: PeerRole
}

/** Makes an invitation to the cluster of this authority (PEM); answers the string. Throws SHOAL_NO_AGREEMENT, SHOAL_GUESTS_NOT_YET. */
export async function invite(deps: ManageDeps, authority: string, terms: InvitationTerms): Promise<string> {
  const { lifeMs, uses, role } = terms
  const { invitation, record } = createInvitation(authorityHash(authority), { expiresMs: deps.clock.wallMs() + lifeMs, uses, role })
  const key = invitationKeyOf(record.id)
  const result = await deps.commit({
    conditions: [{ kind: 'absent', key }, ...(role === 'guest' ? [{ kind: 'featureLevel' as const, atLeast: guestLevel }] : [])], writes: [putJson(key, record)],
  }, manageTimeoutMs)
  if (result.kind === 'refused' && result.condition === 1) throw guestsNotYet.make({})
  if (result.kind === 'refused') throw noAgreement.make({ reason: 'overloaded' })
  return formatInvitation({ ...invitation, addresses: await addressesToJoin(deps) })
}

const isPublicAddress = (address: string): boolean => isPublic(address.split('/')[2] ?? '')

/** Where a machine can join. A peer that started a moment ago may still have its own address agreed, and be the only one. */
async function addressesToJoin({ store, clock, own }: ManageDeps): Promise<readonly string[]> {
  const endMs = clock.bootMs() + manageTimeoutMs
  for (;;) {
    // Only full peers let anybody in. Read after the write was applied here: a peer that joined a moment ago knows the others by now.
    const self = own?.()
    const addresses = readPeers(store).filter(({ role }) => role === 'peer')
      .flatMap((record) => outerAddresses(record.peer === self?.peer ? self : record).slice(0, 2).map((address) => `${address}/p2p/${record.peer}`))
    // An address of somebody else's LAN leads nowhere, and takes seconds to say so.
    if (addresses.length > 0) return addresses.toSorted((a, b) => Number(isPublicAddress(b)) - Number(isPublicAddress(a)))
    if (clock.bootMs() >= endMs) throw noAgreement.make({ reason: 'behind' })
    await delay(clock, lookEveryMs)
  }
}

/** All invitations, the expired and used-up ones too. */
export function listInvitations(store: StateReader): readonly InvitationSummary[] {
  const records = store.range(invitationsPrefix).items.map((item) => invitationRecord(parseObject(item.value))).filter((record) => record !== undefined)
  return records.map((record) => ({
    id: record.id, expires: timestamp(record.expiresMs), usesLeft: Math.max(0, record.uses - store.count(invitationUsesPrefix(record.id))), role: record.role,
  }))
}

/** Deletes an invitation; nobody can join by it any more. Throws SHOAL_INVITATION_UNKNOWN, SHOAL_NO_AGREEMENT. */
export async function deleteInvitation(deps: ManageDeps, id: string): Promise<void> {
  const key = invitationKeyOf(id)
  const uses = deps.store.range(invitationUsesPrefix(id)).items.map((item) => ({ kind: 'delete' as const, key: item.key }))
  const result = await deps.commit({ conditions: [{ kind: 'present', key, live: false }], writes: [{ kind: 'delete', key }, ...uses] }, manageTimeoutMs)
  if (result.kind === 'refused') throw invitationUnknown.make({ id })
}
