// Reads a table that the kernel makes up at each reading, such as those of /proc/net. Its length is not known before,
// and may be that of a million routes.
import { closeSync, openSync, readSync } from 'node:fs'
import { ifMissing } from '../failures.ts'

/** Longer tables are not read: the thread would stand still for them. */
const longestBytes = 256 * 1024

/** One for all readings: an idle daemon reads three tables every few seconds. */
const bytes = Buffer.allocUnsafe(longestBytes)

/** The whole table; undefined when there is none, or one that is too long. */
export function kernelTable(file: string): string | undefined {
  let handle: number
  try {
    handle = openSync(file, 'r')
  } catch (error) {
    return ifMissing(undefined)(error)
  }
  try {
    let length = 0
    while (length < bytes.length) {
      const read = readSync(handle, bytes, length, bytes.length - length, null)
      if (read === 0) return bytes.toString('latin1', 0, length)
      length += read
    }
    return undefined
  } finally {
    closeSync(handle)
  }
}
