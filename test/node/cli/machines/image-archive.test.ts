// Image archives as people have them: plain, packed, in a folder, from a pipe.
import { equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { openImageArchive } from '../../../../node/cli/machines/image-archive.ts'

describe('cli / machines / image-archive', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-archive-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))
  const nobody = (): Readable => Readable.from([])
  const opened = async (bytes: string | Buffer): Promise<string> => {
    writeFileSync(join(folder, 'file'), bytes)
    return text(await openImageArchive(join(folder, 'file'), nobody))
  }

  it('is unpacked, whatever its file is called', async () => {
    const plain = 'archive '.repeat(50_000)
    for (const bytes of [plain, gzipSync(plain), zstdCompressSync(plain)]) equal(await opened(bytes), plain)
    equal(await opened(''), '')
    equal(await opened('a'), 'a')
  })
  it('comes from a pipe, in pieces of any size', async () => {
    const packed = gzipSync('archive')
    equal(
      await text(await openImageArchive('-', () => Readable.from([...packed].map((byte) => Buffer.from([byte]))))),
      'archive',
    )
  })
  it('may be a folder', async () => {
    await rejects(openImageArchive(folder, nobody), /expected a folder in the OCI layout/)
    mkdirSync(join(folder, 'blobs'))
    writeFileSync(join(folder, 'index.json'), '{}')
    const tar = await buffer(await openImageArchive(folder, nobody))
    equal(execFileSync('tar', ['-xO', './index.json'], { input: tar, encoding: 'utf8' }), '{}')
  })
  it('is refused when it is packed in another way, and fails when it is cut off', async () => {
    await rejects(opened(Buffer.from('fd377a585a000004', 'hex')), /compressed with xz/)
    await rejects(
      opened(gzipSync('archive '.repeat(1000)).subarray(0, 40)),
      /damaged or truncated: unexpected end of file/,
    )
  })
})
