// Images on this machine: present, pulled by policy, with back-off after failures, or had from another peer; loaded from archives.
// `shoal image load` gives an image to every peer that is there; one that came later, or was away, takes it from another when the first Pod
// wants it. The registry is asked first, if there is one: what it has under a name is what people mean by it.
// An image that was loaded by hand is used as it is even where the policy says Always: no registry knows a newer one. And
// when the registry cannot be reached, an image that is present serves: a machine that is cut off still starts its Pods.
// An uploaded image is in no registry, and comes from other peers alone. An image that a Pod has no right to (pull-rights.ts) is not
// there for that Pod. A digest that its registry does not give comes from a peer that has pulled it, under the same rights.
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { DescribedImage } from '../../objects/images/documents.ts'
import { digestName } from '../../objects/images/names.ts'
import { isUploaded, uploadHost } from '../../objects/images/reference.ts'
import { imageLoadFailed, imageStoreFailed, peerImageRefused, runtimeError } from '../errors.ts'
import { askOthersAgainMs, imageBackOffFirstMs, restartBackOffMostMs, shortDiskUnusedMs } from '../limits.ts'
import { backOffMs } from '../back-off.ts'
import type { Runtime, RuntimeImage } from '../runtime/types.ts'
import type { WantedImage } from '../spec/image-volumes.ts'
import { Archives } from './archives.ts'
import type { ArchivesOptions } from './archives.ts'
import { completeImageName, imageNameError, isIrreplaceable, isLoaded, pullPolicy } from './names.ts'
import { proofsOf, type PullCredentials, PullRights } from './pull-rights.ts'
import { unlessSilent, unlessStalled } from './stalled.ts'
import type { Holdings, ImageSources, ImageStore, LayerSupply, PulledImageRequest } from './types.ts'
import { ownArchitecture, UploadedImages } from './uploaded.ts'

/** An image to start from, or why there is none. */
export type ImageResult =
  | {
    readonly ok: true; readonly image: RuntimeImage; readonly ref: string; readonly pulled: boolean
    /** Why it was taken from another peer, if it was. */
    readonly fromPeer?: string
  }
  | { readonly ok: false; readonly reason: 'ErrImagePull' | 'ImagePullBackOff' | 'ErrImageNeverPull' | 'InvalidImageName'; readonly message: string; readonly retryAtMs: number | undefined }

export interface ImagesDeps {
  readonly runtime: Runtime
  readonly clock: Clock
  readonly logger: Logger
  /** Writes an archive of an image that another peer has by hand into `file`; false when no peer has it, or not the one that is named. */
  readonly imageFromPeers?: (image: string, file: string, from?: string, pulled?: PulledImageRequest) => Promise<boolean>
  readonly imageSources?: ImageSources | undefined
  /** An image has come that Pods may wait for. */
  readonly onAdded?: () => void
  readonly isDiskShort?: () => boolean
}

interface Failure {
  readonly count: number
  readonly retryAtMs: number
  readonly message: string
}

/** When the other peers were asked for an image in vain, and why one that had it was no help. */
interface Asked {
  readonly atMs: number
  readonly refusal: string | undefined
}

/** What a pull has brought, and which credentials the registry took, if it needed any. */
interface Pulled {
  readonly ref: string
  readonly by?: PullCredentials
}

/** What a registry says that answers and refuses; numbers stand alone, for digests have them too. */
const refusals = /unauthorized|authorization failed|denied|not found|manifest unknown|\b40[134]\b/i

const backingOff = (name: string, { message, retryAtMs }: Failure): ImageResult =>
  ({ ok: false, reason: 'ImagePullBackOff', message: `Back-off pulling image "${name}": ErrImagePull: ${message}`, retryAtMs })

/** Nobody gets an image by the right of another. */
const offerKey = (complete: string, credentials: readonly PullCredentials[] | undefined): string => JSON.stringify([complete, credentials])

export class Images implements ImageStore {
  /** The digests that deployed projects name, as far as this machine knows them. */
  pinned: ReadonlySet<string> = new Set()
  readonly #deps: ImagesDeps
  readonly #archives: Archives
  readonly #uploaded: UploadedImages
  readonly #rights: PullRights
  /** By Pod and name: one that was made anew, with the right secret say, does not wait for what the old one met. */
  readonly #failures = new Map<string, Failure>()
  /** By name and credentials: nobody gets an image by the right of another. */
  readonly #pulls = new Map<string, Promise<Pulled>>()
  readonly #askedOthers = new Map<string, Asked>()
  readonly #offers = new Map<string, Promise<RuntimeImage | undefined>>()

