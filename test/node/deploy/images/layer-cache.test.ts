// The cache of layers: its format, its limit, and that a deployment does not depend on it.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type LayerSummary, readLayerCache, rememberLayers } from '../../../../node/deploy/images/layer-cache.ts'
import { cachedLayers } from '../../../../node/deploy/images/limits.ts'

function layerOf(size: number): LayerSummary {
  return { digest: `sha256:${String(size).padStart(64, '0')}`, size, fingerprint: 'f'.repeat(64) }
}

const firstVersion = `sha256:${'0'.repeat(63)}7 7 ${'f'.repeat(64)} 1981581307\n`

describe('deploy / images / layer cache', () => {
  let environment: { readonly HOME: string }
  let file: string
  beforeEach(() => {
    environment = { HOME: mkdtempSync(join(tmpdir(), 'shoal-layers-')) }
    file = join(environment.HOME, '.cache/shoal/layers-v1')
  })
  afterEach(() => rmSync(environment.HOME, { recursive: true }))

  const cached = async (): Promise<readonly LayerSummary[]> => [...(await readLayerCache(environment)).values()]

  it('reads and writes version 1, without lines that are damaged', async () => {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, `\0\0\n${firstVersion}${firstVersion.replace(' 7 ', ' 8 ')}${firstVersion.slice(0, -2)}`)
    deepEqual(await cached(), [layerOf(7)])
    await rememberLayers(environment, [layerOf(7)])
    equal(readFileSync(file, 'utf8'), firstVersion)
  })

  it('drops the layers that were not used for the longest time', async () => {
    const old = Array.from({ length: cachedLayers }, (_, index) => layerOf(index))
    const used = [layerOf(cachedLayers - 1), layerOf(cachedLayers)]
    await rememberLayers(environment, old)
    await rememberLayers(environment, used)
    deepEqual(await cached(), [...used, ...old.slice(0, -2)])
  })

  it('is empty where it cannot be written', async () => {
    writeFileSync(join(environment.HOME, '.cache'), '')
    for (const each of [environment, {}]) {
      await rememberLayers(each, [layerOf(7)])
      equal((await readLayerCache(each)).size, 0)
    }
  })
})
