// Gives a file in a staging folder the content of its original: by sharing its blocks where the file system can, else
// by comparing the two and writing what differs. rsync can do neither in time: it copies or hashes all of a file, which
// takes seconds for a database's gigabyte.
import { closeSync, constants, copyFileSync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs'
import { expecting } from '../../../../platform/failures.ts'
import { bytesOf, unlessMoved } from './listing.ts'
import { type Entry, isFile } from './plan.ts'

/** O_PATH of open(2): the file is only pinned, so that nothing happens if it has become a pipe or a device. */
const pathOnly = 0o10000000
/** Two of these fit into a processor's own cache. */
const chunkBytes = 128 * 1024
const pageBytes = 4096

const [wanted, present] = [Buffer.allocUnsafeSlow(chunkBytes), Buffer.allocUnsafeSlow(chunkBytes)]

function withOpen<T>(descriptor: number, use: (descriptor: number) => T): T {
  try {
    return use(descriptor)
  } finally {
    closeSync(descriptor)
  }
}

/** Lends `use` a path that leads to the very file that was listed. False if another file has its name now, or none. */
export function withListedFile(path: string, listed: Entry, use: (pinned: string) => void): boolean {
  const descriptor = unlessMoved(() => openSync(bytesOf(path), pathOnly | constants.O_NOFOLLOW))
  return (
    descriptor !== undefined &&
    withOpen(descriptor, () => {
      const found = fstatSync(descriptor)
      const isSame = isFile(found) && found.ino === listed.ino && found.dev === listed.dev
      if (isSame) use(`/proc/self/fd/${descriptor}`)
      return isSame
    })
  )
}

/**
 * Makes a new file that shares the blocks of the original (a reflink); false if the file system does not do that for
 * this one.
 */
export function clone(original: string, copy: string): boolean {
  try {
    copyFileSync(original, bytesOf(copy), constants.COPYFILE_FICLONE_FORCE | constants.COPYFILE_EXCL)
    return true
  } catch (error) {
    return expecting(['ENOTSUP', 'EOPNOTSUPP', 'ENOTTY', 'ENOSYS', 'EXDEV', 'EINVAL'], false)(error)
  }
}

/** What lies beyond the end of a file that has shrunk meanwhile is read as zeros. */
function readChunk(descriptor: number, into: Buffer, length: number, position: number): void {
  for (let done = 0; done < length;) {
    const count = readSync(descriptor, into, done, length - done, position + done)
    if (count === 0) into.fill(0, done, length)
    done = count === 0 ? length : done + count
  }
}

function writeDifferingPages(descriptor: number, length: number, position: number): void {
  const differs = (at: number): boolean => {
    const end = Math.min(length, at + pageBytes)
    return wanted.compare(present, at, end, at, end) !== 0
  }
  for (let from = 0; from < length; from += pageBytes) {
    let to = from
    while (to < length && differs(to)) to = Math.min(length, to + pageBytes)
    while (from < to) from += writeSync(descriptor, wanted, from, to - from, position + from)
  }
}

/**
 * Makes the copy equal to the first `size` bytes of the original. One that is equal already is not touched, and holes
 * stay holes.
 */
export function patch(original: string, copy: string, size: number): void {
  withOpen(openSync(original, 'r'), (from) =>
    withOpen(openSync(bytesOf(copy), constants.O_RDWR | constants.O_CREAT, 0o600), (to) => {
      const sizeBefore = fstatSync(to).size
      if (sizeBefore !== size) ftruncateSync(to, size)
      for (let position = 0; position < size; position += chunkBytes) {
        const length = Math.min(chunkBytes, size - position)
        readChunk(from, wanted, length, position)
        if (position < sizeBefore) readChunk(to, present, length, position)
        else present.fill(0, 0, length)
        if (wanted.compare(present, 0, length, 0, length) !== 0) writeDifferingPages(to, length, position)
      }
    }),
  )
}
