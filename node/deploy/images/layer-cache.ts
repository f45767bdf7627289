// Remembers the size and fingerprint of layers between deployments, so that an unchanged layer is not read again. Both
// follow from the layer's digest, so an entry is never out of date. Without the file, a deployment only takes longer.
import { randomUUID } from 'node:crypto'
import { mkdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { failureCode } from '../../platform/failures.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { cachedLayers } from './limits.ts'
import type { SavedLayer } from './packing.ts'
import type { SenderDeps } from './types.ts'

type Environment = SenderDeps['environment']

/** What an image's documents need of a layer. */
export type LayerSummary = Omit<SavedLayer, 'file'>

/** By digest, the most recently used first. */
export type LayerCache = ReadonlyMap<string, LayerSummary>

const entryLine = /^(sha256:[\da-f]{64}) (\d{1,15}) ((?:sha256:)?[\da-f]{64}) \d+\n/gm

/** It ends with a checksum, because a wrong size would fail every upload of the layer. */
function lineOf({ digest, size, fingerprint }: LayerSummary): string {
  const fields = `${digest} ${size} ${fingerprint}`
  return `${fields} ${crc32(fields)}\n`
}

/** A deployment does without the cache, whatever the file system has against it. */
function withoutCache(error: unknown): string {
  if (failureCode(error) === undefined) throw error
  return ''
}

/** Under sudo, root would leave folders in the user's home to which the user cannot write. */
async function isOwnHome({ HOME: home }: Environment): Promise<boolean> {
  return !home || (await stat(home)).uid === process.getuid?.()
}

/** Another format, or another way to compute fingerprints, needs another version in the name. */
function cacheFile({ XDG_CACHE_HOME: cache, HOME: home }: Environment): string | undefined {
  const folder = cache || (home && join(home, '.cache'))
  return folder ? join(folder, 'shoal', 'layers-v1') : undefined
}

/** Leaves out damaged lines. */
export async function readLayerCache(environment: Environment): Promise<LayerCache> {
  const file = cacheFile(environment)
  const text = file === undefined ? '' : await readFile(file, 'utf8').catch(withoutCache)
  const cache = new Map<string, LayerSummary>()
  for (const [line, digest = '', size, fingerprint = ''] of text.matchAll(entryLine)) {
    const layer = { digest, size: Number(size), fingerprint }
    if (line === lineOf(layer)) cache.set(digest, layer)
  }
  return cache
}

/** Adds layers to the cache, unless it cannot be written. */
export async function rememberLayers(environment: Environment, layers: Iterable<LayerSummary>): Promise<void> {
  const file = cacheFile(environment)
  if (file === undefined) return
  const all = [...layers, ...(await readLayerCache(environment)).values()]
  const lines = new Set(all.map(lineOf))
  const text = [...lines].slice(0, cachedLayers).join('')
  try {
    if (!(await isOwnHome(environment))) return
    await mkdir(dirname(file), { recursive: true })
    await writeFileAtomic(file, text, { temporary: `${file}.${randomUUID()}` })
  } catch (error) {
    withoutCache(error)
  }
}
