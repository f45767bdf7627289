// The cluster's time under wrong clocks: a few timekeepers whose questions are answered at once, second by second.
import assert from 'node:assert/strict'
import { askMs, gatherMs, patienceMs } from '../../../protocol/time/limits.ts'
import { Timekeeper, type TimeView } from '../../../protocol/time/timekeeper.ts'

const hour = 3_600_000
const day = 24 * hour
const beginMs = Date.UTC(2027, 0, 1)
/** How far a clock is off that shows 1970. */
const unset = -beginMs

class Machines {
  /** The first one leads. */
  readonly #keepers = new Map<string, Timekeeper>()
  readonly #offMs = new Map<string, number>()
  readonly #counted: readonly string[]
  #bootMs = 0
  agreedMs = beginMs
  /** How far the agreed time was ever ahead. */
  mostAheadMs = 0

  /** Names that begin with g are guests. */
  constructor(...names: readonly string[]) {
    this.#counted = names.filter((name) => !name.startsWith('g'))
    for (const name of names) this.start(name)
    this.run(2_000)
  }

  start(name: string, offMs = 0): void {
    const keeper = new Timekeeper(name)
    this.#keepers.set(name, keeper)
    this.#offMs.set(name, offMs)
    // Nobody leads for a moment if the leader starts anew.
    for (const [other, one] of this.#keepers)
      if (one === keeper || keeper === this.leader) one.tick({ ...this.#view(other), leader: undefined })
  }

  /** All are off for so long; then those start that are named, with their clocks. */
  restart(afterMs: number, clocks: { readonly [name: string]: number }): void {
    this.#keepers.clear()
    this.#bootMs += afterMs
    for (const [name, offMs] of Object.entries(clocks)) this.start(name, offMs)
  }

  set(clocks: { readonly [name: string]: number }): void {
    for (const [name, offMs] of Object.entries(clocks)) this.#offMs.set(name, offMs)
  }

  get leader(): Timekeeper {
    return this.#keepers.values().next().value ?? assert.fail('nobody runs')
  }

  /** How far each machine's time is off, and then the agreed time. */
  off(): readonly number[] {
    const trueMs = beginMs + this.#bootMs
    return [
      ...[...this.#keepers].map(([name, keeper]) => keeper.nowMs(this.#view(name)) - trueMs),
      this.agreedMs - trueMs,
    ]
  }

  run(forMs: number): readonly number[] {
    for (let leftMs = forMs; leftMs > 0; leftMs -= 1_000) {
      this.#bootMs += 1_000
      for (const [name, keeper] of this.#keepers) this.#tick(name, keeper)
      this.agreedMs = Math.max(this.agreedMs, this.#bootMs + this.leader.entryOffsetMs)
      this.mostAheadMs = Math.max(this.mostAheadMs, this.agreedMs - beginMs - this.#bootMs)
    }
    return this.off()
  }

  #tick(name: string, keeper: Timekeeper): void {
    const step = keeper.tick(this.#view(name))
    if (step?.kind === 'setBack') this.agreedMs = this.#bootMs + keeper.entryOffsetMs
    if (step?.kind !== 'ask') return
    const answer = this.leader.asked(name, step.report, this.#view(step.to))
    if (answer === undefined) keeper.unanswered()
    else keeper.answered(answer, this.#bootMs, this.#bootMs)
  }

  #view(name: string): TimeView {
    const machineMs = beginMs + this.#bootMs + (this.#offMs.get(name) ?? 0)
    return {
      bootMs: this.#bootMs,
      machineMs,
      agreedMs: this.agreedMs,
      leader: this.#keepers.keys().next().value,
      counted: this.#counted,
    }
  }
}

const allAt = (offMs: number, off: readonly number[]): void =>
  assert.deepEqual(
    off,
    off.map(() => offMs),
  )

describe('protocol / time', () => {
  for (const names of [
    ['a', 'b'],
    ['a', 'b', 'c'],
    ['a', 'g'],
  ]) {
    for (const offMs of [100 * day, 2 * hour, -2 * hour, -100 * day, unset]) {
      const victims = names.includes('g') ? ['g'] : ['a', 'b']
      it(`of ${names.join(', ')}: is not moved by one clock that is off by ${offMs / hour} hours, running or starting`, () => {
        for (const victim of victims) {
          const machines = new Machines(...names)
          machines.set({ [victim]: offMs })
          allAt(0, machines.run(patienceMs + askMs))
          assert.deepEqual(machines.leader.wrong, [{ peer: victim, aheadMs: offMs }])
          machines.start(victim, offMs)
          allAt(0, machines.run(10_000))
          machines.restart(hour, Object.fromEntries(names.map((name) => [name, name === victim ? offMs : 0])))
          allAt(0, machines.run(patienceMs + askMs))
          assert.equal(machines.mostAheadMs, 0)
        }
      })
    }
  }

  it('is in the entries at once after a short stop, though no other clock is heard', () => {
    const machines = new Machines('a', 'b')
    machines.restart(20_000, { a: 0 })
    allAt(0, machines.run(1_000))
  })

  it('is not taken from an answer that waited while the machine was suspended', () => {
    const keeper = new Timekeeper('g')
    const answer = { timeMs: beginMs, isSure: true, wrong: [] }
    keeper.answered(answer, 0, 0)
    keeper.answered(answer, 0, 8 * hour)
    assert.equal(keeper.nowMs({ bootMs: 8 * hour, machineMs: 0 }), beginMs + 8 * hour)
  })

  it('is not asked anew by a machine that has it, if its holder is silent or another one', () => {
    const keeper = new Timekeeper('g')
    const tick = (bootMs: number, leader: string, isRelayed = true) =>
      keeper.tick({
        bootMs,
        machineMs: beginMs + bootMs,
        agreedMs: beginMs,
        leader,
        isRelayed,
        counted: ['a', 'b', 'c'],
      })?.kind
    assert.equal(tick(0, 'a'), 'ask')
    keeper.unanswered()
    assert.equal(tick(1, 'b'), 'ask')
    keeper.answered({ timeMs: beginMs, isSure: true, wrong: [] }, 1, 1)
    assert.equal(tick(1_000, 'c'), undefined)
    assert.equal(tick(askMs + 1, 'c'), 'ask')
    keeper.unanswered()
    assert.equal(tick(askMs + 1_000, 'a'), undefined)
    // The leader judges the clocks, and has to hear of this one.
    assert.equal(tick(askMs + 2_000, 'b', false), 'ask')
  })

  it('is not set back to 1970 by a single machine that starts then, and has its last write only in the log', () => {
    const keeper = new Timekeeper('a')
    const view = { bootMs: 0, machineMs: 0, agreedMs: 0, leader: 'a', counted: ['a'] }
    keeper.tick(view)
    assert.equal(keeper.tick({ ...view, agreedMs: beginMs }), undefined)
    assert.equal(keeper.nowMs(view), beginMs)
  })

  it('is not moved by guests, however many', () => {
    const machines = new Machines('a', 'g1', 'g2', 'g3')
    machines.set({ g1: day, g2: day, g3: day })
    allAt(0, machines.run(2 * patienceMs))
  })

  it('goes by the one clock of three that is set', () => {
    const machines = new Machines('a', 'b', 'c')
    machines.restart(425 * day, { a: unset, b: unset, c: 0 })
    allAt(0, machines.run(3_000))
  })

  it('runs on from the last write on a single machine that starts in 1970, until its clock is set', () => {
    const machines = new Machines('a')
    machines.restart(hour, { a: unset })
    allAt(-hour, machines.run(2 * patienceMs))
    machines.set({ a: 0 })
    allAt(0, machines.run(1_000))
  })

  it('waits for NTP when most clocks fall back to an earlier date, and gives in if they stay', () => {
    for (const names of [['a', 'b', 'c'], ['a']]) {
      const machines = new Machines(...names)
      const backMs = names.length === 1 ? -400 * day : -30 * day
      machines.set({ a: backMs, b: backMs })
      allAt(0, machines.run(patienceMs - 5_000))
      allAt(backMs, machines.run(askMs + 10_000))
    }
  })

  for (const names of [['a'], ['a', 'b'], ['a', 'b', 'c', 'g']]) {
    const all = (offMs: number): { readonly [name: string]: number } =>
      Object.fromEntries(names.map((name) => [name, offMs]))

    it(`of ${names.join(', ')}: comes back when all were 100 days ahead, whether they are set or start anew`, () => {
      const machines = new Machines(...names)
      for (const correct of [() => machines.set(all(0)), () => machines.restart(10_000, all(0))]) {
        machines.set(all(100 * day))
        allAt(100 * day, machines.run(10_000))
        correct()
        allAt(0, machines.run(10_000))
      }
    })

    it(`of ${names.join(', ')}: is right at once after 14 months`, () => {
      const machines = new Machines(...names)
      machines.restart(425 * day, all(0))
      allAt(0, machines.run(2_000))
    })
  }

  it('comes back without a machine that is gone, after a while', () => {
    const machines = new Machines('a', 'b', 'c')
    machines.set({ a: 100 * day, b: 100 * day, c: 100 * day })
    machines.run(10_000)
    machines.restart(0, { a: 0, b: 0 })
    allAt(0, machines.run(patienceMs + askMs))
  })

  it('of two machines, one of which starts alone and far ahead: waits for the other, and takes its time however late it comes', () => {
    const machines = new Machines('a', 'b')
    machines.restart(0, { a: 100 * day })
    allAt(0, machines.run(patienceMs - gatherMs))
    allAt(100 * day, machines.run(10_000))
    machines.start('b')
    allAt(0, machines.run(10_000))
  })
})
