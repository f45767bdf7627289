// What the monitor needs of the machine and the cluster around it. of-peer.ts has the real ones.
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { UnhealthyView } from '../base/views.ts'
import type { JsonObject } from '../objects/json.ts'
import type { History } from './model/history.ts'
import type { Message } from './model/message.ts'
import type { Problem, Sighting } from './model/problem.ts'
import type { Receiver } from './model/receivers.ts'

/** The cluster as this peer sees it now. Machines go by their names. */
export interface ClusterView {
  readonly hasQuorum: boolean
  readonly runsControllers: boolean
  /** The other full peers that seem to be alive. */
  readonly peers: readonly string[]
  /** The machines of any role that seem to be dead. */
  readonly missing: readonly string[]
  /** Those that respond, and do not complete their work. None when absent. */
  readonly unhealthy?: readonly UnhealthyView[]
}

/** Keeps the history across restarts. */
export interface HistoryStorage {
  /** Undefined if there is none. `aliveMs`: when a daemon last saved it. */
  load(): Promise<{ readonly history: History; readonly aliveMs: number } | undefined>
  /** Called in every round, mostly with the same history. */
  save(history: History, nowMs: number): Promise<void>
}

/** The surroundings of one monitor. */
export interface MonitorDeps {
  readonly self: string
  readonly clock: Clock
  readonly logger: Logger
  readonly storage: HistoryStorage
  readonly view: () => ClusterView
  /** Asks the monitor of another peer. Undefined if there is no answer; empty if that peer has no monitor. */
  readonly ask: (peer: string, question: object) => Promise<JsonObject | undefined>
  /** The problems of API objects. */
  readonly survey: () => Promise<readonly Sighting[]>
  /** The problems that only this machine sees. */
  readonly ownProblems: () => Promise<readonly Problem[]>
  /** Why there is no quorum, if that is more than missing nodes. */
  readonly lostQuorum?: () => Promise<Problem | undefined>
  readonly receivers: () => readonly Receiver[]
  /** As in known-addresses.ts. Every peer does it, since any may have to send. */
  readonly refreshAddresses?: () => Promise<void>
  /** As in sending.ts. */
  readonly send: (receiver: Receiver, message: Message, signal: AbortSignal) => Promise<string>
}
