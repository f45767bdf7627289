// Looks up what the daemon itself uses, whenever somebody asks for its metrics.
import { readdir } from 'node:fs/promises'
import type { Clock } from '../base/clock.ts'
import { lookedUp } from '../base/metrics.ts'
import type { Metrics } from '../base/metrics.ts'
import { architectureName } from '../kubelet/machine.ts'
import { ifMissing } from '../platform/failures.ts'
import { buildInfo, openFiles, processorSeconds, residentBytes, startedSeconds } from './metrics.ts'

/** The processor time that all threads of this process have taken. */
export function processorMs(): number {
  const { user, system } = process.cpuUsage()
  return Math.round((user + system) / 1_000)
}

/** Has `metrics` tell of this process. `version` is that of the API, such as `v1.36.3+shoal`. */
export function recordProcess(metrics: Metrics, clock: Clock, version: string): void {
  const [major = '', minor = ''] = version.replace(/^v/, '').split('.')
  metrics
    .gauge(buildInfo)
    .set({ major, minor, git_version: version, platform: `${process.platform}/${architectureName(process.arch)}` }, 1)
  metrics.gauge(startedSeconds).set({}, Math.round(clock.wallMs() / 1000 - process.uptime()))
  metrics.lookUp(async () => {
    const files = await readdir('/proc/self/fd').catch(ifMissing([]))
    return [
      lookedUp(processorSeconds, [[{}, processorMs() / 1_000]]),
      lookedUp(residentBytes, [[{}, process.memoryUsage.rss()]]),
      lookedUp(openFiles, [[{}, files.length]]),
    ]
  })
}
