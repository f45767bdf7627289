// What the worker of a Pod (worker.ts) gets from its kubelet.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import type { Client } from '../../client/client.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { Devices } from '../devices/devices.ts'
import type { TunnelGuardDeps } from '../docker/sidecars/tunnel-guard.ts'
import type { ProberDeps } from '../probes/prober.ts'
import type { ResizerDeps } from '../resize/resizer.ts'
import type { UniqueGuard } from '../unique/guard.ts'
import type { Volumes } from '../volumes/volumes.ts'
import type { Admitter } from './admitter.ts'
import type { EndingDeps } from './ending.ts'
import type { LocalReporter } from './local-reporter.ts'
import type { RemainsDeps } from './remains.ts'
import type { SandboxDeps } from './sandbox-start.ts'
import type { Starter } from './starter.ts'
import type { StatusWriterDeps } from './status-writer.ts'

/** See the head of this file. */
export interface WorkerDeps
  extends
    EndingDeps,
    Pick<StatusWriterDeps, 'lease'>,
    Omit<ResizerDeps, keyof EndingDeps | 'restart' | 'onResized'>,
    Pick<RemainsDeps, 'userRanges'>,
    Pick<SandboxDeps, 'startSlot' | 'networkReady'>,
    Pick<TunnelGuardDeps, 'clusterRanges'> {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly starter: Starter
  readonly volumes: Volumes
  readonly devices: Pick<Devices, 'free' | 'prepare' | 'release' | 'reported'>
  readonly admitter: Pick<Admitter, 'decide' | 'overrule'>
  readonly hostAddresses: () => readonly string[]
  /** Keeps what must be unique from starting without leave. */
  readonly guard: Pick<UniqueGuard, 'held' | 'claim'>
  /** While it is, nothing starts. */
  readonly isShuttingDown: () => boolean
  readonly localReporter?: LocalReporter
  readonly whenReachable?: (pod: Pod, addresses: readonly string[]) => Promise<void>
  readonly closedPorts?: ProberDeps['closedPorts']
  readonly longestBackOffMs: number
  /** The Pod has ended and nothing of it is left. */
  readonly onGone: (podUid: string) => void
}
