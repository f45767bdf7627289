// How long a deployment pauses between two looks at the cluster.
import { deepEqual } from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { pause } from '../../../../node/deploy/rollout/session.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

async function pauseAfter(lookMs: number): Promise<{ readonly ms: number; readonly checkpoints: number }> {
  const clock = new ManualClock()
  const startMs = clock.bootMs()
  let checkpoints = 0
  const checkpoint = (): Promise<void> => {
    checkpoints++
    return Promise.resolve()
  }
  const paused = pause({ clock, checkpoint }, lookMs)
  while (clock.pending > 0) {
    clock.advance(100)
    await nextTurn()
  }
  await paused
  return { ms: clock.bootMs() - startMs, checkpoints }
}

describe('deploy / rollout / pause', () => {
  it('is short where the cluster answers quickly', async () => {
    deepEqual(await pauseAfter(20), { ms: 400, checkpoints: 1 })
  })

  it('leaves a slow server three quarters of its time, and can be interrupted as quickly', async () => {
    deepEqual(await pauseAfter(2_000), { ms: 6_000, checkpoints: 15 })
  })

  it('is bounded after a look that waited through an outage', async () => {
    deepEqual(await pauseAfter(60_000), { ms: 10_000, checkpoints: 25 })
  })
})
