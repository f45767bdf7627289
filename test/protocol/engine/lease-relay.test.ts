// Leases in bulk: the machine that asks, its relay, and real engines whose leader answers.
import { strict as assert } from 'node:assert'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { LeaseRelay } from '../../../protocol/engine/lease-relay.ts'
import { Outbox } from '../../../protocol/engine/outbox.ts'
import { RelayedLease } from '../../../protocol/engine/relayed-lease.ts'
import { maxPeersInList } from '../../../protocol/message/limits.ts'
import {
  bulkPeriodMs,
  leaseAskPeriodMs,
  leaseMs,
  relayKeepsMs,
  takeoverMs,
} from '../../../protocol/ownership/limits.ts'
import { record, TestCluster } from './harness.ts'

/** To whom something was sent, and under which sequence. */
function sent(outbox: Outbox): [to: string, sequence: number][] {
  return outbox.take().send.map(({ to, message: { body } }) => [to, 'sequence' in body ? body.sequence : -1])
}

const grant = (sequence: number, refused: readonly string[] = []) =>
  ({ kind: 'bulkGrant', sequence, term: 1, refused }) as const
const relayed = (sequence: number) => ({ kind: 'relayGrant', sequence, term: 1, leader: 'l' }) as const

describe('protocol / engine / lease relay', () => {
  function relayWith(...peers: readonly string[]) {
    const outbox = new Outbox()
    const relay = new LeaseRelay(outbox, 100)
    for (const peer of peers) relay.asked(peer, 1, 0)
    return { outbox, relay }
  }

  it('asks for all in one message, at most twice a second, and passes on what is not refused', () => {
    const { outbox, relay } = relayWith('f', 'g')
    assert.deepEqual(relay.due('l', 0), { kind: 'bulkAsk', sequence: 101, peers: ['f', 'g'] })
    relay.asked('h', 1, 1)
    assert.equal(relay.due('l', bulkPeriodMs - 1), undefined)
    assert.deepEqual(relay.due('l', bulkPeriodMs)?.peers, ['h'])
    relay.granted('l', grant(101, ['g']))
    assert.deepEqual(sent(outbox), [['f', 1]])
  })

  it('answers the request that the leader heard of, never a later one (P12)', () => {
    const { outbox, relay } = relayWith('f')
    relay.due('l', 0)
    relay.asked('f', 2, 2000)
    relay.granted('l', grant(101))
    assert.deepEqual(sent(outbox), [['f', 1]])
    assert.deepEqual(relay.due('l', 2000)?.peers, ['f'])
  })

  it('takes no answer from one that it has not asked, nor for a bulk of an earlier life (P16)', () => {
    const { outbox, relay } = relayWith('f')
    relay.due('l', 0)
    relay.granted('other', grant(101))
    relay.granted('l', grant(1))
    assert.deepEqual(sent(outbox), [])
  })

  it('asks a new leader at once for what is unanswered, unless its machine has long been silent', () => {
    const { relay } = relayWith('f')
    relay.due('l', 0)
    assert.deepEqual(relay.due('next', 1)?.peers, ['f'])
    assert.equal(relay.due('third', relayKeepsMs + 1), undefined)
  })

  it('puts no more into a bulk than a message may name', () => {
    const { relay } = relayWith(...Array.from({ length: maxPeersInList + 1 }, (_, at) => `f${at}`))
    assert.equal(relay.due('l', 0)?.peers.length, maxPeersInList)
    assert.equal(relay.due('l', bulkPeriodMs)?.peers.length, 1)
  })
})

