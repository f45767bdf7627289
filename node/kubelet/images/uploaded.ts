// Uploaded images on this machine. They lie in the container runtime like all others, and whole: with the layers for
// every processor, so that any holder can serve any machine. Only layers that the runtime lacks are fetched and
// imported. It does not decide what is kept.
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { Slots } from '../../base/slots.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import { describeImage } from '../../objects/images/documents.ts'
import type { DescribedImage, Descriptor } from '../../objects/images/documents.ts'
import { imageDocumentsChars } from '../../objects/images/limits.ts'
import { digestOf, hashOf, isUploaded, uploadHost } from '../../objects/images/reference.ts'
import { measureText } from '../../platform/digests.ts'
import { upTo } from '../../platform/disk-room.ts'
import { imageLoadFailed, kubeletRefused, peerImageRefused } from '../errors.ts'
import { layersAtOnce } from '../limits.ts'
import type { Archives } from './archives.ts'
import { receiveLayer } from './layers.ts'
import { nameAnnotation } from './one-image.ts'
import type { HeldImage, ImageSources, LayerSupply } from './types.ts'

export interface UploadedDeps {
  readonly archives: Pick<
    Archives,
    'names' | 'status' | 'blobs' | 'text' | 'blob' | 'within' | 'checkRoom' | 'importLayout' | 'remove' | 'whenKnown'
  >
  readonly clock: Clock
  readonly logger: Logger
  readonly imageSources?: ImageSources | undefined
}

/** This machine's processor, as images name it. */
export const ownArchitecture = process.arch === 'x64' ? 'amd64' : process.arch

/** The name of one processor's part of an image while that is unpacked. */
const unpackingName = `${uploadHost}/unpacking:now`

export class UploadedImages {
  readonly #deps: UploadedDeps
  /** By name. What a digest names never changes. */
  readonly #described = new Map<string, DescribedImage>()
  /**
   * By name: when it came, was asked for, or was first found without an object that names it. Looks may lie days apart.
   */
  readonly #wantedMs = new Map<string, number>()
  readonly #taking = new Map<string, Promise<void>>()
  /** Images share layers, so one is not removed while another is imported. */
  readonly #changes = new Slots(1)
  #layersLeaving = 0

  constructor(deps: UploadedDeps) {
    this.#deps = deps
  }

  async list(): Promise<readonly HeldImage[]> {
    const held: HeldImage[] = []
    for (const name of await this.#names()) {
      const image = await this.describe(name)
      if (image !== undefined)
        held.push({ name, fingerprint: image.fingerprint, layers: image.layers.map(({ digest }) => digest) })
    }
    return held
  }

  /** What the image consists of; undefined if it is not here. */
  async describe(name: string): Promise<DescribedImage | undefined> {
    const known = this.#described.get(name)
    if (known !== undefined || !isUploaded(name)) return known
    const { archives } = this.#deps
    const index = await archives.text(digestOf(name))
    if (index === undefined) return undefined
    const read = (digests: readonly string[]): Promise<readonly (string | undefined)[]> =>
      Promise.all(digests.map((digest) => archives.text(digest)))
    const manifests = await read(objectsIn(JSON.parse(index), 'manifests').map((entry) => stringIn(entry, 'digest')))
    const configs = await read(manifests.map((manifest = '{}') => stringIn(JSON.parse(manifest), 'config', 'digest')))
    const texts = [index, ...manifests, ...configs]
    // Older versions take only their own processor's part.
    if (!texts.every((text) => text !== undefined)) return undefined
    const image = describeImage(texts, measureText)
    this.#described.set(name, image)
    return image
  }

