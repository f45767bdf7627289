// Whole upgrades in virtual time: every peer runs the real upgrader over an agreed state of one, on a machine that is
// played. Machines are switched off and on, the leader changes, some machines refuse the new build; each seed repeats
// exactly. A witness has its own, partial copy of the state, in which transactions may end otherwise than in that of
// the others.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import type { Machine } from '../../../node/upgrade/machines.ts'
import { type Attempt, readWish, type Wish } from '../../../node/upgrade/records.ts'
import { newWish } from '../../../node/control/upgrade-routes.ts'
import type { StationView } from '../../../node/upgrade/station.ts'
import { Upgrader } from '../../../node/upgrade/upgrader.ts'
import { isUpgrading, isWitnessed, peerKeyOf, putJson, upgradeKey } from '../../../node/peer/records.ts'
import { memoryStore } from '../../support/peer/memory-store.ts'
import { thinEntry } from '../../../node/store/partial.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { type Random, seededRandom } from '../../../protocol/base/random.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'

const build = (id: string, processor = 'x64') => ({ id, version: id, level: 2, processor })
const wanted = { hash: 'cd'.repeat(32), sizeBytes: 9 }

class PlayedMachine {
  runs = 'old'
  processor = 'x64'
  on = true
  package = false
  attempt: Attempt | undefined
  /** Looks until the change that is under way is over. */
  busy = 0
  upgrader: Upgrader | undefined
  readonly name: string
  readonly refuses: boolean
  readonly isWitness: boolean

  constructor(name: string, refuses: boolean, isWitness: boolean) {
    this.name = name
    this.refuses = refuses
    this.isWitness = isWitness
  }
}

class Fleet {
  readonly clock = new ManualClock()
  readonly agreed = new SingleAgreed(this.clock)
  /** The witness's copy. */
  readonly #partial = memoryStore({ clock: this.clock, metrics: noMetrics })
  readonly machines: readonly PlayedMachine[]
  readonly #random: Random
  leader = ''

  constructor(machines: readonly PlayedMachine[], random: Random) {
    this.machines = machines
    this.#random = random
    for (const { name } of machines)
      void this.commit({ conditions: [], writes: [putJson(peerKeyOf(name), { peer: name, name })] })
  }

  /** All apply it, each to its own copy; answers what the one that asked found in its own. */
  async commit(transaction: Transaction, isWitness = false): Promise<TransactionResult> {
    const index = this.#partial.appliedIndex() + 1
    const body = {
      kind: 'command' as const,
      proposal: { peer: 'one', counter: index },
      command: encodeTransaction(transaction),
    }
    const [seen] = this.#partial.apply([thinEntry({ term: 1, index, timeMs: this.clock.wallMs(), body }, isWitnessed)])
    const result = await this.agreed.commit(transaction)
    return isWitness && seen !== undefined ? seen.result : result
  }

  get wish(): Wish | undefined {
    return readWish(this.agreed.store)
  }

