// What a daemon tells `shoal restore` and `shoal promote` about the original cluster and about what is still pending.

/** The cluster that made a backup, as the backup describes it. */
export interface Origin {
  /** When it made the backup. */
  readonly made: string
  /** Where its nodes listened, as `ADDRESS:PORT`. */
  readonly endpoints: readonly string[]
  /** The hosts whose DNS records it managed. */
  readonly hosts: readonly string[]
  /** What people must do when it is replaced, one line each. */
  readonly tasks: readonly string[]
}

/** The origin of a restored cluster, as it is now. */
export interface OriginReport extends Origin {
  readonly isRehearsal: boolean
  /** One of its endpoints that accepts connections. */
  readonly respondsAt?: string | undefined
}

/** A restored workload that has not started. */
export interface PendingWorkload {
  /** In the state. */
  readonly key: string
  readonly namespace: string
  /** Such as `deployment/web`. */
  readonly name: string
  /** `starting`: nothing is known to be in its way. `held`: it waits for the end of a rehearsal. */
  readonly state: 'starting' | 'initializing' | 'blocked' | 'held'
  readonly reason: string
}

/** A host whose DNS records this cluster does not manage yet. */
export interface PendingHost {
  readonly host: string
  readonly problem?: string | undefined
}
