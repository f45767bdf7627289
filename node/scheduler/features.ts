// The scheduler's extension point: loops of features that decide by its picture of the cluster.
import type { Random } from '../../protocol/base/random.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Client } from '../client/client.ts'
import type { Informers } from '../client/informers.ts'
import type { ClusterState } from './types.ts'

/** What the scheduler shares with a loop. Its informers have synced. */
export interface LoopDeps {
  readonly client: Client
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  /** The scheduler's picture now. */
  readonly cluster: () => ClusterState
}

/** What features add to the scheduler. */
export interface SchedulerFeatures {
  /** Each starts with a term of the scheduler, and returns the function that stops it. */
  readonly schedulerLoops: readonly ((deps: LoopDeps) => () => void)[]
}
