// The membership of large clusters as a whole: who is found dead and how soon, who is not, and what it costs each
// machine.
import { strict as assert } from 'node:assert'
import { attachedHolders, holdersDeadMs, searchSlowMs } from '../../../../protocol/membership/large/limits.ts'
import { arrivalMs } from '../../../../protocol/membership/limits.ts'
import { Fleet, type FleetOptions, type Machine } from './fleet.ts'

const knownWithinMs = 10_000
const nothingWrong = { suspect: 0, dead: 0 }

function settled(options: Partial<FleetOptions> = {}): Fleet {
  const fleet = new Fleet({ machines: 30, holders: 5, ...options })
  fleet.run(3_000)
  return fleet
}

const holderOf = (fleet: Fleet, machine: Machine): Machine => fleet.get(machine.tiers?.holders?.[0])
const without = (fleet: Fleet, some: readonly Machine[]): readonly Machine[] =>
  fleet.machines.filter((machine) => !some.includes(machine))

describe('protocol / membership / large clusters', () => {
  it('a machine sends as much among 100 as among 10, and to one holder only', () => {
    const [few, many] = [10, 100].map((machines) => {
      const fleet = settled({ machines })
      fleet.run(10_000)
      const attached = fleet.machines.slice(5)
      assert.ok(
        attached.every(({ partners, tiers }) => partners.size === 1 && tiers?.holders?.length === attachedHolders),
      )
      assert.deepEqual(fleet.wrong, nothingWrong)
      return Math.max(...attached.map(({ sent }) => sent))
    })
    assert.equal(many, few)
  })

  it('a silent machine is dead to all within 10 s although messages are lost, and alive again when it is back', () => {
    const fleet = settled({ loss: 0.01 })
    const machine = fleet.get(20)
    machine.vanish()
    assert.ok(fleet.untilAllSee([machine], 'dead') <= knownWithinMs)
    machine.start()
    assert.ok(fleet.untilAllSee([machine], 'alive') <= 3_000)
  })

  it('a killed machine is suspected within a second, and not dead if its daemon is back within three', () => {
    const fleet = settled()
    const machine = fleet.get(20)
    fleet.kill(machine)
    assert.ok(fleet.untilAllSee([machine], 'suspect') <= 1_000)
    fleet.run(2_000)
    assert.ok(fleet.running().every(({ misses }) => misses.get(machine.id) === 'suspect'))
    machine.start()
    fleet.run(5_000)
    assert.equal(fleet.wrong.dead, 0)
    assert.equal(fleet.untilAllSee([machine], 'alive'), 0)
  })

  it('one that leaves is known to have left, also if it then comes back to another holder', () => {
    const fleet = settled()
    const machine = fleet.get(20)
    const first = holderOf(fleet, machine)
    machine.input((tiers, nowMs) => tiers.leave(nowMs))
    machine.vanish()
    assert.ok(fleet.untilAllSee([machine], 'left') <= 1_000)
    fleet.cut([machine], [first])
    machine.start()
    assert.ok(fleet.untilAllSee([machine], 'alive') <= 5_000)
    machine.vanish()
    assert.ok(fleet.untilAllSee([machine], 'dead') <= knownWithinMs)
  })

  it('the machines of a holder that is lost move on without being suspected, and return to it', () => {
    for (const end of ['vanish', 'kill'] as const) {
      const fleet = settled()
      const machine = fleet.get(20)
      const holder = holderOf(fleet, machine)
      if (end === 'kill') fleet.kill(holder)
      else holder.vanish()
      assert.ok(fleet.untilAllSee([holder], 'dead') <= knownWithinMs)
      fleet.run(5_000)
      assert.deepEqual(fleet.wrong, nothingWrong)
      assert.notEqual(holderOf(fleet, machine), holder)
      holder.start()
      fleet.run(35_000)
      assert.equal(holderOf(fleet, machine), holder)
      assert.equal(fleet.untilAllSee(fleet.machines, 'alive'), 0)
    }
  })

  it('a third of all is lost at once: they are dead to the others within 10 s, and none of these is', () => {
    const fleet = settled({ machines: 90, holders: 9 })
    const lost = fleet.machines.filter(({ index }) => index % 3 === 0)
    for (const machine of lost) machine.vanish()
    assert.ok(fleet.untilAllSee(lost, 'dead') <= knownWithinMs)
    assert.equal(fleet.wrong.dead, 0)
  })

  it('two holders that cannot reach each other still know whom the other hears', () => {
    const fleet = settled()
    const machine = fleet.get(20)
    const holder = holderOf(fleet, machine)
    fleet.cut([holder], [fleet.get((holder.index + 1) % 5)])
    machine.vanish()
    assert.ok(fleet.untilAllSee([machine], 'dead') <= knownWithinMs)
    machine.start()
    assert.ok(fleet.untilAllSee([machine], 'alive') <= 5_000)
  })

  it('machines leave a holder that is cut off from the other holders, and none of them dies of it', () => {
    const fleet = settled()
    const holder = holderOf(fleet, fleet.get(20))
    const others = without(fleet, [holder])
    fleet.cut([holder], others.slice(0, 4))
    for (let second = 0; second < 15; second++) {
      fleet.run(1_000)
      assert.ok(
        others.every(({ misses }) => [...misses].every(([peer, state]) => peer === holder.id || state !== 'dead')),
      )
    }
    assert.ok(others.every(({ misses }) => [...misses.keys()].join() === holder.id))
  })

  it('of two holders that cannot reach each other, the one that leads gets all machines', () => {
    const fleet = settled({ holders: 2 })
    const [leader, other] = [fleet.get(0), fleet.get(1)]
    leader.hasQuorum = true
    fleet.cut([leader], [other])
    fleet.run(15_000)
    assert.ok(fleet.machines.slice(2).every((machine) => holderOf(fleet, machine) === leader))
    assert.deepEqual([...leader.misses.keys()], [other.id])
  })

  it('a machine that is cut off for long takes the holders for dead, and all for alive once one answers', () => {
    const fleet = settled()
    const machine = fleet.get(20)
    fleet.cut([machine], without(fleet, [machine]))
    fleet.run(holdersDeadMs + 2 * searchSlowMs)
    const dead = [...machine.misses].filter(([, state]) => state === 'dead').map(([peer]) => peer)
    assert.deepEqual(dead.toSorted(), ['m0', 'm1', 'm2', 'm3', 'm4'])
    fleet.network.heal()
    assert.ok(fleet.untilAllSee(fleet.machines, 'alive') <= 2_000)
  })

  it('a large site that is cut off gathers at its only holder, and is alive to itself', () => {
    const of = Array.from({ length: 40 }, (_, index) => (index === 0 || index >= 16 ? 1 : 0))
    const fleet = settled({ machines: 40, holders: 16, sites: { of, roundTripUs: 10_000, packetLoss: 0 } })
    const site = fleet.machines.filter(({ index }) => of[index] === 1)
    fleet.cut(site, without(fleet, site))
    fleet.run(10_000)
    assert.ok(site.every(({ misses }) => site.every(({ id }) => !misses.has(id))))
  })

  it('a site that is cut off suspects all beyond it and nobody in it, until the line is back', () => {
    const fleet = settled({
      sites: { of: Array.from({ length: 30 }, (_, index) => (index < 27 ? 0 : 1)), roundTripUs: 10_000, packetLoss: 0 },
    })
    const site = fleet.machines.slice(27)
    fleet.cut(site, without(fleet, site))
    fleet.run(10_000)
    for (const { misses } of site)
      assert.deepEqual(new Set(misses.keys()), new Set(without(fleet, site).map(({ id }) => id)))
    fleet.network.heal()
    assert.ok(fleet.untilAllSee(fleet.machines, 'alive') <= 2_000)
  })

  it('nobody is suspected across a slow line that loses packets, or by a holder that stood still', () => {
    const fleet = settled({
      sites: {
        of: Array.from({ length: 30 }, (_, index) => (index < 5 ? 0 : 1)),
        roundTripUs: 300_000,
        packetLoss: 0.02,
      },
    })
    fleet.run(60_000)
    for (const machine of fleet.machines) machine.standStill(5_000)
    fleet.run(15_000)
    assert.deepEqual(fleet.wrong, nothingWrong)
  })

  it('a holder that starts beside others soon knows the dead; when all start, each machine has its time to come', () => {
    const fleet = settled()
    const dead = fleet.get(20)
    dead.vanish()
    fleet.run(arrivalMs)
    fleet.get(0).start()
    assert.ok(fleet.untilAllSee([dead], 'dead') <= 5_000)
    for (const machine of fleet.machines) machine.vanish()
    for (const machine of fleet.machines.slice(0, 5)) machine.start()
    fleet.run(arrivalMs - 1_000)
    assert.ok(fleet.running().every(({ misses }) => misses.size === 0))
  })

  it('nobody is suspected while a cluster becomes large or small again, and the dead stay dead', () => {
    const fleet = settled({ machines: 16, holders: 3, isLarge: false })
    const dead = fleet.get(10)
    dead.vanish()
    fleet.untilAllSee([dead], 'dead')
    fleet.agree(fleet.records, true, 5_000)
    fleet.run(10_000)
    assert.equal(fleet.untilAllSee([dead], 'dead'), 0)
    fleet.agree(fleet.records, false, 500)
    for (let turn = 0; turn < 20; turn++) {
      fleet.run(250)
      assert.equal(fleet.untilAllSee([dead], 'dead'), 0)
    }
    assert.deepEqual(fleet.wrong, nothingWrong)
    dead.start()
    assert.ok(fleet.untilAllSee([dead], 'alive') <= 3_000)
  })

  it('a follower becomes a holder in the place of a dead one, which stays dead', () => {
    const fleet = settled()
    const [dead, next] = [fleet.get(1), fleet.get(20)]
    dead.vanish()
    fleet.untilAllSee([dead], 'dead')
    const roles = new Map([
      [dead.id, 'guest'],
      [next.id, 'peer'],
    ] as const)
    fleet.agree(
      fleet.records.map((record) => ({ ...record, role: roles.get(record.peer) ?? record.role })),
      true,
      100,
    )
    next.start()
    fleet.run(10_000)
    assert.equal(fleet.untilAllSee(without(fleet, [dead]), 'alive'), 0)
    assert.ok(without(fleet, [dead, next]).some((machine) => machine.tiers?.holders?.[0] === next.id))
    assert.ok(fleet.machines.slice(2, 5).every(({ misses }) => misses.get(dead.id) === 'dead'))
  })

  it('a guest is believed about nobody, neither by holders nor by other guests', () => {
    const fleet = settled()
    const [liar, dead] = [fleet.get(10), fleet.get(20)]
    dead.vanish()
    fleet.untilAllSee([dead], 'dead')
    for (const { id } of without(fleet, [liar])) {
      fleet.send(liar, id, (tiers, nowMs) => {
        const lists = [liar.id, 'm0'].map((holder) => ({ holder, version: 2 ** 50, heard: [dead.id], left: [] }))
        tiers.step(liar.id, { kind: 'heardLists', lists, isComplete: true }, nowMs)
        tiers.step(
          liar.id,
          {
            kind: 'memberStates',
            sequence: 2 ** 50,
            isCutOff: false,
            from: 0,
            to: 1,
            states: [{ peer: 'm1', state: 'dead' }],
          },
          nowMs,
        )
      })
    }
    fleet.run(500)
    assert.equal(fleet.untilAllSee([dead], 'dead'), 0)
    assert.deepEqual(fleet.wrong, nothingWrong)
  })
})
