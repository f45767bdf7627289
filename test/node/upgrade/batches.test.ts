// Upgrades and turns to reboot in a large cluster: several machines at a time.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { chooseSeveral, type Machine } from '../../../node/upgrade/machines.ts'
import { leavePrefix, readReboots } from '../../../node/upgrade/reboots/records.ts'
import { PlayedFleet, type PlayedMachine } from '../../support/fleet/played-fleet.ts'

const count = 60
const holders = 6
const sizesOf = (fleet: PlayedFleet): readonly number[] => fleet.batches.map(({ length }) => length)
const namesOf = (fleet: PlayedFleet, is: (machine: PlayedMachine) => boolean): readonly string[] =>
  fleet.machines.filter(is).map(({ name }) => name)
const mostTogether = (fleet: PlayedFleet, some: readonly PlayedMachine[]): number =>
  Math.max(...fleet.batches.map((batch) => batch.filter((one) => some.includes(one)).length))

function holdersAreMinded(fleet: PlayedFleet): void {
  equal(mostTogether(fleet, fleet.machines.slice(0, holders)), 1)
  equal(fleet.batches[0]?.[0]?.isHolder, false)
  deepEqual(
    fleet.batches.slice(-3).map((batch) => batch.map(({ name }) => name)),
    [['m0001'], ['m0002'], ['m0000']],
  )
}

function broken(fleet: PlayedFleet, ...numbers: readonly number[]): PlayedFleet {
  for (const [number, machine] of fleet.machines.entries()) machine.isBroken = numbers.includes(number)
  return fleet
}

describe('upgrade / batches', function () {
  this.timeout(20_000)

  it('batches grow to a tenth; holders go one at a time, voters alone, and a budget keeps its Pods apart', async () => {
    const fleet = new PlayedFleet(count, holders)
    const guarded = fleet.machines.slice(30, 40)
    fleet.guard(guarded, 2)
    await fleet.upgrade()
    deepEqual(
      namesOf(fleet, ({ runs }) => runs !== 'new'),
      [],
    )
    deepEqual([sizesOf(fleet).slice(0, 4), Math.max(...sizesOf(fleet))], [[1, 2, 4, 6], 6])
    holdersAreMinded(fleet)
    equal(mostTogether(fleet, guarded), 2)
    ok(fleet.longestWishBytes < 1_000, `${fleet.longestWishBytes} bytes`)
  })

  it('goes one at a time while some build may not know batches', async () => {
    const fleet = new PlayedFleet(count, holders, 8)
    await fleet.upgrade(15)
    deepEqual([...new Set(sizesOf(fleet))], [1])
  })

  it('the followers of a cluster that is too small for batches are upgraded one at a time, and reboot so', async () => {
    const fleet = new PlayedFleet(8, 4)
    await fleet.upgrade()
    await fleet.reboot()
    deepEqual(
      namesOf(fleet, ({ runs, boots }) => runs !== 'new' || boots !== 1),
      [],
    )
    deepEqual([...new Set(sizesOf(fleet))], [1])
  })

  it('one late failure is passed over and named; a machine that is off gets the version when it returns', async () => {
    const fleet = broken(new PlayedFleet(count, holders), 55)
    const off = fleet.machines[20]
    ok(off)
    off.isOn = false
    await fleet.upgrade()
    deepEqual(
      namesOf(fleet, ({ runs }) => runs !== 'new'),
      ['m0020', 'm0055'],
    )
    deepEqual(
      fleet.leader
        .status()
        ?.machines.filter(({ failed }) => failed)
        .map(({ name }) => name),
      ['m0055'],
    )
    off.isOn = true
    for (let step = 0; step < 5; step++) await fleet.step()
    equal(off.runs, 'new')
  })

  for (const [what, numbers] of [
    ['an early failure', [7]],
    ['the failure of a holder', [2]],
    ['a run of failures', [40, 41, 42, 43]],
  ] as const) {
    it(`${what} takes all back`, async () => {
      const fleet = broken(new PlayedFleet(count, holders), ...numbers)
      await fleet.upgrade()
      deepEqual(
        namesOf(fleet, ({ runs }) => runs !== 'old'),
        [],
      )
      match(fleet.leader.status()?.why ?? '', new RegExp(`^m0*${numbers[0]}: refused`))
    })
  }

  it('a voter waits while the others would be no majority', async () => {
    const fleet = new PlayedFleet(count, holders)
    for (const machine of fleet.machines.slice(2, 3)) machine.isOn = false
    await fleet.upgrade(70)
    deepEqual(
      namesOf(fleet, ({ runs }) => runs !== 'new'),
      ['m0000', 'm0001', 'm0002'],
    )
    match(fleet.leader.status()?.waitsFor ?? '', /no quorum without m0002/)
  })

  it('all reboot once, several at a time, though the record of turns is too long for followers', async () => {
    const fleet = new PlayedFleet(count, holders)
    const guarded = fleet.machines.slice(30, 36)
    fleet.guard(guarded, 1)
    await fleet.reboot()
    deepEqual(
      namesOf(fleet, ({ boots }) => boots !== 1),
      [],
    )
    ok(Math.max(...sizesOf(fleet)) > 3 && Math.max(...sizesOf(fleet)) <= 6, sizesOf(fleet).join())
    holdersAreMinded(fleet)
    equal(mostTogether(fleet, guarded), 1)
    await fleet.step()
    equal(fleet.agreed.store.count(leavePrefix), 0)
  })

  it('machines that do not come back from their reboots stop the others', async () => {
    const fleet = new PlayedFleet(count, holders)
    for (const machine of fleet.machines) machine.isBroken = true
    await fleet.reboot(100)
    deepEqual(sizesOf(fleet), [1])
    equal(readReboots(fleet.agreed.store).notes['m0050'], 'it waits to reboot: it is the turn of m0006')
  })

  it('of a zone at most half go together', () => {
    const machine = (name: string): Machine => ({
      peer: name,
      name,
      zone: name.slice(0, 1),
      leads: false,
      votes: false,
      state: 'alive',
      ready: true,
      report: undefined,
    })
    const machines = ['a1', 'a2', 'b1', 'b2', 'b3', 'b4', 'c1'].map(machine)
    deepEqual(
      chooseSeveral({ machines, candidates: machines, away: [], most: 9 }).map(({ name }) => name),
      ['a1', 'b1', 'b2', 'c1'],
    )
  })
})
