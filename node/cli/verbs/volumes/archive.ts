// Prepares the user's archive for `shoal volume restore`. Peers take only tar with gzip.
import { Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { peek } from '../../machines/image-archive.ts'

/** POSIX.1-2017, pax, "ustar Interchange Format". */
const magic = { text: 'ustar', start: 257, end: 262 }

/** Compresses a plain tar archive, and passes anything else on as it is. */
export async function gzipIfPlain(source: Readable): Promise<Readable> {
  const { head, whole } = await peek(source, magic.end)
  const isPlain = head.toString('latin1', magic.start, magic.end) === magic.text
  const content = Readable.from(whole, { objectMode: false })
  return isPlain ? content.compose(createGzip({ level: 1 })) : content
}
