// Trust that changes while machines run: a guest comes to hold the state, a voter loses it, and gets it back under a
// new id, since it has forgotten what it voted.
import { deepStrictEqual, equal, notEqual, ok } from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { X509Certificate } from 'node:crypto'
import { readRemoved } from '../../../../node/peer/records.ts'
import { filesWith } from '../../../support/clusters/disk-search.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const key = '/registry/core/secrets/default/door'
const secret = 'a-word-that-no-guest-keeps'
const servesApi = ({ peer }: TestPeer): boolean =>
  new X509Certificate(peer.identity.serving.certificate).checkHost('kubernetes.default.svc') !== undefined

describe('peer / joining / trust of running peers', function () {
  this.timeout(60_000)
  const cluster = new TestCluster({ maxVoters: 3 })
  const voters = (): readonly string[] => {
    const { peer } = cluster.get('ant')
    return peer
      .peers()
      .filter((record) => peer.voters().includes(record.peer))
      .map(({ name }) => name)
  }
  /** It has started again as this. */
  const becomes = async (name: string, role: string): Promise<TestPeer> => {
    await eventually(`${name} is a ${role}`, () => cluster.peers.get(name)?.peer.identity.file.role === role, 30_000)
    await Promise.all(cluster.restarts)
    return cluster.get(name)
  }

  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cat', 'ant')
    await cluster.join('gnu', 'ant', 'guest')
    await eventually('three voters', () => voters().length === 3, 20_000)
    await cluster.get('ant').peer.commit(
      {
        conditions: [],
        writes: [{ kind: 'put', key, value: Buffer.from(JSON.stringify({ secret })), terminating: false }],
      },
      10_000,
    )
  })
  after(() => cluster.end())

  it('a guest that is trusted has the state, the data key and the names of the API, under its old id', async () => {
    const old = cluster.get('gnu').peer.peerId
    await cluster.trust('gnu', true, 'ant')
    const gnu = await becomes('gnu', 'peer')
    equal(gnu.peer.peerId, old)
    await gnu.peer.agreed.barrier(20_000)
    ok(gnu.store.get(key) !== undefined)
    deepStrictEqual(gnu.peer.keys.dataKey(), cluster.get('ant').peer.keys.dataKey())
    await eventually('its certificate', () => servesApi(gnu), 20_000)
  })

  it('a voter that becomes a guest keeps nothing, and another one votes', async () => {
    await cluster.trust('bee', false, 'ant')
    const bee = await becomes('bee', 'guest')
    deepStrictEqual(voters(), ['ant', 'cat', 'gnu'])
    await eventually('it has a lease', () => bee.peer.lease.valid(), 20_000)
    equal(bee.peer.keys.dataKey(), undefined)
    equal(existsSync(bee.directory.log), false)
    await bee.store.flush()
    deepStrictEqual(filesWith(secret, bee.directory.path), [])
    await eventually('its certificate', () => !servesApi(bee), 20_000)
  })

  it('and when it is trusted again it has a new id, as whoever lost its log (P6)', async () => {
    const old = cluster.get('bee').peer.peerId
    await cluster.trust('bee', true, 'ant')
    const bee = await becomes('bee', 'peer')
    notEqual(bee.peer.peerId, old)
    await bee.peer.agreed.barrier(20_000)
    ok(bee.store.get(key) !== undefined)
    ok(readRemoved(bee.store).includes(old))
  })
})
