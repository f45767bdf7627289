// How often, and when, the machines of small and large clusters write their Leases and repeat their status.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { leaseSecondsAmong, reportEveryMs, untilRenewalMs } from '../../../../node/kubelet/node/heartbeats.ts'

const hourMs = 3_600_000
const namesOf = (machines: number): readonly string[] =>
  Array.from({ length: machines }, (_, number) => `shop-${number}`)

function renewalsOf(name: string, machines: number): readonly number[] {
  const times: number[] = []
  for (let atMs = untilRenewalMs(name, machines, 0); atMs <= hourMs; atMs += untilRenewalMs(name, machines, atMs))
    times.push(atMs)
  return times
}

describe('kubelet / node / heartbeats', () => {
  it('all of a small cluster renew at whole minutes, and not twice if a timer rings early', () => {
    for (const name of namesOf(50)) {
      deepEqual(
        [60_050, 95_000, 119_999].map((wallMs) => wallMs + untilRenewalMs(name, 50, wallMs)),
        [120_000, 120_000, 180_000],
      )
      equal(reportEveryMs(name, 50), 300_000)
    }
    equal(leaseSecondsAmong(50), 240)
  })

  for (const machines of [100, 250, 1_000]) {
    it(`${machines} machines write at most five times a second, and few of them at one moment`, () => {
      const renewals = namesOf(machines).flatMap((name) => renewalsOf(name, machines))
      const reports = namesOf(machines).reduce((sum, name) => sum + hourMs / reportEveryMs(name, machines), 0)
      ok((renewals.length + reports) / 3_600 <= 5)
      const crowds = Map.groupBy(renewals, (atMs) => atMs)
        .values()
        .map((crowd) => crowd.length)
      ok(Math.max(...crowds) <= 75)
    })
  }

  it('a Lease outlasts the wait for the next renewal', () => {
    for (const name of namesOf(20)) {
      for (const machines of [3, 250, 251, 1_000])
        ok(untilRenewalMs(name, machines, 12_345) * 2 < leaseSecondsAmong(machines) * 1_000)
    }
  })
})
