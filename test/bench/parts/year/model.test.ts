// The model notices lost rows, and the printed steps of a year can be read back.
import { deepEqual, throws } from 'node:assert/strict'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { Model } from './model.ts'
import { drawStep, formatStep, parseSteps } from './steps.ts'

const page = (database: string, ...rows: number[]) => ({ version: 1, setting: 1, database, rows })

describe('bench / year / model', () => {
  it('names the rows that a database has lost, also after another one was in use', () => {
    const model = new Model()
    deepEqual(model.acknowledge(1, page('data-1', 1)), [])
    deepEqual(model.acknowledge(2, page('data-2', 2)), [])
    deepEqual(model.acknowledge(3, page('data-1', 3)), [1])
  })

  it('lets a restore lose only the rows that are newer than the backup', () => {
    const model = new Model()
    model.acknowledge(1, page('data-1', 1))
    const backup = model.snapshot()
    model.acknowledge(2, page('data-1', 1, 2))
    model.returnTo(backup)
    deepEqual(model.acknowledge(3, page('data-1', 3)), [1])
  })

  it('reads the steps that it prints, and refuses others', () => {
    const random = seededRandom(1)
    const steps = Array.from({ length: 500 }, () => drawStep(random, new Model()))
    deepEqual(parseSteps(steps.map(formatStep).join()), steps)
    throws(() => parseSteps('deploy,fly'), /fly is not a step/)
    throws(() => parseSteps('cut-power+kill@3'), /does not take the fault kill/)
  })
})