  #members(): readonly Omit<Machine, 'report'>[] {
    return this.machines.map(({ name, on }) => ({
      peer: name,
      name,
      leads: name === this.leader,
      votes: true,
      state: on ? 'alive' : 'gone',
      ready: on,
    }))
  }

  #station(machine: PlayedMachine): StationView {
    return {
      build: build(machine.runs, machine.processor),
      packageFile: () => (machine.package ? 'here' : undefined),
      attempt: () => Promise.resolve(machine.attempt),
      keep: () => Promise.resolve(wanted),
      release: () => undefined,
      describe: () => Promise.resolve(build('new')),
      fetch: (_, fetch) => fetch('').then((isHere) => (machine.package = isHere)),
      begin: ({ id, aim }) => {
        equal(this.machines.filter(({ busy }) => busy > 0).length, 0, 'two machines change at the same time')
        ok(aim === 'back' || machine.package, 'a machine begins without the package')
        machine.attempt = { id, aim, outcome: 'begun' }
        machine.busy = 2 + this.#random.integer(5)
        machine.on = false
        return Promise.resolve()
      },
      tidy: (needed) => {
        if (needed === undefined) machine.package = false
        return Promise.resolve()
      },
    }
  }

  #start(machine: PlayedMachine): void {
    machine.upgrader = new Upgrader({
      store: machine.isWitness ? this.#partial : this.agreed.store,
      clock: this.clock,
      logger: silentLogger,
      self: machine.name,
      isPartial: machine.isWitness,
      commit: (transaction) => this.commit(transaction, machine.isWitness),
      members: () => this.#members(),
      station: () => Promise.resolve(this.#station(machine)),
      fetch: (_, holders) =>
        Promise.resolve(this.machines.some(({ name, on, package: has }) => holders.includes(name) && on && has)),
    })
  }

  #goOn(machine: PlayedMachine): void {
    if (machine.busy === 0 || --machine.busy > 0 || machine.attempt === undefined) return
    const { aim } = machine.attempt
    const fails = aim === 'forward' && machine.refuses
    if (!fails) machine.runs = aim === 'forward' ? 'new' : 'old'
    machine.attempt = fails
      ? { ...machine.attempt, outcome: 'undone', reason: 'refused' }
      : { ...machine.attempt, outcome: 'well' }
    machine.on = true
    machine.upgrader = undefined
  }

  /** A second on all machines. */
  async second(): Promise<void> {
    for (const machine of this.machines) this.#goOn(machine)
    const live = this.machines.filter(({ on }) => on)
    const able = live.filter(({ isWitness }) => !isWitness)
    if (!live.some(({ name }) => name === this.leader))
      this.leader = able.length === 0 ? '' : this.#random.pick(able).name
    // Objects count revisions, and a witness keeps none.
    await this.commit({ conditions: [], writes: [putJson('/registry/core/configmaps/default/clock', {})] })
    for (const machine of this.#random.shuffle(live)) {
      if (!machine.on) continue
      if (machine.upgrader === undefined) this.#start(machine)
      await machine.upgrader?.look()
    }
    this.clock.advance(1_000)
  }

  async seconds(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.second()
  }

  /** As the route does it, with the package on the first machine. */
  async begin(processor?: string): Promise<void> {
    await this.seconds(2)
    const [first] = this.machines
    if (first?.upgrader === undefined) throw new TypeError('the first machine is off')
    first.package = true
    await this.commit({
      conditions: [],
      writes: [
        putJson(upgradeKey, newWish(build('new', processor), wanted, first.upgrader.machines(), this.clock.wallMs())),
      ],
    })
  }

  get running(): readonly string[] {
    return this.machines.map(({ runs }) => runs)
  }
}

const fleet = (random: Random, ...refuses: readonly boolean[]): Fleet =>
  new Fleet(
    refuses.map((refuse, i) => new PlayedMachine(`m${i}`, refuse, false)),
    random,
  )
/** The same, and the last one is a witness. */
const witnessed = (random: Random, ...refuses: readonly boolean[]): Fleet =>
  new Fleet(
    refuses.map((refuse, i) => new PlayedMachine(`m${i}`, refuse, i === refuses.length - 1)),
    random,
  )

