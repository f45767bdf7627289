// Prepares the user's archive for `shoal volume restore`. Peers take only tar with gzip.
import { Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { tarBlockBytes } from '../../../platform/files/tar.ts'
import { peek } from '../../machines/image-archive.ts'

/** Compresses a plain tar archive, and passes anything else on as it is. */
export async function gzipIfPlain(source: Readable): Promise<Readable> {
  const { head, whole } = await peek(source, tarBlockBytes)
  const { Header } = await import('tar')
  const isPlain = head.length >= tarBlockBytes && new Header(head).cksumValid
  const content = Readable.from(whole, { objectMode: false })
  return isPlain ? content.compose(createGzip({ level: 1 })) : content
}
