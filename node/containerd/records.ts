// What containerd's database says about images and snapshots. The schema is that of core/metadata/buckets.go in
// containerd, which is the same in versions 1.6 to 2.
import { type Bucket, bucketAt } from './bolt.ts'
import { namespace } from './folders.ts'

/** An image name, and the index or manifest that it refers to. */
export interface ImageRecord {
  readonly name: string
  readonly digest: string
  readonly mediaType: string
  /** Opaque. It differs if the image was removed and added again. */
  readonly created: string
}

/** An unpacked layer, or the writable layer of a container. */
export interface SnapshotRecord {
  readonly name: string
  /** Its name in the snapshotter, which is never used twice. */
  readonly key: string
  /** A name, or empty. */
  readonly parent: string
}

const textOf = (bucket: Bucket, key: string): string => bucket.values.get(key)?.toString() ?? ''

/** An unpacked layer is named by its chain ID. */
export const isLayer = (name: string): boolean => name.startsWith('sha256:')

/** All image names. */
export function imagesIn(database: Bucket): readonly ImageRecord[] {
  return [...bucketAt(database, 'v1', namespace, 'images').buckets].map(([name, open]) => {
    const image = open()
    const target = bucketAt(image, 'target')
    const created = image.values.get('createdat')?.toString('hex') ?? ''
    return { name, digest: textOf(target, 'digest'), mediaType: textOf(target, 'mediatype'), created }
  })
}

/** The snapshots whose names are wanted. */
export function snapshotsIn(database: Bucket, isWanted: (name: string) => boolean): readonly SnapshotRecord[] {
  const all = [...bucketAt(database, 'v1', namespace, 'snapshots', 'overlayfs').buckets]
  return all
    .filter(([name]) => isWanted(name))
    .map(([name, open]) => {
      const snapshot = open()
      return { name, key: textOf(snapshot, 'name'), parent: textOf(snapshot, 'parent') }
    })
}

/** The digests of the blobs that the content store should have. */
export const digestsIn = (database: Bucket): readonly string[] => [
  ...bucketAt(database, 'v1', namespace, 'content', 'blob').buckets.keys(),
]
