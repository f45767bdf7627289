// The journal's files: frames of some entries each, compressed, with a checksum. A file ends where its last whole frame
// ends: what a crash or a full disk left of the next one is passed over.
import { promisify } from 'node:util'
import { constants, crc32, zstdCompress, zstdDecompress } from 'node:zlib'
import { ByteReader, ByteWriter } from '../bytes.ts'
import { journalFrameBytes } from '../limits.ts'
import { readRow, writeRow } from '../row-codec.ts'
import type { RowEvent } from '../../../protocol/state/rows.ts'
import { decodeAuthor, encodeAuthor } from './author.ts'
import type { JournalEntry } from './entry.ts'

const compress = promisify(zstdCompress)
const expand = promisify(zstdDecompress)
/** Half the time of the usual level, for a tenth more bytes. */
const fast = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/** First in each frame: a file of another kind or format is not read. */
const magic = 0x314a4853

/** Entries as they lie in a file. */
export interface Frame {
  /** Of the newest entry in it. */
  readonly lastMs: number
  readonly packed: Uint8Array
}

function writeEntry(out: ByteWriter, { index, timeMs, revision, by, events, missedSinceMs }: JournalEntry): void {
  out
    .count(index)
    .count(timeMs)
    .count(revision)
    .count(missedSinceMs ?? 0)
    .bytes(by === undefined ? new Uint8Array() : encodeAuthor(by))
    .u32(events.length)
  for (const event of events) {
    out
      .u8(event.kind === 'put' ? 1 : 0)
      .u8(event.previous === undefined ? 0 : 1)
      .count(event.revision)
    if (event.kind === 'put') writeRow(out, event.value)
    if (event.previous !== undefined) writeRow(out, event.previous)
  }
}

function readEvent(from: ByteReader): RowEvent {
  const isPut = from.u8() === 1
  const hasPrevious = from.u8() === 1
  const revision = from.count()
  if (isPut) return { kind: 'put', revision, value: readRow(from), previous: hasPrevious ? readRow(from) : undefined }
  if (!hasPrevious) throw new RangeError('a delete of nothing')
  return { kind: 'delete', revision, previous: readRow(from) }
}

function readEntry(from: ByteReader): JournalEntry {
  const [index, timeMs, revision, missedSinceMs] = [from.count(), from.count(), from.count(), from.count()]
  const author = from.bytes()
  const events = Array.from({ length: from.u32() }, () => readEvent(from))
  return {
    index,
    timeMs,
    revision,
    by: author.length === 0 ? undefined : decodeAuthor(author),
    events,
    ...(missedSinceMs === 0 ? {} : { missedSinceMs }),
  }
}

/** Entries in as few frames as their size allows, each with its header. */
export async function packFrames(entries: Iterable<JournalEntry> | AsyncIterable<JournalEntry>): Promise<Uint8Array> {
  const frames: Uint8Array[] = []
  const out = new ByteWriter()
  let lastMs = 0
  const close = async (): Promise<void> => {
    const packed = await compress(out.written(), fast)
    frames.push(new ByteWriter().u32(magic).count(lastMs).u32(crc32(packed)).bytes(packed).finish())
    out.clear()
  }
  for await (const entry of entries) {
    writeEntry(out, entry)
    // The latest, which is not the last if the agreed time was set back.
    lastMs = Math.max(lastMs, entry.timeMs)
    if (out.length >= journalFrameBytes) await close()
  }
  if (out.length > 0) await close()
  out.release()
  return Buffer.concat(frames)
}

/** The frames of a file up to the first that is not whole, and whether that is its end. */
export function framesOf(file: Uint8Array): { readonly frames: readonly Frame[]; readonly isWhole: boolean } {
  const frames: Frame[] = []
  const from = new ByteReader(file)
  try {
    while (!from.done) {
      const isFrame = from.u32() === magic
      const lastMs = from.count()
      const sum = from.u32()
      const packed = from.bytes()
      if (!isFrame || crc32(packed) !== sum) return { frames, isWhole: false }
      frames.push({ lastMs, packed })
    }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    return { frames, isWhole: false }
  }
  return { frames, isWhole: true }
}

/** The entries of a frame. */
export async function entriesOf({ packed }: Frame): Promise<readonly JournalEntry[]> {
  const from = new ByteReader(await expand(packed))
  const entries: JournalEntry[] = []
  while (!from.done) entries.push(readEntry(from))
  return entries
}
