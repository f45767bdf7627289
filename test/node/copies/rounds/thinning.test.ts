// Which snapshots stay, round after round.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { cutBack, thinned } from '../../../../node/copies/rounds/thinning.ts'
import type { Snapshot } from '../../../../node/copies/model/record.ts'
import { dayMs, hourMs, makeSnapshot, minuteMs, startMs } from '../../../support/copies/fixtures.ts'

/** What is left after so many further rounds, each so long after the one before. */
function after(before: readonly Snapshot[], rounds: number, everyMs: number, bytes = 1000): readonly Snapshot[] {
  let kept = before
  for (let count = 0; count < rounds; count++) {
    const last = kept.at(-1) ?? makeSnapshot(0)
    kept = thinned(
      [...kept, makeSnapshot(last.round + 1, Date.parse(last.at) + everyMs, { bytes })],
      { requests: [] },
      true,
    )
  }
  return kept
}

describe('copies / rounds / thinning', () => {
  const month = after([], 40 * 48, 30 * minuteMs)
  const agesMs = month.map(({ at }) => startMs + 40 * dayMs - Date.parse(at))

  it('keeps some of the last hour, day, week and month, and fewer than 40 in all', () => {
    for (const ageMs of [hourMs, 20 * hourMs, 5 * dayMs])
      ok(
        agesMs.some((one) => one >= ageMs && one < ageMs * 1.3),
        `${ageMs}`,
      )
    ok(agesMs.some((one) => one > 14 * dayMs))
    ok(month.length < 40)
  })

  it('loses next to nothing by a pause of 14 months, or a clock that jumps, and then prefers no time of the future', () => {
    ok(after(month, 1, 420 * dayMs).length >= month.length - 3)
    const ahead = after(month, 1, 100 * dayMs)
    const back = after(ahead, 1, -100 * dayMs)
    equal(back.at(-1)?.round, 40 * 48 + 2)
    ok(!after(back, 35, dayMs).some(({ round }) => round === ahead.at(-1)?.round))
  })

  it('keeps the last copy from before a volume was emptied for as long as it is empty, and for 90 days if it only shrank', () => {
    const hasIt = (snapshots: readonly Snapshot[]): boolean => snapshots.some(({ round }) => round === 40 * 48)
    deepEqual(
      [hasIt(after(month, 400, dayMs, 0)), hasIt(after(month, 89, dayMs, 400)), hasIt(after(month, 91, dayMs, 400))],
      [true, true, false],
    )
  })

  it('gives up the oldest for a holder that is full, a few at a time, and never the last ones', () => {
    deepEqual(cutBack(month, { requests: [] }), month.slice(4))
    deepEqual(
      month.reduce((left) => cutBack(left, { requests: [] }), month),
      month.slice(-4),
    )
  })

  it('keeps what was requested or is being restored, and nothing else where there are no rounds', () => {
    const snapshots = [1, 2, 3, 4].map((round) =>
      makeSnapshot(round, startMs, { tags: ['other/1', round === 4 ? 'move/1' : `backup/${round}`] }),
    )
    deepEqual(
      thinned(snapshots, { requests: [{ by: 'backup', id: '9', keep: 2 }] }, false).map(({ round }) => round),
      [2, 3, 4],
    )
    deepEqual(
      thinned(snapshots, { requests: [], pinned: [makeSnapshot(1).id] }, false).map(({ round }) => round),
      [1, 4],
    )
  })
})
