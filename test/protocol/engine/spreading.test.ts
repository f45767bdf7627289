// A mirror alone against what comes over the network: order, holes, repeated and forged batches, and a log cut too early.
import { strict as assert } from 'node:assert'
import { seededRandom } from '../../../protocol/base/random.ts'
import { Raft } from '../../../protocol/consensus/raft.ts'
import type { RaftOptions } from '../../../protocol/consensus/raft.ts'
import { stuckMs } from '../../../protocol/engine/limits.ts'
import { Outbox } from '../../../protocol/engine/outbox.ts'
import { Spreading } from '../../../protocol/engine/spreading.ts'
import { chainOf } from '../../../protocol/message/chain.ts'
import { emptyHardState, emptyMark, type Entry } from '../../../protocol/message/entry.ts'
import type { GossipBatch } from '../../../protocol/message/message.ts'
import { TestCluster } from './harness.ts'

const cluster = { cluster: 'test', incarnation: 1 }

function entries(first: number, last: number): Entry[] {
  return Array.from({ length: last - first + 1 }, (_, i) => ({ term: 1, index: first + i, timeMs: 0, body: { kind: 'noop' } }))
}

function batch(first: number, last: number): GossipBatch {
  const run = entries(first, last)
  return { cluster, leader: 'l', term: 1, first, last, chain: chainOf(run), entries: run }
}

/** `stranger`: is asked only once the others did not help. */
function mirror(options: RaftOptions = {}, stranger?: string, mayHold = true): { raft: Raft; outbox: Outbox; spreading: Spreading } {
  const raft = new Raft('m', { hardState: emptyHardState, snapshot: emptyMark, entries: [], mayVote: true }, seededRandom(1), options)
  const outbox = new Outbox()
  const random = seededRandom(2)
  const tree = { mayBeParent: () => true, leadership: () => undefined, toldOf: () => undefined }
  const spreading = new Spreading({ ...tree, self: 'm', cluster, raft, outbox, random, reachable: (isStuck) => (isStuck === true && stranger !== undefined ? [stranger] : ['p']), mirrors: () => [], heard: () => true, speaksForLog: (peer) => peer !== stranger, mayHold: () => mayHold })
  return { raft, outbox, spreading }
}

function sent(outbox: Outbox): unknown[] {
  return outbox.take().send.map(({ message }) => message.body)
}

