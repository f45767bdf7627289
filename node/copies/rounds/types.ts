// What a round of copies is given, and what it remembers for the next.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Slots } from '../../base/slots.ts'
import type { Client } from '../../client/client.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { InstantGroup } from '../../kubelet/volumes/instant/group.ts'
import type { VolumeInstants } from '../../kubelet/volumes/instant/types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { CopyAssignment } from '../model/assignment.ts'
import type { Readers } from '../reading/readers.ts'
import type { OpenRepository, Repositories } from '../repositories.ts'
import type { Key } from '../restic/merging/encryption.ts'
import type { Seeder } from '../seeding/seeder.ts'
import type { Inventory } from './inventory.ts'
import type { Delivery } from './plan.ts'

export interface RoundDeps {
  /** As somebody who may read this machine's volumes and write their records. */
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly recorder: EventRecorder
  readonly repositories: Repositories
  readonly readers: Pick<Readers, 'ask'>
  readonly seeder: Pick<Seeder, 'seed'>
  readonly instants: Pick<VolumeInstants, 'use' | 'whenUnused' | 'forget'>
  readonly volumesDirectory: string
  /** As `fingerprintOf`. */
  readonly fingerprint: (folder: string, signal: AbortSignal) => Promise<string | undefined>
}

/**
 * What earlier rounds of this run of the daemon have learnt of a repository. Without it the next round only takes
 * longer.
 */
export interface Learnt {
  inventory?: Inventory | undefined
  /** The fingerprint that the volume had before this snapshot was taken. */
  last?: { readonly id: string; readonly fingerprint: string } | undefined
  /** Its master key. */
  key?: Key
  failedChecks?: number
  /** The snapshots that it had when the last round began. None is an unnoticed sign of a rollback. */
  examined?: ReadonlySet<string>
  /**
   * So many snapshots were thinned out and are still there: a place keeps those of its backups, and some buckets delete
   * nothing.
   */
  held?: number
}

/** What a round is to do. `volume` was read from the replicated state a moment ago. */
export interface RoundOrder {
  readonly volume: PersistentVolume
  readonly assignment: CopyAssignment
  readonly deliveries: readonly Delivery[]
  /** By `locationText`. */
  readonly learnt: Map<string, Learnt>
  readonly signal: AbortSignal
  /** The volumes that share the instant, and their turns at running restic. */
  readonly group?: InstantGroup | undefined
  readonly turns?: Slots
}

/** A repository that is ready for a copy. */
export interface Destination extends OpenRepository, Delivery {
  readonly learnt: Learnt
}
