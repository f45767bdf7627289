// Which failures count against the bound of `bench uptime`.
import { deepEqual } from 'node:assert/strict'
import { beforePending, outcomeOf, servesAgainMs, type Visit } from './outcome.ts'

/** A read each second for a minute. */
const reads = (fails: (second: number) => boolean): Visit[] =>
  Array.from({ length: 60 }, (_, second) => ({
    kind: 'read',
    fromMs: second * 1000,
    toMs: second * 1000 + 500,
    failure: fails(second) ? '502' : undefined,
  }))

const downtime = { fromMs: 10_000, toMs: 20_000 }

describe('bench / uptime / outcome', () => {
  it('counts every failure while the server is well', () => {
    deepEqual(
      outcomeOf(
        reads((second) => second === 12),
        [],
      ).unexpected.length,
      1,
    )
  })

  it('counts failures before a downtime, and after the site has served again', () => {
    const visits = reads((second) => (second >= 9 && second < 24) || second === 40)
    const { unexpected, recoverySeconds } = outcomeOf(visits, [downtime])
    deepEqual(
      unexpected.map(({ fromMs }) => fromMs),
      [9_000, 40_000],
    )
    deepEqual(recoverySeconds, [4.5])
  })

  it('does not take successes around a pending request for a recovery', () => {
    const visits = reads((second) => second < 50)
    const servesDespite = (kind: Visit['kind'], fromMs: number) =>
      servesAgainMs(beforePending(visits, [{ kind, fromMs }]), downtime.toMs)
    deepEqual(
      [servesDespite('write', 55_500), servesDespite('write', 59_500), servesDespite('download', 55_500)],
      [undefined, 50_500, 50_500],
    )
  })

  it('does not take single successes for a recovery', () => {
    const { unexpected, recoverySeconds } = outcomeOf(
      reads((second) => second % 2 === 0),
      [downtime],
    )
    deepEqual([unexpected.length, recoverySeconds], [30, [Number.NaN]])
  })
})
