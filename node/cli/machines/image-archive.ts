// Opens what people have of an image as the plain archive that peers take: packed, as a folder, or from a pipe.
import { spawn } from 'node:child_process'
import { createReadStream, existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { Duplex } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { messageOf } from '../../base/errors.ts'
import { badArgument } from '../errors.ts'

/** The first bytes of packed files, and what unpacks them; nothing does where a program of the machine has to. */
const packings: readonly { readonly name: string; readonly magic: string; readonly unpack?: () => Duplex }[] = [
  { name: 'gzip', magic: '1f8b', unpack: createGunzip },
  { name: 'zstd', magic: '28b52ffd', unpack: createZstdDecompress },
  { name: 'xz', magic: 'fd377a585a00' },
  { name: 'bzip2', magic: '425a68' },
  { name: 'zip', magic: '504b0304' },
]
const longestMagic = 6

/** The archive at a path; `-` is `input`. Throws SHOAL_BAD_ARGUMENT. */
export async function openImageArchive(path: string, input: () => Readable): Promise<Readable> {
  const expected = 'an existing archive from `docker save`, or a folder in the OCI layout'
  if (path !== '-' && !existsSync(path)) throw badArgument.make({ argument: path, expected })
  if (path !== '-' && statSync(path).isDirectory()) {
    if (!existsSync(join(path, 'index.json')) && !existsSync(join(path, 'manifest.json')))
      throw badArgument.make({ argument: path, expected: 'a folder in the OCI layout, with an index.json' })
    return packFolder(path)
  }
  return unpacked(path, path === '-' ? input() : createReadStream(path))
}

/** The beginning of a stream, at least `sizeBytes` of it unless it is shorter, and all of it again. */
export async function peek(
  source: Readable,
  sizeBytes: number,
): Promise<{ readonly head: Buffer; readonly whole: AsyncIterable<Buffer> }> {
  const chunks = source[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < sizeBytes) {
    const { done, value } = await chunks.next()
    if (done === true) break
    head = Buffer.concat([head, value])
  }
  async function* whole(): AsyncGenerator<Buffer> {
    yield head
    yield* { [Symbol.asyncIterator]: () => chunks }
  }
  return { head, whole: whole() }
}

async function unpacked(path: string, source: Readable): Promise<Readable> {
  const { head, whole } = await peek(source, longestMagic)
  const packing = packings.find(({ magic }) => head.toString('hex').startsWith(magic))
  if (packing === undefined) return Readable.from(whole)
  if (packing.unpack === undefined)
    throw badArgument.make({
      argument: path,
      expected: `an uncompressed, gzip or zstd archive; this one is compressed with ${packing.name}`,
    })
  const unpack = packing.unpack()
  const packed = Readable.from(whole)
  packed.on('error', (error) => unpack.destroy(error))
  async function* plain(): AsyncGenerator<Buffer> {
    try {
      yield* packed.pipe(unpack)
    } catch (error) {
      throw badArgument.make(
        { argument: path, expected: `a complete archive; this one is damaged or truncated: ${messageOf(error)}` },
        error,
      )
    }
  }
  return Readable.from(plain(), { objectMode: false })
}

function packFolder(folder: string): Readable {
  const child = spawn('tar', ['-C', folder, '-cf', '-', '.'], { stdio: ['ignore', 'pipe', 'inherit'] })
  child.once('error', (error) => child.stdout.destroy(error))
  child.once('exit', (status) => {
    if (status !== 0) child.stdout.destroy(new Error(`tar exited with status ${status}`))
  })
  return child.stdout
}
