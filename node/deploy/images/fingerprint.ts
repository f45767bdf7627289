// A hash of all in a layer but its time stamps. A fresh clone, an emptied cache or another laptop give the same files
// other times, and that alone must restart nothing. The layers themselves keep their times: web servers make ETags of
// them, and Python trusts its caches by them. The bytes are hashed as they are, since parsers drop what they do not
// know, such as the capabilities of a file.
// Source: POSIX, pax interchange format.
import { createHash, type Hash } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'
import { Header } from 'tar'
import { isTarEnd, paddedSize, tarBlockBytes } from '../../platform/files/tar.ts'

const readBytes = 1 << 20

/** Where a header has its time, and the checksum that depends on it. */
const timeAndChecksum = [136, 156] as const
const timeRecord = /^\d+ [mac]time=[-\d.]+$/
const sizeRecord = /^\d+ size=/

/** The next bytes of the file, up to readBytes; fewer at its end. They are overwritten by the next call. */
type Read = (count: number) => Buffer

/**
 * Undefined for a layer that cannot be followed to its end, as with a file of 8 GiB: then only its digest tells it from
 * others.
 */
export function layerFingerprint(path: string): string | undefined {
  const file = openSync(path, 'r')
  const buffer = Buffer.allocUnsafe(readBytes)
  try {
    return hashEntries((count) => buffer.subarray(0, readSync(file, buffer, 0, Math.min(count, readBytes), null)))
  } finally {
    closeSync(file)
  }
}

function hashEntries(read: Read): string | undefined {
  const sum = createHash('sha256')
  for (;;) {
    const block = read(tarBlockBytes)
    if (isTarEnd(block)) return sum.digest('hex')
    if (block.length < tarBlockBytes) return undefined
    const { cksumValid, size, type } = new Header(block)
    if (!cksumValid || size === undefined) return undefined
    const contentBytes = paddedSize(size)
    if (type === 'ExtendedHeader') {
      const lines = read(contentBytes).toString('latin1', 0, size).split('\n')
      if (contentBytes > readBytes || lines.some((line) => sizeRecord.test(line))) return undefined
      sum.update(lines.filter((line) => !timeRecord.test(line)).join('\n'), 'latin1')
    } else {
      sum.update(block.fill(0, ...timeAndChecksum))
      hashContent(read, contentBytes, sum)
    }
  }
}

function hashContent(read: Read, size: number, sum: Hash): void {
  for (let left = size; left > 0;) {
    const chunk = read(left)
    if (chunk.length === 0) return
    sum.update(chunk)
    left -= chunk.length
  }
}
