// Nodes that restart replaced programs, each with the real restarter, against Nodes that they see with a delay.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { silentLogger } from '../../../node/base/logger.ts'
import { fewMachines } from '../../../node/base/many.ts'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import {
  type Own,
  patienceMs,
  planRestart,
  type Restart,
  restartAnnotation,
  restartFindings,
  restartOf,
  unheardMs,
} from '../../../node/programs/model/restarts.ts'
import { packageManagerMostMs, proofMostMs, Restarter } from '../../../node/programs/restarts/restarter.ts'
import type { Outdated, Programs, Successor } from '../../../node/programs/restarts/types.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const runtime: Outdated = { program: 'containerd', pid: 1, isItself: true }
const library: Outdated = { ...runtime, isItself: false }
const lookMs = 2_000

const nodeSaying = (name: string, text: string | undefined, ready = 'True'): Node => ({
  metadata: { name, annotations: text === undefined ? {} : { [restartAnnotation]: text } },
  status: {
    conditions: [
      { type: 'MemoryPressure', status: 'False' },
      { type: 'Ready', status: ready },
    ],
  },
})

class Machine implements Programs {
  readonly name: string
  restarter: Restarter
  outdated: readonly Outdated[] = []
  successor: Successor | undefined = { version: '2.1.9' }
  problem: string | undefined
  hindrance: string | undefined
  isInstalling = false
  /** Ended, and not yet proven. */
  isAway = false
  ends = 0
  /** The Nodes as it has seen them last. */
  seen: readonly Node[] = []
  readonly #world: World

  constructor(world: World, name: string) {
    this.#world = world
    this.name = name
    this.restarter = this.daemon(undefined)
  }

  daemon(said: Restart | undefined): Restarter {
    const deps = {
      clock: this.#world.clock,
      logger: silentLogger,
      nodeName: this.name,
      cluster: () => ({ nodes: this.seen, isTrusted: (name: string) => !name.includes('guest') }),
      hindrance: () => this.hindrance,
      changed: () => undefined,
    }
    return new Restarter(deps, this, said)
  }

  successorOf = async (): Promise<Successor | undefined> => this.successor
  isPackageManagerRunning = (): boolean => this.isInstalling

  async end(): Promise<void> {
    this.outdated = this.outdated.slice(1)
    this.isAway = true
    this.ends++
    const away = this.#world.machines.filter(({ isAway }) => isAway).length
    this.#world.mostAway = Math.max(this.#world.mostAway, away)
  }

  async problemOf(): Promise<string | undefined> {
    this.isAway = this.problem !== undefined
    return this.problem
  }
}

class World {
  readonly clock = new ManualClock()
  readonly machines: readonly Machine[]
  readonly stored = new Map<string, Node>()
  hasQuorum = true
  mostAway = 0

  constructor(outdated: readonly Outdated[], ...names: readonly string[]) {
    this.machines = names.map((name) => new Machine(this, name))
    for (const machine of this.machines) machine.outdated = outdated
    for (const machine of this.machines) this.write(machine)
  }

  get first(): Machine {
    ok(this.machines[0])
    return this.machines[0]
  }

  get ends(): readonly number[] {
    return this.machines.map(({ ends }) => ends)
  }

  write({ name, restarter }: Machine): void {
    if (this.hasQuorum) this.stored.set(name, nodeSaying(name, JSON.stringify(restarter.said)))
  }

  /** A further Node, whose words never change. */
  add(name: string, stage: Restart['stage'], ready?: string): void {
    const said: Restart = { program: 'containerd', version: '2.1.9', stage, sinceMs: 0, reason: '' }
    this.stored.set(name, nodeSaying(name, JSON.stringify(said), ready))
  }

  async run(forMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < forMs; passedMs += lookMs) {
      const nodes = [...this.stored.values()]
      for (const machine of this.machines) {
        machine.seen = nodes
        await machine.restarter.look(machine.outdated)
        this.write(machine)
      }
      this.clock.advance(lookMs)
    }
  }

  findings(): string {
    return restartFindings([...this.stored.values()])
      .map(({ severity, cause }) => `${severity} ${cause}`)
      .join('\n')
  }
}

