// Files that arrive from elsewhere and may be larger than the disk: how much room there is, and an end to what is more.
import { statfs } from 'node:fs/promises'

/** What is free on the disk of a folder. */
export async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

/** Passes on what arrives, and fails once it is more than that. */
export const upTo = (mostBytes: number, tooMuch: () => Error) =>
  async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let bytes = 0
    for await (const chunk of chunks) {
      bytes += chunk.length
      if (bytes > mostBytes) throw tooMuch()
      yield chunk
    }
  }
