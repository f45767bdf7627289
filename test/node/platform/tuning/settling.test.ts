// A thread stops to give memory back only while the whole daemon has little to do.
import { deepEqual, equal } from 'node:assert/strict'
import { Calm, isAtWork } from '../../../../node/platform/tuning/settling.ts'

describe('platform / tuning / settling', () => {
  it('waits while this thread works, or the others do', () => {
    deepEqual([isAtWork(0.01, 0.02), isAtWork(0.1, 0.1), isAtWork(0.02, 0.4)], [false, true, true])
  })

  /** The second at which it collects, for spans of so many seconds in which the process takes so much. */
  function collectsAt(...spans: (readonly [number, number])[]) {
    const calm = new Calm()
    const shares = spans.flatMap(([seconds, share]) => Array.from({ length: seconds / 5 }, () => share))
    return 5 + 5 * shares.findIndex((share) => calm.look(share / 3, share))
  }

  it('takes no pause between two bursts for a rest', () => {
    equal(collectsAt([10, 0.7], [15, 0.01], [10, 0.7], [60, 0.01]), 55)
  })

  it('lets a few clients finish, but waits no longer than five minutes for them', () => {
    deepEqual([collectsAt([60, 0.1], [60, 0.01]), collectsAt([600, 0.1])], [65, 300])
  })
})
