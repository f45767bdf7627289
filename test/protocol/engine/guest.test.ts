// A guest's engine by itself: whom it asks for its lease, what it believes, and that it does nothing that takes a log.
import { strict as assert } from 'node:assert'
import { seededRandom } from '../../../protocol/base/random.ts'
import { createGuestEngine } from '../../../protocol/engine/guest.ts'
import { leaderSearchMs, leaderSilentMs } from '../../../protocol/engine/limits.ts'
import type { PeerEngine, PeerRecord, Ready } from '../../../protocol/engine/types.ts'
import { emptyHardState, emptyMark, type Entry } from '../../../protocol/message/entry.ts'
import type { Message } from '../../../protocol/message/message.ts'
import { takesNone, type OwnershipMessage } from '../../../protocol/message/ownership.ts'
import { leaseAskPeriodMs, leaseMs } from '../../../protocol/ownership/limits.ts'
import { cluster, record, TestCluster } from './harness.ts'

const options = { self: 'g', cluster, maxVoters: 5, works: ['scheduler'] }
const peers: readonly PeerRecord[] = [
  record('a'),
  record('b'),
  { ...record('w'), role: 'witness' },
  { ...record('h'), role: 'guest' },
  { ...record('g'), role: 'guest' },
]

type Asked = OwnershipMessage & { readonly kind: 'leaseAsk' }

/** A guest whose clock is moved by hand. */
class Guest {
  readonly engine: PeerEngine
  nowMs = 1000
  /** Questions for the lease that are not looked at yet. */
  readonly asks: { readonly to: string; readonly message: Asked; readonly atMs: number }[] = []
  readonly did: Ready[] = []

  constructor(leader?: string, known = peers) {
    this.engine = createGuestEngine(
      options,
      { hardState: emptyHardState, snapshot: emptyMark, entries: [], mayVote: true },
      seededRandom(1),
    )
    this.engine.tick(this.nowMs, 0)
    this.told(leader, known)
  }

  told(leader?: string, known = peers): void {
    this.engine.applied({
      index: 7,
      durableIndex: 7,
      system: { peers: known, assignments: [], ...(leader === undefined ? {} : { leader }) },
    })
  }

  run(forMs: number): void {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs;) {
      this.nowMs += 20
      this.engine.tick(this.nowMs, 0)
      this.drain()
    }
  }

  drain(): void {
    for (let ready = this.engine.ready(); ready !== undefined; ready = this.engine.ready()) {
      this.did.push(ready)
      for (const { to, message } of ready.send) {
        if (message.zone === 'ownership' && message.body.kind === 'leaseAsk')
          this.asks.push({ to, message: message.body, atMs: this.nowMs })
        // Everybody lives.
        if (message.zone === 'membership' && message.body.kind === 'ping')
          this.engine.step(to, {
            zone: 'membership',
            body: { kind: 'ack', sequence: message.body.sequence, rumours: [] },
          })
      }
    }
  }

  grant(from: string, sequence: number, term = 1): void {
    this.engine.step(from, { zone: 'ownership', body: { kind: 'leaseGrant', sequence, term } })
  }

  /** The next question, which must be there within so long. */
  asked(withinMs: number): { readonly to: string; readonly message: Asked; readonly atMs: number } {
    this.run(withinMs)
    const ask = this.asks.shift()
    assert.ok(ask !== undefined, `asks nobody within ${withinMs} ms`)
    return ask
  }
}

describe('protocol / engine / guests of full peers', () => {
  it('get their lease, and nothing of the log whatever they say', () => {
    const made = TestCluster.start(['a', 'b', 'c', 'd'])
    made.until('voters', 20_000, () => made.voters().length === 3)
    made.propose('a', { peer: { ...record('g'), role: 'guest' } })
    made.run(1000)
    const command = new TextEncoder().encode(JSON.stringify({ set: 'a lie' }))
    const said: readonly Message[] = [
      { zone: 'spreading', body: { kind: 'fetch', from: 1, to: 5 } },
      { zone: 'spreading', body: { kind: 'digest', applied: 0, firstKept: 1 } },
      { zone: 'spreading', body: { kind: 'digest', applied: 1000, firstKept: 1 } },
      { zone: 'consensus', body: { kind: 'read', context: 1, applied: 0, term: 0 } },
      { zone: 'consensus', body: { kind: 'propose', proposal: { peer: 'g', counter: 1 }, command } },
      { zone: 'consensus', body: { kind: 'vote', term: 99, lastIndex: 99, lastTerm: 99, transfer: true } },
      { zone: 'consensus', body: { kind: 'timeoutNow', term: 99 } },
      { zone: 'ownership', body: { kind: 'leaseGrant', sequence: 1, term: 99 } },
    ]
    const terms = made.up.map((peer) => peer.engine.status().term)
    for (const peer of made.up) {
      for (const message of said) {
        peer.engine.step('g', message)
        assert.equal(peer.engine.ready(), undefined, JSON.stringify(message))
      }
    }
    made.run(3000)
    assert.deepEqual(
      made.up.map((peer) => peer.engine.status().term),
      terms,
    )
    for (const peer of made.up) assert.deepEqual(peer.state.values, [])
    const leader = made.leader()
    leader?.engine.step('g', { zone: 'ownership', body: { kind: 'leaseAsk', sequence: 5, reports: takesNone } })
    const granted: unknown[] = []
    made.heard = (_from, to, message) => {
      if (to === 'g' && message.zone !== 'membership') granted.push(message.body)
    }
    made.run(1000)
    assert.deepEqual(granted, [{ kind: 'leaseGrant', sequence: 5, term: leader?.engine.status().term }])
  })
})

