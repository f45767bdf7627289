// The metrics of Pod starts and container exits.
import { deepEqual } from 'node:assert/strict'
import type { Metrics } from '../../../../node/base/metrics.ts'
import { PodCounts } from '../../../../node/kubelet/pod/counts.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

const samples = async (metrics: Metrics, prefix: string): Promise<readonly string[]> =>
  (await metrics.text()).split('\n').filter((line) => line.startsWith(prefix))

describe('kubelet / pod / counts', () => {
  it('counts an exit once, also if the daemon restarts', async () => {
    const bench = new KubeletBench()
    bench.metrics = createMetrics()
    bench.kubelet = bench.make()
    await bench.start()
    try {
      await bench.create('job', { restartPolicy: 'Never' })
      await bench.ready('job')
      bench.runtime.endContainer('main', 7)
      await bench.until('it fails', 'job', (pod) => pod?.status?.phase === 'Failed', 200)
      await bench.restart()
      await bench.delete('job')
      await bench.until('its removal', 'job', () => bench.runtime.sandboxes.size === 0, 200)
      deepEqual(await samples(bench.metrics, 'kubelet_terminated_'), [
        'kubelet_terminated_containers_total{container_type="container",exit_code="7",reason="Error"} 1',
      ])
    } finally {
      await bench.stop()
    }
  })

  it('counts starts in a user namespace, and at most one error for each', async () => {
    const metrics = createMetrics()
    for (const hostUsers of [false, true, undefined]) {
      const counts = new PodCounts(metrics)
      counts.started(makePod({ hostUsers }))
      counts.failed()
      counts.failed()
      counts.started(makePod({ hostUsers }))
    }
    deepEqual(await samples(metrics, 'kubelet_started_'), [
      'kubelet_started_user_namespaced_pods_total 2',
      'kubelet_started_user_namespaced_pods_errors_total 1',
    ])
  })
})