describe('programs / restarts', () => {
  it('go one node at a time, however looks, writes and watches interleave', async () => {
    const steps = fc.array(fc.tuple(fc.nat(2), fc.constantFrom('look', 'write', 'watch')), { size: 'large' })
    const property = fc.property(steps, async (some) => {
      const world = new World([runtime], 'a', 'b', 'guest')
      for (const [at, step] of some) {
        const machine = world.machines[at] ?? world.first
        if (step === 'look') await machine.restarter.look(machine.outdated)
        else if (step === 'write') world.write(machine)
        else machine.seen = [...world.stored.values()]
        world.clock.advance(1)
      }
      await world.run(40_000)
      deepEqual([world.ends, world.mostAway, world.findings()], [[1, 1, 1], 1, ''])
    })
    await fc.assert(property, { seed: 91, numRuns: 200 })
  })

  it('take a tenth of a large cluster at once', async () => {
    const world = new World([runtime], ...Array.from({ length: 100 }, (_, at) => `n${at}`))
    await world.run(80_000)
    deepEqual([new Set(world.ends), world.mostAway], [new Set([1]), 10])
  })

  it('stop at the first node on which the version fails, and go on with another version', async () => {
    const world = new World([runtime], 'a', 'b')
    world.first.problem = 'no sandbox'
    await world.run(proofMostMs + 2 * patienceMs)
    deepEqual(world.ends, [1, 0])
    match(world.findings(), /^broken a: containerd 2.1.9 does not work since its restart: no sandbox$/m)
    match(world.findings(), /^warning b: .* held back: this version does not work on a$/m)

    // A new daemon neither forgets the failure nor repeats the restart.
    world.first.restarter = world.first.daemon(world.first.restarter.said)
    await world.run(60_000)
    deepEqual(world.ends, [1, 0])

    for (const machine of world.machines) machine.successor = { version: '2.1.10' }
    Object.assign(world.first, { outdated: [runtime], problem: undefined })
    await world.run(20_000)
    deepEqual([world.ends, world.findings()], [[2, 1], ''])
  })

  it('of the runtime do not need a quorum; those for a library do', async () => {
    for (const outdated of [runtime, library]) {
      const world = new World([outdated], 'a')
      world.hasQuorum = false
      await world.run(unheardMs)
      deepEqual(world.ends, [0])
      await world.run(2 * patienceMs)
      deepEqual(world.ends, [outdated === runtime ? 1 : 0])
    }
  })

  it('for a library wait for upgrades and reboots, and for a node that has not come back', async () => {
    const world = new World([library], 'a')
    world.first.hindrance = 'an upgrade is under way'
    await world.run(2 * patienceMs)
    match(world.findings(), /an upgrade is under way/)
    world.first.hindrance = undefined
    world.add('b', 'restarting', 'Unknown')
    await world.run(2 * patienceMs)
    match(world.findings(), /b is not back/)
    deepEqual(world.ends, [0])
    world.first.outdated = [runtime]
    await world.run(10_000)
    deepEqual(world.ends, [1])
  })

  it('are delayed by a guest, but not stopped', async () => {
    const world = new World([library], 'a')
    world.add('guest-1', 'failed')
    world.add('guest-2', 'restarting')
    await world.run(patienceMs)
    deepEqual(world.ends, [0])
    await world.run(10_000)
    deepEqual(world.ends, [1])
  })

  it('wait for the package manager, and never start what is incomplete', async () => {
    const world = new World([runtime], 'a', 'b')
    for (const machine of world.machines) machine.isInstalling = true
    world.first.successor = { version: '2.1.9', objection: 'its installation is incomplete' }
    await world.run(packageManagerMostMs)
    deepEqual(world.ends, [0, 0])
    await world.run(2 * patienceMs)
    deepEqual(world.ends, [0, 1])
    match(world.findings(), /a: .*its installation is incomplete/)
  })

  it('do not begin in a daemon that is stopping', async () => {
    const world = new World([runtime], 'a')
    world.first.restarter.stop()
    await world.run(20_000)
    deepEqual(world.ends, [0])
  })

  it('take what a Node says as plain text, or as nothing', async () => {
    const said = fc.record({ stage: fc.constant('held'), sinceMs: fc.nat(), reason: fc.string({ unit: 'binary' }) })
    const texts = fc.oneof(
      fc.string(),
      fc.json(),
      said.map((one) => JSON.stringify(one)),
    )
    const isPlain = (text: string): boolean => !/\p{C}/u.test(restartOf(nodeSaying('a', text))?.reason ?? '')
    await fc.assert(fc.property(texts, isPlain), { seed: 91 })
    equal(restartOf(nodeSaying('a', '{"stage":"later","sinceMs":1}')), undefined)
    equal(restartOf(nodeSaying('a', '{"stage":"held","sinceMs":"1"}')), undefined)
  })
})

