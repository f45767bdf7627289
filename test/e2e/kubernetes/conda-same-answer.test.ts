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

  it(`is given to a sample of ${sample} requests, and to every shape in protobuf`, async () => {
    const all = await planCases(reference, readShapes())
    const shapes = choose(all, { protobuf: true, verb: /^create/, path: /^ = unchanged/ })
    const cases = [...new Set([...choose(all, { sample, seed: 1 }), ...shapes])]
    ok(cases.length > sample)
    const { outcomes, failures } = await compare(reference, cases)
    const counted = tally(outcomes)
    deepEqual([failures, counted.requests], [[], cases.length])
    ok(partMeetsGoal(counted), [...differenceLines(counted, 40, 220), ...totalLines(counted)].join('\n'))
  })
})