  /**
   * For another machine: the documents of an image, or one of its layers; undefined if that is not here. Throws
   * kubeletRefused.
   */
  async part(name: string, layer: string | undefined): Promise<string | Readable | undefined> {
    const image = (await this.#names()).includes(name) ? await this.describe(name) : undefined
    if (image === undefined) return undefined
    if (layer === undefined) return JSON.stringify([...image.documents.values()])
    // A guest has the right to this image, and to no layer of another.
    if (!image.layers.some(({ digest }) => digest === layer)) return undefined
    if (this.#layersLeaving >= layersAtOnce)
      throw kubeletRefused.make({ httpStatus: 429, reason: `this node is already sending ${layersAtOnce} layers` })
    this.#layersLeaving++
    return this.#deps.archives.blob(layer).once('close', () => this.#layersLeaving--)
  }

  /** Takes the image from the first peer that gives it, unless it is here. Throws peerImageRefused. */
  take(name: string, from?: string): Promise<void> {
    return this.#taking.getOrInsertComputed(name, () => this.#take(name, from).finally(() => this.#taking.delete(name)))
  }

  /** Imports an image. Throws imageLoadFailed, kubeletRefused if the disk has no room, and what the supply throws. */
  async add(name: string, image: DescribedImage, supply: LayerSupply): Promise<void> {
    const { archives } = this.#deps
    const here = await archives.blobs()
    const lacking = image.layers.filter(({ digest }) => !here.has(digest))
    await archives.checkRoom(lacking.reduce((sum, { size }) => sum + size, 0))
    await archives.within(async (path) => {
      const layout = dirname(path)
      const fileOf = (digest: string): string => join(layout, 'blobs/sha256', hashOf(digest))
      await mkdir(join(layout, 'blobs/sha256'), { recursive: true })
      await writeFile(join(layout, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
      for (const [digest, text] of image.documents) await writeFile(fileOf(digest), text)
      for (const layer of lacking) await supply(layer, fileOf(layer.digest))
      await this.#changes.run(() => this.#import(name, image, layout))
    })
  }

  /** Removes the images that have not been among the named ones for so long. */
  collect(named: ReadonlySet<string>, unusedMs: number): Promise<void> {
    const { archives, clock, logger } = this.#deps
    return this.#changes.run(async () => {
      for (const name of await this.#names()) {
        if (named.has(name)) {
          this.#wantedMs.delete(name)
          continue
        }
        if (!this.#wantedMs.has(name)) this.#want(name)
        if (clock.bootMs() < (this.#wantedMs.get(name) ?? 0) + unusedMs) continue
        // Kubernetes' side of the runtime names each image by its id as well, and that name would keep the layers.
        await archives.remove([name, (await archives.status(name))?.id ?? name])
        this.#described.delete(name)
        this.#wantedMs.delete(name)
        logger.info('an uploaded image that nothing names was removed', { image: name })
      }
    })
  }

  #want(name: string): void {
    this.#wantedMs.set(name, this.#deps.clock.bootMs())
  }

  async #names(): Promise<readonly string[]> {
    return (await this.#deps.archives.names()).filter(isUploaded)
  }

  async #isHere(name: string): Promise<boolean> {
    return (await this.#names()).includes(name) && (await this.describe(name)) !== undefined
  }

  /** Whether the image is here; if so, its time without a name begins anew. */
  #renew(name: string): Promise<boolean> {
    return this.#changes.run(async () => {
      const isHere = await this.#isHere(name)
      if (isHere) this.#want(name)
      return isHere
    })
  }

  async #take(name: string, from: string | undefined): Promise<void> {
    if (await this.#renew(name)) return
    const { imageSources: sources } = this.#deps
    let reason = 'no live node has it'
    if (sources === undefined) throw peerImageRefused.make({ image: name, reason })
    for (const peer of from === undefined ? sources.candidates(name) : [from]) {
      let isOffered = false
      try {
        const documents = await sources.read(peer, name)
        isOffered = true
        const image = await readDocuments(name, documents)
        await this.add(name, image, async (layer, file) =>
          receiveLayer(name, layer, await sources.read(peer, name, layer.digest), file),
        )
        return
      } catch (error) {
        // It does not have it, or died on the way: the next may do better.
        if (isOffered || from !== undefined) reason = `from ${peer}: ${messageOf(error)}`
      }
    }
    throw peerImageRefused.make({ image: name, reason })
  }

  /** The name appears last, when the image is whole and ready to start from. */
  async #import(name: string, image: DescribedImage, layout: string): Promise<void> {
    const { archives } = this.#deps
    if (await this.#isHere(name)) return this.#want(name)
    const own = image.variants.find(({ architecture }) => architecture === ownArchitecture)
    const importAs = async (as: string, root: Descriptor, unpacks: boolean): Promise<void> => {
      const manifests = [{ ...root, annotations: { [nameAnnotation]: as } }]
      await writeFile(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
      await archives.importLayout(layout, unpacks)
    }
    try {
      // Of an index the runtime either keeps one processor's layers, or unpacks those of the first processor, whichever
      // that is.
      const isOnlyOwn = own !== undefined && image.variants.length === 1
      if (own !== undefined && !isOnlyOwn) await importAs(unpackingName, own.manifest, true)
      await importAs(name, image.index, isOnlyOwn)
      const here = await archives.blobs()
      const lost = image.layers.find(({ digest }) => !here.has(digest))
      if (lost !== undefined)
        throw imageLoadFailed.make({ archive: name, reason: `the layer ${lost.digest} was removed meanwhile` })
    } catch (error) {
      await archives.remove([name, own?.config.digest ?? name])
      throw error
    } finally {
      if (image.variants.length > 1) await archives.remove([unpackingName])
    }
    this.#described.set(name, image)
    this.#want(name)
    if (own !== undefined) await archives.whenKnown(name)
  }
}

/** Throws unless they are those that the name's digest stands for. */
async function readDocuments(name: string, source: Readable): Promise<DescribedImage> {
  const wrong = (): Error =>
    peerImageRefused.make({ image: name, reason: 'the received metadata describes another image' })
  // In a JSON text a character takes up to six bytes.
  const texts = await json(upTo(6 * imageDocumentsChars, wrong)(source))
  if (!Array.isArray(texts)) throw wrong()
  const image = describeImage(texts.map(String), measureText)
  if (image.index.digest !== digestOf(name)) throw wrong()
  return image
}
