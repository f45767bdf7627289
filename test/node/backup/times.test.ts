// Backups at a time of day come once a day at that time, also when the clocks change.
import { deepEqual, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { dueMs, scheduleIn } from '../../../node/backup/schedule.ts'
import { timestamp } from '../../../node/base/clock.ts'

const hourMs = 3_600_000

/** The times of the backups that follow one at `from`. */
function timesAfter(from: string, count: number, fields: { readonly [name: string]: string }): readonly string[] {
  const schedule = scheduleIn({ to: '/nas', every: '1d', ...fields })
  let lastMs = Date.parse(from)
  return Array.from({ length: count }, () => {
    lastMs = dueMs(schedule, { to: '/nas', every: '', begunMs: lastMs, savedMs: lastMs }, lastMs)
    return timestamp(lastMs).slice(5, 16)
  })
}

describe('backup / times', () => {
  const berlin = { at: '02:30', 'time-zone': 'Europe/Berlin' }

  it('makes up for a time that the clocks skip', () => {
    deepEqual(timesAfter('2026-03-27T12:00Z', 3, berlin), ['03-28T01:30', '03-29T01:30', '03-30T00:30'])
  })

  it('takes a time that the clocks repeat once', () => {
    deepEqual(timesAfter('2026-10-23T12:00Z', 3, berlin), ['10-24T00:30', '10-25T00:30', '10-26T01:30'])
  })

  it('counts shorter intervals from the time of day', () => {
    const times = timesAfter('2026-01-01T03:00Z', 3, { every: '8h', at: '23:15', 'time-zone': 'Asia/Kolkata' })
    deepEqual(times, ['01-01T09:45', '01-01T17:45', '01-02T01:45'])
  })

  it('makes weekly backups on Sunday, whenever the last one was', () => {
    for (const from of ['2026-01-05T00:00Z', '2026-01-10T23:00Z'])
      deepEqual(timesAfter(from, 2, { every: '7d', at: '04:00' }), ['01-11T04:00', '01-18T04:00'])
  })

  it('counts from the last backup without a time of day, and retries a failure sooner with one', () => {
    deepEqual(timesAfter('2026-03-28T12:07Z', 1, { 'time-zone': 'Europe/Berlin' }), ['03-29T12:07'])
    const schedule = scheduleIn({ to: '/nas', every: '1d', ...berlin })
    deepEqual(dueMs(schedule, { to: '/nas', every: '1d', failedMs: hourMs }, hourMs), hourMs + 600_000)
  })

  it('never waits longer than the interval and one change of the clocks', async () => {
    const zones = [
      'America/Santiago',
      'Australia/Lord_Howe',
      'Pacific/Kiritimati',
      'Pacific/Pago_Pago',
      'Europe/Berlin',
    ]
    const fields = fc.record({
      every: fc.constantFrom('5m', '90m', '12h', '1d', '3d'),
      at: fc.constantFrom('00:00', '00:30', '02:15', '23:59'),
      'time-zone': fc.constantFrom(...zones),
    })
    const changes = ['03-29', '04-05', '09-06', '10-04', '10-25'].map((day) => Date.parse(`2026-${day}`))
    const minutes = fc.integer({ min: -2_880, max: 2_880 })
    await fc.assert(
      fc.property(fields, fc.constantFrom(...changes), minutes, (given, changeMs, minute) => {
        const schedule = scheduleIn({ to: '/nas', ...given })
        const savedMs = changeMs + minute * 60_000
        const waitMs = dueMs(schedule, { to: '/nas', every: '', savedMs }, savedMs) - savedMs
        ok(waitMs > 0 && waitMs <= schedule.everyMs + (schedule.everyMs >= 24 * hourMs ? hourMs : 0), String(waitMs))
      }),
      { numRuns: 500 },
    )
  })
})
