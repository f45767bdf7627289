// What a leader that is short of processors sends at once, and what waits for its next tick. One peer is driven by
// hand.
import { strict as assert } from 'node:assert'
import { askedLatelyMs } from '../../../protocol/consensus/limits.ts'
import type { Configuration } from '../../../protocol/message/entry.ts'
import { accept, drain, hand, type Hand, step, three, tick } from './hand.ts'

/** Appends since the last look, as `peer: indexes of its entries, commit index`. */
function sent(h: Hand): string[] {
  return h.sent
    .splice(0)
    .flatMap(({ to, message }) =>
      message.kind === 'append'
        ? [`${to}: [${message.entries.map(({ index }) => index).join()}] ${message.commit}`]
        : [],
    )
}

function tickOnce(h: Hand, areProcessorsShort = true, byMs = 20): void {
  h.nowMs += byMs
  h.raft.tick(h.nowMs, h.nowMs, 0, areProcessorsShort)
  drain(h)
}

let counter = 0
function propose(h: Hand, peer = 'a'): void {
  h.raft.propose({ peer, counter: ++counter }, new Uint8Array(1))
  drain(h)
}

/** `a` leads, two writes have just come, and all know that its three entries are committed. */
function leader(configuration: Configuration = three, areProcessorsShort = true): Hand {
  const h = hand({ configuration })
  while (h.raft.status().role === 'follower') tick(h, 20)
  const term = h.raft.term + 1
  const others = [...configuration.voters, ...configuration.learners].slice(1)
  for (const kind of ['preVoteReply', 'voteReply'] as const) {
    for (const peer of configuration.voters.slice(1)) step(h, peer, { kind, term, granted: true })
  }
  tick(h, 20)
  for (const peer of others) accept(h, peer, 1, 1)
  propose(h)
  propose(h)
  for (const peer of others) accept(h, peer, 3, 1)
  tickOnce(h, areProcessorsShort)
  assert.equal(h.raft.commit, 3)
  sent(h)
  return h
}

describe('protocol / consensus / thrift', () => {
  it('with processors to spare, everybody gets entries and the commit index at once', () => {
    const h = leader(three, false)
    propose(h)
    accept(h, 'b', 4)
    assert.deepEqual(sent(h), ['b: [4] 3', 'c: [4] 3', 'b: [] 4', 'c: [] 4'])
    assert.ok(h.raft.dueMs > h.nowMs)
  })

  it('writes that come alone are not held, however short processors are', () => {
    const h = leader()
    propose(h)
    accept(h, 'b', 4)
    tickOnce(h)
    sent(h)
    propose(h)
    accept(h, 'b', 5)
    assert.deepEqual(sent(h), ['b: [5] 4', 'c: [5] 4', 'b: [] 5', 'c: [] 5'])
  })

  it('one voter of two gets each entry, and the next tick tells the rest in one append each', () => {
    const h = leader()
    for (const index of [4, 5, 6]) {
      propose(h)
      accept(h, 'b', index)
      assert.equal(h.raft.commit, index)
    }
    assert.deepEqual(sent(h), ['b: [4] 3', 'b: [5] 3', 'b: [6] 3'])
    assert.equal(h.raft.dueMs, h.nowMs)
    tickOnce(h)
    assert.deepEqual(sent(h), ['b: [] 6', 'c: [4,5,6] 6'])
    assert.ok(h.raft.dueMs > h.nowMs, 'it owes nothing, so it may sleep')
  })

  it('a voter that does not answer delays writes by one tick; then the other is asked first', () => {
    const h = leader()
    propose(h)
    propose(h)
    tickOnce(h)
    accept(h, 'c', 5)
    propose(h)
    assert.deepEqual(sent(h), ['b: [4] 3', 'b: [5] 3', 'c: [4,5] 3', 'c: [6] 3'])
  })

  it('a voter whose connection is lost is not counted on', () => {
    const h = leader()
    h.raft.connectionLost('b')
    propose(h)
    assert.ok(sent(h).includes('c: [4] 3'))
  })

  it('the proposer gets its entry and the commit index at once, until it has been quiet for a while', () => {
    const h = leader()
    propose(h, 'c')
    accept(h, 'c', 4)
    assert.deepEqual(sent(h), ['c: [4] 3', 'c: [] 4'])
    propose(h)
    accept(h, 'c', 5)
    tickOnce(h, true, askedLatelyMs)
    sent(h)
    propose(h)
    accept(h, 'c', 6)
    assert.deepEqual(sent(h), ['c: [6] 5'])
  })

  it('a proposer that lags does not hold up the write: the voter that is furthest gets it too', () => {
    const h = leader()
    propose(h)
    accept(h, 'b', 4)
    sent(h)
    propose(h, 'c')
    assert.deepEqual(sent(h), ['b: [5] 3', 'c: [4,5] 4'])
  })

  it('who reads gets at once what it must apply; who asks for its lease does not', () => {
    const h = leader()
    propose(h)
    accept(h, 'b', 4)
    sent(h)
    for (const [purpose, expected] of [
      ['lease', []],
      ['read', ['c: [4] 4']],
    ] as const) {
      h.raft.read({ from: 'c', context: 1, purpose, applied: 1, term: h.raft.term })
      drain(h)
      assert.deepEqual(sent(h), expected)
    }
  })

  it('of five voters two others get each entry; learners and the standby of a lone voter always do', () => {
    const five = leader({ voters: ['a', 'b', 'c', 'd', 'e'], learners: ['f'], witnesses: [] })
    propose(five)
    assert.deepEqual(sent(five), ['b: [4] 3', 'c: [4] 3', 'f: [4] 3'])
    const alone = leader({ voters: ['a'], learners: ['b'], witnesses: [] })
    propose(alone)
    accept(alone, 'b', 4)
    assert.deepEqual(sent(alone), ['b: [4] 3', 'b: [] 4'])
  })

  it('what is owed is sent if the shortage ends, and if two ticks come before the next flush', () => {
    for (const ticks of [[false], [true, true]]) {
      const h = leader()
      propose(h)
      sent(h)
      for (const isShort of ticks) h.raft.tick(++h.nowMs, h.nowMs, 0, isShort)
      drain(h)
      assert.deepEqual(sent(h), ['c: [4] 3'])
    }
  })
})
