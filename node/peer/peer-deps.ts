// What a peer is made of and told of by whoever runs it, and who hears of what happens to it.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { StateStore } from '../store/types.ts'
import type { DataDirectory, PeerIdentity } from './data-directory.ts'
import type { OwnDescription } from './own-records.ts'
import type { CoreSettings } from './thread/core-options.ts'
import type { CoreOptions, Link, Order, Report } from './types.ts'

export interface PeerDeps {
  readonly store: StateStore
  readonly directory: DataDirectory
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** Starts the peer thread (PeerThread), or the core in this thread for tests (startInline). */
  readonly thread: (options: CoreOptions, ended: (why: string) => void) => Link<Order, Report>
  /** The peer cannot go on: the daemon must end with an error. */
  readonly failed: (error: Error) => void
  /**
   * A person had this peer chosen to recover the cluster alone: the daemon stops, calls `recoverAlone`, and starts
   * again.
   */
  readonly recover: () => void
  /** This machine has another role, and its disk is fit for that: the daemon must end and be started anew. */
  readonly roleChanged: () => void
  readonly machine?: PeerMachine
}

/** The machine below the peer, which is there before it and whatever its role. */
export interface PeerMachine {
  /** Asked with every beat. */
  readonly describe: () => OwnDescription
  /** The agreed table, or the cluster's own record, may be another one. */
  readonly tableChanged: () => void
  /** As `PeerFollower.asked`. */
  readonly asked: (from: PeerId, frame: Uint8Array) => Promise<Uint8Array | undefined>
}

/**
 * What runs on top of the peer, and starts long after it: it takes renewed certificates, and gives up its Pods when the
 * peer was removed.
 */
export interface PeerFollower {
  readonly renewed: (identity: PeerIdentity) => void
  readonly removed: () => void
  /**
   * Answers a question of another member that is none of the peer's; undefined for one that it does not know either. A
   * guest may ask as well.
   */
  readonly asked?: (from: PeerId, frame: Uint8Array) => Promise<Uint8Array | undefined>
}

export interface PeerSettings extends CoreSettings {
  /** What this build calls itself, for other peers. */
  readonly version: string
  /** The highest feature level of this build, unless a test plays an older or a newer one. */
  readonly featureLevel?: number
  /** So many machines hold the state, unless a test plays a large cluster with fewer. */
  readonly holders?: number
}
