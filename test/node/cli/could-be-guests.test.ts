// Which full peers could be guests: those that do not vote, as long as nobody may have to vote in the place of another.
import { deepEqual } from 'node:assert/strict'
import type { PeerStatus } from '../../../node/base/control.ts'
import { couldBeGuests } from '../../../node/cli/could-be-guests.ts'

const peers = (
  ...roles: readonly PeerStatus['role'][]
): { readonly name: string; readonly role: PeerStatus['role']; readonly state: PeerStatus['state'] }[] =>
  roles.map((role, i) => ({ name: `${role}-${i}`, role, state: 'alive' }))

describe('cli / could be guests', () => {
  it('names full peers that do not vote, and nobody else', () => {
    deepEqual(couldBeGuests(peers('leader', 'voter', 'voter', 'mirror', 'guest', 'mirror', 'learner')), [
      'mirror-3',
      'mirror-5',
    ])
    deepEqual(couldBeGuests(peers('leader', 'voter', 'voter')), [])
  })

  it('names nobody while few vote', () => {
    deepEqual(couldBeGuests(peers('leader', 'mirror')), [])
    deepEqual(couldBeGuests(peers('leader', 'witness', 'voter', 'mirror')), [])
  })

  it('names nobody while a voter is not heard: one of them will vote in its place', () => {
    const [leader, ...rest] = peers('leader', 'voter', 'voter', 'mirror')
    deepEqual(couldBeGuests([...rest, { name: leader?.name ?? '', role: 'leader', state: 'dead' }]), [])
  })
})
