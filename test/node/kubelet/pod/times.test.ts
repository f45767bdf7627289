// How long Pods take, as the kubelet tells it.
import { doesNotMatch, match } from 'node:assert/strict'
import { PodTimes } from '../../../../node/kubelet/pod/times.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / pod / times', () => {
  it('counts the start of a Pod once, and not that of one that ran before', async () => {
    const [clock, metrics] = [new ManualClock(), createMetrics()]
    const times = new PodTimes({ clock, metrics }, makePod())
    const old = new PodTimes({ clock, metrics }, makePod({}, {}, { phase: 'Running' }))
    clock.advance(3_000)
    for (const phase of ['Pending', 'Running', 'Running']) times.reported(phase)
    old.reported('Running')
    match(
      await metrics.text(),
      /^kubelet_pod_start_duration_seconds_sum 3\nkubelet_pod_start_duration_seconds_count 1$/m,
    )
  })
  it('times each pass by what it did', async () => {
    const [clock, metrics] = [new ManualClock(), createMetrics()]
    const times = new PodTimes({ clock, metrics }, makePod())
    for (const isEnding of [false, false, true]) {
      const ended = times.begin()
      clock.advance(2_000)
      ended(isEnding)
    }
    const text = await metrics.text()
    for (const operation of ['create', 'sync', 'kill'])
      match(text, new RegExp(`^kubelet_pod_worker_duration_seconds_sum\\{operation_type="${operation}"\\} 2$`, 'm'))
    doesNotMatch(text, /_count\{operation_type="\w+"\} 2/)
  })
})
