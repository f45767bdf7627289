// Guests among the members: they are found silent, and find others silent, as soon as anybody. But what one of them
// says of others changes nothing, whatever it says.
import assert from 'node:assert/strict'
import { seededRandom } from '../../../protocol/base/random.ts'
import { createMembership } from '../../../protocol/membership/membership.ts'
import type { MembershipMessage, Rumour } from '../../../protocol/message/membership.ts'
import { percentile, Swarm } from './swarm.ts'

/** The first `full` are trusted. */
const swarmOf = (count: number, full: number, seed: number): Swarm =>
  new Swarm(count, seed, true, (name) => Number(name.slice(1)) >= full)
const states = ['alive', 'suspect', 'dead', 'left'] as const

describe('protocol / membership / guests', () => {
  for (const [count, full] of [
    [3, 1],
    [4, 2],
    [8, 3],
    [30, 3],
    [30, 15],
    [60, 5],
  ] as const) {
    it(`silent loss among ${full} full peers and ${count - full} guests - in time, whoever it is, and nobody else dies`, () => {
      const times: Readonly<Record<'full' | 'guests', { readonly suspected: number[]; readonly dead: number[] }>> = {
        full: { suspected: [], dead: [] },
        guests: { suspected: [], dead: [] },
      }
      for (let seed = 1; seed <= Math.ceil(120 / count); seed++) {
        const victim = full > 1 && seed % 2 === 0 ? 'p0' : `p${count - 1}`
        const swarm = swarmOf(count, full, seed)
        swarm.run(2000 + swarm.random.integer(900))
        swarm.changes.length = 0
        swarm.down.add(victim)
        const startMs = swarm.nowMs
        swarm.run(9000)
        for (const name of swarm.names) {
          if (name === victim) continue
          const seen = swarm.changes.filter((change) => change.peer === victim && change.seenBy === name)
          const { suspected, dead } = Number(name.slice(1)) < full ? times.full : times.guests
          suspected.push((seen.find((change) => change.state !== 'alive')?.at ?? Infinity) - startMs)
          dead.push((seen.find((change) => change.state === 'dead')?.at ?? Infinity) - startMs)
        }
        assert.deepEqual(
          swarm.changes.filter((change) => change.peer !== victim && change.state !== 'alive'),
          [],
        )
      }
      assert.ok(
        percentile(times.full.suspected, 0.99) <= 1500 && percentile(times.full.dead, 0.99) <= 3500,
        JSON.stringify(times.full),
      )
      // Among many of their kind guests hear of it from each other too, and look for themselves first.
      assert.ok(
        percentile(times.guests.suspected, 0.99) <= 2000 && percentile(times.guests.dead, 0.99) <= 6000,
        JSON.stringify(times.guests),
      )
    }).timeout(30_000)
  }

  it('whatever a guest says of others - they live on for everybody, and have nothing to refute', () => {
    for (const count of [4, 12]) {
      const swarm = swarmOf(count, 3, count)
      const liar = `p${count - 1}`
      swarm.run(2000)
      swarm.down.add(liar)
      swarm.changes.length = 0
      const before = swarm.machine('p0').members()[0]?.incarnation
      const { random } = swarm
      const others = swarm.names.filter((name) => name !== liar)
      for (let lie = 0; lie < 2000; lie++) {
        const rumours = Array.from({ length: 3 }, (): Rumour => ({
          peer: random.pick(others),
          state: random.pick(states),
          incarnation: random.pick([0, 1, 2, 3, 1000, Number.MAX_SAFE_INTEGER]),
          by: random.pick(swarm.names),
          addresses: ['/ip4/192.0.2.1/tcp/1'],
          addressSequence: random.pick([1, Number.MAX_SAFE_INTEGER]),
        }))
        const sequence = random.integer(100)
        const message: MembershipMessage = random.chance(0.3)
          ? { kind: 'pingReq', sequence, target: random.pick(others), rumours }
          : { kind: random.pick(['ping', 'ack', 'nack', 'news'] as const), sequence, rumours }
        const to = random.pick(others)
        swarm.machine(to).step(liar, message, swarm.nowMs)
        swarm.drain(to)
        swarm.run(5)
      }
      assert.deepEqual(
        swarm.changes.filter((change) => change.peer !== liar),
        [],
      )
      assert.equal(swarm.machine('p0').members()[0]?.incarnation, before)
    }
  }).timeout(30_000)

  it('10 % loss for minutes - nobody is declared dead, by guests neither (P23)', () => {
    for (const [count, full] of [
      [3, 1],
      [4, 3],
      [12, 4],
      [30, 3],
    ] as const) {
      const swarm = swarmOf(count, full, 7)
      swarm.loss = 0.1
      swarm.run(600_000 / count)
      assert.deepEqual(
        swarm.changes.filter((change) => change.state === 'dead'),
        [],
      )
    }
  }).timeout(30_000)

  it('a guest cannot keep one who is silent alive', () => {
    const swarm = swarmOf(4, 3, 1)
    swarm.run(2000)
    for (const name of ['p2', 'p3']) swarm.down.add(name)
    for (let time = 0; time < 250; time++) {
      for (const to of ['p0', 'p1']) {
        const rumour: Rumour = {
          peer: 'p2',
          state: 'alive',
          incarnation: 100 + time,
          by: 'p2',
          addresses: [],
          addressSequence: 0,
        }
        swarm.machine(to).step('p3', { kind: 'ack', sequence: time, rumours: [rumour] }, swarm.nowMs)
        swarm.drain(to)
      }
      swarm.run(20)
    }
    for (const name of ['p0', 'p1']) assert.equal(swarm.stateOf('p2', name), 'dead')
  })

  it('guests are not asked whether they hear somebody who is silent', () => {
    const machine = createMembership({ self: 'a' }, seededRandom(1))
    for (const peer of ['b', 'c', 'g', 'h']) machine.admit(peer, { addresses: [], sequence: 0 }, 0, peer > 'f')
    const helpers = new Set<string>()
    for (let nowMs = 0; nowMs < 3000; nowMs += 20) {
      machine.tick(nowMs)
      for (const { to, message } of machine.take().send) {
        if (message.kind === 'pingReq') helpers.add(to)
        else if (message.kind === 'ping' && to !== 'b')
          machine.step(to, { kind: 'ack', sequence: message.sequence, rumours: [] }, nowMs)
      }
    }
    assert.deepEqual([...helpers], ['c'])
  })

  it('a guest that comes back from being cut off - sees all alive again, and they it', () => {
    for (const count of [3, 12]) {
      for (let seed = 1; seed <= 10; seed++) {
        const swarm = swarmOf(count, 2, seed)
        const guest = `p${count - 1}`
        swarm.link = (from, to) => from !== guest && to !== guest
        swarm.run(10_000)
        assert.equal(swarm.stateOf('p0', guest), 'dead')
        assert.equal(swarm.stateOf(guest, 'p0'), 'dead')
        swarm.link = () => true
        swarm.run(3000)
        for (const name of swarm.names)
          for (const other of swarm.names)
            assert.equal(swarm.stateOf(other, name), 'alive', `${other} by ${name}, seed ${seed}`)
      }
    }
  }).timeout(30_000)

  it('a new life of the only full peer - is alive to its guests', () => {
    const swarm = swarmOf(3, 1, 5)
    swarm.run(1000)
    for (let life = 0; life < 5; life++) swarm.machine('p0').announce(['/ip4/10.9.9.9/tcp/1'])
    swarm.drain('p0')
    swarm.run(1000)
    swarm.down.add('p0')
    swarm.run(8000)
    assert.equal(swarm.stateOf('p0', 'p1'), 'dead')
    swarm.start('p0')
    swarm.run(2000)
    for (const name of ['p1', 'p2']) assert.equal(swarm.stateOf('p0', name), 'alive')
  })

  it('who leaves is told so by guests, and who comes back is not - both without end', () => {
    for (const leaver of ['p0', 'p2']) {
      const swarm = swarmOf(3, 1, 5)
      swarm.run(1000)
      for (let life = 0; life < 5; life++) swarm.machine(leaver).announce(['/ip4/10.9.9.9/tcp/1'])
      swarm.machine(leaver).leave(swarm.nowMs)
      swarm.drain(leaver)
      swarm.sent = 0
      swarm.run(1000)
      assert.ok(swarm.sent < 100, `${swarm.sent} messages`)
      for (const name of ['p0', 'p1', 'p2']) assert.equal(swarm.stateOf(leaver, name), 'left')
      swarm.start(leaver)
      swarm.sent = 0
      swarm.run(3000)
      assert.ok(swarm.sent < 200, `${swarm.sent} messages`)
      for (const name of ['p0', 'p1', 'p2']) assert.equal(swarm.stateOf(leaver, name), 'alive', `${leaver} by ${name}`)
    }
  })

  it('a full peer that becomes a guest is believed no longer', () => {
    const machine = createMembership({ self: 'a' }, seededRandom(1))
    const hint = { addresses: [], sequence: 0 }
    for (const peer of ['b', 'c']) machine.admit(peer, hint, 0)
    machine.admit('b', hint, 0, true)
    machine.take()
    machine.step(
      'b',
      {
        kind: 'news',
        sequence: 0,
        rumours: [{ peer: 'c', state: 'left', incarnation: 5, by: 'c', addresses: [], addressSequence: 0 }],
      },
      10,
    )
    assert.deepEqual(machine.take().changed, [])
    machine.admit('b', hint, 0, false)
    machine.step(
      'b',
      {
        kind: 'news',
        sequence: 0,
        rumours: [{ peer: 'c', state: 'left', incarnation: 5, by: 'c', addresses: [], addressSequence: 0 }],
      },
      10,
    )
    assert.deepEqual(
      machine.take().changed.map(({ state }) => state),
      ['left'],
    )
  })
})
