// Clusters whose machines are 300 ms apart, on lines that lose packets. Nobody is taken for dead or voted out for that,
// and real faults are still found.
import assert from 'node:assert/strict'
import { required } from '../../protocol/base/assert.ts'
import type { MemberState } from '../../protocol/membership/types.ts'
import type { SimPeer } from '../../sim/peer.ts'
import { FarCluster, type Layout, type Line } from './far.ts'

const line: Line = { roundTripMs: 300, packetLoss: 0.02 }
const seeds = [1, 2, 3, 4]
const threeSites: Layout = { peers: [0, 1, 2] }
const layouts: Record<string, Layout> = {
  'two peers': { peers: [0, 1] },
  'three sites': threeSites,
  'the leader and another on a LAN, one far': { peers: [0, 0, 1] },
  'the leader far from two on a LAN': { peers: [0, 1, 1] },
  'two peers and a witness': { peers: [0, 1], witness: 2 },
  'a guest beside the leader, and one far from all': { peers: [0, 1, 2], guests: [0, 3] },
  'five voters and a mirror': { peers: [0, 0, 0, 1, 1, 2] },
}

function sees(observer: SimPeer, seen: SimPeer): MemberState | undefined {
  return observer.engine.status().members.find(({ peer }) => peer === seen.id)?.state
}

describe('sim / far (P23)', function () {
  this.timeout(60_000)
  for (const [name, layout] of Object.entries(layouts)) {
    it(`${name}: nobody is suspected, voted out or without a lease`, () => {
      for (const seed of [1, 2]) {
        const far = new FarCluster(seed, layout, line)
        // At rest heartbeats are rarest; with writes there are most packets to lose.
        const applied = seed === 2 ? far.keepWriting(far.cluster.peer(1)) : undefined
        const { searches, ...mistakes } = far.mistakes(120_000)
        assert.deepEqual(mistakes, { suspicions: 0, deaths: 0, elections: 0, lapses: 0 }, `seed ${seed}`)
        assert.ok(searches <= 1, `guests gave their leader up ${searches} times`)
        if (applied !== undefined) assert.ok(applied() > 120, `${applied()} writes in two minutes`)
      }
    })
  }

  it('a leader that falls silent is replaced within 6 s and dead within 12 s', () => {
    for (const seed of seeds) {
      const far = new FarCluster(seed, threeSites, line)
      const leader = required(far.cluster.leader(), 'a leader')
      const others = far.cluster.peers.filter((peer) => peer !== leader)
      far.cutOff(leader)
      const replacedMs = far.run(60_000, () => others.some((peer) => peer === far.cluster.leader()))
      const deadMs = replacedMs + far.run(60_000, () => others.every((peer) => sees(peer, leader) === 'dead'))
      assert.ok(
        replacedMs <= 6000 && deadMs <= 12_000,
        `seed ${seed}: replaced after ${replacedMs} ms, dead after ${deadMs} ms`,
      )
    }
  })

  it('a silent peer on the same LAN is suspected as soon as without a far one', () => {
    for (const seed of seeds) {
      const far = new FarCluster(seed, { peers: [0, 0, 1] }, line)
      const [leader, neighbour] = [far.cluster.peer(0), far.cluster.peer(1)]
      far.cutOff(neighbour)
      const suspectedMs = far.run(60_000, () => sees(leader, neighbour) === 'suspect')
      assert.ok(suspectedMs <= 1500, `seed ${seed}: suspected after ${suspectedMs} ms`)
    }
  })

  it('a peer whose line was gone for a minute is alive to all and writes within 4 s, and unseats nobody (P10)', () => {
    for (const seed of seeds) {
      const far = new FarCluster(seed, threeSites, line)
      const { peers, network } = far.cluster
      const away = far.cluster.peer(2)
      const { term } = away.engine.status()
      far.cutOff(away)
      far.run(60_000)
      network.heal()
      const applied = far.keepWriting(away)
      const isWhole = (): boolean => peers.every((observer) => peers.every((seen) => sees(observer, seen) === 'alive'))
      const backMs = far.run(60_000, () => isWhole() && applied() > 0)
      assert.ok(backMs <= 4000, `seed ${seed}: back after ${backMs} ms`)
      assert.equal(away.engine.status().term, term)
    }
  })
})
