// Writes a backup: two lines of text, then frames of Zstandard with a line of JSON for each entry. The bytes come in
// pieces, as fast as whoever takes them; compression runs in the thread pool, and between two frames others have their
// turn, so that the process serves them meanwhile. Lines are gathered in the same memory for all frames: made anew for
// each it would be as much as all that is saved, and the collector of garbage, which stops everybody, would run again
// and again.
import { promisify } from 'node:util'
import { constants, zstdCompress } from 'node:zlib'
import { frameBytes } from '../limits.ts'
import { type BackupImages, imagesVersion } from './images.ts'
import { keyOf, lowMemoryCost, newSeal, sealFrame } from './sealing.ts'
import {
  type BackupEntry,
  type BackupHead,
  type BackupKeys,
  type BackupVolume,
  firstVersion,
  formatVersion,
  signature,
  volumesVersion,
} from './types.ts'

const compress = promisify(zstdCompress)
const options = { params: { [constants.ZSTD_c_checksumFlag]: 1 } }

/**
 * In front of each frame: a frame that readers of Zstandard skip, and that says how long the next one is. Source: RFC
 * 8878, 3.1.2.
 */
export const markBytes = 12
export const skippableMagic = 0x184d2a50

function markOf(lengthBytes: number): Buffer {
  const mark = Buffer.alloc(markBytes)
  mark.writeUInt32LE(skippableMagic, 0)
  mark.writeUInt32LE(4, 4)
  mark.writeUInt32LE(lengthBytes, 8)
  return mark
}

export interface Sealing {
  readonly passphrase: string
  /** See `Seal`. */
  readonly cost?: number | undefined
  readonly keys?: BackupKeys | undefined
  /** Those that the head counts. Their keys are Secrets, and so a backup with volumes is always sealed. */
  readonly volumes?: readonly BackupVolume[] | undefined
  readonly omitted?: readonly string[] | undefined
}

/** The file's bytes. Throws SHOAL_BAD_PASSPHRASE before the first. `rest` is awaited between frames. */
export async function* writeBackup(
  about: Omit<BackupHead, 'seal'>,
  entries: Iterable<BackupEntry>,
  sealing?: Sealing,
  rest?: () => Promise<void>,
  images?: BackupImages,
): AsyncGenerator<Uint8Array> {
  const seal = sealing === undefined ? undefined : newSeal(sealing.passphrase, sealing.cost)
  const contentVersion = about.volumes === undefined ? firstVersion : volumesVersion
  // Earlier releases would derive another key, and blame the passphrase.
  const version = seal?.cost === lowMemoryCost ? formatVersion : contentVersion
  const head = Buffer.from(
    `${signature}${version}\n${JSON.stringify({ ...about, ...(seal === undefined ? {} : { seal }) })}\n`,
  )
  const key = seal === undefined || sealing === undefined ? undefined : await keyOf(seal, sealing.passphrase)
  yield head
  let number = 0
  for (const { lines, isLast } of frames(entries, sealing, images)) {
    const packed = await compress(lines, options)
    const frame = key === undefined ? packed : sealFrame(key, head, number, isLast, packed)
    number++
    yield Buffer.concat([markOf(frame.length), frame])
    await rest?.()
  }
}

/** Grows as needed, and is used again for the next frame. */
class Lines {
  #bytes = Buffer.allocUnsafeSlow(frameBytes * 2)
  #used = 0

  get sizeBytes(): number {
    return this.#used
  }

  text(text: string): this {
    this.#reserve(Buffer.byteLength(text))
    this.#used += this.#bytes.write(text, this.#used)
    return this
  }

  bytes(bytes: Uint8Array): this {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.#used)
    this.#used += bytes.length
    return this
  }

  /** All of it, until more is added; then it begins anew. */
  take(): Buffer {
    const all = this.#bytes.subarray(0, this.#used)
    this.#used = 0
    return all
  }

  #reserve(sizeBytes: number): void {
    if (this.#used + sizeBytes <= this.#bytes.length) return
    const larger = Buffer.allocUnsafeSlow(Math.max(this.#used + sizeBytes, this.#bytes.length * 2))
    larger.set(this.#bytes.subarray(0, this.#used))
    this.#bytes = larger
  }
}

/**
 * Lines in runs of about a frame's size, each valid until the next is asked for. The last line counts the entries, so
 * that a file that was cut off shows.
 */
function* frames(
  entries: Iterable<BackupEntry>,
  sealing: Sealing | undefined,
  images: BackupImages | undefined,
): Generator<{ readonly lines: Buffer; readonly isLast: boolean }> {
  const lines = new Lines()
  let count = 0
  const { keys, omitted, volumes = [] } = sealing ?? {}
  if (keys !== undefined) lines.text(line({ keys }))
  for (const volume of volumes) lines.text(line({ volume }))
  for (const entry of entries) {
    count++
    addEntry(lines, entry)
    if (lines.sizeBytes >= frameBytes) yield { lines: lines.take(), isLast: false }
  }
  // Releases that know no images refuse a new kind of line, but pass over a new field.
  const end = { objects: count, omitted, images: images && { version: imagesVersion, ...images } }
  yield { lines: lines.text(line({ end })).take(), isLast: true }
}

const line = (value: object): string => `${JSON.stringify(value)}\n`

/** The object's own bytes are JSON in one line already. */
function addEntry(lines: Lines, { key, revision, value, isEncrypted }: BackupEntry): void {
  if (isEncrypted) lines.text(line({ key, revision, encrypted: Buffer.from(value).toString('base64') }))
  else
    lines
      .text(`{"key":${JSON.stringify(key)},"revision":${revision},"object":`)
      .bytes(value)
      .text('}\n')
}
