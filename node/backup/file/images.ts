// What a backup file says about the images that no registry has. Pure.
import type { ImageContent } from '../../images/model/contents.ts'
import type { Descriptor } from '../../objects/images/documents.ts'
import { digestOf, isDigest, isUploaded } from '../../objects/images/reference.ts'
import { isTrue, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { backupDamaged, backupTooNew } from '../errors.ts'

/** The version of the list, and of the files that it names. */
export const imagesVersion = 1

/** An image that the backup's objects name. It has either `content` or `lack`. */
export interface BackupImage {
  readonly name: string
  /** False if only earlier revisions name it. */
  readonly isNeeded: boolean
  readonly content?: ImageContent | undefined
  /** Why it was not saved. */
  readonly lack?: string | undefined
}

/** The images of one backup. */
export interface BackupImages {
  /** Of their blobs, in base64. Only in a sealed file. */
  readonly key?: string | undefined
  readonly list: readonly BackupImage[]
}

/** The name of an image for people, with a short digest. */
export const imageTitle = (name: string): string => name.replace(/(@sha256:\w{12})\w+$/, '$1')

/** One phrase for each image that workloads need and the backup lacks. */
export const imageLacksOf = (images: BackupImages | undefined): readonly string[] =>
  (images?.list ?? [])
    .filter(({ isNeeded, content }) => isNeeded && content === undefined)
    .map(({ name, lack }) => `the image ${imageTitle(name)} (${lack})`)

function descriptorIn(value: Json): Descriptor {
  const digest = stringIn(value, 'digest')
  if (!isDigest(digest)) throw backupDamaged.make({ found: 'a part of an image has no digest' })
  return { mediaType: stringIn(value, 'mediaType'), digest, size: numberIn(value, 'size') ?? 0 }
}

function imageIn(value: Json): BackupImage {
  const common = { name: stringIn(value, 'name'), isNeeded: isTrue(value, 'isNeeded') }
  const content = objectIn(value, 'content')
  const documents = objectsIn(content, 'documents').map(descriptorIn)
  const [root] = documents
  if (root === undefined) return { ...common, lack: stringIn(value, 'lack') }
  if (isUploaded(common.name) && digestOf(common.name) !== root.digest)
    throw backupDamaged.make({ found: `it contains a different image under the name ${common.name}` })
  return { ...common, content: { root, documents, layers: objectsIn(content, 'layers').map(descriptorIn) } }
}

/** Reads the list; undefined for a backup without one. Throws SHOAL_BACKUP_DAMAGED, SHOAL_BACKUP_TOO_NEW. */
export function backupImagesIn(value: Json | undefined): BackupImages | undefined {
  if (value === undefined) return undefined
  const version = numberIn(value, 'version') ?? 0
  if (version > imagesVersion) throw backupTooNew.make({ version, known: imagesVersion })
  return { key: stringIn(value, 'key') || undefined, list: objectsIn(value, 'list').map(imageIn) }
}
