// What the daemon says of its own process.
import { equal, match } from 'node:assert/strict'
import { recordProcess } from '../../../node/daemon/process-metrics.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { createMetrics } from '../../../node/telemetry/metrics.ts'

describe('daemon / process metrics', () => {
  it('are those of every monitored program, read when somebody asks', async () => {
    const metrics = createMetrics()
    recordProcess(metrics, systemClock(), 'v1.32.3+shoal')
    const first = await metrics.text()
    match(
      first,
      /^kubernetes_build_info\{major="1",minor="32",git_version="v1.32.3\+shoal",platform="linux\/(amd|arm)64"\} 1$/m,
    )
    match(first, /^process_resident_memory_bytes [1-9]\d{6,}$/m)
    match(first, /^process_open_fds [1-9]\d*$/m)
    const seconds = (text: string): number => Number(/^process_cpu_seconds_total (\S+)$/m.exec(text)?.[1])
    equal(seconds(await metrics.text()) >= seconds(first) && seconds(first) > 0, true)
  })
})
