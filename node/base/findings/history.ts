// What daemons tell commands about lost logs, nodes that were set back, and forks.
import type { ReportedFinding } from './finding.ts'

/** What the nodes that have a log say about their histories. */
export interface HistoryReport {
  readonly findings: readonly ReportedFinding[]
  /** Those that responded. */
  readonly nodes: readonly { readonly name: string; readonly incarnation: number; readonly isInQuorum: boolean }[]
}

/** Objects or records of one kind. `names` has only the first few of them. */
export interface NamedItems {
  /** A resource as kubectl takes it, such as `deployments.apps`, or one of `recordKinds`. */
  readonly kind: string
  readonly count: number
  readonly names: readonly string[]
}

/** The records that are compared besides API objects. */
export const recordKinds = {
  revocations: 'revocations',
  kubeconfigs: 'kubeconfigs',
  invitations: 'invitations',
  removals: 'removals of nodes',
  copyKeys: 'keys of volume copies',
  sparedCopies: 'copies from before a rollback',
} as const

/** The nodes that share one history. */
export interface ForkSide {
  readonly nodes: readonly string[]
  readonly hasQuorum: boolean
  /** Its most up-to-date full peer, and the time of that peer's last write (RFC 3339). Absent if none responds. */
  readonly newest?: { readonly node: string; readonly written: string } | undefined
  /** What it has and another side lacks. Absent if its state could not be read. */
  readonly only?: readonly NamedItems[] | undefined
}

/** How the sides of a fork differ. */
export interface ForkView {
  readonly incarnation: number
  readonly sides: readonly ForkSide[]
  /** What all sides have, with different content. */
  readonly changed: readonly NamedItems[]
}
