// What keeps suspicions from feeding on each other on a busy machine: newcomers are left alone, latecomers get time, a
// claim is told once, and a peer that sleeps until membership is due misses nothing.
import assert from 'node:assert/strict'
import { seededRandom } from '../../../protocol/base/random.ts'
import { arrivalMs } from '../../../protocol/membership/limits.ts'
import { createMembership } from '../../../protocol/membership/membership.ts'
import type { MembershipMachine } from '../../../protocol/membership/types.ts'
import { stepMs, Swarm } from './swarm.ts'

const noHint = { addresses: [], sequence: 0 }

/** One machine whose members never answer. */
function alone(): {
  machine: MembershipMachine
  run: (untilMs: number) => string[]
  stateOf: (peer: string) => string | undefined
} {
  const machine = createMembership({ self: 'a', arrives: true }, seededRandom(1))
  let nowMs = 0
  const run = (untilMs: number): string[] => {
    const sentTo: string[] = []
    for (; nowMs < untilMs; nowMs += stepMs) {
      machine.tick(nowMs)
      sentTo.push(...machine.take().send.map(({ to }) => to))
    }
    return sentTo
  }
  return { machine, run, stateOf: (peer) => machine.members().find((member) => member.peer === peer)?.state }
}

describe('protocol / membership / storms', () => {
  it('a peer that still connects probes nobody, and does once it has announced itself', () => {
    const { machine, run, stateOf } = alone()
    machine.admit('b', noHint, 0)
    assert.deepEqual(run(5000), [])
    machine.announce(['/ip4/10.0.0.1/tcp/1'])
    run(6000)
    assert.equal(stateOf('b'), 'suspect')
  })

  it('a newcomer is neither spoken to nor suspected, and one that never starts is dead in the end', () => {
    const { machine, run, stateOf } = alone()
    machine.announce(['/ip4/10.0.0.1/tcp/1'])
    machine.admit('b', noHint, 0)
    machine.connectionLost('b', 'refused', 0)
    assert.deepEqual(run(arrivalMs), [])
    assert.equal(stateOf('b'), 'alive')
    run(arrivalMs + 3500)
    assert.equal(stateOf('b'), 'dead')
  })

  it('a newcomer that has announced itself is suspected as soon as any other', () => {
    const { machine, run, stateOf } = alone()
    machine.announce(['/ip4/10.0.0.1/tcp/1'])
    machine.admit('b', noHint, 0)
    machine.step(
      'b',
      {
        kind: 'news',
        sequence: 0,
        rumours: [{ peer: 'b', state: 'alive', incarnation: 1, by: 'b', addresses: [], addressSequence: 1 }],
      },
      0,
    )
    run(1000)
    assert.equal(stateOf('b'), 'suspect')
  })

  it('a peer that stands still again and again is suspected the first times only, and in time when that is long over', () => {
    const swarm = new Swarm(12, 1)
    swarm.run(3000)
    const suspicions = (): number =>
      swarm.changes
        .splice(0)
        .filter(({ peer, state, seenBy }) => peer === 'p0' && state === 'suspect' && seenBy === 'p1').length
    let suspected = 0
    for (let turn = 0; turn < 10; turn++) {
      swarm.pause('p0')
      swarm.run(1300)
      swarm.resume('p0')
      swarm.run(200)
      if (suspicions() > 0) suspected++
    }
    assert.ok(suspected >= 1 && suspected <= 4, `${suspected} of 10 times`)
    swarm.run(25_000)
    swarm.down.add('p0')
    swarm.run(1500)
    assert.equal(swarm.stateOf('p0', 'p1'), 'suspect')
  })

  it('a claim reaches all of 24 peers by one message each', () => {
    const sentIn = (claims: boolean): number => {
      const swarm = new Swarm(24, 1, false)
      swarm.run(3000)
      swarm.sent = 0
      if (claims) swarm.machine('p0').announce(['/ip4/192.0.2.1/tcp/1'])
      swarm.run(60)
      const told = swarm.names.filter((name) =>
        swarm
          .machine(name)
          .members()
          .some(({ hint }) => hint.addresses.includes('/ip4/192.0.2.1/tcp/1')),
      )
      assert.equal(told.length, claims ? 24 : 0)
      return swarm.sent
    }
    assert.equal(sentIn(true) - sentIn(false), 23)
  })

  it('a peer that ticks only when something is due finds a death as soon, in few ticks', () => {
    const deadAfter = (
      nextMs: (machine: MembershipMachine, nowMs: number) => number,
    ): { atMs: number; ticks: number } => {
      const machine = createMembership({ self: 'a' }, seededRandom(1))
      machine.admit('b', noHint, 0)
      let [atMs, ticks, restedMs] = [0, 0, 0]
      for (machine.tick(0); machine.members()[1]?.state !== 'dead'; ticks++) {
        restedMs = nextMs(machine, atMs) - atMs
        atMs += restedMs
        machine.tick(atMs, restedMs)
        machine.take()
      }
      return { atMs, ticks }
    }
    const steady = deadAfter((_machine, nowMs) => nowMs + stepMs)
    const sleepy = deadAfter((machine, nowMs) => Math.max(nowMs + 1, machine.dueMs()))
    assert.ok(sleepy.atMs <= steady.atMs, `${sleepy.atMs} ms against ${steady.atMs}`)
    assert.ok(sleepy.ticks * 4 < steady.ticks, `${sleepy.ticks} ticks against ${steady.ticks}`)
  })
})
