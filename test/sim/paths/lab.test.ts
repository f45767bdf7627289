// The choice of paths in simulated networks: every pair of NATs, machines that move and sleep, routers that restart,
// and random faults.
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { PathKind } from '../../../protocol/paths/types.ts'
import { Lab, type Where } from '../../../sim/paths/lab.ts'
import type { Machine } from '../../../sim/paths/machine.ts'
import { routerKinds } from '../../../sim/paths/router.ts'

const seeds = Array.from({ length: Number(process.env['PATH_SEEDS'] ?? 5) }, (_, at) => at + 1)
const kinds = ['public', ...routerKinds] as const

/** The best that two machines can have, beside a public one. */
function best(a: Where, b: Where): PathKind {
  const has = (kind: Where) => a === kind || b === kind
  if (has('no-udp')) return has('public') ? 'tcp' : 'relay-tcp'
  if (has('public')) return 'direct'
  return has('symmetric') && !has('cone') ? 'relay' : 'punched'
}

function cluster(seed: number, places: readonly Where[], lab = new Lab(seed)) {
  const machines = places.map((where) => {
    const machine = lab.add(where)
    lab.run(lab.world.random.integer(2_000))
    return machine
  })
  lab.run(15_000)
  return { lab, machines: machines as [Machine, Machine, Machine, Machine, ...Machine[]] }
}

function flowsWithin(lab: Lab, machines: readonly Machine[], boundMs: number, seed: number): void {
  const tookMs = lab.untilTraffic(machines, 120_000)
  ok(tookMs !== undefined && tookMs <= boundMs, `seed ${seed}: traffic after ${tookMs} ms`)
}

describe('sim / paths / every pair of networks', () => {
  for (const a of kinds)
    for (const b of kinds) {
      it(`${a} and ${b}: ${best(a, b)}`, () => {
        for (const seed of seeds) {
          const {
            lab,
            machines: [, one, other],
          } = cluster(seed, ['public', a, b])
          deepEqual([lab.kind(one, other), lab.kind(other, one)], [best(a, b), best(a, b)], `seed ${seed}`)
          equal(lab.lossBetween(one, other, 15_000), 0, `seed ${seed}`)
        }
      })
    }

  it('machines of one home take their LAN, also beside another home with the same addresses', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, a1, a2, b1, b2 = b1],
      } = cluster(seed, ['public', 'restricted', 'same', 'restricted', 'same'])
      deepEqual([lab.kind(a1, a2), lab.kind(b1, b2), lab.kind(a1, b1)], ['lan', 'lan', 'punched'], `seed ${seed}`)
      flowsWithin(lab, lab.machines, 200, seed)
    }
  })

  it('machines that start at once settle on one of several relays', () => {
    const lab = new Lab(1)
    const [one, other] = [lab.enrol('symmetric', 'peer'), lab.enrol('symmetric', 'peer')]
    for (let server = 0; server < 4; server++) lab.enrol('public', 'peer')
    lab.startAll()
    lab.run(5_000)
    deepEqual([lab.kind(one, other), lab.kind(other, one)], ['relay', 'relay'])
  })

  it('each machine knows its kind of NAT', () => {
    const { lab } = cluster(1, ['public', 'public', 'restricted', 'symmetric', 'no-udp'])
    deepEqual(
      lab.machines.map(({ paths }) => paths?.nat()),
      ['none', 'none', 'port-keeping', 'symmetric', 'udp-blocked'],
    )
  })

  it('a guest relays for nobody, even if nobody else can', () => {
    const lab = new Lab(1)
    const [server, guest, one, other] = [
      lab.add('public'),
      lab.add('public', 'guest'),
      lab.add('symmetric'),
      lab.add('symmetric'),
    ]
    lab.run(10_000)
    server.powerOff()
    equal(lab.untilTraffic([one, other], 30_000), undefined)
    flowsWithin(lab, [guest, one], 200, 1)
  })

  it('finds how large packets may be, also if the path gets narrower and wider later', () => {
    const {
      lab,
      machines: [server, home],
    } = cluster(1, ['public', 'restricted'])
    const mtu = () => [server, home].map(({ paths }) => paths?.all()[0]?.mtu)
    deepEqual(mtu(), [1420, 1420])
    home.site.mtu = 1400
    lab.run(30_000)
    deepEqual(mtu(), [1328, 1328])
    home.site.mtu = 1500
    lab.run(240_000)
    deepEqual(mtu(), [1420, 1420])
  })
})

