// Health and relays in whole engines: who may speak for whom, and what happens below their feature level. What comes of
// faults that last is the simulator's matter (sim/lasting).
import assert from 'node:assert/strict'
import { healthLevel } from '../../../protocol/base/levels.ts'
import type { DirectMessage, Message } from '../../../protocol/message/message.ts'
import { record, systemOf, TestCluster } from './harness.ts'

/** Three peers and the members `g`, a guest, and `w`, a witness without a vote, for whom the test speaks. */
function started(level = healthLevel): TestCluster {
  const cluster = TestCluster.start(['a', 'b', 'c'], { level, works: ['scheduler'] })
  cluster.until('voters', 10_000, () => cluster.voters().length === 3)
  cluster.propose('a', { peer: { ...record('g'), role: 'guest' } })
  cluster.propose('a', { peer: { ...record('w'), role: 'witness', leaving: true } })
  cluster.run(3_000)
  return cluster
}

const holderOf = (cluster: TestCluster): string => cluster.leader()?.state.assignments.get('scheduler')?.peer ?? ''

const complaint = (peer: string): DirectMessage => ({
  zone: 'ownership',
  body: { kind: 'symptoms', peer, symptoms: [{ cause: 'runtime', forMs: 60_000 }], isBusy: false },
})

describe('protocol / engine / health', () => {
  it('believes only a full peer what it says of another node, by a report or as a relay', () => {
    const relayed = (peer: string): Message => ({
      zone: 'relay',
      body: { kind: 'forwarded', peer, message: complaint(peer) },
    })
    for (const about of [complaint, relayed]) {
      const named = ['g', 'w', 'c'].map((from) => {
        const { nowMs, peers } = started()
        const leader = peers.get('a')?.engine
        leader?.step(from, about('b'))
        // The leader reviews once a second.
        return [500, 1_000].flatMap((afterMs) => {
          leader?.tick(nowMs + afterMs, 1_700_000_000_000)
          return leader?.ready()?.verdicts.map(({ peer }) => peer) ?? []
        })
      })
      assert.deepEqual(named, [[], [], ['b']])
    }
  })

  it('takes a verdict only from a full peer', () => {
    const { engine } = started().peer('b')
    const body = { kind: 'verdict', peer: 'b', cause: 'runtime', sinceMs: 1, isExcluded: true } as const
    for (const from of ['g', 'w']) engine.step(from, { zone: 'ownership', body })
    assert.equal(engine.status().unhealthy?.isExcluded, undefined)
    engine.step('a', { zone: 'ownership', body })
    assert.equal(engine.status().unhealthy?.isExcluded, true)
  })

  it('does not suspect a node on the word of one that is excluded for its network', () => {
    const states = (['runtime', 'replication'] as const).map((cause) => {
      const { engine, state } = started().peer('b')
      const health = [{ peer: 'c', cause, sinceMs: 1, isExcluded: true, relapses: 0 }]
      const system = { ...systemOf(state, { level: healthLevel }), health }
      engine.applied({ index: state.index, durableIndex: 0, system })
      const rumour = {
        peer: 'a',
        state: 'suspect',
        incarnation: 99,
        by: 'c',
        addresses: [],
        addressSequence: 0,
      } as const
      engine.step('c', { zone: 'membership', body: { kind: 'news', sequence: 0, rumours: [rumour] } })
      return engine.status().members.find(({ peer }) => peer === 'a')?.state
    })
    assert.deepEqual(states, ['suspect', 'alive'])
  })

  it('relays nothing from or to a guest', () => {
    const cluster = started()
    const passedOn: string[] = []
    cluster.heard = (_from, to, { body }) => void (body.kind === 'forwarded' && passedOn.push(`${body.peer} to ${to}`))
    for (const [from, peer] of [
      ['g', 'a'],
      ['a', 'g'],
      ['c', 'a'],
    ] as const) {
      cluster.peer('b').engine.step(from, { zone: 'relay', body: { kind: 'forward', peer, message: complaint(from) } })
    }
    cluster.drain(cluster.peer('b'))
    assert.deepEqual(passedOn, ['c to a'])
  })

  it('below its feature level sends nothing new, and a node still knows its own symptom', () => {
    const cluster = started(healthLevel - 1)
    cluster.heard = (_from, _to, { zone, body }) => assert.ok(zone !== 'relay' && body.kind !== 'symptoms', body.kind)
    cluster.cut.add('a>b').add('b>a')
    cluster.peer('c').engine.symptoms([{ cause: 'runtime', forMs: 0 }])
    cluster.run(20_000)
    const { cause, isExcluded } = cluster.peer('c').engine.status().unhealthy ?? {}
    assert.deepEqual([cause, isExcluded], ['runtime', false])
  })

  it('at any level a work moves from a holder whose loops turn on a state that stands still', () => {
    const cluster = started(healthLevel - 1)
    const run = (seconds: number): void => {
      for (let second = 0; second < seconds; second++) {
        const reports = [...cluster.peer('b').state.assignments.values()].map((row) => ({
          ...row,
          progress: cluster.nowMs,
        }))
        for (const { engine } of cluster.up) engine.report(reports)
        cluster.propose('b', { set: `${cluster.nowMs}` })
        cluster.run(1_000)
      }
    }
    const holder = holderOf(cluster)
    run(20)
    assert.equal(holderOf(cluster), holder)
    cluster.stalled.add(holder)
    run(20)
    assert.notEqual(holderOf(cluster), holder)
  })
})
