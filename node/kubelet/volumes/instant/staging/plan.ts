// What a pass has to do to make a staging folder equal to its volume. Size and mtime do not tell that: programs set
// mtime as they like, a second write within one tick of the clock leaves it alone, and so does a write through mmap to
// a page that is dirty already. So a file counts as copied only once it has *settled*: it had been quiet for a while
// when a pass wrote its dirty pages to the disk and then copied it. From then on every write gives it another ctime.
// Pure.
import { settleMs, spareDiskShare, triflingFreeShare } from '../limits.ts'

/** What lstat(2) says of a file of any kind. */
export interface Entry {
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly dev: number
  readonly ino: number
  readonly nlink: number
  readonly size: number
  readonly blocks: number
  readonly mtimeMs: number
  readonly ctimeMs: number
}

/** A folder with all that is in it, each folder before its content. Paths are bytes, held as Latin-1. */
export type Listing = ReadonlyMap<string, Entry>

/** All paths of a staging folder, each with the fingerprint under which it has settled, or with one of the next two. */
export type Staged = ReadonlyMap<string, string>

export const unsettled = ''
/**
 * Unsettled, and in so many pieces that a reflink takes long, during which nobody can write to it. Databases' files
 * become so.
 */
export const fragmented = 'fragmented'

const formatBits = 0o170000

export const isFolder = ({ mode }: Entry): boolean => (mode & formatBits) === 0o040000
export const isFile = ({ mode }: Entry): boolean => (mode & formatBits) === 0o100000
/** Whether it has further names. */
export const isLinked = (entry: Entry): boolean => !isFolder(entry) && entry.nlink > 1

/** Differs after every change of a settled file, and when another file takes its name. */
export const fingerprint = ({ ino, ctimeMs, size }: Entry): string => `${ino} ${ctimeMs} ${size}`

export interface PassPlan {
  /** In the staging folder only. */
  readonly gone: readonly string[]
  /** To be copied, each folder before its content. */
  readonly changed: readonly (readonly [path: string, entry: Entry])[]
}

/** What differs, or may. */
export function planPass(listing: Listing, staged: Staged): PassPlan {
  const entries = [...listing]
  const differing = entries.filter(([path, entry]) => staged.get(path) !== fingerprint(entry))
  const paths = new Set(differing.map(([path]) => path))
  // Names of one file stay one file only if they are copied together.
  const linkedInodes = new Set(differing.filter(([, entry]) => isLinked(entry)).map(([, { ino }]) => ino))
  return {
    gone: [...staged.keys()].filter((path) => !listing.has(path)),
    changed: entries.filter(([path, { ino }]) => paths.has(path) || linkedInodes.has(ino)),
  }
}

/** When a listing was made, by the file system's clock. */
export interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** Whether the file was quiet when it was listed. A ctime in the future is of a clock that has been set back since. */
export const isQuiet = ({ ctimeMs }: Entry, listed: Span): boolean =>
  ctimeMs < listed.fromMs - settleMs || ctimeMs > listed.toMs + settleMs

/** Whether a copy has the size, owner, mode and mtime of its original. */
export const looksAlike = (one: Entry, other: Entry): boolean =>
  one.mode === other.mode &&
  one.uid === other.uid &&
  one.gid === other.gid &&
  one.mtimeMs === other.mtimeMs &&
  (isFolder(one) || one.size === other.size)

/** How much of a disk a pass may take, in bytes or in inodes. */
export const allowance = (free: number, total: number): number =>
  Math.max(free - total * spareDiskShare, free * triflingFreeShare)
