// A seeded sample of the comparison with the real server: see test/compare/README.md.
import { deepEqual, ok } from 'node:assert/strict'
import { Reference } from '../../compare/reference.ts'
import { differenceLines, partMeetsGoal, tally, totalLines } from '../../compare/report.ts'
import { choose, compare, planCases } from '../../compare/run.ts'
import { readShapes } from '../../compare/shapes.ts'

const sample = 2_000

describe('e2e / kubernetes / the same answer', function () {
  this.timeout(600_000)
  const reference = new Reference({})
  after(() => reference.end())

  it(`is given to a sample of ${sample} requests`, async () => {
    const cases = choose(await planCases(reference, readShapes()), { sample, seed: 1 })
    const { outcomes, failures } = await compare(reference, cases)
    const counted = tally(outcomes)
    deepEqual([failures, counted.requests], [[], sample])
    ok(partMeetsGoal(counted), [...differenceLines(counted, 40, 220), ...totalLines(counted)].join('\n'))
  })
})