describe('sim / paths / changes', () => {
  const homes = (seed: number, kind: Where = 'restricted') => cluster(seed, ['public', kind, 'restricted'])

  it('two homes keep their direct path if the public machine is lost', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [server, one, other],
      } = homes(seed)
      server.powerOff()
      equal(lab.lossBetween(one, other, 90_000), 0, `seed ${seed}`)
    }
  })

  it('another relay takes the place of one that is lost', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, , one, other],
      } = cluster(seed, ['public', 'public', 'symmetric', 'symmetric'])
      lab.machines[(one.paths?.all().find(({ id }) => id === other.id)?.relay ?? 0) - 1]?.powerOff()
      flowsWithin(lab, [one, other], 3_000, seed)
    }
  })

  for (const kind of routerKinds) {
    const changes: { readonly [what: string]: (lab: Lab, machine: Machine) => void } = {
      'another address by DHCP': (lab, machine) => lab.move(machine, machine),
      'another public address': (lab, machine) => lab.readdress(machine),
      'a restart of the router': (_, machine) => machine.site.router?.forget(),
    }
    for (const [what, change] of Object.entries(changes)) {
      it(`${kind}: traffic flows within 3 s of ${what}, and then by the best path`, () => {
        for (const seed of seeds) {
          const {
            lab,
            machines: [, one, other],
          } = homes(seed, kind)
          change(lab, one)
          flowsWithin(lab, lab.machines, 3_000, seed)
          lab.run(150_000)
          equal(lab.kind(one, other), best(kind, 'restricted'), `seed ${seed}`)
        }
      })
    }

    it(`${kind}: traffic flows within 5 s of waking in such a network`, () => {
      for (const seed of seeds) {
        const {
          lab,
          machines: [, laptop],
        } = homes(seed)
        laptop.isOn = false
        lab.run(5_000 + lab.world.random.integer(60_000))
        lab.move(laptop, kind)
        laptop.powerOn()
        flowsWithin(lab, lab.machines, 5_000, seed)
      }
    })
  }

  it('a laptop that comes into the home of another machine takes the LAN', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, laptop, box],
      } = homes(seed)
      lab.move(laptop, box)
      flowsWithin(lab, lab.machines, 3_000, seed)
      lab.run(5_000)
      equal(lab.kind(box, laptop), 'lan', `seed ${seed}`)
    }
  })

  it('after a power cut all find each other, with new addresses but one', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, ...atHome],
      } = cluster(seed, ['public', 'restricted', 'same', 'symmetric'])
      for (const machine of lab.machines) machine.powerOff()
      for (const machine of atHome) {
        lab.move(machine, machine)
        lab.readdress(machine)
      }
      for (const machine of lab.world.random.shuffle(lab.machines)) {
        lab.run(lab.world.random.integer(10_000))
        machine.powerOn()
      }
      flowsWithin(lab, lab.machines, 10_000, seed)
    }
  })

  it('on one LAN all find each other, though no address has stayed', () => {
    for (const seed of seeds) {
      const { lab } = cluster(seed, ['restricted', 'same', 'same'])
      for (const machine of lab.machines) machine.powerOff()
      for (const machine of lab.machines) lab.move(machine, machine)
      for (const machine of lab.machines) machine.powerOn()
      flowsWithin(lab, lab.machines, 5_000, seed)
    }
  })

  it('a line that was gone for a minute carries traffic again within 5 s', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, one],
      } = homes(seed)
      one.site.isLineUp = false
      lab.run(60_000)
      one.site.isLineUp = true
      flowsWithin(lab, lab.machines, 5_000, seed)
    }
  })

  for (const kind of ['restricted', 'symmetric'] as const) {
    it(`${kind}: no packet is lost while any daemon is away and comes back`, () => {
      for (const seed of seeds) {
        const {
          lab,
          machines: [, one, other],
        } = homes(seed, kind)
        lab.run(20_000)
        for (const machine of lab.machines) {
          machine.stopDaemon()
          lab.world.after(lab.world.random.integer(8_000_000), () => machine.startDaemon())
          equal(lab.lossBetween(one, other, 12_000), 0, `seed ${seed}, daemon ${machine.id}`)
        }
      }
    })
  }

  it('a copy of a machine is told so within seconds, and the first one goes on', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [server, first, other],
      } = cluster(seed, ['public', 'restricted', 'public'])
      const copy = lab.clone(first, 'cone')
      lab.run(8_000)
      deepEqual(
        [lab.lossBetween(first, server, 30_000), lab.lossBetween(first, other, 30_000), copy.isOn],
        [0, 0, false],
        `seed ${seed}`,
      )
    }
  })

  it('at 300 ms with 2 % loss no path is given up in ten minutes, and probes take little', () => {
    for (const seed of seeds) {
      const {
        lab,
        machines: [, one, other],
      } = cluster(seed, ['public', 'restricted', 'restricted'], new Lab(seed, { delayMs: 150, loss: 0.02 }))
      lab.run(60_000)
      equal(lab.kind(one, other), 'punched', `seed ${seed}`)
      const [dials, sentBytes] = [one.dials + other.dials, one.sentBytes]
      lab.run(600_000)
      equal(one.dials + other.dials, dials, `seed ${seed}`)
      ok((one.sentBytes - sentBytes) / 600 / 2 < 300)
    }
  })
})

