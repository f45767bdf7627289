// A guest among real peers: it is alive for the others, has a lease and the table, and nothing else of the state.
// Neither the loss of the leader nor that of everybody keeps it from going on.
import { strict as assert } from 'node:assert'
import { existsSync } from 'node:fs'
import type { Transaction } from '../../../../protocol/message/transaction.ts'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { noAgreement } from '../../../../node/peer/errors.ts'
import { highestLevel, tableAskMs } from '../../../../node/peer/limits.ts'
import { levelKeyOf, parseObject, peerKeyOf, putJson } from '../../../../node/peer/records.ts'
import { filesWith } from '../../../support/clusters/disk-search.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster } from '../../../support/peer/peers.ts'

const secret = 'a-word-that-no-guest-ever-hears'
const put = (name: string): Transaction => ({
  conditions: [],
  writes: [
    {
      kind: 'put',
      key: `/registry/core/secrets/default/${name}`,
      value: Buffer.from(JSON.stringify({ metadata: {}, secret })),
      terminating: false,
    },
  ],
})

/** Sooner than a guest that hears of nothing asks again. */
const heardMs = tableAskMs * 0.8

describe('peer / guests / guest', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cow', 'ant')
    await cluster.join('gnu', 'bee', 'guest')
    await eventually('three voters', () => cluster.get('ant').peer.status()?.configuration.voters.length === 3)
  })
  after(() => cluster.end())

  it('is alive for the others, and has a lease and the table', async () => {
    const { peer } = cluster.get('gnu')
    await eventually('it has a lease', () => peer.lease.valid())
    await eventually(
      'it knows everybody',
      () =>
        peer
          .peers()
          .map(({ name, role }) => `${name} ${role}`)
          .join() === 'ant peer,bee peer,cow peer,gnu guest',
    )
    assert.equal(peer.status()?.role, 'guest')
    for (const name of ['ant', 'bee', 'cow'])
      assert.equal(
        cluster
          .get(name)
          .peer.members.members()
          .find((member) => member.name === 'gnu')?.state,
        'alive',
      )
  })

  it('holds no object, neither in its store nor on its disk', async () => {
    await cluster.get('ant').peer.commit(put('one'), 10_000)
    const gnu = cluster.get('gnu')
    await gnu.peer.commit({ conditions: [], writes: [putJson(levelKeyOf(gnu.peer.peerId), highestLevel)] }, 10_000)
    await gnu.store.flush()
    const keys = gnu.store.range('/').items.map(({ key }) => key)
    assert.ok(keys.includes(peerKeyOf(gnu.peer.peerId)))
    assert.deepEqual(
      keys.filter(
        (key) => key.startsWith('/registry/') || (key.startsWith('/shoal/keys/') && key !== '/shoal/keys/authority'),
      ),
      [],
    )
    assert.equal(parseObject(gnu.store.get('/shoal/keys/authority')?.value)?.['boxes'], undefined)
    assert.equal(existsSync(gnu.directory.log), false)
    assert.deepEqual(filesWith(secret, gnu.directory.path), [])
  })

  it('has agreed what it may write of itself, and nothing else', async () => {
    const { peer, store } = cluster.get('gnu')
    const key = peerKeyOf(peer.peerId)
    const record = parseObject(store.get(key)?.value)
    assert.equal(
      (await peer.commit({ conditions: [], writes: [putJson(key, { ...record, note: 'moved' })] }, 10_000)).kind,
      'applied',
    )
    // Another full peer may have taken the write.
    await cluster.get('ant').peer.agreed.barrier(10_000)
    assert.equal(parseObject(cluster.get('ant').store.get(key)?.value)?.['note'], 'moved')
    assert.equal(parseObject(store.get(key)?.value)?.['note'], 'moved')
    const refused = (error: unknown): boolean => noAgreement.is(error) && error.details.reason === 'overloaded'
    await assert.rejects(peer.commit(put('of-the-guest'), 10_000), refused)
    await assert.rejects(
      peer.commit({ conditions: [], writes: [putJson(key, { ...record, role: 'peer' })] }, 10_000),
      refused,
    )
  })

  it('hears at once of a change of the table', async () => {
    const { peer, store } = cluster.get('gnu')
    await eventually('it has a leader, and asks seldom', () => peer.status()?.leader !== undefined)
    await peer.commit({ conditions: [], writes: [putJson(levelKeyOf(peer.peerId), highestLevel)] }, 10_000)
    const { peerId } = await createPeerKey()
    const key = peerKeyOf(peerId)
    await cluster
      .get('bee')
      .peer.commit({ conditions: [], writes: [putJson(key, { peer: peerId, name: 'emu', role: 'guest' })] }, 10_000)
    await eventually('it knows the newcomer', () => store.get(key) !== undefined, heardMs)
    await cluster.get('bee').peer.commit({ conditions: [], writes: [{ kind: 'delete', key }] }, 10_000)
    await eventually('it knows that it left', () => store.get(key) === undefined, heardMs)
  })

  it('finds the next leader when the leader is killed', async () => {
    const { peer } = cluster.get('gnu')
    const old = await cluster.leader()
    await eventually('it knows the leader', () => peer.status()?.leader === old.peer.peerId)
    await cluster.kill(old.name)
    const next = await cluster.leader()
    await eventually(
      'it has a lease of the next one',
      () => peer.status()?.leader === next.peer.peerId && peer.lease.valid(),
      heardMs,
    )
    await cluster.start(old.name)
  })

  it('starts while all others are away, and knows them', async () => {
    for (const name of ['gnu', 'ant', 'bee', 'cow']) await cluster.kill(name)
    const { peer } = await cluster.start('gnu')
    assert.deepEqual(
      peer.peers().map(({ name }) => name),
      ['ant', 'bee', 'cow', 'gnu'],
    )
    for (const name of ['ant', 'bee', 'cow']) await cluster.start(name)
    await eventually('it has a lease again', () => peer.lease.valid(), 15_000)
  })
})
