// Calls to the container runtime in the words of the reference's metrics.
import { deepEqual, match } from 'node:assert/strict'
import { callRecorder, operationType } from '../../../../node/kubelet/runtime/call-metrics.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'

describe('kubelet / runtime / call metrics', () => {
  it('names calls as dashboards know them', () => {
    deepEqual(['RunPodSandbox', 'ListContainers', 'PodSandboxStatus', 'Exec', 'ImageFsInfo'].map(operationType), [
      'run_podsandbox',
      'list_containers',
      'podsandbox_status',
      'exec',
      'image_fs_info',
    ])
  })
  it('counts calls, failures and times', async () => {
    const metrics = createMetrics()
    const record = callRecorder(metrics)
    record('ExecSync', 20, false)
    record('ExecSync', 20, true)
    const text = await metrics.text()
    match(text, /^kubelet_runtime_operations_total\{operation_type="exec_sync"\} 2$/m)
    match(text, /^kubelet_runtime_operations_errors_total\{operation_type="exec_sync"\} 1$/m)
    match(text, /^kubelet_runtime_operations_duration_seconds_sum\{operation_type="exec_sync"\} 0.04$/m)
  })
})
