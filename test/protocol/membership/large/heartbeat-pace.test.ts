// Under overload holders slow the heartbeats down. That must spare messages and false deaths, and cause none.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { servingLevel, sizeLevel } from '../../../../protocol/base/levels.ts'
import { Fleet, type Machine } from './fleet.ts'

const holders = 3
const usualIn16s = 8

function fleetAt(level: number, machines = 40): Fleet {
  const fleet = new Fleet({ machines, holders })
  for (const { tiers } of fleet.machines) tiers?.agreedLevel(level)
  fleet.run(3_000)
  return fleet
}

/** These machines get a processor only for a moment after each `stallMs`. */
function starve(fleet: Fleet, starved: readonly Machine[], stallMs: number, forMs: number): void {
  for (const endMs = fleet.nowMs + forMs; fleet.nowMs < endMs;) {
    for (const machine of starved) machine.standStill(stallMs)
    fleet.run(stallMs + 100)
  }
}

/** How many messages an attached machine sends meanwhile, on average. */
function sentDuring(fleet: Fleet, act: () => void): number {
  const attached = fleet.machines.slice(holders)
  const sent = (): number => attached.reduce((sum, machine) => sum + machine.sent, 0)
  const before = sent()
  act()
  return Math.round((sent() - before) / attached.length)
}

const sentIn16s = (fleet: Fleet): number => sentDuring(fleet, () => fleet.run(16_000))
const starveHolders = (fleet: Fleet): void => starve(fleet, fleet.machines.slice(0, holders), 500, 25_000)

describe('protocol / membership / pace of heartbeats', () => {
  it('slows down under overload, and returns to the usual without a suspicion', () => {
    const fleet = fleetAt(servingLevel)
    starveHolders(fleet)
    const wrong = { ...fleet.wrong }
    equal(sentIn16s(fleet), usualIn16s / 4)
    fleet.run(60_000)
    equal(sentIn16s(fleet), usualIn16s)
    deepEqual(fleet.wrong, wrong)
    fleet.get(20).vanish()
    ok(fleet.untilAllSee([fleet.get(20)], 'dead') <= 10_000)
  })

  it('stays as it is among older versions, and with few machines', () => {
    for (const fleet of [fleetAt(sizeLevel), fleetAt(servingLevel, 10)]) {
      starveHolders(fleet)
      equal(sentIn16s(fleet), usualIn16s)
    }
  })

  it('spares holders that answer late most of the repeats', () => {
    const sentAt = (level: number): number => {
      const fleet = fleetAt(level)
      return sentDuring(fleet, () => starve(fleet, fleet.machines.slice(0, holders), 3_000, 120_000))
    }
    const [paced, unpaced] = [sentAt(servingLevel), sentAt(sizeLevel)]
    ok(paced < unpaced / 3, `${paced} messages, and ${unpaced} without a pace`)
  })

  it('spares machines that are late themselves most false deaths', () => {
    const deathsAt = (level: number): number => {
      const fleet = fleetAt(level)
      starve(fleet, fleet.machines.slice(holders), 8_000, 120_000)
      return fleet.wrong.dead
    }
    const [paced, unpaced] = [deathsAt(servingLevel), deathsAt(sizeLevel)]
    ok(paced < unpaced / 3, `${paced} false deaths, and ${unpaced} without a pace`)
  })

  it('still finds a silent machine within 30 s', () => {
    const fleet = fleetAt(servingLevel)
    starveHolders(fleet)
    fleet.get(20).vanish()
    ok(fleet.untilAllSee([fleet.get(20)], 'dead') <= 30_000)
  })

  it('only suspects many that fall silent together under overload, also at a holder that has just started', () => {
    const fleet = fleetAt(servingLevel)
    starveHolders(fleet)
    const many = fleet.machines.slice(20)
    for (const machine of many) machine.vanish()
    fleet.get(0).start()
    fleet.run(150_000)
    equal(fleet.untilAllSee(many, 'suspect'), 0)
    ok(fleet.untilAllSee(many, 'dead') <= 60_000)
  })

  it('finds many dead within 10 s if there was no overload', () => {
    const fleet = fleetAt(servingLevel)
    const many = fleet.machines.slice(20)
    for (const machine of many) machine.vanish()
    ok(fleet.untilAllSee(many, 'dead') <= 10_000)
  })

  it('gives the machines of a slowed holder that vanishes the time to notice it', () => {
    for (const laterMs of [0, 3_000, 6_000]) {
      const fleet = fleetAt(servingLevel)
      starve(fleet, [fleet.get(0)], 500, 25_000 + laterMs)
      const wrong = { ...fleet.wrong }
      fleet.get(0).vanish()
      fleet.run(30_000)
      deepEqual(fleet.wrong, wrong)
    }
  })

  it('a machine that returns from a slowed holder to a fresh one keeps the pace of that one', () => {
    const fleet = fleetAt(servingLevel)
    fleet.kill(fleet.get(0))
    starveHolders(fleet)
    starveHolders(fleet)
    fleet.get(0).start()
    fleet.run(2_000)
    const wrong = { ...fleet.wrong }
    fleet.run(60_000)
    ok(fleet.machines.some(({ tiers }) => tiers?.holders?.[0] === 'm0'))
    deepEqual(fleet.wrong, wrong)
  })
})
