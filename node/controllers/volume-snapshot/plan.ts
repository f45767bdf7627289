// What snapshots of Shoal's own volumes need next, in the objects that external-snapshotter has for them: a content for
// each snapshot, a copy of the volume for each content, and a volume for each claim that begins with a snapshot. Copies
// are volumes as well; their peer's kubelet makes and removes the folders. Pure; one write at a time. Snapshots of
// other drivers are left to their own controllers. If the CSI snapshot controller is installed for them, it also writes
// to our snapshots and contents.
import { timestamp } from '../../base/clock.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { quantity, quantityUnits } from '../../objects/quantity.ts'
import { folderFinalizer, provisionedBy, volumeProtection } from '../../objects/volumes/annotations.ts'
import { isOwnVolume, ownProvisioner } from '../../objects/volumes/classes.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import {
  copiedAt,
  copyOf,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
} from '../../objects/volumes/snapshots.ts'
import { volumeFor } from '../persistent-volume/provisioning.ts'

/** On a content: it stays until its copy is on its way out. */
const contentFinalizer = 'shoal.dev/volume-snapshot'
/** What we remove from a deleted content. The CSI snapshot controller adds the second and leaves it to the driver. */
export const driverFinalizers: ReadonlySet<string> = new Set([
  contentFinalizer,
  'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection',
])
/** No claim asks for volumes of this class. */
const copiesClass = 'snapshots.shoal.dev'

export type SnapshotStep =
  | { readonly kind: 'make content'; readonly content: VolumeSnapshotContent }
  | { readonly kind: 'set class' }
  | { readonly kind: 'status'; readonly status: NonNullable<VolumeSnapshot['status']> }

export interface SnapshotView {
  readonly snapshot: VolumeSnapshot
  /** The one that it names, or that names it. */
  readonly content: VolumeSnapshotContent | undefined
  readonly claim: PersistentVolumeClaim | undefined
  readonly volume: PersistentVolume | undefined
  readonly snapshotClass: VolumeSnapshotClass | undefined
  /** Whether the built-in snapshot class exists. */
  readonly hasOwnClass: boolean
  readonly now: string
}

/** The name of the content of a snapshot, as external-snapshotter gives it. */
export const contentName = ({ metadata }: VolumeSnapshot): string => `snapcontent-${metadata.uid ?? ''}`

/** The next write for a snapshot. */
export function planSnapshot(view: SnapshotView): SnapshotStep | undefined {
  const { snapshot, content } = view
  if (snapshot.metadata.deletionTimestamp !== undefined) return undefined
  if (content !== undefined) return content.spec.driver === ownProvisioner ? followContent(view, content) : undefined
  return snapshot.status?.readyToUse === true ? undefined : makeContent(view)
}

/**
 * Reports an error, unless the CSI snapshot controller has reported one: the two would overwrite each other without
 * end. Its messages begin with a capital letter, and ours do not.
 */
function failure({ snapshot, now }: SnapshotView, message: string): SnapshotStep | undefined {
  const reported = snapshot.status?.error?.message ?? ''
  if (reported === message || /^[A-Z]/.test(reported)) return undefined
  return { kind: 'status', status: { readyToUse: false, error: { message, time: now } } }
}

function followContent(view: SnapshotView, content: VolumeSnapshotContent): SnapshotStep | undefined {
  const { spec, status, metadata } = view.snapshot
  const owner = content.spec.volumeSnapshotRef
  const isReady = status?.readyToUse === true
  if (owner.namespace !== metadata.namespace || owner.name !== metadata.name)
    return isReady ? undefined : failure(view, `the content ${content.metadata.name} belongs to another snapshot`)

  // The CSI snapshot controller finds no default class for a volume without a CSI driver, and keeps reporting that.
  // Its error stays cleared only once the snapshot has a class.
  const hasError = status?.error !== undefined
  const needsClass = spec.volumeSnapshotClassName === undefined && spec.source.persistentVolumeClaimName !== undefined
  if (hasError && needsClass && view.hasOwnClass) return { kind: 'set class' }
  if (isReady && (!hasError || view.snapshotClass === undefined)) return undefined

  const boundVolumeSnapshotContentName = content.metadata.name
  const { creationTime = 0, readyToUse, restoreSize } = content.status ?? {}
  if (readyToUse === true)
    return {
      kind: 'status',
      status: {
        boundVolumeSnapshotContentName,
        readyToUse,
        creationTime: timestamp(creationTime / 1_000_000),
        restoreSize: String(restoreSize ?? 0),
      },
    }
  if (status?.boundVolumeSnapshotContentName === boundVolumeSnapshotContentName) return undefined
  return { kind: 'status', status: { boundVolumeSnapshotContentName, readyToUse: false } }
}

