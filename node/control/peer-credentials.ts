// Shows the API server the certificates and invitations that peers issue, so that it can list and revoke them.
import type { Clock } from '../base/clock.ts'
import { askedBy, certificatesIn } from '../identity/certificates.ts'
import type { PeerCredentials } from '../identity/credentials.ts'
import { deleteInvitation, listInvitations } from '../peer/joining/invitations.ts'
import { acceptedCertificates, describeCertificate } from '../peer/keys/issued.ts'
import type { Peer } from '../peer/peer.ts'
import { readPeer } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'

/** By this peer's copy of the state. */
export function peerCredentials(
  store: StateReader,
  peer: Pick<Peer, 'keys' | 'commit'>,
  clock: Clock,
): PeerCredentials {
  const present = (): string => peer.keys.authorities() ?? ''
  return {
    describe: (certificate) => {
      const authority = certificatesIn(present()).find(({ publicKey }) => certificate.verify(publicKey))
      return authority && describeCertificate(certificate, authority, askedBy(certificate.subjectAltName) ?? '')
    },
    certificates: (seen) => {
      const accepted = acceptedCertificates(store, seen, { present: present(), former: peer.keys.formerAuthorities() })
      return accepted.map((record) => ({ ...record, node: readPeer(store, record.askedBy)?.name }))
    },
    invitationIds: () => listInvitations(store).map(({ id }) => id),
    deleteInvitation: (id) => deleteInvitation({ store, clock, commit: peer.commit.bind(peer) }, id),
  }
}
