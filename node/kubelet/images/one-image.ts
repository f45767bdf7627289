// Leaves nothing in an archive of another peer but the image that was asked for: another peer may be mistaken, or in
// the wrong hands, and the runtime takes every name that an archive brings. An archive, as peers write it (ctr images
// export), first has the blobs, whose names are their digests, and then descriptions. The blobs stay where they are,
// for an image may be large; the descriptions are written anew.
// Sources: OCI image layout specification; POSIX, pax interchange format.
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { isTarEnd, paddedSize, tarBlockBytes } from '../../platform/files/tar.ts'
import { peerImageRefused } from '../errors.ts'
import { archiveIndexBytes } from '../limits.ts'
import { withoutTag } from './names.ts'

/** An entry of the archive; `at` is where its content begins. */
interface Entry {
  readonly name: string
  readonly at: number
  readonly sizeBytes: number
}

/**
 * Takes all other images and names out of the archive. Throws peerImageRefused if it does not have the image, or
 * anything that no image has.
 */
export async function keepOneImage(archive: string, image: string): Promise<void> {
  const refused = (reason: string, cause?: unknown): Error => peerImageRefused.make({ image, reason }, cause)
  const file = await open(archive, 'r+')
  try {
    const { blobsEnd, index } = await survey(file, refused)
    const text = Buffer.alloc(index.sizeBytes)
    await file.read(text, 0, text.length, index.at)
    const descriptor = wantedFrom(parse(text), image)
    if (descriptor === undefined) throw refused('its archive does not have this image')
    await file.truncate(blobsEnd)
    const descriptions = [
      await entryOf('index.json', { schemaVersion: 2, manifests: [descriptor] }),
      await entryOf('oci-layout', { imageLayoutVersion: '1.0.0' }),
      Buffer.alloc(2 * tarBlockBytes),
    ]
    await file.write(Buffer.concat(descriptions), 0, undefined, blobsEnd)
  } finally {
    await file.close()
  }
}

/** Finds the end of the blobs, and the index behind them. */
async function survey(
  file: FileHandle,
  refused: (reason: string) => Error,
): Promise<{ readonly blobsEnd: number; readonly index: Entry }> {
  let blobsEnd: number | undefined
  let index: Entry | undefined
  let at = 0
  for (;;) {
    const entry = await entryAt(file, at, refused)
    if (entry === undefined) break
    if (!entry.name.startsWith('blobs/')) blobsEnd ??= at
    else if (blobsEnd !== undefined) throw refused('its archive has blobs after the metadata')
    if (entry.name === 'index.json') index = entry
    at = entry.at + paddedSize(entry.sizeBytes)
  }
  if (blobsEnd === undefined || index === undefined || index.sizeBytes > archiveIndexBytes)
    throw refused("its archive's index.json is missing or too large")
  return { blobsEnd, index }
}

/** What an image's archive has, and nothing else: another reader must not find other names here than we do. */
const names = /^(blobs\/(?:sha256\/(?:[0-9a-f]{64})?)?|index\.json|manifest\.json|oci-layout)$/

/** A larger entry is refused, so that offsets stay exact. */
const maxEntryBytes = 2 ** 50

/** The entry whose header is here; undefined at the end. Its size may have been said before. */
async function entryAt(
  file: FileHandle,
  at: number,
  refused: (reason: string) => Error,
  saidBytes?: number,
): Promise<Entry | undefined> {
  const block = await blockAt(file, at)
  if (block === undefined) return undefined
  const { Header } = await import('tar')
  const { cksumValid, path: name = '', size, type, uname } = new Header(block)
  // Only ustar headers get a `uname`. Readers disagree on the prefix of a name in other formats.
  const isUstar = cksumValid && uname !== undefined
  if (!isUstar || size === undefined) throw refused('its archive has an unexpected format')
  const sizeBytes = saidBytes ?? size
  if (sizeBytes > maxEntryBytes) throw refused('its archive has an entry with an impossible size')
  if (type === 'ExtendedHeader' && saidBytes === undefined) {
    // A size that has no room in the header stands before it, in a block of its own that begins with its length.
    const [, text = '', length, large] =
      /^((\d+) size=(\d+)\n)\0*$/.exec((await blockAt(file, at + tarBlockBytes))?.toString('latin1') ?? '') ?? []
    if (Number(length) === text.length && sizeBytes === text.length)
      return entryAt(file, at + 2 * tarBlockBytes, refused, Number(large))
  }
  const isFolder = name.endsWith('/')
  if (!names.test(name) || type !== (isFolder ? 'Directory' : 'File') || (isFolder && sizeBytes > 0))
    throw refused('its archive contains an entry that is not part of an image')
  return { name, at: at + tarBlockBytes, sizeBytes }
}

/** Undefined at the end, which is a block of zeros. */
async function blockAt(file: FileHandle, at: number): Promise<Buffer | undefined> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(tarBlockBytes), 0, tarBlockBytes, at)
  return bytesRead < tarBlockBytes || isTarEnd(buffer) ? undefined : buffer
}

function parse(text: Buffer): Json | undefined {
  try {
    const value: Json = JSON.parse(text.toString())
    return value
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return undefined
  }
}

/**
 * How the index describes the image, with no other name than the one that was asked for; undefined when it does not
 * have it. Pure.
 */
export function wantedFrom(index: Json | undefined, image: string): JsonObject | undefined {
  if (index === undefined || !isObject(index)) return undefined
  const [repository = '', digest] = image.split('@')
  const found = objectsIn(index, 'manifests').find((one) =>
    digest === undefined
      ? stringIn(objectIn(one, 'annotations'), nameAnnotation) === image
      : stringIn(one, 'digest') === digest,
  )
  if (found === undefined) return undefined
  return {
    mediaType: stringIn(found, 'mediaType'),
    digest: stringIn(found, 'digest'),
    size: numberIn(found, 'size') ?? 0,
    annotations: { [nameAnnotation]: digest === undefined ? image : `${withoutTag(repository)}@${digest}` },
  }
}

/** On an entry of an archive's index: the name under which the runtime keeps it. */
export const nameAnnotation = 'io.containerd.image.name'

/** An entry with this content, filled up to whole blocks. */
async function entryOf(path: string, content: JsonObject): Promise<Buffer> {
  const { Header } = await import('tar')
  const json = Buffer.from(JSON.stringify(content))
  const block = Buffer.alloc(tarBlockBytes)
  new Header({ path, type: 'File', size: json.length, mode: 0o644, uid: 0, gid: 0, mtime: new Date(0) }).encode(block)
  return Buffer.concat([block, json], tarBlockBytes + paddedSize(json.length))
}
