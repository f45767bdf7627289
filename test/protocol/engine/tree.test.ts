// The tree of a large cluster: its shape, and real engines that pass entries along it while parents fail.
import { strict as assert } from 'node:assert'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { treeDigestMs, treeFanout, treePatienceMs } from '../../../protocol/engine/limits.ts'
import { isLarge } from '../../../protocol/engine/size.ts'
import { parentOf } from '../../../protocol/engine/tree.ts'
import { record, TestCluster } from './harness.ts'

const names = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, at) => `${prefix}${at}`)

describe('protocol / engine / size', () => {
  const system = (machines: number, level: number) => ({
    peers: names('m', machines).map((id) => record(id)),
    assignments: [],
    level,
  })

  it('a cluster is large with more than 24 machines or with a follower, and never below the feature level', () => {
    assert.equal(isLarge(system(24, sizeLevel)), false)
    assert.equal(isLarge(system(25, sizeLevel)), true)
    assert.equal(isLarge(system(100, sizeLevel - 1)), false)
    assert.equal(
      isLarge({ ...system(0, sizeLevel), peers: [record('a'), { ...record('f'), role: 'guest', trusted: true }] }),
      true,
    )
  })
})

describe('protocol / engine / tree', () => {
  it('no peer has more than three children, and 5 voters reach 100 mirrors in three hops', () => {
    const tree = { voters: names('v', 5), mirrors: names('m', 100) }
    const hops = (peer: string | undefined): number =>
      peer?.startsWith('m') === true ? 1 + hops(parentOf(peer, tree)) : 0
    const children = Map.groupBy(tree.mirrors, (mirror) => parentOf(mirror, tree))
    assert.equal(children.has(undefined), false)
    assert.equal(Math.max(...children.values().map(({ length }) => length)), treeFanout)
    assert.equal(Math.max(...tree.mirrors.map(hops)), 3)
  })

  it('without a voter the first mirror has no parent, and is that of others', () => {
    const tree = { voters: [], mirrors: names('m', 3) }
    assert.deepEqual(
      tree.mirrors.map((mirror) => parentOf(mirror, tree)),
      [undefined, 'm0', 'm0'],
    )
  })
})

/** Three voters and three mirrors, whose parent does not lead. */
function large(level = sizeLevel) {
  const cluster = TestCluster.start(['z', 'b', 'c', 'd', 'e', 'f'], { maxVoters: 3, level, smallUpTo: 0 })
  const parents = new Map<string, string>()
  const kinds: string[] = []
  cluster.heard = (from, to, { body }) => {
    if (body.kind === 'subscribe') parents.set(from, to)
    kinds.push(body.kind)
  }
  cluster.until(
    'voters',
    20_000,
    () => cluster.voters().length === 3 && cluster.up.every(({ state }) => state.peers.size === 6),
  )
  cluster.run(3000)
  const child = cluster.up.findLast(({ id }) => !cluster.voters().includes(id))?.id ?? ''
  /** How long a write takes to the child. */
  const write = (value: string, limitMs: number): number => {
    cluster.propose('z', { set: value })
    return cluster.until(value, limitMs, () => cluster.peer(child).state.values.includes(value))
  }
  return { cluster, parents, kinds, child, parent: parents.get(child) ?? '', write }
}

describe('protocol / engine / entries along the tree', () => {
  it('come from the parent at once, and nothing is fetched', () => {
    const { cluster, kinds, parent, write } = large()
    assert.ok(cluster.voters().includes(parent) && parent !== 'z')
    kinds.length = 0
    for (const value of names('value', 20)) write(value, 60)
    assert.ok(kinds.includes('pushed') && !kinds.includes('fetch'))
  })

  it('below the feature level nobody says what an older build does not know', () => {
    const { kinds, write } = large(sizeLevel - 1)
    write('value', 100)
    assert.deepEqual(
      kinds.filter((kind) => ['subscribe', 'unsubscribe', 'pushed'].includes(kind)),
      [],
    )
  })

  it('a parent that dies is replaced at once (P21)', () => {
    const { cluster, parents, child, parent, write } = large()
    cluster.crash(parent)
    write('value', 100)
    assert.notEqual(parents.get(child), parent)
  })

  it('a parent that lives and lags is replaced when the leader says how far it is (P21)', () => {
    const { cluster, parents, child, parent, write } = large()
    cluster.cut.add(`z>${parent}`)
    write('first', treeDigestMs + treePatienceMs + 1100)
    assert.notEqual(parents.get(child), parent)
    write('second', 60)
  })

  it('a parent that only this child cannot hear is replaced while nothing is written', () => {
    const { cluster, parents, child, parent, write } = large()
    cluster.cut.add(`${parent}>${child}`)
    cluster.until('another parent', 5000, () => parents.get(child) !== parent)
    write('value', 60)
  })

  it('what gets lost on the way is fetched, and the parent stays', () => {
    const { cluster, parents, child, parent, write } = large()
    cluster.cut.add(`${parent}>${child}`)
    cluster.propose('z', { set: 'lost' })
    cluster.run(50)
    cluster.heal()
    write('next', 100)
    assert.deepEqual(cluster.peer(child).state.values, ['lost', 'next'])
    assert.equal(parents.get(child), parent)
  })

  it('a mirror that starts again while nothing is written hears from its parent who leads', () => {
    const { cluster, child } = large()
    cluster.persist(child)
    cluster.crash(child)
    cluster.restart(child)
    cluster.until('a lease', 500, () => cluster.peer(child).engine.status().leaseUntilMs > cluster.nowMs)
  })
})
