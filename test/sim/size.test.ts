// What grows with a cluster, counted at 10 and 100 machines; `bench size` has 1,000, and the loss of many machines.
import { equal, ok } from 'node:assert/strict'
import { SizeTrial } from './size.ts'

describe('sim / size', function () {
  this.timeout(0)
  it('with ten times the machines the leader sends no more than half as much again, and each change comes about once and soon', () => {
    const few = new SizeTrial(10).busy(1)
    const many = new SizeTrial(100).busy(1)
    ok(many.leaderMessages <= 1.5 * few.leaderMessages, `${many.leaderMessages} messages against ${few.leaderMessages}`)
    ok(many.copies <= 1.5, `${many.copies} copies`)
    ok(many.everyMachineP99Ms <= 500, `${many.everyMachineP99Ms} ms`)
    equal(many.missing, 0)
  })
})
