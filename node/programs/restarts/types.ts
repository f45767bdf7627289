// What the parts that restart outdated programs share.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Runtime } from '../../kubelet/runtime/types.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { ClusterView } from '../model/restarts.ts'

/** The programs that run for longer than a package update. `shoal` is the daemon, with its edge process. */
export const longRunning = ['containerd', 'wireguard-go', 'shoal'] as const

/** One of them. */
export type LongRunning = (typeof longRunning)[number]

/** A process whose code is no longer that on disk. */
export interface Outdated {
  readonly program: LongRunning
  readonly pid: number
  /** False if only libraries were replaced. */
  readonly isItself: boolean
}

/** What is on disk in the place of an outdated program. */
export interface Successor {
  readonly version: string
  /** Why it is not to be started. */
  readonly objection?: string | undefined
}

/** What is asked of the machine about its programs. */
export interface Programs {
  /** Undefined while its files are still changing. */
  successorOf(outdated: Outdated): Promise<Successor | undefined>
  isPackageManagerRunning(): boolean
  /** Has the process end, and waits for that. Its supervisor starts the next. */
  end(outdated: Outdated): Promise<void>
  /** Why the program does not work now; undefined if it does. */
  problemOf(program: LongRunning): Promise<string | undefined>
}

/** What the daemon provides. */
export interface RestartDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly nodeName: string
  readonly criEndpoint: string
  readonly cgroupRoot: string
  readonly runtime: Pick<Runtime, 'runSandbox' | 'stopSandbox' | 'removeSandbox'>
  readonly ownNode: () => Node | undefined
  readonly cluster: () => ClusterView
  /** Why the cluster cannot do without this node for a moment, as during an upgrade. */
  readonly hindrance: () => string | undefined
  /** The annotations have changed. */
  readonly changed: () => void
}
