// Properties of the schedules of CronJobs.
import { equal, notEqual, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { parseSchedule } from '../../node/objects/cron.ts'
import { choice, forMutations, sequence, several } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const dayMs = 86_400_000
/** The day before the clocks change in Berlin. */
const nowMs = Date.UTC(2026, 2, 28, 12)

function field(min: number, max: number, ...names: readonly string[]): fc.Arbitrary<string> {
  const value = choice(fc.integer({ min, max }).map(String), ...names)
  const range = choice('*', '?', value, sequence(value, `-${max}`))
  return several(sequence(range, choice('', '', '/2', '/7')), ',')
}

const fields = fc.tuple(field(0, 59), field(0, 23), field(1, 31), field(1, 12, 'feb'), field(0, 6, 'MON'))
const grammar = {
  valid: choice(
    fields.map((all) => all.join(' ')),
    choice('@daily', '@yearly', sequence('@every ', several('90m'))),
  ),
  tokens: [' ', ',', '-', '/', '*,', '0', '9', '@'],
}

describe('parsers / cron', () => {
  itHolds({
    'finds the minute that a schedule was written for': forAll(fc.nat(60_000_000), (minutes) => {
      const due = new Date(minutes * 60_000)
      const text = `${due.getUTCMinutes()} ${due.getUTCHours()} ${due.getUTCDate()} ${due.getUTCMonth() + 1} *`
      const parsed = parseSchedule(text, 'UTC')
      ok(parsed.ok)
      equal(parsed.schedule.next(due.getTime() - 300 * dayMs), due.getTime())
    }),
    'ends with a message, or a schedule whose next date is ahead': forMutations(grammar, (text) => {
      const parsed = parseSchedule(text, 'Europe/Berlin')
      if (!parsed.ok) return notEqual(parsed.message, '')
      const nextMs = parsed.schedule.next(nowMs)
      ok(nextMs === undefined || new Date(nextMs).getTime() > nowMs)
    }),
  })

  it('refuses the names of inherited properties', () => {
    for (const text of ['constructor', '__proto__']) equal(parseSchedule(text, 'UTC').ok, false)
  })

  it('refuses an interval that overflows a duration of Go', () => {
    equal(parseSchedule('@every 2562047h', 'UTC').ok, true)
    equal(parseSchedule('@every 2562048h', 'UTC').ok, false)
  })
})