describe('programs / restarts / the next step of node m', () => {
  const waiting: Restart = { program: 'containerd', version: '2.1.9', stage: 'waiting', sinceMs: 1, reason: '' }
  const claim: Restart = { ...waiting, stage: 'restarting' }
  const failed: Restart = { ...waiting, stage: 'failed' }
  const held: Restart = { ...waiting, stage: 'held' }
  const on = (name: string, said: Restart, ready?: string): Node => nodeSaying(name, JSON.stringify(said), ready)
  const idle = (count: number): Node[] => Array.from({ length: count }, (_, at) => nodeSaying(`n${at}`, undefined))
  const late = { waitedMs: patienceMs }
  const urgent = { isUrgent: true, waitedMs: unheardMs }

  /** Unless told otherwise, it has just begun to wait, and its Node has what it said. */
  type Situation = Partial<Own> & { readonly stored?: Restart }
  const cases: readonly (readonly [title: string, own: Situation, others: readonly Node[], step: string])[] = [
    ['ignores the failure of another program', {}, [on('a', { ...failed, program: 'crun' })], 'restarting'],
    ['ignores the failure of another version', {}, [on('a', { ...failed, version: '2.1.8' })], 'restarting'],
    ['is held by a node lost in its restart', {}, [on('a', claim, 'Unknown')], 'held'],
    ['passes a node lost while it waited', {}, [on('a', waiting, 'Unknown')], 'restarting'],
    ['waits for a claim, however long', late, [on('a', claim)], 'waiting'],
    ['loses patience with the claim of a guest', late, [on('guest', claim)], 'restarting'],
    ['queues behind an earlier name', {}, [on('a', waiting)], 'waiting'],
    ['does not queue behind a held node', {}, [on('a', held)], 'restarting'],
    ['loses patience with the queue', late, [on('a', waiting)], 'restarting'],
    ['does not claim before it is heard', { stored: held }, [], 'waiting'],
    ['does not act on an older claim', { said: claim, stored: { ...claim, sinceMs: 0 } }, [], 'restarting'],
    ['gives way to an earlier name', { said: claim }, [on('a', claim)], 'waiting'],
    ['keeps its claim against a later name', { said: claim }, [on('z', claim)], 'restarting'],
    ['goes ahead if urgent and unheard', { ...urgent, stored: held }, [], 'restart'],
    ['keeps to the turns if urgent and heard', { ...urgent, said: claim }, [on('a', claim)], 'waiting'],
    ['goes alone among few machines', {}, [on('a', claim), ...idle(fewMachines - 2)], 'waiting'],
    ['shares the turn among more', {}, [on('a', claim), ...idle(fewMachines - 1)], 'restarting'],
  ]
  for (const [title, { said = waiting, stored = said, ...rest }, others, expected] of cases) {
    it(title, () => {
      const own = { name: 'm', program: said.program, version: said.version, said, isUrgent: false, waitedMs: 0 }
      const cluster = { nodes: [...others, on('m', stored)], isTrusted: (name: string) => name !== 'guest' }
      const step = planRestart({ ...own, ...rest }, cluster)
      equal(step === 'restart' ? step : step.stage, expected)
    })
  }
})
