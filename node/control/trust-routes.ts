// What the control socket answers about who belongs to the cluster as what: invitations, and the trust in a machine
// that is there.
import { guestLevel } from '../../protocol/base/levels.ts'
import { isFollower } from '../../protocol/base/roles.ts'
import type { ApiServer } from '../apiserver/api-server.ts'
import { delay } from '../base/clock.ts'
import { parseInvitation } from '../identity/invitation.ts'
import { noAgreement } from '../peer/errors.ts'
import { deleteInvitation, invite, listInvitations, manageTimeoutMs } from '../peer/joining/invitations.ts'
import type { RemovalDeps } from '../peer/joining/removal.ts'
import { changeTrust } from '../peer/joining/trust-change.ts'
import type { Peer } from '../peer/peer.ts'
import { readPeers } from '../peer/records.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import { handling } from './handlers.ts'
import { levelLookMs, newClusterLevelMs } from './limits.ts'
import { type ControlRoutes } from './control-server.ts'

export interface TrustParts {
  readonly peer: Pick<Peer, 'agreed' | 'identity' | 'keys' | 'role'>
  /** Records through which credential an invitation was made. */
  readonly api?: Pick<ApiServer, 'credentials'>
  readonly manage: RemovalDeps
  /** So many machines hold the state. */
  readonly holders?: number
}

/**
 * A new cluster agrees a moment after its first peer started on what all of it knows. Where guests are not known after
 * that, the act itself says why.
 */
async function whenGuestsAreKnown({ store, clock }: RemovalDeps): Promise<void> {
  const endMs = clock.bootMs() + newClusterLevelMs
  while (agreedLevel(store) < guestLevel && clock.bootMs() < endMs) await delay(clock, levelLookMs)
}

/** Routes of `shoal token` and `shoal peer trust`. */
export function trustRoutes({ peer, api, manage, holders }: TrustParts): ControlRoutes {
  return handling({
    invitations: () =>
      Promise.resolve(
        listInvitations(manage.store).map((one) => ({
          ...one,
          hasExpired: Date.parse(one.expires) <= manage.clock.wallMs(),
        })),
      ),
    invite: async ({ body, caller }) => {
      const { ttlSeconds, uses, role } = body
      if (role === 'guest') await whenGuestsAreKnown(manage)
      const lifeMs = ttlSeconds * 1000
      const invitation = await invite(manage, peer.identity.authority, { lifeMs, uses, role })
      const { id } = parseInvitation(invitation)
      await api?.credentials.noteIssued(id, manage.clock.wallMs() + lifeMs, caller?.credential)
      return { invitation }
    },
    deleteInvitation: ({ argument }) => deleteInvitation(manage, argument),
    trustPeer: async ({ argument, body }) => {
      const { trusted } = body
      // If this copy takes the machine for a guest, nothing is written that could be refused; so the copy must not be
      // old.
      await peer.agreed.barrier(manageTimeoutMs)
      await changeTrust({ ...manage, keys: peer.keys, holders }, argument, trusted).catch((error: unknown) => {
        // The others send a guest no entries, so a peer that makes itself one may hear of its new role instead of the
        // answer.
        const isDone = !trusted && argument === peer.identity.file.name && peer.role.confirmed === 'guest'
        if (!isDone || !noAgreement.is(error)) throw error
      })
      return isFollower(readPeers(manage.store).find(({ name }) => name === argument)) ? { follows: true } : {}
    },
  })
}
