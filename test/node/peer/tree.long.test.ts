// A large cluster of real peers over real connections: three voters, two mirrors that get their entries from one of
// these, and a follower whose lease is renewed in bulk. The leader and the mirrors' parent are killed in turn.
import { equal, ok } from 'node:assert/strict'
import { putJson } from '../../../node/peer/records.ts'
import { agreedLevel } from '../../../node/peer/writes/feature-levels.ts'
import { required } from '../../../protocol/base/assert.ts'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { parentOf } from '../../../protocol/engine/tree.ts'
import { eventually } from '../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../support/peer/peers.ts'

const patienceMs = 60_000

describe('peer / the tree and leases in bulk', function () {
  this.timeout(4 * patienceMs)
  const cluster = new TestCluster({ holders: 5, maxVoters: 3 })
  after(() => cluster.end())

  const withRole = (...roles: readonly string[]): TestPeer[] =>
    [...cluster.peers.values()].filter(({ peer }) => roles.includes(peer.status()?.role ?? ''))
  const leaseUntilMs = (): number => cluster.get('follower').peer.status()?.leaseUntilMs ?? 0
  let written = 0

  /** Writes through each mirror reach all holders, and the follower's lease is renewed by the one that leads. */
  async function isWhole(): Promise<void> {
    const leader = await cluster.leader()
    for (const { peer } of withRole('mirror')) {
      const key = `/registry/core/configmaps/default/write-${++written}`
      const result = await peer.commit({ conditions: [], writes: [putJson(key, {})] }, patienceMs)
      equal(result.kind, 'applied')
      await eventually(
        key,
        () => withRole('leader', 'voter', 'mirror').every(({ store }) => store.get(key) !== undefined),
        patienceMs,
      )
    }
    const before = leaseUntilMs()
    await eventually(
      'a new lease',
      () => leaseUntilMs() > before && cluster.get('follower').peer.status()?.leader === leader.peer.peerId,
      patienceMs,
    )
  }

  it('changes reach the mirrors, and the follower has a lease', async () => {
    const { store } = await cluster.init('ant')
    await eventually('the level', () => agreedLevel(store) >= sizeLevel, patienceMs)
    for (const name of ['bee', 'cat', 'dog', 'elk', 'follower']) await cluster.join(name, 'ant')
    await eventually('their roles', () => withRole('voter').length === 2 && withRole('mirror').length === 2, patienceMs)
    ok(cluster.get('follower').peer.status()?.attachment !== undefined)
    await isWhole()
  })

  it('also without their parent, and without the leader', async () => {
    const parent = parentOf('', { voters: cluster.get('ant').peer.voters(), mirrors: [] })
    const { name } = required(
      [...cluster.peers.values()].find(({ peer }) => peer.peerId === parent),
      'the parent',
    )
    await cluster.kill(name)
    await isWhole()
    await cluster.start(name)
    await isWhole()
    await cluster.kill((await cluster.leader()).name)
    await isWhole()
  })
})
