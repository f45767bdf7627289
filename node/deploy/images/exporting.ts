// Gets an image out of its builder, with as little of its unchanged layers as possible. With Docker's classic image
// store, `docker save` puts every layer together anew, which takes seconds. `docker push` starts with the top layers, so
// a push to this process that is cancelled early yields just the new ones. Wherever that fails, the image is saved.
import { join } from 'node:path'
import { numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { expecting } from '../../platform/failures.ts'
import type { Builder } from './builder.ts'
import { uploadFailed } from './errors.ts'
import { type LayerCache, readLayerCache } from './layer-cache.ts'
import { LayerReceiver } from './layer-receiver.ts'
import { builderAnswerMs, layerPush } from './limits.ts'
import { fileOf, type SavedImage, type SavedLayer } from './packing.ts'
import { readSavedImage } from './saved-image.ts'
import type { SenderDeps } from './types.ts'

/** An image of a builder, and a private folder for its files. */
export interface ExportOrder extends Pick<SenderDeps, 'environment' | 'signal'> {
  readonly builder: Builder
  /** The name of its service. */
  readonly name: string
  readonly image: string
  /** What the builder says of it, if it was asked already. */
  readonly inspected?: Json
  readonly folder: string
}

/** Throws uploadFailed. */
export async function exportImage(order: ExportOrder): Promise<SavedImage> {
  const cache = await readLayerCache(order.environment)
  return (await exportNewLayers(order, cache)) ?? save(order, cache)
}

async function save({ builder, name, image, folder, signal }: ExportOrder, cache: LayerCache): Promise<SavedImage> {
  const failed = (reason: string): Error => uploadFailed.make({ name, reason })
  const archive = join(folder, 'image.tar')
  const { isGood, lastLines } = await builder.save(image, archive, signal)
  if (!isGood) throw failed(`${builder.program} cannot save it: ${lastLines}`)
  return readSavedImage(archive, failed, cache)
}

/** Undefined if the whole image must be saved. */
async function exportNewLayers(order: ExportOrder, cache: LayerCache): Promise<SavedImage | undefined> {
  const { builder, name } = order
  if (builder.kind !== 'docker') return undefined
  const [details = {}] = objectsIn({ all: order.inspected ?? (await builder.inspect(order.image)) }, 'all')
  if (stringIn(details, 'GraphDriver', 'Name') !== 'overlay2') return undefined
  // Another build may take the tag meanwhile.
  const byId = { ...order, image: stringIn(details, 'Id') }
  const digests = stringsIn(details, 'RootFS', 'Layers')
  const wanted = new Set(digests).difference(cache)
  const pushes = wanted.size > 0 && builder.hasLocalDaemon && isWorthPushing(details, cache)
  const received = pushes ? await pushLayers(byId, wanted) : undefined

  let whole: Promise<SavedImage> | undefined
  const savedFile = async (digest: string): Promise<string> => {
    const saved = await (whole ??= save(byId, cache))
    const layer = saved.layers.find((each) => each.digest === digest)
    if (layer === undefined) throw uploadFailed.make({ name, reason: `the saved image lacks its layer ${digest}` })
    return fileOf(layer)
  }
  const layers = digests.map((digest) => {
    const cached = cache.get(digest)
    return received?.get(digest) ?? (cached && { ...cached, file: () => savedFile(digest) })
  })
  if (!layers.every((layer) => layer !== undefined)) return undefined
  const platform = { architecture: stringIn(details, 'Architecture'), os: stringIn(details, 'Os') }
  return { config: { ...platform, config: objectIn(details, 'Config') }, layers }
}

function isWorthPushing(details: Json, cache: LayerCache): boolean {
  // Docker deletes an image with its last tag, which would be the temporary one.
  const isTagged = stringsIn(details, 'RepoTags').length > 0
  const digests = stringsIn(details, 'RootFS', 'Layers')
  const knownBytes = digests.reduce((sum, digest) => sum + (cache.get(digest)?.size ?? 0), 0)
  const newBytes = (numberIn(details, 'Size') ?? Number.POSITIVE_INFINITY) - knownBytes
  return isTagged && newBytes < Math.min(knownBytes * layerPush.newShare, layerPush.newBytes)
}

/** The layers that have arrived, by digest. None do if the daemon has another network, as rootless Docker has. */
async function pushLayers(
  { builder, image, folder, signal }: ExportOrder,
  wanted: ReadonlySet<string>,
): Promise<ReadonlyMap<string, SavedLayer>> {
  const received = new Map<string, SavedLayer>()
  const push = new AbortController()
  const cancel = (): void => push.abort()
  const onLayer = (layer: SavedLayer): void => {
    received.set(layer.digest, layer)
    if (wanted.isSubsetOf(received)) cancel()
  }
  await using receiver = new LayerReceiver({ folder, maxBytes: layerPush.receivedBytes, onLayer, onFailure: cancel })
  const tag = await receiver.listen().catch(expecting(['EACCES', 'EPERM', 'EADDRNOTAVAIL'], undefined))
  if (tag === undefined) return received
  const timer = setTimeout(cancel, layerPush.timeoutMs)
  try {
    await builder.run(['tag', image, tag], { signal: AbortSignal.timeout(builderAnswerMs) })
    await builder.run(['push', tag], { signal: AbortSignal.any([push.signal, signal ?? push.signal]) })
  } catch (error) {
    if (!push.signal.aborted) throw error
  } finally {
    clearTimeout(timer)
    await builder.run(['rmi', '--no-prune', tag], { signal: AbortSignal.timeout(builderAnswerMs) })
  }
  return received
}
