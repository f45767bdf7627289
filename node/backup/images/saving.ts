// Saves the images that no registry has beside a backup. A layer that is there already is not written again.
import { messageOf } from '../../base/errors.ts'
import type { ClusterImages } from '../../images/model/contents.ts'
import type { Descriptor } from '../../objects/images/documents.ts'
import { failureCode } from '../../platform/failures.ts'
import { isSmallNode } from '../../platform/memory/capacity.ts'
import type { BackupImage, BackupImages } from '../file/images.ts'
import { readBackup } from '../file/reader.ts'
import { affordableCost } from '../file/sealing.ts'
import { saveImageList } from '../places/image-lists.ts'
import { clusterPrefix, madeMs } from '../places/names.ts'
import type { Place } from '../places/types.ts'
import { blobKeyOf, SealedBlobs } from './blobs.ts'
import type { NamedImages } from './named.ts'

/** The backup that images are saved for. */
export interface ImagesOrder {
  readonly place: Place
  readonly cluster: string
  /** The name of its file. */
  readonly backup: string
  readonly passphrase: string
  /** By default, what this process may use. */
  readonly memoryBytes?: number
  /** Throws if the backup is no longer wanted. */
  readonly check?: (() => void) | undefined
}

const blobsOf = ({ content }: BackupImage): readonly Descriptor[] =>
  content === undefined ? [] : [...content.documents, ...content.layers]

async function describe(images: ClusterImages, image: BackupImage): Promise<BackupImage> {
  try {
    return { ...image, content: await images.contentOf(image.name) }
  } catch (error) {
    return { ...image, lack: messageOf(error) }
  }
}

/** The key of the blobs, if the newest backup has it under the same passphrase. Deriving it again takes 128 MiB. */
async function recordedKey({ place, cluster, passphrase }: ImagesOrder): Promise<Buffer | undefined> {
  try {
    const newest = (await place.list(clusterPrefix(cluster))).findLast(({ name }) => madeMs(name) !== undefined)
    if (newest === undefined) return undefined
    const content = await place.open(newest.name)
    const { head, images } = await readBackup(content, passphrase, { keeps: () => false }).finally(() =>
      content.destroy(),
    )
    // Anybody who can write to the place could have put a key into a file that is not sealed.
    const isAuthentic = head.seal !== undefined && head.cluster === cluster
    return isAuthentic && images?.key !== undefined ? Buffer.from(images.key, 'base64') : undefined
  } catch (error) {
    // A backup that is damaged, unavailable or has another passphrase must not prevent the next one.
    if (failureCode(error) !== undefined) return undefined
    throw error
  }
}

/** An image that cannot be saved is listed with the cause, and keeps nothing else from being saved. */
export async function saveImages(images: ClusterImages, named: NamedImages, order: ImagesOrder): Promise<BackupImages> {
  const { place, cluster, backup, passphrase, check } = order
  const described: BackupImage[] = []
  for (const image of named.own(await images.held())) described.push(await describe(images, image))
  if (described.length === 0) return { list: [] }

  const known = isSmallNode(order.memoryBytes) ? await recordedKey(order) : undefined
  const key = known ?? (await blobKeyOf(cluster, passphrase, affordableCost(order.memoryBytes)))
  const blobs = new SealedBlobs(place, cluster, key)
  const wanted = new Map(described.flatMap(blobsOf).map((blob) => [blobs.fileOf(blob), blob]))
  await saveImageList(place, cluster, backup, [...wanted.keys()])
  const sizes = await blobs.sizes()
  const failures = new Map<string, string>()
  for (const [file, blob] of wanted) {
    check?.()
    if (await blobs.isComplete(blob, sizes.get(file) ?? 0)) continue
    await blobs.save(blob, images.read(blob)).catch((error: unknown) => failures.set(blob.digest, messageOf(error)))
  }
  const list = described.map((image) => {
    const [lack] = blobsOf(image).flatMap(({ digest }) => failures.get(digest) ?? [])
    return lack === undefined ? image : { ...image, content: undefined, lack }
  })
  return { key: key.toString('base64'), list }
}
