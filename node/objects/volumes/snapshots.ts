// Snapshots of volumes as people know them from CSI drivers, and how those of Shoal's own volumes are kept: each is a
// volume of its own, on the same peer, that begins as a copy. So whoever makes and removes folders of volumes does all
// that snapshots need. Pure.
// Source: external-snapshotter, snapshot.storage.k8s.io/v1; Kubernetes concepts, Volume Snapshots.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/core-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'
import type { StorageClass } from '../generated/storage-v1.ts'
import { ownProvisioner } from './classes.ts'

export const snapshotGroup = 'snapshot.storage.k8s.io'
/** The class of snapshots that every cluster begins with. */
export const ownSnapshotClass = 'local-path'
/** On a volume of ours: the volume of the same peer whose content it begins with. */
export const copyOf = 'shoal.dev/copy-of'
/** On the same: when the copy was complete, as a timestamp. No Pod has it before. */
export const copiedAt = 'shoal.dev/copied-at'

interface SnapshotObject {
  readonly apiVersion?: string | undefined
  readonly kind?: string | undefined
  readonly metadata: ObjectMeta
}

export interface VolumeSnapshot extends SnapshotObject {
  readonly spec: {
    readonly source: {
      readonly persistentVolumeClaimName?: string | undefined
      readonly volumeSnapshotContentName?: string | undefined
    }
    readonly volumeSnapshotClassName?: string | undefined
  }
  readonly status?:
    | {
        readonly boundVolumeSnapshotContentName?: string | undefined
        readonly creationTime?: string | undefined
        readonly readyToUse?: boolean | undefined
        readonly restoreSize?: string | undefined
        readonly error?: { readonly message?: string | undefined; readonly time?: string | undefined } | undefined
      }
    | undefined
}

export interface VolumeSnapshotContent extends SnapshotObject {
  readonly spec: {
    readonly deletionPolicy: string
    readonly driver: string
    readonly source: { readonly volumeHandle?: string | undefined; readonly snapshotHandle?: string | undefined }
    readonly sourceVolumeMode?: string | undefined
    readonly volumeSnapshotClassName?: string | undefined
    readonly volumeSnapshotRef: {
      readonly namespace?: string | undefined
      readonly name?: string | undefined
      readonly uid?: string | undefined
    }
  }
  readonly status?:
    | {
        /** Nanoseconds. */
        readonly creationTime?: number | undefined
        readonly readyToUse?: boolean | undefined
        readonly restoreSize?: number | undefined
        readonly snapshotHandle?: string | undefined
      }
    | undefined
}

export interface VolumeSnapshotClass extends SnapshotObject {
  readonly driver: string
  readonly deletionPolicy: string
}

/** The VolumeSnapshot of its namespace that a claim begins with, by name. */
export function snapshotOf({ spec }: PersistentVolumeClaim): string | undefined {
  const source = spec?.dataSource ?? spec?.dataSourceRef
  return source?.kind === 'VolumeSnapshot' && source.apiGroup === snapshotGroup ? source.name : undefined
}

/**
 * Whether the claim gets a volume of ours from a snapshot: it lies where the snapshot does, and no Pod's Node is waited
 * for.
 */
export const isFromOwnSnapshot = (claim: PersistentVolumeClaim, storageClass: StorageClass | undefined): boolean =>
  storageClass?.provisioner === ownProvisioner && snapshotOf(claim) !== undefined

/** Whether the volume still waits for the content that it begins with. */
export const isToBeCopied = ({ metadata: { annotations } }: PersistentVolume): boolean =>
  annotations?.[copyOf] !== undefined && annotations[copiedAt] === undefined
