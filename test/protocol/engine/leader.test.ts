// The leader's answers to others: once for each proposal, with what a mirror lacks, and a plain no from everybody else.
import { strict as assert } from 'node:assert'
import { TestCluster } from './harness.ts'
import type { Message } from '../../../protocol/message/message.ts'

function answers(cluster: TestCluster, id: string, from: string, message: Message): Message[] {
  const peer = cluster.peer(id)
  peer.engine.step(from, message)
  const found: Message[] = []
  for (let ready = peer.engine.ready(); ready !== undefined; ready = peer.engine.ready()) {
    if (ready.save !== undefined) peer.engine.saved(ready.save.sequence)
    for (const sent of [...ready.send, ...ready.sendAfterSave]) if (sent.to === from && sent.message.zone === 'consensus') found.push(sent.message)
  }
  return found
}

function propose(counter: number, peer = 'm'): Message {
  return { zone: 'consensus', body: { kind: 'propose', proposal: { peer, counter }, command: new TextEncoder().encode('{"set":"x"}') } }
}

describe('protocol / engine / leader', () => {
  it('appends a repeated proposal once, and answers with the entry', () => {
    const cluster = TestCluster.start(['a', 'm'], { maxVoters: 1 })
    cluster.crash('m')
    cluster.run(15_000)
    const before = cluster.peer('a').engine.status().lastIndex
    const first = answers(cluster, 'a', 'm', propose(1))
    assert.equal(cluster.peer('a').engine.status().lastIndex, before + 1)
    const bodies = first.map((message) => message.body)
    const committed = bodies.find((body) => body.kind === 'proposed')
    assert.ok(committed?.kind === 'proposed')
    assert.equal(committed.outcome, 'committed')
    assert.equal(committed.entries[committed.entries.length - 1]?.index, before + 1)
  })

  it('appends nothing in the name of others, nor for who is no member or may not write it', () => {
    const cluster = TestCluster.start(['a', 'm'], { maxVoters: 1 })
    cluster.crash('m')
    cluster.run(15_000)
    const { engine, state } = cluster.peer('a')
    const before = engine.status().lastIndex
    assert.deepEqual(answers(cluster, 'a', 'm', propose(1, 'a')), [])
    const [stranger] = answers(cluster, 'a', 'x', propose(1, 'x'))
    assert.ok(stranger?.body.kind === 'proposed' && stranger.body.outcome === 'notLeader')
    const peers = [...state.peers.values()].map((record) => (record.peer === 'm' ? { ...record, role: 'witness' as const } : record))
    engine.applied({ index: state.index, durableIndex: 0, system: { peers, assignments: [] } })
    const [refused] = answers(cluster, 'a', 'm', propose(1))
    assert.ok(refused?.body.kind === 'proposed' && refused.body.outcome === 'overloaded')
    assert.equal(engine.status().lastIndex, before)
  })

  it('whoever does not lead says so', () => {
    const cluster = TestCluster.start(['a', 'b', 'm'])
    cluster.run(3000)
    const follower = cluster.up.find((peer) => peer.id !== cluster.leader()?.id && peer.id !== 'm')?.id ?? ''
    const [refused] = answers(cluster, follower, 'm', propose(1))
    assert.deepEqual(refused?.body, { kind: 'proposed', proposal: { peer: 'm', counter: 1 }, outcome: 'notLeader', index: 0, entries: [] })
    const [read] = answers(cluster, follower, 'm', { zone: 'consensus', body: { kind: 'read', context: 4, applied: 0, term: 0 } })
    assert.deepEqual(read?.body, { kind: 'readReply', context: 4, outcome: 'notLeader', index: 0, entries: [] })
  })
})

describe('protocol / engine / a new leader among many peers', () => {
  it('watches the voters at once, also one that fell silent with the leader before: all others leave that to the leader', function () {
    this.timeout(60_000)
    const cluster = TestCluster.start(Array.from({ length: 24 }, (_, at) => `p${at + 10}`))
    cluster.until('voters', 20_000, () => cluster.voters().length === 5)
    const before = cluster.leader()?.id ?? ''
    const silent = cluster.voters().find((voter) => voter !== before) ?? ''
    cluster.crash(before)
    cluster.isolate(silent)
    cluster.until('another leader', 5000, () => cluster.leader() !== undefined)
    const suspects = (): boolean => cluster.leader()?.engine.status().members.some(({ peer, state }) => peer === silent && state !== 'alive') === true
    cluster.until('a suspicion', 1800, suspects)
  })
})
