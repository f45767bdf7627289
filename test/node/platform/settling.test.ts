// A thread stops to give memory back only while the whole daemon has little to do.
import { deepEqual } from 'node:assert/strict'
import { isAtWork } from '../../../node/platform/settling.ts'

describe('platform / settling', () => {
  it('waits while this thread works, or the others do', () => {
    deepEqual([isAtWork(0.01, 0.02), isAtWork(0.1, 0.1), isAtWork(0.02, 0.4)], [false, true, true])
  })
})
