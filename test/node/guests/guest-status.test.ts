// The status of a guest: its own picture, and what a full peer adds to it.
import { deepEqual, equal } from 'node:assert/strict'
import type { ClusterStatus, PeerStatus } from '../../../node/base/control.ts'
import { askStatus, tellStatus } from '../../../node/guests/guest-status.ts'
import { statusAnswerMs } from '../../../node/guests/limits.ts'
import { settle } from '../../support/api/fake-api.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('guests / guest status', () => {
  const peer = (name: string, role: PeerStatus['role']): PeerStatus => ({
    name,
    peerId: name,
    address: '',
    apiServer: '',
    role,
    state: 'alive',
    runtime: '',
    rootless: false,
  })
  const status = (change: Partial<ClusterStatus>): ClusterStatus => ({
    cluster: 'c',
    incarnation: 1,
    term: 0,
    leader: 'ant',
    revision: 0,
    featureLevel: 4,
    removed: false,
    peers: [],
    works: [],
    ...change,
  })
  const own = status({
    peers: [peer('ant', 'leader'), peer('bee', 'mirror'), peer('new', 'mirror'), { ...peer('dog', 'guest'), pid: 7 }],
  })
  const full = status({
    term: 5,
    revision: 70,
    works: [{ work: 'scheduler', peer: 'bee', epoch: 2 }],
    peers: [{ ...peer('ant', 'leader'), pid: 9 }, { ...peer('bee', 'voter'), state: 'dead' }, peer('dog', 'guest')],
  })

  it('who votes, works and revision are those of a full peer; who lives is its own view', async () => {
    const told = await askStatus(
      { askFullPeer: (frame) => Promise.resolve({ frame: tellStatus(() => full, frame) ?? new Uint8Array() }) },
      new ManualClock(),
      own,
    )
    deepEqual(told, {
      ...own,
      term: 5,
      revision: 70,
      works: full.works,
      peers: [peer('ant', 'leader'), peer('bee', 'voter'), peer('new', 'mirror'), { ...peer('dog', 'guest'), pid: 7 }],
    })
  })
  it('shows its own view when nobody answers, soon', async () => {
    const clock = new ManualClock()
    equal(await askStatus({ askFullPeer: () => Promise.resolve({ why: 'silent' }) }, clock, own), own)
    const late = askStatus({ askFullPeer: () => new Promise(() => undefined) }, clock, own)
    await settle()
    clock.advance(statusAnswerMs)
    equal(await late, own)
  })
  it('other questions are not for it', () =>
    equal(
      tellStatus(() => full, Buffer.from('{"what":"look"}')),
      undefined,
    ))
})
