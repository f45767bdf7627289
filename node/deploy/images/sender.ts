// Puts images into the cluster: builds one for each of its processors, or takes one that lies here, and uploads what
// the cluster lacks.
import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { stringIn } from '../../objects/access.ts'
import { imageConfigOf } from '../../images/model/config.ts'
import { describeImage } from '../../objects/images/documents.ts'
import { imageCopies } from '../../objects/images/limits.ts'
import { hashOf } from '../../objects/images/reference.ts'
import { measureText } from '../../platform/digests.ts'
import { type Builder, type Builders, findBuilders } from './builder.ts'
import { runBuild } from './building.ts'
import { buildFailed, noBuilder, wrongProcessor } from './errors.ts'
import { exportImage, type ExportOrder } from './exporting.ts'
import { rememberLayers } from './layer-cache.ts'
import { isLocalOnly } from './origin.ts'
import { architectureOf, packImage, type SavedImage } from './packing.ts'
import { architecturesFor } from './platforms.ts'
import type { ImageBuild, ImageSender, SenderDeps, SentImage } from './types.ts'
import { clusterArchitectures, Upload } from './upload.ts'
import { inWorkFolder } from './work-folder.ts'

/** Asks nobody anything before the first image. `builders`: if the caller is already looking for them. */
export const imageSender = (deps: SenderDeps, namespace: string, builders?: Promise<Builders>): ImageSender =>
  new Sender(deps, namespace, builders)

/** The name of a service as a DNS label. */
const labelOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-|-$/g, '') || 'image'

class Sender implements ImageSender {
  readonly #deps: SenderDeps
  readonly #namespace: string
  /** By service and processor: the builder's name for what was built. */
  readonly #tags = new Map<string, string>()
  #builders: Promise<Builders> | undefined
  #architectures: Promise<readonly string[]> | undefined
  #hasWarnedOfCopies = false

  constructor(deps: SenderDeps, namespace: string, builders: Promise<Builders> | undefined) {
    this.#builders = builders
    this.#deps = deps
    this.#namespace = namespace
  }

  async build(name: string, build: ImageBuild): Promise<SentImage> {
    const architectures = architecturesFor(name, build.platforms ?? [], await this.#clusterArchitectures(name))
    const {
      working: [builder],
      troubles,
    } = await this.#findBuilders()
    if (builder === undefined) throw noBuilder.make({ reason: troubles.join('; ') })
    return inWorkFolder(builder.program, this.#deps.environment, async (folder) => {
      const images: SavedImage[] = []
      for (const architecture of architectures)
        images.push(await this.#buildFor(builder, name, build, architecture, folder))
      return this.#send(name, images)
    })
  }

  async sendLocal(name: string, image: string, neverPulls = false): Promise<SentImage | undefined> {
    const owner = await this.#ownerOf(image, neverPulls)
    if (owner === undefined) return undefined
    const { builder } = owner
    const cluster = await this.#clusterArchitectures(name)
    this.#deps.progress(`${name}: taking ${image} from ${builder.program}`)
    return inWorkFolder(builder.program, this.#deps.environment, async (folder) => {
      const saved = await exportImage({ ...this.#deps, ...owner, name, image, folder })
      const platform = `${stringIn(saved.config, 'os')}/${architectureOf(saved)}`
      if (architecturesFor(image, [platform], cluster).length < cluster.length)
        this.#deps.warn(`${image} is for ${platform}, so only such machines can run ${name}`)
      return this.#send(name, [saved])
    })
  }

  async #ownerOf(image: string, neverPulls: boolean): Promise<Pick<ExportOrder, 'builder' | 'inspected'> | undefined> {
    for (const builder of (await this.#findBuilders()).working) {
      const inspected = await builder.inspect(image)
      if (inspected === undefined) continue
      if (neverPulls || (await isLocalOnly(builder, image, inspected, this.#deps))) return { builder, inspected }
    }
    return undefined
  }

  async #buildFor(
    builder: Builder,
    name: string,
    build: ImageBuild,
    architecture: string,
    folder: string,
  ): Promise<SavedImage> {
    this.#deps.progress(`${name}: building for linux/${architecture} with ${builder.program}`)
    // The same each time, so that older builds lose it and can be pruned; another for each folder, so that two
    // deployments do not meet.
    const place = hashOf(measureText(build.context).digest).slice(0, 8)
    const tag = `localhost/shoal/${this.#namespace}/${labelOf(name)}:${architecture}-${place}`
    const additionalContexts = this.#contextsOf(builder, name, build, architecture)
    const make = async (noCache: boolean): Promise<SavedImage> => {
      const own = await mkdtemp(join(folder, `${architecture}-`))
      await runBuild(
        builder,
        { name, build: { ...build, noCache }, tag, architecture, additionalContexts, folder: own },
        this.#deps,
      )
      return exportImage({ ...this.#deps, builder, name, image: tag, folder: own })
    }
    const cached = await make(build.noCache === true)
    // For a stage that begins FROM scratch, the cache of Debian 12's podman and buildah answers with another
    // processor's image.
    const saved = architectureOf(cached) === architecture ? cached : await make(true)
    this.#tags.set(`${name} ${architecture}`, tag)
    if (architectureOf(saved) === architecture) return saved
    throw wrongProcessor.make({
      name,
      reason: `${builder.program} built for ${architectureOf(saved)} instead of linux/${architecture}`,
    })
  }

  #contextsOf(
    builder: Builder,
    name: string,
    { additionalContexts = {} }: ImageBuild,
    architecture: string,
  ): { readonly [name: string]: string } {
    const resolved = (context: string): string => {
      if (!context.startsWith('service:')) return context
      const tag = this.#tags.get(`${context.slice('service:'.length)} ${architecture}`)
      if (tag !== undefined) return `docker-image://${tag}`
      throw buildFailed.make({
        name,
        builder: builder.program,
        reason: `its context ${context} has not been built for linux/${architecture}`,
      })
    }
    return Object.fromEntries(Object.entries(additionalContexts).map(([key, context]) => [key, resolved(context)]))
  }

  async #send(name: string, images: readonly SavedImage[]): Promise<SentImage> {
    const packed = packImage(images)
    // What the cluster would refuse is refused here, with the error's own remedy.
    describeImage(packed.documents, measureText)
    const { reference, holders, warnings, sentLayers, sentBytes } = await new Upload(
      this.#deps,
      this.#namespace,
      labelOf(name),
      packed,
    ).run()
    await rememberLayers(this.#deps.environment, packed.layers.values())
    this.#deps.progress(
      `${name}: ${sentLayers === 0 ? 'no layer had to be sent; ' : ''}kept on ${holders.toSorted().join(' and ')}`,
    )
    if (holders.length < imageCopies && !this.#hasWarnedOfCopies) {
      this.#hasWarnedOfCopies = true
      const why = warnings[0] ?? 'there is no other full peer alive'
      this.#deps.warn(
        `only ${holders.join()} has the image of ${name} (${why}); the second copy is made as soon as a node can take it`,
      )
    }
    return {
      reference,
      holders,
      sentLayers,
      sentBytes,
      architectures: packed.architectures,
      ports: packed.ports,
      config: imageConfigOf(images[0]?.config ?? {}),
      layers: packed.layers.size,
    }
  }

  #findBuilders(): Promise<Builders> {
    return (this.#builders ??= findBuilders(this.#deps.environment))
  }

  #clusterArchitectures(name: string): Promise<readonly string[]> {
    return (this.#architectures ??= clusterArchitectures(this.#deps, this.#namespace, name))
  }
}
