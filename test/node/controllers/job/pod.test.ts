// The names of a Job's Pods: equal for a repeated create, and new for a replacement.
import { deepEqual, notDeepEqual } from 'node:assert/strict'
import { podNames } from '../../../../node/controllers/job/pod.ts'

describe('controllers / job / pod', () => {
  it('has a new name after a failure or a suspension, though the earlier Pod is gone', () => {
    const names = (generation: number, failed: number): readonly string[] => {
      const job = { metadata: { name: 'sum', uid: 'u', generation }, status: { failed } }
      return podNames(job, [], [{ index: undefined, failures: 0 }], () => false)
    }
    deepEqual(names(1, 0), names(1, 0))
    notDeepEqual(names(1, 1), names(1, 0))
    notDeepEqual(names(3, 0), names(1, 0))
  })
})
