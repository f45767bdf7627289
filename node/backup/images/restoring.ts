// Brings back the images that restored objects name and the cluster lacks, and reports those that the backup lacks too.
import { messageOf } from '../../base/errors.ts'
import type { BlobSource, ClusterImages, ImageContent } from '../../images/model/contents.ts'
import { isUploaded } from '../../objects/images/reference.ts'
import { type BackupImage, imageTitle } from '../file/images.ts'
import type { Backup } from '../file/types.ts'
import { imagesFolder } from '../places/image-lists.ts'
import { openPlace } from '../places/place.ts'
import { SealedBlobs } from './blobs.ts'
import type { NamedImages } from './named.ts'

/** The restore that needs images. */
export interface ImagesWish {
  readonly backup: Pick<Backup, 'head' | 'images'>
  /** Where their files may be: the address as `to`, with the variables that open it. */
  readonly places: readonly { readonly [name: string]: string }[]
  /** False: only report what would happen. */
  readonly acts: boolean
}

/** Lines for the report of a restore. */
export interface RestoredImages {
  readonly notes: readonly string[]
  readonly failed: readonly string[]
}

/** A source for the image's blobs, from the first place that has them all. */
async function findBlobs({ backup, places }: ImagesWish, content: ImageContent): Promise<BlobSource | undefined> {
  const key = Buffer.from(backup.images?.key ?? '', 'base64')
  for (const fields of places) {
    const blobs = new SealedBlobs(await openPlace(fields['to'] ?? '', fields), backup.head.cluster, key)
    const sizes = await blobs.sizes()
    if ([...content.documents, ...content.layers].every((blob) => sizes.has(blobs.fileOf(blob))))
      return (blob) => blobs.read(blob, sizes.get(blobs.fileOf(blob)) ?? 0)
  }
  return undefined
}

/** Answers why the image does not come back, if it does not. */
async function restoreImage(images: ClusterImages, saved: BackupImage, wish: ImagesWish): Promise<string | undefined> {
  if (saved.content === undefined) return `the backup lacks it (${saved.lack ?? 'it was made without images'})`
  const source = await findBlobs(wish, saved.content)
  if (source === undefined) return `its files are not in ${imagesFolder(wish.backup.head.cluster)} beside the backup`
  if (wish.acts) await images.add(saved.name, saved.content, source)
  return undefined
}

const pinningNote = (project: string): string =>
  `${project} pulls registry images by digest; if \`shoal why -n ${project}\` says that one is gone, ` +
  '`shoal deploy SERVICE --pull` takes what its tag names now'

/** An image that the cluster has under the same name stays as it is. */
export async function restoreImages(
  images: ClusterImages,
  named: NamedImages,
  wish: ImagesWish,
): Promise<RestoredImages> {
  const listed = new Map(wish.backup.images?.list.map((image) => [image.name, image]))
  const wanted = named.own(new Set(listed.keys()))
  const held = wanted.length === 0 ? new Set() : await images.held()
  const notes = [...named.pinningProjects].map(pinningNote)
  const failed: string[] = []
  for (const image of wanted.filter(({ name }) => !held.has(name))) {
    const title = `the image ${imageTitle(image.name)}`
    const saved = listed.get(image.name) ?? image
    const reason = await restoreImage(images, saved, wish).catch(messageOf)
    if (reason === undefined) notes.push(`${title} ${wish.acts ? 'came' : 'would come'} back`)
    else if (!image.isNeeded) notes.push(`no rollback can use ${title}: ${reason}`)
    else if (isUploaded(image.name)) failed.push(`${title}: ${reason}; its Pods start after \`shoal deploy\``)
    else {
      // A loaded image that was never saved may have come from a registry, where its Pods will find it.
      const lines = saved.content === undefined ? notes : failed
      lines.push(`${title}: ${reason}; unless a registry has it, run \`shoal image load\``)
    }
  }
  return { notes, failed }
}
