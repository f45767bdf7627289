// What the runtime has stamped by the machine's clock reaches the kubelet in the cluster's time.
import assert from 'node:assert/strict'
import { ClusterClock } from '../../../../node/base/cluster-clock.ts'
import { runtimeTimes } from '../../../../node/kubelet/runtime/runtime-times.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const day = 86_400_000
const nowMs = Date.UTC(2027, 0, 1)

/** On a machine whose clock shows `machineMs`. */
function on(machineMs: number): { readonly clock: ClusterClock; readonly timeOf: (stampMs: number) => number } {
  const machine = new ManualClock(machineMs)
  const clock = new ClusterClock(machine, nowMs - machine.bootMs())
  return { clock, timeOf: runtimeTimes(clock) }
}

describe('kubelet / runtime / times', () => {
  it('are those of the runtime while its clock is right', () => {
    assert.deepEqual([0, nowMs - day, nowMs + 1].map(on(nowMs).timeOf), [0, nowMs - day, nowMs + 1])
  })

  it('are translated on a machine that is ahead or in 1970, but not those from before its clock went wrong', () => {
    for (const machineMs of [nowMs + 100 * day, 600_000]) {
      assert.deepEqual([machineMs - 5_000, nowMs - day].map(on(machineMs).timeOf), [nowMs - 5_000, nowMs - day])
    }
  })

  it('never lie in the future, so that no container waits for 100 days, and stay what they were', () => {
    const { clock, timeOf } = on(nowMs)
    assert.equal(timeOf(nowMs + 100 * day), nowMs)
    clock.follow(nowMs + 60_000 - clock.bootMs())
    assert.equal(timeOf(nowMs + 100 * day), nowMs)
  })
})
