// How long changes gather before their computation runs.
import { equal } from 'node:assert/strict'
import { Gathering } from '../../../node/base/gathering.ts'
import { ManualClock } from '../../support/manual-clock.ts'

function gathering(count: number) {
  const clock = new ManualClock()
  const seen = { runs: 0 }
  return {
    clock,
    seen,
    changes: new Gathering(
      clock,
      () => count,
      () => seen.runs++,
    ),
  }
}

describe('base / gathering', () => {
  it('with few objects nothing waits', () => {
    const { seen, changes } = gathering(19)
    changes.changed()
    equal(seen.runs, 1)
  })
  for (const [count, runs] of [
    [400, 100],
    [2_000, 20],
    [100_000, 10],
  ] as const) {
    it(`with ${count} objects, changes that never pause make ${runs} runs in ten seconds`, () => {
      const { clock, seen, changes } = gathering(count)
      for (let atMs = 0; atMs < 10_000; atMs += 10) {
        changes.changed()
        clock.advance(10)
      }
      equal(seen.runs, runs)
    })
  }
  it('a run that was called off does not come', () => {
    const { clock, seen, changes } = gathering(400)
    changes.changed()
    changes.cancel()
    clock.advance(2_000)
    equal(seen.runs, 0)
  })
})
