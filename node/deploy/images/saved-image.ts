// Reads what `docker save` writes: the configuration, and the layers as files without compression, each with its digest
// and fingerprint.
// Source: Docker Image Specification 1.3, "Combined Image JSON + Filesystem Changeset Format".
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, open, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Transform } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { fileDigest } from '../../platform/digests.ts'
import { runCommand } from '../../platform/processes.ts'
import { layerFingerprint } from './fingerprint.ts'
import type { LayerCache } from './layer-cache.ts'
import type { SavedImage, SavedLayer } from './packing.ts'

const readJson = async (file: string): Promise<Json> => JSON.parse(await readFile(file, 'utf8'))

/** Unpacks the archive into a folder beside it, and removes it. `failed` makes the error for one that is none. */
export async function readSavedImage(
  archive: string,
  failed: (reason: string) => Error,
  cache: LayerCache = new Map(),
): Promise<SavedImage> {
  const folder = `${archive}.content`
  await mkdir(folder)
  const { status, stderr } = await runCommand('tar', ['-C', folder, '-xf', archive])
  if (status !== 0) throw failed(`the image cannot be unpacked in ${folder}: ${stderr.trim()}`)
  await rm(archive)
  const [manifest] = objectsIn({ all: await readJson(join(folder, 'manifest.json')) }, 'all')
  const config = await readJson(join(folder, stringIn(manifest, 'Config')))
  const layers: SavedLayer[] = []
  const digests = stringsIn(config, 'rootfs', 'diff_ids')
  for (const [index, path] of stringsIn(manifest, 'Layers').entries()) {
    const file = (): Promise<string> => uncompressed(join(folder, path))
    const cached = cache.get(digests[index] ?? '')
    layers.push(cached === undefined ? await measureLayer(await file()) : { ...cached, file })
  }
  return { config, layers }
}

/** Reads a layer that is not compressed. */
export async function measureLayer(file: string): Promise<SavedLayer> {
  const [digest, { size }] = await Promise.all([fileDigest(file), stat(file)])
  return { file, digest, size, fingerprint: layerFingerprint(file) ?? digest }
}

/** With containerd's image store, Docker saves layers as a registry has them. */
async function uncompressed(file: string): Promise<string> {
  const decompressor = await decompressorOf(file)
  if (decompressor === undefined) return file
  await pipeline(createReadStream(file), decompressor, createWriteStream(`${file}.tar`))
  return `${file}.tar`
}

async function decompressorOf(path: string): Promise<Transform | undefined> {
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(4), 0, 4, 0)
  const magic = buffer.toString('hex')
  if (magic.startsWith('1f8b08')) return createGunzip()
  return magic === '28b52ffd' ? createZstdDecompress() : undefined
}