function makeContent(view: SnapshotView): SnapshotStep | undefined {
  const { snapshot, claim, volume, snapshotClass } = view
  const { spec, metadata } = snapshot
  const name = spec.source.persistentVolumeClaimName
  const className = spec.volumeSnapshotClassName
  // Of a class that is another driver's, or of none while nobody knows whose the claim is, somebody else speaks.
  if (
    name === undefined ||
    (className !== undefined && snapshotClass !== undefined && snapshotClass.driver !== ownProvisioner)
  )
    return undefined
  if (claim === undefined || !isBound(claim))
    return snapshotClass === undefined
      ? undefined
      : failure(view, `the claim ${name} ${claim === undefined ? 'does not exist' : 'has no volume yet'}`)
  if (volume === undefined || !isOwnVolume(volume)) return undefined
  if (className !== undefined && snapshotClass === undefined)
    return failure(view, `there is no VolumeSnapshotClass ${className}`)
  return {
    kind: 'make content',
    content: {
      metadata: { name: contentName(snapshot), finalizers: [contentFinalizer] },
      spec: {
        deletionPolicy: snapshotClass?.deletionPolicy ?? 'Delete',
        driver: ownProvisioner,
        source: { volumeHandle: volume.metadata.name },
        sourceVolumeMode: 'Filesystem',
        ...(className === undefined ? {} : { volumeSnapshotClassName: className }),
        volumeSnapshotRef: { namespace: metadata.namespace, name: metadata.name, uid: metadata.uid },
      },
    },
  }
}

export type ContentStep =
  | { readonly kind: 'make copy'; readonly copy: PersistentVolume }
  | { readonly kind: 'status'; readonly status: NonNullable<VolumeSnapshotContent['status']> }
  | { readonly kind: 'delete' }
  | { readonly kind: 'delete copy' }
  | { readonly kind: 'let go' }

export interface ContentView {
  readonly content: VolumeSnapshotContent
  /** Whether the very snapshot is there that the content belongs to. */
  readonly hasSnapshot: boolean
  /** The volume that the snapshot is of, and its copy. */
  readonly source: PersistentVolume | undefined
  readonly copy: PersistentVolume | undefined
}

/**
 * The name of the volume that is the copy. A content that comes back from a backup has another uid, and still the copy
 * that it had.
 */
export const copyName = ({ metadata, spec, status }: VolumeSnapshotContent): string =>
  spec.source.snapshotHandle ?? status?.snapshotHandle ?? `snapshot-${metadata.uid ?? ''}`

/** The next write for a content of ours. */
export function planContent({ content, hasSnapshot, source, copy }: ContentView): ContentStep | undefined {
  const { metadata, spec, status } = content
  if (metadata.deletionTimestamp !== undefined) {
    if (spec.deletionPolicy === 'Delete' && copy !== undefined && copy.metadata.deletionTimestamp === undefined)
      return { kind: 'delete copy' }
    return metadata.finalizers?.some((one) => driverFinalizers.has(one)) === true ? { kind: 'let go' } : undefined
  }
  if (!hasSnapshot && (spec.volumeSnapshotRef.uid ?? '') !== '')
    return spec.deletionPolicy === 'Delete' ? { kind: 'delete' } : undefined
  if (status?.readyToUse === true) return undefined
  const copied = copy?.metadata.annotations?.[copiedAt]
  if (copy !== undefined) {
    const restoreSize = quantityUnits(quantity(copy.spec?.capacity?.['storage'] ?? '0'))
    return copied === undefined
      ? undefined
      : {
          kind: 'status',
          status: {
            snapshotHandle: copyName(content),
            creationTime: Date.parse(copied) * 1_000_000,
            restoreSize: Number(restoreSize),
            readyToUse: true,
          },
        }
  }
  return source === undefined ? undefined : { kind: 'make copy', copy: copyFor(source, copyName(content)) }
}

function copyFor(source: PersistentVolume, name: string): PersistentVolume {
  const path = source.spec?.local?.path ?? ''
  return {
    metadata: {
      name,
      annotations: { [provisionedBy]: ownProvisioner, [copyOf]: source.metadata.name ?? '' },
      finalizers: [volumeProtection, folderFinalizer],
    },
    spec: {
      capacity: source.spec?.capacity,
      accessModes: ['ReadOnlyMany'],
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: copiesClass,
      local: { path: `${path.slice(0, path.lastIndexOf('/'))}/${name}` },
      nodeAffinity: source.spec?.nodeAffinity,
    },
  }
}

/** The volume for a claim that begins with this copy; undefined while its peer is not known. */
export function volumeFrom(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  copy: PersistentVolume,
  nodes: readonly Node[],
): PersistentVolume | undefined {
  const home = homeOf(copy)
  const node = nodes.find(({ metadata }) => (metadata.labels?.['kubernetes.io/hostname'] ?? metadata.name) === home)
  if (node === undefined) return undefined
  const volume = volumeFor(claim, storageClass, node)
  return {
    ...volume,
    metadata: {
      ...volume.metadata,
      annotations: { ...volume.metadata.annotations, [copyOf]: copy.metadata.name ?? '' },
    },
  }
}
