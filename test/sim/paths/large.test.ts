// Paths in large simulated clusters: only machines that talk have one, it comes and goes without anybody's help, and
// hubs may be lost.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { required } from '../../../protocol/base/assert.ts'
import { fullMeshMost, restAfterMs } from '../../../protocol/paths/limits.ts'
import { Fleet, pathCount } from '../../../sim/paths/fleet.ts'
import { Lab, type Role, type Where } from '../../../sim/paths/lab.ts'
import type { Machine } from '../../../sim/paths/machine.ts'
import { routerKinds } from '../../../sim/paths/router.ts'

const seeds = Array.from({ length: Number(process.env['PATH_SEEDS'] ?? 1) }, (_, at) => at + 1)
const hasPath = (from: Machine, to: Machine): boolean => from.paths?.has(to.id) === true

/** These machines run, in a cluster that is large by members that are off. */
function large(seed: number, servers: number, places: readonly Where[], lab = new Lab(seed), role: Role = 'guest') {
  const hubs = Array.from({ length: servers }, () => lab.enrol('public', 'peer'))
  const machines = places.map((where) => lab.enrol(where, role))
  const off = Array.from({ length: fullMeshMost }, () => lab.enrol('restricted', 'guest'))
  for (const machine of off) machine.isOn = false
  lab.startAll()
  lab.run(15_000)
  const nth = (some: readonly Machine[], at: number): Machine => required(some[at], 'a machine')
  return { lab, hubs, machines, hub: nth(lab.machines, 0), one: nth(machines, 0), other: nth(machines, 1) }
}

function flowsWithin(lab: Lab, machines: readonly Machine[], boundMs: number, seed: number): void {
  const tookMs = lab.untilTraffic(machines, 120_000)
  ok(tookMs !== undefined && tookMs <= boundMs, `seed ${seed}: traffic after ${tookMs} ms`)
}

describe('sim / paths / large clusters / machines that begin to talk', () => {
  const cases = [
    ['public', 'restricted', 'direct'],
    ['restricted', 'careless', 'punched'],
    ['symmetric', 'cone', 'punched'],
    ['symmetric', 'restricted', 'relay'],
    ['no-udp', 'restricted', 'relay-tcp'],
  ] as const
  for (const [a, b, best] of cases) {
    it(`${a} and ${b}: the first packet arrives, and then the path is ${best}`, () => {
      for (const seed of seeds) {
        const { lab, one, other } = large(seed, 2, [a, b])
        deepEqual([hasPath(one, other), hasPath(other, one)], [false, false])
        equal(lab.lossBetween(one, other, 50), 0, `seed ${seed}`)
        // Both ends cannot change over at the same instant.
        ok(lab.lossBetween(one, other, 15_000) <= 0.01, `seed ${seed}`)
        deepEqual([lab.kind(one, other), lab.kind(other, one)], [best, best], `seed ${seed}`)
      }
    })
  }

  it('the path stays while they talk, ends at both once they are silent, and comes again', () => {
    for (const seed of seeds) {
      const { lab, one, other } = large(seed, 1, ['restricted', 'restricted'])
      lab.lossBetween(one, other, 15_000)
      const dials = one.dials + other.dials
      for (let minute = 0; minute < 4; minute++) {
        lab.run(60_000)
        equal(lab.lossBetween(other, one, 50), 0, `seed ${seed}`)
      }
      equal(one.dials + other.dials, dials, `seed ${seed}`)
      lab.run(restAfterMs + 25_000)
      deepEqual([pathCount(one), pathCount(other)], [1, 1], `seed ${seed}`)
      equal(lab.lossBetween(other, one, 50), 0, `seed ${seed}`)
    }
  })

  it('no packet is lost while any daemon is away and comes back, with a path or without', () => {
    for (const seed of seeds) {
      const { lab, hub, machines, one, other } = large(seed, 1, ['restricted', 'restricted', 'symmetric'])
      const third = required(machines[2], 'a third')
      lab.lossBetween(one, other, 15_000)
      for (const machine of [hub, one, other]) {
        machine.stopDaemon()
        lab.world.after(4_000_000, () => machine.startDaemon())
        equal(lab.lossBetween(machine === other ? other : one, third, 500), 0, `seed ${seed}, daemon ${machine.id}`)
        equal(lab.lossBetween(one, other, 12_000), 0, `seed ${seed}, daemon ${machine.id}`)
      }
    }
  })

  it('machines of one shop have a link without talking, so that they know their site', () => {
    const { lab, machines, one } = large(1, 1, ['restricted', 'same', 'same', 'restricted'])
    lab.run(10_000)
    deepEqual(
      machines.slice(1).map((machine) => lab.kind(machine, one)),
      ['lan', 'lan', 'none'],
    )
  })
})

