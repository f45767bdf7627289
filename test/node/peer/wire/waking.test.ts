// Which gaps between ticks are a sleep, and which are only a thread that is busy or starved.
import { deepEqual, ok } from 'node:assert/strict'
import { ownThreadBusyMs, Waking } from '../../../../node/peer/wire/waking.ts'

/** What is answered after each gap, of which the thread was busy for the second number. */
function verdicts(gaps: readonly (readonly [number, number])[]): (number | undefined)[] {
  let nowMs = 1_000_000
  let busyMs = 5_000
  const waking = new Waking(() => busyMs)
  waking.tick(nowMs)
  return gaps.map(([gapMs, ofItBusyMs]) => {
    nowMs += gapMs
    busyMs += ofItBusyMs
    return waking.tick(nowMs)
  })
}

describe('peer / waking', () => {
  it('a long gap is a sleep, once', () => {
    deepEqual(
      verdicts([
        [900, 1],
        [15_000, 0],
        [20, 0],
        [900, 0],
      ]),
      [undefined, 15_000, undefined, undefined],
    )
  })

  it('short gaps do not add up to one', () => {
    ok(
      verdicts(Array.from({ length: 1000 }, (_, at) => [at % 50 === 0 ? 2_000 : 20, 0])).every(
        (verdict) => verdict === undefined,
      ),
    )
  })

  it('a thread that ran or waited for a processor did not sleep, and that does not hide a later sleep', () => {
    deepEqual(
      verdicts([
        [20_000, 19_000],
        [4_000, 100],
      ]),
      [undefined, 3_900],
    )
  })

  it('the work of this thread counts as busy', () => {
    const beforeMs = ownThreadBusyMs()
    const { user } = process.threadCpuUsage()
    while (process.threadCpuUsage().user < user + 30_000) continue
    ok(ownThreadBusyMs() - beforeMs >= 30)
  })
})
