// The table on its way from full peers to a guest, without a network between them: what travels, how much, and whose
// answers count.
import { strict as assert } from 'node:assert'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { answerFrameBytes, questionFrameBytes } from '../../../../node/peer/limits.ts'
import { FullPeers } from '../../../../node/peer/guests/full-peers.ts'
import { GuestDesk } from '../../../../node/peer/guests/guest-desk.ts'
import { GuestTable } from '../../../../node/peer/guests/guest-table.ts'
import {
  authorityKey,
  clusterKey,
  dataKeyKeyOf,
  isForGuests,
  parseObject,
  peerKeyOf,
  putJson,
  readPeers,
  readRemoved,
  removedKeyOf,
  upgradeKey,
} from '../../../../node/peer/records.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { maxMembers } from '../../../../protocol/membership/limits.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'

const clock = systemClock()

/** A full peer with a table of its own. */
class FullPeer {
  readonly table = new AgreedTable()
  readonly desk = new GuestDesk({
    store: this.table.store,
    leader: () => 'ant',
    commit: (transaction) => this.table.commit(transaction),
    barrier: () => Promise.resolve(),
    clock,
    guests: () => [],
    ask: () => assert.fail('nobody is told'),
  })

  constructor() {
    this.table.write(putJson(clusterKey, { cluster: 'one', incarnation: 1, createdMs: 0 }))
    this.table.member('ant', 'peer', '192.0.2.1')
    this.table.member('gnu', 'guest', '192.0.2.2')
  }
}

describe('peer / guests / table', () => {
  const ant = new FullPeer()
  const peers = new Map([['ant', ant]])
  const answers: number[] = []
  const store = memoryStore({ clock, metrics: noMetrics })
  let changes = 0
  const fullPeers = new FullPeers({
    clock,
    peers: () => [...peers.keys()],
    ask: async (to, frame) => {
      assert.ok(frame.length <= questionFrameBytes)
      const answer = (await peers.get(to)?.desk.answer('gnu', frame)) ?? assert.fail('no answer')
      answers.push(answer.length)
      return { frame: answer }
    },
  })
  const table = new GuestTable({
    store,
    clock,
    peers: fullPeers,
    changed: () => {
      changes++
    },
  })
  const look = async (): Promise<readonly number[]> => {
    answers.length = 0
    ant.desk.changed()
    await table.look()
    return answers
  }

  it('has who belongs to the cluster and who leads, and nothing sealed', async () => {
    ant.table.write(
      putJson(authorityKey, { certificate: 'of the authority', earlier: [], boxes: { ant: 'sealed' } }),
      putJson(dataKeyKeyOf('ant'), { box: 'sealed' }),
      { kind: 'put', key: '/registry/core/secrets/default/one', value: Buffer.from('{}'), terminating: false },
    )
    await look()
    assert.deepEqual(readPeers(store), readPeers(ant.table.store))
    assert.equal(table.leader, 'ant')
    assert.equal(changes, 1)
    assert.deepEqual(parseObject(store.get(authorityKey)?.value), { certificate: 'of the authority', earlier: [] })
    assert.deepEqual(
      store.range('/').items.filter(({ key }) => !isForGuests(key)),
      [],
    )
  })

  it('is asked for in a few bytes while nothing changes, and then only for what did', async () => {
    assert.ok((await look()).every((bytes) => bytes < 100))
    assert.equal(changes, 1)
    ant.table.member('bee', 'peer', '192.0.2.3')
    ant.table.write({ kind: 'delete', key: peerKeyOf('gnu') }, putJson(removedKeyOf('gnu'), { name: 'gnu' }))
    assert.ok((await look()).every((bytes) => bytes < 2_000))
    assert.deepEqual(
      readPeers(store).map(({ name }) => name),
      ['ant', 'bee'],
    )
    assert.deepEqual(readRemoved(store), ['gnu'])
    assert.equal(changes, 2)
  })

  it('comes in several answers for a thousand members, and counts when all are here', async () => {
    for (let number = 0; number < 1_000; number++)
      ant.table.member(`member-with-a-name-of-its-own-${number}`, 'guest', '192.0.2.4', '2001:db8::1', '2001:db8::2')
    const sizes = await look()
    assert.ok(sizes.length > 2 && sizes.every((bytes) => bytes <= questionFrameBytes), sizes.join())
    assert.equal(changes, 3)
    assert.deepEqual(readPeers(store), readPeers(ant.table.store))
    assert.equal((await look()).length, 1)
  })

  it('reaches guests whatever a member writes of itself', async () => {
    const liar = { peer: 'gnu', name: 'gnu', role: 'guest', addresses: [], zone: '', more: '"'.repeat(40_000) }
    ant.table.write(putJson(peerKeyOf('gnu'), liar))
    ant.table.member('fox', 'peer', '192.0.2.6')
    assert.ok(
      (await look()).every((bytes) => bytes <= questionFrameBytes),
      answers.join(),
    )
    const names = readPeers(store).map(({ name }) => name)
    assert.deepEqual([names.includes('fox'), names.includes('gnu')], [true, false])
  })

  it('has the wish of an upgrade, which names all members, however many they are', async () => {
    const id = '12D3KooWEXbmCFSyDf5wEYQFBPkCpPhkNFUmhQHStXFWJYhzX3rH'
    const wish = {
      id: 'one',
      from: Object.fromEntries(Array.from({ length: maxMembers }, (_, i) => [`${id}${i}`, '1.2.3'])),
    }
    ant.table.write(putJson(upgradeKey, wish))
    assert.ok(
      (await look()).every((bytes) => bytes <= answerFrameBytes),
      answers.join(),
    )
    assert.deepEqual(parseObject(store.get(upgradeKey)?.value), wish)
  })

  it('is not taken of a peer that is behind, and of the next one instead', async () => {
    peers.clear()
    peers.set('old', new FullPeer())
    assert.equal(await table.look(), false)
    peers.set('ant', ant)
    ant.table.member('cow', 'peer', '192.0.2.5')
    await look()
    assert.ok(readPeers(store).some(({ name }) => name === 'cow'))
    assert.equal(readPeers(store).length, readPeers(ant.table.store).length - 1, 'all but the liar')
  })
})
