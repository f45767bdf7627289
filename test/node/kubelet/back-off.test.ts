// Waits after crashes: Kubernetes documentation, Pod Lifecycle, Container restarts (10 s, 20 s, 40 s … 300 s).
import { deepEqual, equal } from 'node:assert/strict'
import { backOffMs, ranLong, restartDelayMs } from '../../../node/kubelet/back-off.ts'
import { ended } from '../../support/kubelet/pod-fixtures.ts'

describe('kubelet / back-off', () => {
  it('starts at once after the first crash, then doubles up to five minutes', () => {
    deepEqual([0, 1, 2, 3, 4, 5, 6, 60].map((crashes) => restartDelayMs(crashes)), [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000])
  })
  it('never waits longer than its bound', () => equal(backOffMs(1000, 500, 30_000), 30_000))
  it('forgets crashes after ten minutes of running', () => {
    equal(ranLong(ended(1, 0)), false)
    equal(ranLong(ended(1, 0, { startedMs: 1, finishedMs: 600_001 })), true)
  })
  it('does not take a container that never started for one that has run since 1970', () => equal(ranLong(ended(128, 0, { startedMs: 0 })), false))
  it('keeps to a lower bound of the machine from the first wait on', () => deepEqual([0, 1, 2].map((crashes) => restartDelayMs(crashes, 3_000)), [0, 3_000, 3_000]))
})
