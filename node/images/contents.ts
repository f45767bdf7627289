// Reads images from this peer's container runtime blob by blob, and adds them the same way, for backups.
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { imageExportFailed } from '../kubelet/errors.ts'
import type { Images } from '../kubelet/images/images.ts'
import { nameAnnotation } from '../kubelet/images/one-image.ts'
import type { Holdings } from '../kubelet/images/types.ts'
import { numberIn, objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { Json } from '../objects/json.ts'
import { measureText } from '../platform/digests.ts'
import { Copies } from './copies.ts'
import { ownHoldingsMs } from './limits.ts'
import type { BlobSource, ClusterImages, ImageContent } from './model/contents.ts'
import { describeImage, type Descriptor } from '../objects/images/documents.ts'
import { imageCopies } from '../objects/images/limits.ts'
import { hashOf, isUploaded } from '../objects/images/reference.ts'
import type { Holders } from './peers.ts'
import { answerWithin } from './requests.ts'

/** What this uses of the daemon. */
export interface ContentsDeps {
  readonly images: Pick<Images, 'archives' | 'holdings' | 'take' | 'add'>
  readonly peers: Holders
  readonly clock: Clock
  readonly logger: Logger
}

const descriptorOf = (entry: Json): Descriptor => ({
  mediaType: stringIn(entry, 'mediaType'),
  digest: stringIn(entry, 'digest'),
  size: numberIn(entry, 'size') ?? 0,
})

const namesIn = (all: readonly (Holdings | undefined)[]): ReadonlySet<string> =>
  new Set(all.flatMap((holdings) => holdings?.images ?? []).map(({ name }) => name))

/** The images of the cluster, through this peer. */
export class ImageContents implements ClusterImages {
  readonly #deps: ContentsDeps

  constructor(deps: ContentsDeps) {
    this.#deps = deps
  }

  readonly read: BlobSource = ({ digest }) => this.#deps.images.archives.blob(digest)

  async heldHere(): Promise<ReadonlySet<string>> {
    return namesIn([await answerWithin(this.#deps.clock, ownHoldingsMs, this.#ownHoldings(), () => undefined)])
  }

  async held(): Promise<ReadonlySet<string>> {
    const { peers } = this.#deps
    return namesIn(await Promise.all([this.#ownHoldings(), ...peers.alive().map((peer) => peers.holdings(peer))]))
  }

  /** A peer whose runtime is broken must still save and restore objects. */
  #ownHoldings(): Promise<Holdings | undefined> {
    const { images, logger } = this.#deps
    return images.holdings().catch((error: unknown) => {
      logger.warn('the images of this machine could not be listed', { error })
      return undefined
    })
  }

  async contentOf(name: string): Promise<ImageContent> {
    const { images } = this.#deps
    await images.take(name)
    const listed = await images.archives.rootOf(name)
    const parts = listed === undefined ? [] : await this.#partsOf(listed)
    // Of a loaded image, the runtime keeps only the layers for its own architecture.
    const id = (await images.archives.status(name))?.id
    const own = parts.findLast(({ documents }) => documents.some(({ digest }) => digest === id))
    const content = isUploaded(name) ? parts[0] : own
    if (content === undefined) throw imageExportFailed.make({ image: name, reason: 'its manifest is missing' })
    return content
  }

  /** The content of an index or manifest, followed by that of each manifest below it. */
  async #partsOf({ mediaType, digest }: Omit<Descriptor, 'size'>): Promise<readonly ImageContent[]> {
    const written = await this.#deps.images.archives.text(digest)
    if (written === undefined) return []
    const root = { mediaType, digest, size: measureText(written).size }
    const document: Json = JSON.parse(written)
    const manifests = objectsIn(document, 'manifests').map(descriptorOf)
    if (manifests.length === 0) {
      const config = descriptorOf(objectIn(document, 'config'))
      return [{ root, documents: [root, config], layers: objectsIn(document, 'layers').map(descriptorOf) }]
    }
    const below = (await Promise.all(manifests.map((manifest) => this.#partsOf(manifest)))).flat()
    const documents = [root, ...below.flatMap((part) => part.documents)]
    return [{ root, documents, layers: below.flatMap((part) => part.layers) }, ...below]
  }

  async add(name: string, content: ImageContent, source: BlobSource): Promise<void> {
    const { images, peers } = this.#deps
    await (isUploaded(name) ? this.#addUploaded(name, content, source) : this.#addLoaded(name, content, source))
    // If no other peer takes a copy now, the keeper tries again.
    await new Copies(peers, await images.holdings()).ensure(name, imageCopies - 1)
  }

  async #addUploaded(name: string, { documents }: ImageContent, source: BlobSource): Promise<void> {
    const texts = await Promise.all(documents.map((document) => text(source(document))))
    await this.#deps.images.add(name, describeImage(texts, measureText), (layer, file) =>
      writeFile(file, source(layer)),
    )
  }

  async #addLoaded(name: string, { root, documents, layers }: ImageContent, source: BlobSource): Promise<void> {
    const { archives } = this.#deps.images
    await archives.checkRoom(layers.reduce((sum, { size }) => sum + size, 0))
    await archives.within(async (path) => {
      const layout = dirname(path)
      const blobs = join(layout, 'blobs/sha256')
      await mkdir(blobs, { recursive: true })
      for (const blob of [...documents, ...layers]) await writeFile(join(blobs, hashOf(blob.digest)), source(blob))
      const manifests = [{ ...root, annotations: { [nameAnnotation]: name } }]
      await writeFile(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
      await writeFile(join(layout, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
      await archives.importLayout(layout, true)
    })
    await archives.whenKnown(name)
  }
}
