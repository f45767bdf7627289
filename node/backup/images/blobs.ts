// Stores the layers and documents of images in a backup folder or bucket: one compressed and encrypted file each.
// docs/internals/backup.md describes the format.
import { createHash, createHmac, randomBytes } from 'node:crypto'
import { pipeline, Readable, type Transform } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { createZstdCompress, createZstdDecompress } from 'node:zlib'
import type { Descriptor } from '../../objects/images/documents.ts'
import { backupDamaged } from '../errors.ts'
import { imagesVersion } from '../file/images.ts'
import { keyOf, openFrame, sealFrame } from '../file/sealing.ts'
import { passphraseCost } from '../limits.ts'
import { inParts } from '../places/bucket.ts'
import { imagesFolder } from '../places/image-lists.ts'
import type { Place } from '../places/types.ts'

type Bytes = AsyncIterable<Uint8Array>

const signature = Buffer.from(`shoal-blob ${imagesVersion}\n`)
const saltBytes = 32
const headBytes = signature.length + saltBytes
const plainFrameBytes = 64 * 1024
/** With the tag of AES-GCM. */
const sealedFrameBytes = plainFrameBytes + 16

/** The key of a cluster's blobs. All backups with one passphrase and cost get the same key, and so share files. */
export function blobKeyOf(cluster: string, passphrase: string, cost = passphraseCost): Promise<Buffer> {
  return keyOf({ salt: Buffer.from(`shoal images ${cluster}`).toString('base64'), cost }, passphrase)
}

/** A failure on either side reaches the reader of the result. */
async function* through(source: Bytes, transform: Transform): Bytes {
  yield* pipeline(Readable.from(source, { objectMode: false }), transform, () => undefined)
}

/** The same bytes. They end with an error unless they are those of the blob. */
async function* verified({ digest }: Descriptor, source: Bytes): Bytes {
  const sum = createHash('sha256')
  for await (const chunk of source) {
    sum.update(chunk)
    yield chunk
  }
  if (`sha256:${sum.digest('hex')}` !== digest)
    throw backupDamaged.make({ found: `the content of ${digest} does not match its digest` })
}

/** Cuts bytes into frames of one size, and converts each. */
async function* mapFrames(
  source: Bytes,
  sizeBytes: number,
  convert: (number: number, isLast: boolean, frame: Uint8Array) => Uint8Array,
): Bytes {
  let number = 0
  let previous: Uint8Array | undefined
  for await (const frame of inParts(source, sizeBytes)) {
    if (previous !== undefined) yield convert(number++, false, previous)
    previous = frame
  }
  yield convert(number, true, previous ?? new Uint8Array())
}

/** The blobs of one cluster under one key. Methods throw SHOAL_BACKUP_PLACE_FAILED and SHOAL_BACKUP_DAMAGED. */
export class SealedBlobs {
  readonly #place: Place
  readonly #folder: string
  readonly #key: Buffer

  constructor(place: Place, cluster: string, key: Buffer) {
    this.#place = place
    this.#folder = imagesFolder(cluster)
    this.#key = key
  }

  /** The name of a blob's file. It does not reveal the digest, by which a known layer could be recognized. */
  fileOf({ digest }: Descriptor): string {
    return this.#folder + createHmac('sha256', this.#key).update(`name ${digest}`).digest('hex')
  }

  /** The size of each file that is there, by its name. */
  async sizes(): Promise<ReadonlyMap<string, number>> {
    return new Map((await this.#place.list(this.#folder)).map(({ name, sizeBytes }) => [name, sizeBytes]))
  }

  /** Saves a blob if its content has its digest, and reads the file back. */
  async save(blob: Descriptor, content: Bytes): Promise<void> {
    const head = Buffer.concat([signature, randomBytes(saltBytes)])
    const key = this.#fileKey(blob, head)
    async function* sealed(): Bytes {
      yield head
      const compressed = through(verified(blob, content), createZstdCompress())
      yield* mapFrames(compressed, plainFrameBytes, (...frame) => sealFrame(key, head, ...frame))
    }
    await this.#place.save(this.fileOf(blob), sealed())
  }

  /** Whether a file of this size begins and ends as the blob's must. Its middle is not read. */
  async isComplete(blob: Descriptor, sizeBytes: number): Promise<boolean> {
    if (sizeBytes <= headBytes) return false
    const number = Math.floor((sizeBytes - headBytes - 1) / sealedFrameBytes)
    const head = await this.#range(blob, 0, headBytes)
    const last = await this.#range(blob, headBytes + number * sealedFrameBytes, sizeBytes)
    return openFrame(this.#fileKey(blob, head), head, number, true, last) !== undefined
  }

  /** The content of a blob, whose file has this size. */
  async *read(blob: Descriptor, sizeBytes: number): Bytes {
    const file = this.fileOf(blob)
    const damaged = (): never => {
      throw backupDamaged.make({ found: `${file} was changed or truncated` })
    }
    if (sizeBytes <= headBytes) damaged()
    const head = await this.#range(blob, 0, headBytes)
    const key = this.#fileKey(blob, head)
    const sealed = await this.#place.open(file, { start: headBytes, end: sizeBytes - 1 })
    const compressed = mapFrames(sealed, sealedFrameBytes, (...frame) => openFrame(key, head, ...frame) ?? damaged())
    yield* verified(blob, through(compressed, createZstdDecompress()))
  }

  #fileKey({ digest }: Descriptor, head: Uint8Array): Buffer {
    return createHmac('sha256', this.#key).update(`key ${digest}`).update(head).digest()
  }

  async #range(blob: Descriptor, start: number, until: number): Promise<Buffer> {
    return buffer(await this.#place.open(this.fileOf(blob), { start, end: until - 1 }))
  }
}