  constructor(deps: ImagesDeps, options: ArchivesOptions & { readonly dataDirectory: string }) {
    this.#deps = deps
    this.#rights = new PullRights(deps.runtime, join(options.dataDirectory, 'pull-rights.json'))
    this.#archives = new Archives(deps, options)
    this.#uploaded = new UploadedImages({ ...deps, archives: this.#archives })
  }

  /** Makes sure that the image of a Pod's container or volume is here, as its policy says. `onPull` is called before a pull begins. */
  async ensure(podUid: string, container: WantedImage, credentials: readonly PullCredentials[], onPull: () => void): Promise<ImageResult> {
    const name = container.image ?? ''
    const mistake = imageNameError(name)
    if (mistake !== undefined) return { ok: false, reason: 'InvalidImageName', message: `Failed to apply default image tag "${name}": couldn't parse image name "${name}": ${mistake}`, retryAtMs: undefined }
    const policy = pullPolicy(name, container.imagePullPolicy)
    const complete = completeImageName(name)
    if (isUploaded(complete)) return this.#ensureUploaded(podUid, complete, onPull)
    const found = await this.#archives.status(complete)
    const present = found !== undefined && await this.#rights.allows(complete, found, credentials) ? found : undefined
    if (present !== undefined && (policy !== 'Always' || isLoaded(present))) return { ok: true, image: present, ref: present.id, pulled: false }
    if (policy === 'Never') {
      const offered = found === undefined ? await this.#fromOthers(complete, 'the pull policy is Never') : undefined
      return offered ?? { ok: false, reason: 'ErrImageNeverPull', message: `Container image "${name}" is not present with pull policy of Never`, retryAtMs: undefined }
    }
    const pull = this.#pull(podUid, name, present, credentials, onPull)
    if (found !== undefined || this.#deps.imageFromPeers === undefined) return pull
    const answer = await unlessSilent(this.#deps, pull)
    if (answer?.ok === true) return answer
    // A tag may stand for something else on another peer, and Always leaves the decision to the registry.
    const forPulled = policy !== 'Always' && digestName(complete) !== undefined ? credentials : undefined
    const offered = await this.#fromOthers(complete, answer?.message ?? 'nothing has arrived from the registry yet', forPulled)
    if (offered !== undefined) return offered
    const result = await pull
    const refusal = this.#askedOthers.get(offerKey(complete, forPulled))?.refusal
    return result.ok || refusal === undefined ? result : { ...result, message: `${result.message}; ${refusal}` }
  }

  /** The runtime's store of documents and layers. */
  get archives(): Archives {
    return this.#archives
  }

  /** The image of a complete name, if it is here and these credentials may use it. */
  async presentFor(name: string, credentials: readonly PullCredentials[]): Promise<RuntimeImage | undefined> {
    const found = await this.#archives.status(name)
    return found !== undefined && await this.#rights.allows(name, found, credentials) ? found : undefined
  }

  /** Pulls an image, without waiting for a silent registry. Answers why that failed, if it did. */
  async pullNow(asker: string, name: string, credentials: readonly PullCredentials[]): Promise<string | undefined> {
    const result = await unlessSilent(this.#deps, this.#pull(asker, name, undefined, credentials, () => undefined))
    if (result === undefined) return 'its registry does not answer'
    return result.ok ? undefined : result.message
  }

  /** The images that the runtime has. */
  list(): Promise<readonly RuntimeImage[]> {
    return this.#deps.runtime.listImages()
  }

  /** Removes what a daemon before this one left over. */
  clear(): Promise<void> {
    return this.#archives.clear()
  }

  /** Imports a docker or OCI archive, from a file or as it arrives. Throws imageLoadFailed. */
  async load(archive: string | Readable): Promise<void> {
    await (typeof archive === 'string' ? this.#archives.load(archive) : this.#archives.loadStream(archive))
    // What was missing may be here now.
    this.#failures.clear()
  }

  async holdings(): Promise<Holdings> {
    const loaded = (await this.list()).filter(isLoaded).flatMap(({ tags }) => tags)
    const byHand = loaded.filter((name) => !name.startsWith(`${uploadHost}/`)).map((name) => ({ name }))
    return { architecture: ownArchitecture, images: [...byHand, ...await this.#uploaded.list()] }
  }

  blobs(): Promise<ReadonlySet<string>> {
    return this.#archives.blobs()
  }

  checkRoom(sizeBytes: number): Promise<void> {
    return this.#archives.checkRoom(sizeBytes)
  }

  async take(image: string, from?: string): Promise<void> {
    if (isUploaded(image)) await this.#uploaded.take(image, from)
    // What a name means here already is never changed for the sake of a copy.
    else if (await this.#archives.status(image) === undefined && !await this.#loadFromPeers(image, from)) {
      throw peerImageRefused.make({ image, reason: 'no node provided it' })
    }
    this.#added()
  }

  async add(reference: string, image: DescribedImage, supply: LayerSupply): Promise<void> {
    await this.#uploaded.add(reference, image, supply)
    this.#added()
  }

  collect(named: ReadonlySet<string>, unusedMs: number): Promise<void> {
    return this.#uploaded.collect(named, this.#deps.isDiskShort?.() === true ? Math.min(unusedMs, shortDiskUnusedMs) : unusedMs)
  }

  /** For another machine: the documents of an uploaded image, or one of its layers; undefined if that is not here. */
  partOf(name: string, layer: string | undefined): Promise<string | Readable | undefined> {
    return this.#uploaded.part(name, layer)
  }

  #added(): void {
    this.#failures.clear()
    this.#deps.onAdded?.()
  }

  async #ensureUploaded(podUid: string, name: string, onPull: () => void): Promise<ImageResult> {
    const { runtime, clock } = this.#deps
    const present = await runtime.imageStatus(name)
    if (present !== undefined) return { ok: true, image: present, ref: present.id, pulled: false }
    const key = `${podUid} ${name}`
    const failure = this.#failures.get(key)
    if (failure !== undefined && clock.bootMs() < failure.retryAtMs) return backingOff(name, failure)
    onPull()
    try {
      await this.#uploaded.take(name)
    } catch (error) {
      if (imageStoreFailed.is(error)) return this.#failed(key, error.message)
      if (!peerImageRefused.is(error)) throw error
      return this.#failed(key, `${error.details.reason}; \`shoal deploy\` sends it again`)
    }
    const image = await runtime.imageStatus(name)
    if (image !== undefined) return { ok: true, image, ref: image.id, pulled: true }
    const built = (await this.#uploaded.describe(name))?.variants.map(({ architecture }) => architecture) ?? []
    if (built.includes(ownArchitecture)) return this.#failed(key, 'the container runtime does not know it yet')
    return this.#failed(key, `it was built for ${built.join(' and ')}, and this machine has ${ownArchitecture}; \`shoal deploy\` builds it for all machines`)
  }

  /** What makes an archive of an image that was loaded here by hand, or `pulled`, for another peer; undefined when there is none of that name. Throws kubeletRefused. */
  async archiveOf(name: string, pulled?: PulledImageRequest): Promise<(() => Promise<Readable>) | undefined> {
    const image = await this.#archives.status(name)
    if (image === undefined || !await this.#maySend(name, image, pulled)) return undefined
    this.#archives.checkExport()
    return () => this.#archives.export(digestName(name) ?? name)
  }

  async #maySend(name: string, image: RuntimeImage, pulled: PulledImageRequest | undefined): Promise<boolean> {
    if (isIrreplaceable(image) && (pulled?.proofs.length ?? 0) === 0) return true
    // The runtime also finds an image by its id, which names no repository and so has no rights.
    const isByDigest = image.digests.includes(digestName(name) ?? '')
    return isByDigest && pulled?.architecture === ownArchitecture && this.#rights.allowsCopy(name, image, pulled.proofs)
  }

  /** The image as another peer has it by hand, or with `credentials` also from a registry; undefined if none has it, or was asked just now. */
  async #fromOthers(complete: string, why: string, credentials?: readonly PullCredentials[]): Promise<ImageResult | undefined> {
    const { imageFromPeers, clock } = this.#deps
    const nowMs = clock.bootMs()
    for (const [name, { atMs }] of this.#askedOthers) if (nowMs >= atMs + askOthersAgainMs) this.#askedOthers.delete(name)
    const key = offerKey(complete, credentials)
    if (imageFromPeers === undefined || this.#askedOthers.has(key)) return undefined
    // Whoever wants it meanwhile waits for the same archive.
    const offer = this.#offers.get(key) ?? this.#offer(complete, credentials).finally(() => this.#offers.delete(key))
    this.#offers.set(key, offer)
    const image = await offer
    return image === undefined ? undefined : { ok: true, image, ref: image.id, pulled: false, fromPeer: why }
  }

  /** False when no peer that was asked has it. */
  #loadFromPeers(complete: string, from?: string, pulled?: PulledImageRequest): Promise<boolean> {
    return this.#archives.within(async (file) => {
      if (await this.#deps.imageFromPeers?.(complete, file, from, pulled) !== true) return false
      await this.#archives.loadOne(file, complete)
      return true
    })
  }

  /** Asks as anybody, and then with each Secret, to learn who may use the image here. False when no peer gives it. */
  async #loadPulled(complete: string, credentials: readonly PullCredentials[]): Promise<boolean> {
    for (const by of [undefined, ...credentials.filter(({ secretUid }) => secretUid !== undefined)]) {
      if (by !== undefined) await this.#rights.guard(complete)
      const proofs = by === undefined ? [] : proofsOf(by)
      if (!await this.#loadFromPeers(complete, undefined, { architecture: ownArchitecture, proofs })) continue
      await this.#archives.whenKnown(complete)
      const image = await this.#archives.status(complete)
      if (image !== undefined) await this.#rights.pulled(complete, image, by)
      return true
    }
    return false
  }

  async #offer(complete: string, credentials: readonly PullCredentials[] | undefined): Promise<RuntimeImage | undefined> {
    let refusal: string | undefined
    try {
      if (await (credentials === undefined ? this.#loadFromPeers(complete) : this.#loadPulled(complete, credentials))) {
        this.#failures.clear()
        return await this.#archives.status(complete)
      }
    } catch (error) {
      if (!imageLoadFailed.is(error) && !peerImageRefused.is(error)) throw error
      this.#deps.logger.warn('an image of another peer could not be loaded', { image: complete, error })
      refusal = error.message
    }
    this.#askedOthers.set(offerKey(complete, credentials), { atMs: this.#deps.clock.bootMs(), refusal })
    return undefined
  }

  async #pull(podUid: string, name: string, present: RuntimeImage | undefined, credentials: readonly PullCredentials[], onPull: () => void): Promise<ImageResult> {
    const nowMs = this.#deps.clock.bootMs()
    const complete = completeImageName(name)
    const key = `${podUid} ${complete}`
    const failure = this.#failures.get(key)
    if (failure !== undefined && nowMs < failure.retryAtMs) {
      if (present !== undefined && !refusals.test(failure.message)) return { ok: true, image: present, ref: present.id, pulled: false }
      return backingOff(name, failure)
    }
    try {
      onPull()
      const { ref, by } = await this.#pullOnce(complete, credentials)
      this.#failures.delete(key)
      const image = await this.#deps.runtime.imageStatus(complete)
      if (image === undefined) return this.#failed(key, `failed to pull image "${name}": it is gone again`)
      await this.#rights.pulled(complete, image, by)
      return { ok: true, image, ref, pulled: true }
    } catch (error) {
      const message = runtimeError.is(error) ? error.details.reason : String(error)
      const failed = this.#failed(key, message)
      if (present !== undefined && !refusals.test(message)) return { ok: true, image: present, ref: present.id, pulled: false }
      return failed
    }
  }

  #failed(key: string, message: string): ImageResult {
    const count = (this.#failures.get(key)?.count ?? 0) + 1
    const retryAtMs = this.#deps.clock.bootMs() + backOffMs(count, imageBackOffFirstMs, restartBackOffMostMs)
    // Names that nobody has asked for since are forgotten: there is no end to names that no registry has.
    const nowMs = this.#deps.clock.bootMs()
    for (const [other, { retryAtMs: dueMs }] of this.#failures) if (nowMs >= dueMs + restartBackOffMostMs) this.#failures.delete(other)
    this.#failures.set(key, { count, retryAtMs, message })
    return { ok: false, reason: 'ErrImagePull', message, retryAtMs }
  }

  /** One pull of a name at a time; who asks meanwhile with the same credentials waits for it. */
  #pullOnce(complete: string, credentials: readonly PullCredentials[]): Promise<Pulled> {
    const key = JSON.stringify([complete, credentials])
    const running = this.#pulls.get(key)
    if (running !== undefined) return running
    const pull = this.#tryPull(complete, credentials).finally(() => this.#pulls.delete(key))
    this.#pulls.set(key, pull)
    return pull
  }

  async #tryPull(complete: string, credentials: readonly PullCredentials[]): Promise<Pulled> {
    let missing: Error | undefined
    for (const by of credentials) {
      const { username, password, secretUid } = by
      if (secretUid !== undefined) await this.#rights.guard(complete)
      try {
        return { ref: await unlessStalled(this.#deps, (signal) => this.#deps.runtime.pullImage(complete, { username, password }, signal)), by }
      } catch (error) {
        // The next credential may fit; a registry that is away will fail the last try as well.
        if (!runtimeError.is(error) || !refusals.test(error.details.reason)) throw error
        if (/not found|manifest unknown/i.test(error.details.reason)) missing = error
      }
    }
    try {
      return { ref: await unlessStalled(this.#deps, (signal) => this.#deps.runtime.pullImage(complete, undefined, signal)) }
    } catch (error) {
      // A private registry refuses this last try whether it has the image or not.
      throw missing ?? error
    }
  }
}