describe('sim / paths / random faults', () => {
  it('traffic flows between all machines once the faults end', () => {
    for (const seed of seeds.flatMap((one) => [one, one + 10_000, one + 20_000])) {
      const lab = new Lab(seed, { delayMs: [1, 20, 150][seed % 3] ?? 1, loss: seed % 2 === 0 ? 0 : 0.02 })
      const { random } = lab.world
      lab.add('public')
      lab.add(random.pick(routerKinds))
      for (let more = 0; more < 3; more++) {
        const mayShare = lab.machines.at(-1)?.site.router !== undefined
        lab.add(
          random.pick<Where>([...kinds, ...(mayShare ? ['same' as const] : [])]),
          random.pick(['peer', 'guest'] as const),
        )
      }
      const atHome = lab.machines.filter(({ site }) => site.router !== undefined)
      const faults: readonly (() => void)[] = [
        () => lab.move(random.pick(atHome), random.chance(0.5) ? random.pick(atHome) : random.pick(routerKinds)),
        () => lab.readdress(random.pick(atHome)),
        () => random.pick(atHome).site.router?.forget(),
        () => {
          random.pick(lab.machines).site.isLineUp = random.chance(0.5)
        },
        () => {
          random.pick(atHome).isOn = false
        },
        () => random.pick(lab.machines).powerOff(),
        () => random.pick(lab.machines).stopDaemon(),
        () => random.pick(lab.machines).powerOn(),
        () => random.pick(lab.machines).powerOn(),
      ]
      for (let step = 0; step < 30; step++) {
        random.pick(faults)()
        lab.untilTraffic(lab.machines, random.integer(4_000))
      }
      for (const machine of lab.machines) {
        machine.site.isLineUp = true
        machine.powerOn()
      }
      flowsWithin(lab, lab.machines, 45_000, seed)
    }
  })
})
