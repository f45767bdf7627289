// The terms of node health: what a node measures of its own work, and what the cluster concludes from it.
import type { PeerId, WallMs } from '../base/ids.ts'

/** The records of the agreed state, by peer id. */
export const healthPrefix = '/shoal/health/'

/** What keeps a node from completing its work. The order is the wire format: new causes are added at the end. */
export const healthCauses = [
  /** Writes to the data directory do not finish, or take seconds. */
  'slowDisk',
  /** Writes to the data directory fail: it is read-only, has no inodes, or returns I/O errors. */
  'diskErrors',
  /** The container runtime does not answer. */
  'runtime',
  /** The daemon cannot open files or sockets. */
  'descriptors',
  /** The rules of the Pod network cannot be applied. */
  'firewall',
  /** A thread or a control loop of the daemon completes nothing. */
  'stalled',
  /** The node answers probes, but entries do not reach it in time. */
  'replication',
  /** The node answers probes, but gets no lease: it has stopped the Pods that must be unique. */
  'noLease',
  /** The node reaches the leader only through another node. It is reported and holds no works, but is not excluded. */
  'leaderLink',
  /** The node has committed other entries than the leader (`protocol/history`). */
  'forked',
  /** The node's own network drops large packets without an ICMP message, so clients can hang on its addresses. */
  'smallMtu',
] as const

/** One of {@link healthCauses}. */
export type HealthCause = (typeof healthCauses)[number]

/** Work that a node does not complete, as it measures that itself. */
export interface Symptom {
  readonly cause: HealthCause
  /** For how long the work has been overdue or failing. */
  readonly forMs: number
}

/** A node that has had a symptom for long enough to be reported. */
export interface UnhealthyNode {
  readonly peer: PeerId
  readonly cause: HealthCause
  /** Since when, in cluster time. */
  readonly sinceMs: WallMs
  /**
   * Whether the others take its duties: the lead, the works, shared addresses and new Pods. False if no healthy node
   * could take them, as on a single node or when all are slow: then it is only reported.
   */
  readonly isExcluded: boolean
  /** Its lease is over, whatever the cause: the Pods that must be unique have stopped there, and need a replacement. */
  readonly hasNoLease?: true
}

/** A row of the agreed state. It stays for a while after the node has recovered, so that a relapse is recognized. */
export interface HealthRecord extends UnhealthyNode {
  /** How often the node fell ill again soon after it had recovered. */
  readonly relapses: number
  /** When it recovered, in cluster time. Absent while it is unhealthy. */
  readonly recoveredMs?: WallMs
}

/** A change of the agreed state that the leader wants. Without a record, the row is deleted. */
export interface HealthChange {
  readonly peer: PeerId
  readonly record: HealthRecord | undefined
}

/** `ailing`: a node keeps the duties that it has, and gets no more. `unfit`: it gives them up to one that is well. */
export type Fitness = 'well' | 'ailing' | 'unfit'

/** What a node tells the leader of itself. */
export interface HealthReport {
  readonly symptoms: readonly Symptom[]
  /** It was short of CPU, waited for its disk or transferred much data lately, which explains late answers. */
  readonly isBusy: boolean
}