describe('protocol / engine / guest', () => {
  it('asks for its lease whom the table names, and takes no works', () => {
    const guest = new Guest('b')
    const { to, message, atMs } = guest.asked(20)
    assert.deepEqual([to, message.reports], ['b', takesNone])
    assert.deepEqual([guest.engine.status().quorum, guest.engine.status().leader], [false, undefined])
    guest.grant('b', message.sequence, 3)
    const { role, leader, term, quorum, leaseUntilMs, applied } = guest.engine.status()
    assert.deepEqual([role, leader, term, quorum, leaseUntilMs, applied], ['guest', 'b', 3, true, atMs + leaseMs, 7])
    assert.equal(guest.asked(leaseAskPeriodMs).to, 'b')
  })

  it('believes only whom it asked', () => {
    const guest = new Guest('b')
    const { message } = guest.asked(20)
    for (const other of ['a', 'h', 'w', 'x']) guest.grant(other, message.sequence)
    assert.equal(guest.engine.status().leaseUntilMs, 0)
  })

  it('finds the leader by asking one full peer after the other', () => {
    const guest = new Guest()
    const asked = [guest.asked(20).to, guest.asked(leaderSearchMs).to, guest.asked(leaderSearchMs).to]
    assert.deepEqual(asked, ['a', 'b', 'a'])
    const { to, message } = guest.asked(leaderSearchMs)
    guest.grant(to, message.sequence)
    assert.equal(guest.engine.status().leader, 'b')
  })

  it('looks for another leader soon when its own is silent, and at once when the connection is lost', () => {
    const guest = new Guest('b')
    guest.grant('b', guest.asked(20).message.sequence)
    assert.equal(guest.asked(leaseAskPeriodMs).to, 'b')
    guest.run(leaderSilentMs + leaderSearchMs)
    assert.equal(guest.engine.status().leader, undefined)
    const asks = guest.asks.splice(0)
    assert.deepEqual(
      asks.map(({ to }) => to),
      ['b', 'a'],
    )
    const [, second] = asks
    guest.grant('a', second?.message.sequence ?? 0, 2)
    assert.equal(guest.engine.status().leader, 'a')
    guest.engine.connectionLost('a', 'lost')
    assert.equal(guest.engine.status().leader, undefined)
    assert.equal(guest.asked(20).to, 'a')
  })

  it('keeps its leader when the table that it reads is older', () => {
    const guest = new Guest('b')
    guest.grant('b', guest.asked(20).message.sequence, 2)
    guest.told('a')
    assert.equal(guest.engine.status().leader, 'b')
    guest.told(
      'a',
      peers.filter(({ peer }) => peer !== 'b'),
    )
    assert.equal(guest.engine.status().leader, undefined)
    assert.equal(guest.asked(leaderSearchMs).to, 'a')
  })

  it('renews no lease while its main thread is silent', () => {
    const guest = new Guest('b')
    const { message } = guest.asked(20)
    guest.engine.health(false)
    guest.grant('b', message.sequence)
    assert.equal(guest.engine.status().leaseUntilMs, 0)
    guest.run(5000)
    assert.deepEqual(guest.asks, [])
    guest.engine.health(true)
    guest.asked(leaderSearchMs)
  })

  it('answers proposals and reads at once: it has no log', () => {
    const guest = new Guest('b')
    guest.engine.propose({ peer: 'g', counter: 1 }, new Uint8Array())
    guest.engine.read(5)
    const ready = guest.engine.ready()
    assert.deepEqual(ready?.proposals, [{ kind: 'noLeader', proposal: { peer: 'g', counter: 1 } }])
    assert.deepEqual(ready?.reads, [{ kind: 'noLeader', context: 5 }])
    assert.throws(() => guest.engine.bootstrap())
  })

  it('ignores whoever speaks of the log, and sees who lives', () => {
    const guest = new Guest('b')
    const entries: readonly Entry[] = [{ index: 1, term: 1, timeMs: 0, body: { kind: 'noop' } }]
    guest.engine.step('b', {
      zone: 'consensus',
      body: { kind: 'append', term: 1, previousIndex: 0, previousTerm: 0, commit: 1, round: 1, entries },
    })
    guest.engine.step('b', {
      zone: 'consensus',
      body: { kind: 'vote', term: 2, lastIndex: 9, lastTerm: 1, transfer: false },
    })
    guest.engine.step('b', { zone: 'spreading', body: { kind: 'fetched', entries, commit: 1, firstKept: 1 } })
    guest.engine.step('b', { zone: 'spreading', body: { kind: 'digest', applied: 9, firstKept: 1 } })
    guest.engine.gossiped({ cluster, leader: 'b', term: 1, first: 1, last: 1, chain: '', entries })
    guest.run(10_000)
    for (const { send, save, sendAfterSave, committed, publish, fetchSnapshot } of guest.did) {
      assert.deepEqual(
        [save, fetchSnapshot, sendAfterSave.length, committed.length, publish.length],
        [undefined, undefined, 0, 0, 0],
      )
      for (const { message } of send) assert.ok(message.zone === 'membership' || message.zone === 'ownership')
    }
    assert.deepEqual(
      guest.engine
        .status()
        .members.map(({ peer, state }) => `${peer} ${state}`)
        .sort(),
      ['a alive', 'b alive', 'g alive', 'h alive', 'w alive'],
    )
    assert.deepEqual(guest.engine.kept(), { oldEntries: 0, requests: 0, runs: 0, unsavedBytes: 0 })
  })
})
