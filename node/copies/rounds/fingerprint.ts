// Tells whether anything in a volume has changed, without reading a file and without stopping a Pod: each write, rename
// or change of an attribute gives an inode a new ctime.
import { createHash } from 'node:crypto'
import { outputOf } from '../../platform/piped-programs.ts'
import { quietMinutes } from '../limits.ts'

/**
 * A digest of the names, inodes, sizes and ctimes in a folder, whose path is absolute. Undefined if something has
 * changed in the last `minutes`, since a further change might not show; the search ends at the first such file.
 */
export async function fingerprintOf(
  folder: string,
  signal: AbortSignal,
  minutes = quietMinutes,
): Promise<string | undefined> {
  const search = [folder, '-cmin', `-${minutes}`, '-printf', 'recent', '-quit', '-o', '-printf', '%i %s %C@ %p\\0']
  let isWhole = false
  // Files that go meanwhile, or cannot be read, are a change. What is wrong with them the copy will say.
  const output: AsyncIterable<Buffer> = outputOf(
    'nice',
    ['-n', '19', 'find', ...search],
    (status) => void (isWhole = status === 0),
  )
  const hash = createHash('sha256')
  let lastByte: number | undefined
  for await (const chunk of output) {
    signal.throwIfAborted()
    hash.update(chunk)
    lastByte = chunk.at(-1)
  }
  return isWhole && lastByte === 0 ? hash.digest('hex') : undefined
}
