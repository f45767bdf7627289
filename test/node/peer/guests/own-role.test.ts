// A machine that is trusted, or is not any more, starts again in its new role and with a disk that is fit for it, also
// if it was away when that was agreed. A guest that was removed is refused.
import { strict as assert } from 'node:assert'
import { existsSync } from 'node:fs'
import { OwnRole, roleAnswer } from '../../../../node/peer/guests/own-role.ts'
import { removePeer } from '../../../../node/peer/joining/removal.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster } from '../../../support/peer/peers.ts'

const object = '/registry/core/secrets/default/one'

describe('peer / guests / own role', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  const roleOf = (name: string): string | undefined => cluster.peers.get(name)?.peer.identity.file.role
  const holds = (name: string): boolean => cluster.peers.get(name)?.store.get(object) !== undefined
  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cow', 'ant')
    await cluster.join('gnu', 'ant', 'guest')
    await cluster
      .get('ant')
      .peer.commit(
        { conditions: [], writes: [{ kind: 'put', key: object, value: Buffer.from('{}'), terminating: false }] },
        10_000,
      )
    await eventually('all full peers hold it', () => ['ant', 'bee', 'cow'].every(holds))
  })
  after(() => cluster.end())

  it('a guest that is trusted becomes a full peer and gets the state', async () => {
    await cluster.trust('gnu', true, 'ant')
    await eventually('it runs as a full peer', () => roleOf('gnu') === 'peer', 15_000)
    await eventually('it holds the state', () => holds('gnu'), 15_000)
  })

  it('a full peer that is trusted no more becomes a guest, without log and state', async () => {
    await cluster.trust('cow', false, 'ant')
    await eventually('it runs as a guest', () => roleOf('cow') === 'guest', 15_000)
    await eventually(
      'it has a lease and the table',
      () => cluster.get('cow').peer.lease.valid() && cluster.get('cow').peer.peers().length === 4,
      15_000,
    )
    assert.equal(holds('cow'), false)
    assert.equal(existsSync(cluster.directory('cow').log), false)
  })

  it('one that was away hears of it when it is back', async () => {
    await cluster.kill('gnu')
    await cluster.trust('gnu', false, 'ant')
    await cluster.start('gnu')
    await eventually('it runs as a guest', () => roleOf('gnu') === 'guest', 15_000)
    await eventually('it has a lease', () => cluster.peers.get('gnu')?.peer.lease.valid() === true, 15_000)
    assert.equal(existsSync(cluster.directory('gnu').log), false)
  })

  it('a guest that was removed is refused, and knows it', async () => {
    const { store, peer } = cluster.get('ant')
    const gnu = cluster.get('gnu').peer
    await removePeer(
      { store, clock: systemClock(), commit: peer.commit.bind(peer), voters: () => peer.voters() },
      'gnu',
    )
    await eventually('it knows', () => gnu.removed(), 15_000)
    assert.deepEqual(await gnu.askFullPeer(Buffer.from('{"what":"table"}')), { why: 'no full peer answers' })
  })
})

describe('peer / guests / own role / doubts', () => {
  it('asks again if the role is doubted while an older answer is under way', async () => {
    const answers = [roleAnswer('peer'), roleAnswer('guest')]
    const changes: string[] = []
    const ask = async <Answer>(_: Uint8Array, read: (frame: Uint8Array) => Answer) =>
      read(answers.shift() ?? assert.fail('asked too often'))
    const role = new OwnRole({ clock: systemClock(), peers: { ask }, changed: (to) => changes.push(to) }, 'peer')
    await Promise.all([role.doubt(), role.doubt()])
    assert.deepEqual(changes, ['guest'])
  })
})