describe('upgrade / upgrader', () => {
  it('all machines get the version, the leader last; levels wait until then', async () => {
    const three = fleet(seededRandom(1), false, false, false)
    await three.begin()
    const { leader } = three
    const order: string[] = []
    for (let i = 0; i < 60; i++) {
      await three.second()
      const turn = three.wish?.turn
      if (turn !== undefined && order.at(-1) !== turn) order.push(turn)
      if (three.running.includes('old')) equal(isUpgrading(three.agreed.store), true)
    }
    deepEqual([order.length, order.at(-1), three.running], [3, leader, ['new', 'new', 'new']])
    equal(isUpgrading(three.agreed.store), false)
    deepEqual(
      three.machines.map((machine) => machine.package),
      [false, false, false],
    )
    deepEqual(
      three.machines[0]?.upgrader?.status()?.machines.map(({ standing }) => standing),
      Array.from({ length: 3 }, () => 'runs the new version'),
    )
  })

  it('machines with another processor keep their version until a package for them comes', async () => {
    const three = fleet(seededRandom(1), false, false, false)
    for (const machine of three.machines.slice(2)) machine.processor = 'arm64'
    await three.begin()
    await three.seconds(60)
    deepEqual([three.running, isUpgrading(three.agreed.store)], [['new', 'new', 'old'], false])
    deepEqual(three.machines[0]?.upgrader?.status()?.otherProcessors, [{ name: 'm2', processor: 'arm64' }])
    await three.begin('arm64')
    await three.seconds(60)
    deepEqual([three.running, isUpgrading(three.agreed.store)], [['new', 'new', 'new'], false])
    deepEqual(three.machines[0]?.upgrader?.status()?.otherProcessors, [])
  })

  it('a witness takes part: all get the version, and all go back if it does not run there', async () => {
    const good = witnessed(seededRandom(3), false, false, false)
    await good.begin()
    await good.seconds(60)
    deepEqual([good.running, good.wish?.reached, good.wish?.aim], [['new', 'new', 'new'], true, 'forward'])
    const bad = witnessed(seededRandom(3), false, false, true)
    await bad.begin()
    await bad.seconds(90)
    deepEqual(
      [bad.running, bad.wish?.reached, bad.wish?.aim, bad.wish?.why],
      [['old', 'old', 'old'], true, 'back', 'm2: refused'],
    )
  })

  it('a machine that was off gets it when it returns', async () => {
    const three = fleet(seededRandom(2), false, false, false)
    await three.seconds(2)
    const last = three.machines[2]
    ok(last)
    last.on = false
    await three.begin()
    await three.seconds(60)
    deepEqual([three.running, three.wish?.reached], [['new', 'new', 'old'], true])
    last.on = true
    await three.seconds(30)
    deepEqual(three.running, ['new', 'new', 'new'])
  })

  for (const first of [1, 21, 41, 61])
    it(`whatever is switched off meanwhile: all end in one version, and one machine changes at a time (20 seeds from ${first})`, async () => {
      let backs = 0
      for (let seed = first; seed < first + 20; seed++) {
        const random = seededRandom(seed)
        const hasRefusal = random.chance(0.4)
        const size = 2 + random.integer(5)
        const refusing = random.integer(size)
        const many = (random.chance(0.5) ? fleet : witnessed)(
          random,
          ...Array.from({ length: size }, (_, i) => hasRefusal && i === refusing),
        )
        await many.begin()
        for (let i = 0; i < 100; i++) {
          await many.second()
          const machine = random.pick(many.machines)
          // One that is being changed is off for as long as that takes.
          if (machine.busy === 0 && random.chance(0.2)) {
            machine.on = !machine.on
            machine.upgrader = undefined
          }
          if (random.chance(0.05)) many.leader = ''
        }
        for (const machine of many.machines) if (machine.busy === 0) machine.on = true
        await many.seconds(150)
        const { wish } = many
        const told = `seed ${seed}: ${JSON.stringify(wish)} ${many.running.join()}`
        deepEqual([wish?.reached, wish?.turn], [true, undefined], told)
        if (wish?.aim === 'back') {
          backs++
          ok(hasRefusal, told)
          ok(
            many.running.every((runs) => runs === 'old'),
            told,
          )
        } else {
          // A late machine that refuses it keeps what it had, and nobody else does.
          ok(
            many.machines.every(({ runs, refuses }) => runs === (refuses ? 'old' : 'new')),
            told,
          )
        }
      }
      ok(backs > 1, `${backs} of 20 went back`)
    })
})