describe('protocol / engine / relayed lease', () => {
  /** It has asked both relays at 0, and both have answered. */
  function holding(seed = 1) {
    const outbox = new Outbox()
    const lease = new RelayedLease(outbox, seededRandom(seed))
    lease.tick(['a', 'b'], 0)
    const asked = sent(outbox)
    for (const [relay, sequence] of asked) lease.granted(relay, relayed(sequence), 700)
    const tick = (relays: readonly string[], nowMs: number): string[] => {
      lease.tick(relays, nowMs)
      return sent(outbox).map(([to]) => to)
    }
    return { lease, asked, tick }
  }

  it('counts from the moment of asking, and knows who leads', () => {
    const { lease } = holding()
    assert.deepEqual([lease.validUntilMs, lease.leader], [leaseMs, 'l'])
  })

  it('asks one relay while it answers, and all if it does not', () => {
    const { lease, tick } = holding()
    assert.deepEqual(tick(['a', 'b'], leaseAskPeriodMs - 1), [])
    assert.deepEqual(tick(['a', 'b'], leaseAskPeriodMs), ['a'])
    assert.deepEqual(tick(['a', 'b'], 2 * leaseAskPeriodMs), ['a', 'b'])
    assert.equal(lease.leader, undefined)
  })

  it('does not wait for a relay that is lost, nor leave a new one unasked while none answers', () => {
    const { lease, tick } = holding()
    tick(['a', 'b'], leaseAskPeriodMs)
    lease.lost('a')
    assert.deepEqual(tick(['a', 'b'], 2100), ['a', 'b'])
    lease.lost('a')
    assert.deepEqual(tick(['a', 'b'], 2200), [])
    assert.deepEqual(tick(['b', 'c'], 2300), ['b', 'c'])
  })

  it('an answer for an earlier life counts for nothing (P16)', () => {
    const next = new RelayedLease(new Outbox(), seededRandom(2))
    next.tick(['a', 'b'], 0)
    for (const [relay, sequence] of holding(1).asked) next.granted(relay, relayed(sequence), 1)
    assert.equal(next.validUntilMs, 0)
  })
})

describe('protocol / engine / leases in bulk', () => {
  /** Three voters and a mirror, and the follower `f`, for which the test speaks. */
  function withFollower() {
    const cluster = TestCluster.start(['a', 'b', 'c', 'd'], { level: sizeLevel })
    cluster.propose('a', { peer: { ...record('f'), role: 'guest', trusted: true } })
    cluster.until(
      'voters',
      20_000,
      () => cluster.voters().length === 3 && cluster.up.every(({ state }) => state.peers.has('f')),
    )
    cluster.run(takeoverMs)
    let grants = 0
    cluster.heard = (_from, to, { body }) => {
      if (to === 'f' && body.kind === 'relayGrant') grants++
    }
    /** Whether a request through this relay is granted. */
    const ask = (relay: string): boolean => {
      const before = grants
      cluster.peer(relay).engine.step('f', { zone: 'ownership', body: { kind: 'relayAsk', sequence: 1 } })
      cluster.run(1000)
      return grants > before
    }
    const mirror = cluster.up.find(({ id }) => !cluster.voters().includes(id))?.id ?? ''
    return { cluster, ask, mirror, isOver: (): boolean => cluster.peer('a').engine.leaseOver('f') }
  }

  it('any full peer relays, and nobody may take over until 12.4 s after the last grant', () => {
    const { cluster, ask, isOver } = withFollower()
    assert.equal(isOver(), true)
    for (const { id } of cluster.up) assert.equal(ask(id), true, id)
    cluster.run(takeoverMs - 1000)
    assert.equal(isOver(), false)
    cluster.run(1000)
    assert.equal(isOver(), true)
  })

  it('a leader that lost its majority grants none (P24)', () => {
    const { cluster, ask, mirror } = withFollower()
    for (const voter of cluster.voters()) if (voter !== 'a') cluster.isolate(voter)
    assert.equal(ask(mirror), false)
  })

  it('a removed machine gets none through a relay that has not heard of it', () => {
    const { cluster, ask, mirror, isOver } = withFollower()
    cluster.stalled.add(mirror)
    cluster.propose('a', { removePeer: 'f' })
    cluster.until('removed', 1000, () => !cluster.peer('a').state.peers.has('f'))
    assert.equal(ask(mirror), false)
    assert.equal(cluster.peer(mirror).state.peers.has('f'), true)
    assert.equal(isOver(), true)
  })
})
