// The network's extension point: the process that serves DNS and outside traffic, and outlives the daemon.
import type { Startable } from '../base/lifecycle.ts'
import type { FollowedZone } from './dns/followed-zone.ts'

/** The network starts and stops it, and decides when it gets which tables. */
export interface EdgeProcess {
  /** Whether DNS has been served since this daemon started. A restart of the process does not take that back. */
  readonly hasServedDns: boolean
  /** The last failure, until a process serves this daemon's tables again. */
  readonly problem: string | undefined
  /** Whether a process of this build has started, has replaced any other that served, and has not failed since. */
  readonly isUp: boolean
  /** Whether restarts do not help, so that it is down or serves outdated tables. */
  readonly keepsFailing: boolean
  /** The process that took the ports last. */
  readonly pid: number | undefined
  start(): void
  stop(): void
  /** Passes the zone on, until the result is called. */
  serveZone(zone: FollowedZone): () => void
  /** Keeps the process from serving outside traffic, until the result is called. */
  closeEntrances(): () => void
  /** Loads what passes the routes for outside traffic on, and resolves with its factory. */
  loadRouting(): Promise<() => Startable>
}
