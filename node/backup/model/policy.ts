// What a daemon tells of the backup policy, for `shoal backups policy` and the dashboard. It has no credentials.
import type { BackupStatus } from '../../base/control.ts'

/** A backup that retention would have deleted, if it were not the last one with some data. */
export interface HeldBackupView {
  readonly name: string
  /** The volumes and host folders. */
  readonly data: readonly string[]
  /** The first backup after this time deletes it. */
  readonly until: string
}

/** The stored policy, and how it stands. */
export interface PolicyView {
  /** As the Secret has them. */
  readonly fields: { readonly [name: string]: string }
  /** Whether it has a passphrase. */
  readonly isSealed: boolean
  /** Whether a backup was requested, and has not ended yet. */
  readonly isRequested: boolean
  /** Absent if one is due now. */
  readonly nextAt?: string | undefined
  /** Why backups do not get on at present. */
  readonly stalled?: string | undefined
  readonly status?: BackupStatus | undefined
  readonly held: readonly HeldBackupView[]
}

/** A backup in the policy's location. */
export interface StoredBackup {
  readonly madeMs: number
  /** As `shoal restore` takes it. */
  readonly address: string
}

/** The sentence about a bucket in which pruning frees nothing. */
export const versioningText = (to: string): string =>
  `${to} has versioning, so deleted backups go on taking space. Add a lifecycle rule that removes old versions, ` +
  'unless it has one; Backblaze B2 calls that "Keep only the last version".'

/** The sentence about a held backup. */
export const heldText = ({ name, data, until }: HeldBackupView): string =>
  `${name} is kept until ${until}, because it is the last backup with ${data.join(', ')}`