describe('protocol / engine / spreading', () => {
  it('applies batches in order of index, whatever the order and number of their arrival (P20)', () => {
    const { raft, spreading } = mirror()
    for (const [first, last] of [[4, 6], [7, 7], [1, 3], [1, 3], [2, 5]] as const) spreading.gossiped(batch(first, last), 0)
    assert.equal(raft.commit, 7)
  })

  it('fetches a hole from a peer, once at a time, and goes on with what it held (P21)', () => {
    const { raft, outbox, spreading } = mirror()
    spreading.gossiped(batch(4, 6), 0)
    assert.deepEqual(sent(outbox), [{ kind: 'fetch', from: 1, to: 3 }])
    spreading.gossiped(batch(8, 9), 10)
    assert.deepEqual(sent(outbox), [])
    spreading.step('p', { kind: 'fetched', entries: entries(1, 3), commit: 9, firstKept: 1 }, 20)
    assert.equal(raft.commit, 6)
    assert.deepEqual(sent(outbox), [{ kind: 'fetch', from: 7, to: 7 }])
  })

  it('drops what comes while too much waits for its disk, and fetches it later (P7)', () => {
    const { raft, outbox, spreading } = mirror({ maxUnsavedBytes: 200 })
    spreading.gossiped(batch(1, 5), 0)
    const save = raft.ready()?.save
    spreading.gossiped(batch(6, 7), 10)
    spreading.gossiped(batch(9, 9), 10)
    spreading.tick(20)
    assert.deepEqual([raft.commit, spreading.heldRuns], [5, 0])
    assert.deepEqual(sent(outbox), [{ kind: 'digest', applied: 5, firstKept: 1 }])
    raft.saved(save?.sequence ?? 0)
    spreading.tick(40)
    assert.deepEqual(sent(outbox), [{ kind: 'fetch', from: 6, to: 9 }])
  })

  it('runs behind a hole wait for the disk one by one once the hole is filled (P7)', () => {
    const { raft, spreading } = mirror({ maxUnsavedBytes: 1000 })
    for (const [first, last] of [[4, 8], [9, 13], [1, 3]] as const) spreading.gossiped(batch(first, last), 0)
    assert.deepEqual([raft.commit, spreading.heldRuns], [8, 1])
    raft.saved(raft.ready()?.save?.sequence ?? 0)
    spreading.tick(20)
    assert.deepEqual([raft.commit, spreading.heldRuns], [13, 0])
  })

  it('refuses a batch whose chain does not fit', () => {
    const { raft, spreading } = mirror()
    const forged = { ...batch(1, 2), entries: entries(1, 2).map((entry) => ({ ...entry, timeMs: 1 })) }
    assert.equal(spreading.gossiped(forged, 0), false)
    assert.equal(raft.commit, 0)
  })

  it('takes entries of who was asked only, and only if they go on from what is here', () => {
    const { raft, spreading } = mirror()
    const fetched = (run: readonly Entry[]): Parameters<Spreading['step']>[1] => ({ kind: 'fetched', entries: run, commit: 9, firstKept: 1 })
    spreading.step('p', fetched(entries(1, 2)), 0)
    assert.equal(raft.commit, 0)
    spreading.gossiped(batch(1, 5), 0)
    spreading.gossiped(batch(7, 9), 0)
    spreading.step('q', fetched(entries(6, 6)), 0)
    assert.equal(raft.commit, 5)
    for (const term of [0, 2]) spreading.step('p', fetched([{ ...entries(5, 5)[0], term } as Entry, ...entries(6, 6).map((entry) => ({ ...entry, term: 2 }))]), 0)
    assert.equal(raft.commit, 5)
    spreading.step('p', fetched(entries(4, 6)), 0)
    assert.equal(raft.commit, 9)
  })

  it('asks others about the batch of a leader whose vote it does not know', () => {
    const { raft, outbox, spreading } = mirror()
    raft.takeCommitted([{ term: 1, index: 1, timeMs: 0, body: { kind: 'configuration', configuration: { voters: ['k'], learners: [], witnesses: [] } } }])
    spreading.gossiped(batch(2, 4), 0)
    assert.equal(raft.commit, 1)
    assert.deepEqual(sent(outbox), [{ kind: 'fetch', from: 2, to: 4 }])
    spreading.gossiped({ ...batch(2, 4), leader: 'k' }, 0)
    assert.equal(raft.commit, 4)
  })

  it('asks whoever speaks to it when those that it knows have nothing more', () => {
    const { outbox, spreading } = mirror({}, 'x')
    const asked = (nowMs: number): unknown => {
      spreading.askAround(nowMs)
      return outbox.take().send.find(({ message }) => message.zone === 'spreading' && message.body.kind === 'fetch')?.to
    }
    assert.deepEqual([0, stuckMs - 1, 2 * stuckMs].map(asked), ['p', 'p', 'x'])
  })

  it('goes on with the stranger that helped, as long as that one brings more', () => {
    const { outbox, spreading } = mirror({}, 'x')
    const asked = (): readonly string[] => outbox.take().send.filter(({ message }) => message.body.kind === 'fetch').map(({ to }) => to)
    const brings = (first: number, last: number): void => spreading.step('x', { kind: 'fetched', entries: entries(first, last), commit: 9, firstKept: 1 }, stuckMs)
    spreading.askAround(0)
    spreading.askAround(stuckMs)
    assert.deepEqual(asked(), ['p', 'x'])
    brings(1, 3)
    brings(4, 6)
    assert.deepEqual(asked(), ['x', 'x'])
    // What it has brought already does not help.
    brings(4, 6)
    assert.deepEqual(asked(), ['p'])
  })

  it('asks for a whole state where the others have cut their logs', () => {
    const { outbox, spreading } = mirror()
    spreading.step('p', { kind: 'digest', applied: 50, firstKept: 40 }, 0)
    assert.deepEqual(sent(outbox), [{ kind: 'fetch', from: 1, to: 50 }])
    spreading.step('p', { kind: 'fetched', entries: [], commit: 50, firstKept: 40 }, 0)
    assert.deepEqual(outbox.take().fetchSnapshot, { atLeast: 39, from: ['p'] })
  })

  it('answers a straggler with what it lacks, and says what it has cut', () => {
    const { outbox, spreading } = mirror()
    spreading.gossiped(batch(1, 5), 0)
    spreading.step('p', { kind: 'digest', applied: 2, firstKept: 1 }, 0)
    assert.deepEqual(sent(outbox), [{ kind: 'fetched', entries: entries(3, 5), commit: 5, firstKept: 1 }])
  })
})

describe('protocol / engine / spreading / answers to a mirror', () => {
  it('bring its own write, and nothing that it has by gossip', () => {
    const peers = TestCluster.start(['a', 'b', 'c', 'd'], { maxVoters: 3 })
    peers.until(
      'voters',
      20_000,
      () => peers.voters().length === 3 && peers.up.every(({ state }) => state.peers.size === 4),
    )
    peers.run(3000)
    const writer = peers.up.find(({ id }) => !peers.voters().includes(id))?.id ?? ''
    const write = (from: string, value: string): void => {
      peers.propose(from, { set: value })
      peers.until(value, 1000, () => peers.peer(writer).state.values.includes(value))
    }
    const brought: number[] = []
    peers.heard = (_, to, { body }) => {
      if (to === writer && (body.kind === 'proposed' || body.kind === 'fetched')) brought.push(body.entries.length)
    }
    for (const round of [1, 2, 3]) {
      for (let i = 0; i < 10; i++) write(peers.leader()?.id ?? '', `other ${round}.${i}`)
      brought.length = 0
      write(writer, `own ${round}`)
      assert.deepEqual(brought, [1])
    }
  })
})
