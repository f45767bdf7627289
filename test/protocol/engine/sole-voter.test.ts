// Who has the only vote of two peers: the choice as a table, and its way there on whole engines in virtual time.
import { deepEqual, equal } from 'node:assert/strict'
import { preferredSoleVoter } from '../../../protocol/engine/sole-voter.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { record, TestCluster } from './harness.ts'

type Fields = Partial<PeerRecord>

const onInternet: Fields = { endpoints: ['/ip4/203.0.113.7/tcp/7447'] }
const atHome: Fields = { endpoints: ['/ip4/192.168.1.7/tcp/7447'] }
const named: Fields = { endpoints: ['/dns4/server.example/tcp/7447', '/ip4/172.31.0.7/tcp/7447'] }

const choices: readonly (readonly [string, Fields, Fields, string | undefined])[] = [
  ['neither of two at home', atHome, atHome, undefined],
  ['neither of two servers', onInternet, onInternet, undefined],
  ['the public one', atHome, onInternet, 'b'],
  ['the public one, though the other has lent the vote', { ownsVote: true }, onInternet, 'b'],
  ['the lender among two at home', { ownsVote: true }, atHome, 'a'],
  ['the lender among two servers', onInternet, { ...onInternet, ownsVote: true }, 'b'],
  ['one with a DNS name in another zone', atHome, { ...named, zone: 'cloud' }, 'b'],
  ['none for a DNS name in the same zone', atHome, named, undefined],
  ['none that sleeps', atHome, { ...onInternet, sleeps: true }, undefined],
  ['none that leaves', atHome, { ...onInternet, leaving: true }, undefined],
  ['no witness', atHome, { ...onInternet, role: 'witness' }, undefined],
]

function change(cluster: TestCluster, id: string, fields: Fields): void {
  cluster.propose(id, { peer: { ...record(id), ...fields } })
}

/** Waits until the peer votes alone, and checks that this lasts. */
function votesAlone(cluster: TestCluster, id: string): void {
  cluster.until(`${id} to vote alone`, 20_000, () => cluster.voters().join() === id)
  const { term } = cluster.peer(id).engine.status()
  cluster.run(10_000)
  deepEqual([cluster.voters(), cluster.peer(id).engine.status().term], [[id], term])
}

function writes(cluster: TestCluster, id: string): void {
  cluster.run(5_000)
  cluster.propose(id, { set: 'x' })
  cluster.until(`a write through ${id}`, 5_000, () => cluster.peer(id).state.values.includes('x'))
}

describe('protocol / engine / sole voter', () => {
  for (const [title, a, b, expected] of choices) {
    it(`prefers ${title}`, () => {
      equal(
        preferredSoleVoter([
          { ...record('a'), ...a },
          { ...record('b'), ...b },
        ]),
        expected,
      )
    })
  }

  it('a box that has the vote gives it to the server, which then reboots and writes without the box', () => {
    const cluster = TestCluster.start(['box', 'server'])
    votesAlone(cluster, 'box')
    change(cluster, 'server', onInternet)
    votesAlone(cluster, 'server')
    deepEqual(cluster.peer('server').engine.status().configuration.learners, ['box'])
    cluster.crash('server')
    cluster.crash('box')
    cluster.restart('server')
    writes(cluster, 'server')
  })

  it('the vote stays with the box while the server does not answer', () => {
    const cluster = TestCluster.start(['box', 'server'])
    votesAlone(cluster, 'box')
    cluster.isolate('server')
    cluster.propose('box', { peer: { ...record('server'), ...onInternet } })
    writes(cluster, 'box')
    cluster.heal()
    votesAlone(cluster, 'server')
  })

  it('a lent vote goes back after the boot, and not during the shutdown', () => {
    const cluster = TestCluster.start(['a', 'b'])
    votesAlone(cluster, 'a')
    cluster.peer('a').engine.room(true)
    change(cluster, 'a', { leaving: true })
    cluster.until('b to vote', 20_000, () => cluster.voters().join() === 'b')
    change(cluster, 'a', { ownsVote: true })
    votesAlone(cluster, 'b')
    cluster.crash('a')
    writes(cluster, 'b')
    cluster.restart('a')
    votesAlone(cluster, 'a')
  })

  it('the server keeps the vote when three machines become two', () => {
    const cluster = TestCluster.start(['a', 'b', 'server'])
    change(cluster, 'server', onInternet)
    cluster.until('three voters', 20_000, () => cluster.voters().length === 3)
    change(cluster, 'b', { leaving: true })
    votesAlone(cluster, 'server')
  })

  for (const lost of ['a', 'b', 'server']) {
    it(`a server and two boxes survive the loss of ${lost}`, () => {
      const cluster = TestCluster.start(['a', 'b', 'server'])
      change(cluster, 'server', { ...onInternet, ownsVote: true })
      cluster.run(20_000)
      cluster.crash(lost)
      writes(cluster, lost === 'a' ? 'b' : 'a')
    })
  }
})