describe('sim / paths / large clusters / hubs', () => {
  it('the next one takes the place of one that is lost', () => {
    for (const seed of seeds) {
      const { lab, hub, machines, one, other } = large(seed, 2, ['symmetric', 'symmetric', 'restricted', 'restricted'])
      hub.powerOff()
      flowsWithin(lab, [one, other], 4_000, seed)
      lab.run(7_000)
      flowsWithin(lab, machines, 100, seed)
    }
  })

  it('share the pairs that need a relay for good', () => {
    const { lab, machines, one } = large(1, 3, ['symmetric', 'symmetric', 'symmetric', 'symmetric'])
    flowsWithin(lab, machines, 100, 1)
    lab.run(15_000)
    deepEqual(
      machines
        .slice(1)
        .map(({ id }) => one.paths?.all().find((path) => path.id === id)?.relay)
        .toSorted(),
      [1, 2, 3],
    )
    flowsWithin(lab, machines, 100, 1)
  })

  it('further ones are found if all that were kept are lost', () => {
    for (const seed of seeds) {
      const { lab, hubs, one, other } = large(seed, 5, ['symmetric', 'symmetric'])
      for (const hub of hubs.slice(0, 4)) hub.powerOff()
      flowsWithin(lab, [one, other], 30_000, seed)
    }
  })

  it('a follower is the hub if nobody else has a public address', () => {
    const lab = new Lab(1)
    for (let holder = 0; holder < 4; holder++) lab.enrol('symmetric', 'peer')
    const { machines } = large(1, 0, ['symmetric', 'symmetric', 'public'], lab, 'follower')
    flowsWithin(lab, [...lab.machines.slice(0, 4), ...machines], 100, 1)
  })

  it('machines of a shop whose line is gone find each other, though they never talked', () => {
    for (const seed of seeds) {
      const { lab, machines, one } = large(seed, 1, ['restricted', 'same', 'same'])
      one.site.isLineUp = false
      flowsWithin(lab, machines, 5_000, seed)
    }
  })

  it('traffic flows between all machines once random faults end', () => {
    for (const seed of seeds) {
      const lab = new Lab(seed, { delayMs: [1, 20, 150][seed % 3] ?? 1, loss: seed % 2 === 0 ? 0 : 0.02 })
      const { random } = lab.world
      const { hubs, machines } = large(
        seed,
        2,
        Array.from({ length: 4 }, () => random.pick(routerKinds)),
        lab,
        'follower',
      )
      const all = [...hubs, ...machines]
      const faults: readonly (() => void)[] = [
        () => lab.move(random.pick(machines), random.chance(0.5) ? random.pick(machines) : random.pick(routerKinds)),
        () => lab.readdress(random.pick(machines)),
        () => {
          random.pick(all).site.isLineUp = random.chance(0.5)
        },
        () => {
          random.pick(machines).isOn = false
        },
        () => random.pick(all).powerOff(),
        () => random.pick(all).stopDaemon(),
        () => random.pick(all).powerOn(),
        () => random.pick(all).powerOn(),
        () => lab.run(random.integer(restAfterMs)),
      ]
      for (let step = 0; step < 20; step++) {
        random.pick(faults)()
        lab.untilTraffic([random.pick(all), random.pick(all)], random.integer(4_000))
      }
      for (const machine of all) {
        machine.site.isLineUp = true
        machine.powerOn()
      }
      flowsWithin(lab, all, 60_000, seed)
    }
  })
})

describe('sim / paths / large clusters / growth', () => {
  it('a cluster that becomes large keeps the paths that are used, and has all again when it may not spare', () => {
    const lab = new Lab(1)
    lab.allowSparing(false)
    const { machines, one, other } = large(1, 1, ['restricted', 'restricted', 'restricted'], lab)
    const third = required(machines[2], 'a third')
    equal(pathCount(one), lab.machines.length - 1)
    lab.allowSparing(true)
    equal(lab.lossBetween(one, other, restAfterMs + 25_000), 0)
    deepEqual([pathCount(one), pathCount(third)], [2, 1])
    lab.allowSparing(false)
    ok(lab.lossBetween(one, third, 15_000) <= 0.01)
    equal(lab.kind(other, third), 'punched')
  })

  it('of 100 machines one that holds no state has as few paths and probes as one of 10, and a newcomer costs it nothing', () => {
    const counts = [10, 100].map((size) => {
      const fleet = new Fleet(1, size, 5)
      fleet.talk()
      fleet.lab.run(15_000)
      const rates = fleet.messageRates(5_000)
      const before = fleet.others.map(pathCount)
      fleet.lab.add('restricted', 'follower')
      fleet.lab.run(2_000)
      const gained = fleet.others.filter((machine, at) => pathCount(machine) !== before[at]).length
      return {
        paths: Math.max(...before),
        rate: Math.max(...fleet.others.map((machine) => rates.get(machine) ?? 0)),
        gained,
      }
    })
    const [small, big] = [required(counts[0], 'ten'), required(counts[1], 'a hundred')]
    ok(big.paths <= 15 && big.rate <= 1.5 * small.rate, JSON.stringify(counts))
    deepEqual([small.gained, big.gained], [5, 0])
  })
})
