// Where backups are kept: a folder, or a bucket of any server that speaks S3. Whoever saves something hands in its
// bytes as they come; under its name there is either nothing, or what was there before, or all of it. Which files are
// worth keeping is the caller's matter.
import type { Readable } from 'node:stream'

/** A file that is kept. */
export interface Kept {
  readonly name: string
  readonly sizeBytes: number
  readonly savedMs: number
}

/** Some bytes of a file, from the first to the last. */
export interface ByteRange {
  readonly start: number
  readonly end: number
}

/** The order of listings. */
export const byName = (a: Kept, b: Kept): number => (a.name < b.name ? -1 : 1)

/**
 * A folder or a bucket. A name with slashes is that of a file in a folder below. Its functions throw
 * SHOAL_BACKUP_PLACE_FAILED.
 */
export interface Place {
  /** As people name it. */
  readonly address: string
  /** For people, once a file was saved that could not be read back. */
  readonly warning?: string | undefined
  /**
   * Saves a file whole or not at all, and reads it back if it may; answers its size. What `content` throws is thrown
   * again, and nothing was saved then.
   */
  save(name: string, content: AsyncIterable<Uint8Array>): Promise<number>
  /** Copies a file within the place, without sending its bytes again. */
  copy(from: string, to: string): Promise<void>
  /** The bytes of a file. */
  open(name: string, range?: ByteRange): Promise<Readable>
  /** Files whose names begin so and have no further slash, by name. */
  list(prefix: string): Promise<readonly Kept[]>
  /** All files in a folder below, however deep, by their whole names; none if there is no such folder. */
  listBelow(folder: string): Promise<readonly Kept[]>
  /** The names of the folders in a folder below. */
  folders(folder: string): Promise<readonly string[]>
  /** Also when it is gone already. */
  remove(name: string): Promise<void>
  /** Removes a folder below with all that is in it. */
  removeBelow(folder: string): Promise<void>
  /** Whether removed files go on taking space, as in a bucket with versioning. */
  keepsDeleted?(): Promise<boolean>
}
