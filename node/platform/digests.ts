// SHA-256 digests as images have them: `sha256:` and 64 hexadecimal digits.
import { createHash, hash } from 'node:crypto'
import { createReadStream } from 'node:fs'

/** The digest and the size in bytes of a text. */
export const measureText = (text: string): { readonly digest: string; readonly size: number } => ({
  digest: `sha256:${hash('sha256', text)}`,
  size: Buffer.byteLength(text),
})

/** The digest of a file's content. */
export async function fileDigest(path: string): Promise<string> {
  const sum = createHash('sha256')
  for await (const chunk of createReadStream(path, { highWaterMark: 1 << 20 })) sum.update(chunk)
  return `sha256:${sum.digest('hex')}`
}
