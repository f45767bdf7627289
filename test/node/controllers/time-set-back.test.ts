// All clocks were 100 days ahead, and are right again: nothing waits until the times that were stamped then have come.
import assert from 'node:assert/strict'
import { timestamp } from '../../../node/base/clock.ts'
import { planCronJob } from '../../../node/controllers/cronjob/plan.ts'
import { TaintTimes } from '../../../node/controllers/node-lifecycle/taint-times.ts'
import type { Job } from '../../../node/objects/generated/batch-v1.ts'
import { isPodAvailable } from '../../../node/objects/pods/lifecycle.ts'
import { nextStep } from '../../../node/peer/keys/rotation.ts'
import { ControlPlane } from '../../support/controllers/control-plane.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const minute = 60_000
const aheadMs = 100 * 86_400_000
const nowMs = Date.UTC(2026, 0, 1)
const future = timestamp(nowMs + aheadMs)

describe('controllers / after the time was set back', () => {
  it('Events go, and a CronJob runs at its next time, which is another one than its timer was set for', async () => {
    const plane = new ControlPlane()
    const jobs = (): readonly unknown[] => plane.api.all('/apis/batch/v1/namespaces/default/jobs')
    plane.clock.jump(aheadMs + 5 * minute)
    const cronJob = {
      metadata: { name: 'hourly' },
      spec: { schedule: '0 * * * *', jobTemplate: { spec: { suspend: true, template: {} } } },
    }
    const event = { metadata: { name: 'then' }, involvedObject: {} }
    plane.api.put('/apis/batch/v1/namespaces/default/cronjobs', cronJob)
    plane.api.put('/api/v1/namespaces/default/events', event)
    await plane.start()
    plane.clock.jump(-aheadMs + 45 * minute)
    for (let minutes = 0; minutes < 11; minutes++) {
      assert.equal(jobs().length, minutes < 10 ? 0 : 1, `after ${minutes} minutes`)
      plane.clock.advance(minute + 100)
      await plane.run()
    }
    assert.ok(!plane.api.all('/api/v1/namespaces/default/events').some(({ metadata }) => metadata.name === 'then'))
    await plane.stop()
  })

  it('a CronJob forgets the Jobs of that time first', () => {
    const job = (name: string, time: string): Job => ({
      metadata: { name },
      status: { startTime: time, completionTime: time, conditions: [{ type: 'Complete', status: 'True' }] },
    })
    const cronJob = {
      metadata: {},
      spec: { schedule: '0 * * * *', successfulJobsHistoryLimit: 1, jobTemplate: {} },
      status: { lastScheduleTime: future, lastSuccessfulTime: future },
    }
    const plan = planCronJob({ cronJob, jobs: [job('new', timestamp(nowMs)), job('then', future)], nowMs })
    assert.deepEqual(
      plan.forget.map(({ metadata }) => metadata.name),
      ['then'],
    )
    assert.equal(plan.status.lastSuccessfulTime, timestamp(nowMs))
  })

  it('Pods stay available, and tolerations and a rotation of the keys count from now', () => {
    assert.ok(
      isPodAvailable(
        { metadata: {}, status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: future }] } },
        10,
        nowMs,
      ),
    )
    const node = {
      metadata: { name: 'ant' },
      spec: { taints: [{ key: 'gone', effect: 'NoExecute', timeAdded: future }] },
    }
    assert.equal(new TaintTimes(new ManualClock(nowMs)).dated(node).spec?.taints?.[0]?.timeAdded, timestamp(nowMs))
    assert.equal(nextStep({ wishedMs: 1, begunMs: nowMs + aheadMs, secretsMs: 1 }, nowMs), 'restamp')
  })
})
