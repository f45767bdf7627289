// Remembers the size and fingerprint of layers between deployments, so that an unchanged layer is not read again. Both
// follow from the layer's digest, so an entry is never out of date. Without the file, a deployment only takes longer.
import { randomUUID } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expecting } from '../../platform/failures.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { cachedLayers } from './limits.ts'
import type { SavedLayer } from './packing.ts'
import type { SenderDeps } from './types.ts'

type Environment = SenderDeps['environment']

/** What an image's documents need of a layer. */
export type LayerSummary = Omit<SavedLayer, 'file'>

/** By digest, the most recently used first. */
export type LayerCache = ReadonlyMap<string, LayerSummary>

const entryLine = /^(sha256:[\da-f]{64}) (\d{1,15}) ((?:sha256:)?[\da-f]{64})$/gm

const unusable = ['ENOENT', 'ENOTDIR', 'EISDIR', 'EEXIST', 'EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT']

/** Another format, or another way to compute fingerprints, needs another version in the name. */
function cacheFile({ XDG_CACHE_HOME: cache, HOME: home }: Environment): string | undefined {
  const folder = cache || (home && join(home, '.cache'))
  return folder ? join(folder, 'shoal', 'layers-v1') : undefined
}

/** Leaves out damaged lines. */
export async function readLayerCache(environment: Environment): Promise<LayerCache> {
  const file = cacheFile(environment)
  const text = file === undefined ? '' : await readFile(file, 'utf8').catch(expecting(unusable, ''))
  const cache = new Map<string, LayerSummary>()
  for (const [, digest = '', size, fingerprint = ''] of text.matchAll(entryLine))
    cache.set(digest, { digest, size: Number(size), fingerprint })
  return cache
}

/** Adds layers to the cache, unless it cannot be written. */
export async function rememberLayers(environment: Environment, layers: Iterable<LayerSummary>): Promise<void> {
  const file = cacheFile(environment)
  if (file === undefined) return
  const all = [...layers, ...(await readLayerCache(environment)).values()]
  const lines = new Set(all.map(({ digest, size, fingerprint }) => `${digest} ${size} ${fingerprint}\n`))
  const text = [...lines].slice(0, cachedLayers).join('')
  await mkdir(dirname(file), { recursive: true })
    .then(() => writeFileAtomic(file, text, { temporary: `${file}.${randomUUID()}` }))
    .catch(expecting(unusable, undefined))
}
