// A sample of `shoal bench year`: the steps at which data is most at risk, and then some random ones.
import { equal, ok } from 'node:assert/strict'
import { join } from 'node:path'
import { parseSteps } from '../../bench/parts/year/steps.ts'
import { runYear, seededSteps, type Steps } from '../../bench/parts/year/year.ts'

const root = join(import.meta.dirname, '../../..')
const fixedSteps = parseSteps(
  'restore-broken-pipe:1,change-database+low-disk,backup,restore,undo-deletion+power@300,use-folder,rename-service',
)
const randomSteps = 4

const sample: Steps = function* (model) {
  yield* fixedSteps
  yield* seededSteps(1, randomSteps)(model)
}

describe('e2e / unattended / year', () => {
  it('loses no row, and serves what the commands have reported', async () => {
    const { failure, passedSteps, acknowledgedRows } = await runYear('sample', sample, root)
    equal(failure, undefined)
    equal(passedSteps, fixedSteps.length + randomSteps)
    ok(acknowledgedRows > passedSteps)
  }).timeout(900_000)
})
