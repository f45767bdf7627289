// Decides what to remove from containerd after a boot, because a power cut may have left it incomplete. Nothing in the
// checkpoint is removed. containerd unpacks a missing layer again when a container needs it. Pure.
import { isDeepStrictEqual } from 'node:util'
import type { Checkpoint } from './checkpoint.ts'
import type { ImageContent } from './content.ts'
import { type ImageRecord, isLayer, type SnapshotRecord } from './records.ts'

/** The names of layers that were never synced, and of all snapshots on top of them. Children come first. */
export function unsyncedSnapshots(snapshots: readonly SnapshotRecord[], { layers }: Checkpoint): readonly string[] {
  const synced = new Set(layers)
  const children = Map.groupBy(snapshots, ({ parent }) => parent)
  const withChildren = ({ name }: SnapshotRecord): readonly string[] => [
    ...(children.get(name) ?? []).flatMap(withChildren),
    name,
  ]
  const unsynced = snapshots.filter(({ name, key }) => isLayer(name) && !synced.has(key))
  return [...new Set(unsynced.flatMap(withChildren))]
}

/** The names of images that were never synced and lack blobs. `lostBlobs` are in the database but not on disk. */
export function incompleteImages(
  images: readonly ImageRecord[],
  checkpoint: Checkpoint,
  lostBlobs: readonly string[],
  contentOf: (image: ImageRecord) => ImageContent,
): readonly string[] {
  const isSynced = (image: ImageRecord): boolean => checkpoint.images.some((one) => isDeepStrictEqual(one, image))
  const isIncomplete = ({ platforms, missing }: ImageContent): boolean =>
    platforms.length === 0 || missing.some((digest) => lostBlobs.includes(digest))
  return images.filter((image) => !isSynced(image) && isIncomplete(contentOf(image))).map(({ name }) => name)
}
