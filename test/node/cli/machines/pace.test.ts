// The pace of `shoal up`: waits that grow with the work for each core, and steps that take turns.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { inTurns, paceFor } from '../../../../node/cli/machines/pace.ts'

describe('cli / machines / pace', () => {
  it('waits longer for more machines, and on fewer cores', () => {
    ok(paceFor(24, 2).readyMs > paceFor(3, 2).readyMs)
    ok(paceFor(24, 2).daemonMs > paceFor(24, 8).daemonMs)
    ok(paceFor(1, 64).readyMs >= 90_000)
  })

  it('takes so many at a time, each once', async () => {
    let running = 0
    let most = 0
    const done: number[] = []
    await inTurns([1, 2, 3, 4, 5, 6, 7], 3, async (item) => {
      most = Math.max(most, ++running)
      await setImmediate()
      running--
      done.push(item)
    })
    deepEqual(done.sort(), [1, 2, 3, 4, 5, 6, 7])
    equal(most, 3)
  })

  it('begins nothing after a failure', async () => {
    const begun: number[] = []
    await rejects(
      inTurns([1, 2, 3, 4], 2, async (item) => {
        begun.push(item)
        await setImmediate()
        if (item === 1) throw new TypeError('no')
        await setImmediate()
      }),
      TypeError,
    )
    await setImmediate()
    await setImmediate()
    deepEqual(begun, [1, 2])
  })
})
