// Whether threads wait for a processor, by what the kernel says.
import { equal } from 'node:assert/strict'
import { isCrowded } from '../../../../node/platform/kernel/run-queue.ts'

describe('platform / kernel / run queue', () => {
  it('is crowded if more threads could run than there are processors, whatever the load was before', () => {
    equal(isCrowded('40.12 30.01 9.50 2/912 31007\n', 2), false)
    equal(isCrowded('0.00 0.01 0.05 3/912 31007\n', 2), true)
  })

  it('is not crowded where the kernel does not say', () => {
    equal(isCrowded('', 2), false)
  })
})
