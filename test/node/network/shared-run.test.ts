// Callers of a slow task share its runs, and never get an outcome that is older than their call.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { sharedRun } from '../../../node/network/shared-run.ts'

function slowTask() {
  const runs: PromiseWithResolvers<string>[] = []
  const ask = sharedRun(() => {
    const run = Promise.withResolvers<string>()
    runs.push(run)
    return run.promise
  })
  return { runs, ask }
}

describe('network / shared run', () => {
  it('gives all who ask during a run the outcome of one further run', async () => {
    const { runs, ask } = slowTask()
    const answers = [ask(), ask()]
    for (let caller = 0; caller < 3; caller++) {
      await nextTurn()
      answers.push(ask())
    }
    equal(runs.length, 1)
    runs[0]?.resolve('old')
    await nextTurn()
    runs[1]?.resolve('new')
    deepEqual(await Promise.all(answers), ['old', 'old', 'new', 'new', 'new'])
    equal(runs.length, 2)
  })

  it('goes on after a failure', async () => {
    const { runs, ask } = slowTask()
    const first = ask()
    await nextTurn()
    const second = ask()
    runs[0]?.reject(new Error('refused'))
    await rejects(first, /refused/)
    await nextTurn()
    runs[1]?.resolve('done')
    equal(await second, 'done')
  })
})
