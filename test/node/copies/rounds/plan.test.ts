// When the next round of a volume's copies is due, and which holders get a copy in it.
import { deepEqual } from 'node:assert/strict'
import { type Attempt, planRound } from '../../../../node/copies/rounds/plan.ts'
import type { CopyAssignment } from '../../../../node/copies/model/assignment.ts'
import type { CopyRecord } from '../../../../node/copies/model/record.ts'
import {
  copiedVolume,
  dayMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  minuteMs,
  startMs,
} from '../../../support/copies/fixtures.ts'

/** The holders of the round, or the seconds until the next. It is 0 on the boot clock. */
function planned(
  fields: Partial<CopyAssignment>,
  record: Partial<CopyRecord>,
  attempts: { readonly [holder: string]: Attempt } = {},
): readonly string[] | number | undefined {
  const assignment = makeAssignment(fields)
  const plan = planRound({
    volume: copiedVolume({ assignment, record }),
    assignment,
    attempts: new Map(Object.entries(attempts)),
    bootMs: 0,
    wallMs: startMs,
  })
  if ('deliveries' in plan) return plan.deliveries.map(({ holder, tags }) => [holder, ...tags].join(' '))
  return plan.waitMs === undefined ? undefined : plan.waitMs / 1000
}

const aged = (holder: string, minutes: number): ReturnType<typeof makeRepository> =>
  makeRepository(holder, [makeSnapshot(1, startMs - minutes * minuteMs)])

describe('copies / rounds / plan', () => {
  it('begins at once, and after a restart goes by the age of the copy, unless that is from the future', () => {
    deepEqual(planned({}, {}), ['b'])
    deepEqual(planned({}, { repositories: [aged('b', 2)] }), 180)
    deepEqual(planned({}, { repositories: [aged('b', (-100 * dayMs) / minuteMs)] }), ['b'])
  })

  it('counts from the beginning of the last round, and rests after one that was longer than the interval', () => {
    deepEqual(planned({}, { repositories: [aged('b', 999)] }, { b: { begunMs: -minuteMs, endedMs: 0 } }), 240)
    deepEqual(planned({}, { repositories: [aged('b', 60)] }, { b: { begunMs: -60 * minuteMs, endedMs: 0 } }), 75)
  })

  it('lets holders that are due soon share the instant', () => {
    deepEqual(planned({ holders: ['b', 'c', 'd'] }, { repositories: [aged('b', 5), aged('c', 3), aged('d', 1)] }), [
      'b',
      'c',
    ])
  })

  it('tries a holder that fails again with growing pauses, and at once for a new request', () => {
    const failing = (tries: number): Partial<CopyRecord> => ({
      failures: [{ holder: 'b', kind: 'holder', reason: '', tries }],
    })
    const attempts = { b: { begunMs: 0, endedMs: 0 } }
    deepEqual(
      [1, 3, 5000].map((tries) => planned({}, failing(tries), attempts)),
      [5, 20, 300],
    )
    deepEqual(planned({ requests: [{ by: 'move', id: '1' }] }, failing(9), attempts), ['b move/1'])
  })

  it('answers a request before all else, and once', () => {
    const requests = [{ by: 'move', id: '1', to: 'c' }]
    deepEqual(planned({ requests }, {}), ['c move/1'])
    deepEqual(
      planned(
        { requests, holders: [], everyMs: undefined },
        { repositories: [makeRepository('c', [makeSnapshot(1, startMs, { tags: ['move/1'] })])] },
      ),
      undefined,
    )
  })
})
