// Takes images from users: the peer's side of node/images/model/upload.ts. A layer that any live full peer has is not
// asked for. An image counts as kept when it is in this machine's runtime, and another full peer was asked for a copy.
// The API server has authorized each request before it comes here.
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import type { Answer, Call } from '../apiserver/call.ts'
import type { ResourceRequest } from '../apiserver/request-info.ts'
import { badRequest, failure, methodNotAllowed, serviceUnavailable, tooManyRequests } from '../apiserver/status.ts'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { Slots } from '../base/slots.ts'
import { ApiError } from '../client/errors.ts'
import { imageLoadFailed, kubeletRefused } from '../kubelet/errors.ts'
import { receiveLayer } from '../kubelet/images/layers.ts'
import type { HeldImage, ImageStore, LayerSupply } from '../kubelet/images/types.ts'
import { stringIn, stringsIn } from '../objects/access.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { describeImage, type DescribedImage } from '../objects/images/documents.ts'
import { badImage } from '../objects/images/errors.ts'
import { imageCopies, layerPieceBytes } from '../objects/images/limits.ts'
import { isDigest, referenceOf } from '../objects/images/reference.ts'
import { type MissingLayer, type OfferAnswer, type Platforms, platformsName } from './model/upload.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import { dnsLabel } from '../objects/names.ts'
import { measureText } from '../platform/digests.ts'
import type { StateReader } from '../store/types.ts'
import { holdingsAskedAtOnce, offerAnswerMs, offersAtOnce } from './limits.ts'
import { ArrivingLayers } from './arriving-layers.ts'
import { Copies } from './copies.ts'
import { workloadImages } from './named.ts'
import type { Holders } from './peers.ts'
import { sameContent } from './plan.ts'
import { answerWithin, parseRequest } from './requests.ts'

export interface UploadsDeps {
  readonly images: Omit<ImageStore, 'collect'>
  readonly peers: Holders
  readonly state: Pick<StateReader, 'range'>
  readonly nodes: () => readonly Node[]
  readonly clock: Clock
  readonly logger: Logger
  /** On the disk of the images' archives; it is emptied when the daemon starts. */
  readonly directory: string
}

/** An offer that is worked on. Its sender asks again until it has the outcome. */
interface Job {
  step: string
  outcome: Promise<OfferAnswer> | undefined
}

/** An image and the peer that holds it. */
type Held = HeldImage & { readonly peer: string }

/** Shoal runs on no others, and a guest must not make builds fail by claiming one. */
const knownArchitectures = ['amd64', 'arm64']

const inflate = promisify(gunzip)

export class Uploads {
  readonly #deps: UploadsDeps
  readonly #layers: ArrivingLayers
  /** By the name of the offered image. */
  readonly #jobs = new Map<string, Job>()

  constructor(deps: UploadsDeps) {
    this.#deps = deps
    this.#layers = new ArrivingLayers(deps, join(deps.directory, 'uploads'))
  }

  /** Throws ApiError. */
  async answer(call: Call, info: ResourceRequest): Promise<Answer> {
    try {
      return { kind: 'value', code: 200, value: await this.#serve(call, info) }
    } catch (error) {
      throw this.#explain(error)
    }
  }

  stop(): void {
    this.#layers.stop()
  }

  async #serve(call: Call, { namespace, name }: ResourceRequest): Promise<JsonObject> {
    checkLabel('namespace', namespace)
    if (call.method === 'GET' && name === platformsName) return this.#platforms()
    if (call.method === 'POST' && name === '')
      return this.#offer(namespace, parseRequest(await call.body.bytes(), 'an offer'))
    if (call.method !== 'PUT' || !isDigest(name)) throw methodNotAllowed()
    const offset = call.query.get('offset') ?? ''
    if (!/^\d{1,15}$/.test(offset)) throw badRequest('a piece of a layer needs its offset')
    const piece = await inflate(await call.body.bytes(), { maxOutputLength: layerPieceBytes }).catch(() => {
      throw badRequest(`a piece of a layer must be compressed by gzip, and have at most ${layerPieceBytes} bytes`)
    })
    await this.#deps.images.checkRoom(piece.length)
    await this.#layers.write(namespace, name, Number(offset), piece)
    return {}
  }

  #platforms(): Platforms {
    const kubelets = this.#deps.nodes().flatMap(({ status }) => (status?.nodeInfo === undefined ? [] : [status]))
    const said = new Set(kubelets.map(({ nodeInfo }) => nodeInfo?.architecture))
    const [first = [], ...others] = kubelets.map(({ declaredFeatures = [] }) => declaredFeatures)
    return {
      architectures: knownArchitectures.filter((architecture) => said.has(architecture)),
      features: first.filter((feature) => others.every((declared) => declared.includes(feature))),
    }
  }

  async #offer(namespace: string, offer: Json): Promise<OfferAnswer> {
    const name = stringIn(offer, 'name')
    checkLabel('name', name)
    const image = describeImage(stringsIn(offer, 'documents'), measureText)
    const reference = referenceOf(namespace, name, image.index.digest)
    const job = this.#jobs.get(reference) ?? this.#begin(namespace, reference, image)
    const working = (): OfferAnswer => ({ state: 'working', step: job.step })
    return job.outcome === undefined ? working() : answerWithin(this.#deps.clock, offerAnswerMs, job.outcome, working)
  }

  #begin(namespace: string, reference: string, image: DescribedImage): Job {
    if (this.#jobs.size >= offersAtOnce) throw tooManyRequests(`this node is storing ${offersAtOnce} images already`)
    const job: Job = { step: 'looking for its layers in the cluster', outcome: undefined }
    this.#jobs.set(reference, job)
    job.outcome = this.#work(job, namespace, reference, image).finally(() => this.#jobs.delete(reference))
    return job
  }

  async #work(job: Job, namespace: string, offered: string, image: DescribedImage): Promise<OfferAnswer> {
    const { images, peers, state } = this.#deps
    const [own, here] = await Promise.all([images.holdings(), images.blobs()])
    const copies = new Copies(peers, own)
    const elsewhere = await this.#heldElsewhere(copies)
    const held = [...own.images, ...elsewhere]
    const reference = sameContent(offered, image.fingerprint, held, workloadImages(state, namespace)) ?? offered
    job.step = `storing it on ${peers.self}`
    if (held.some(({ name }) => name === reference)) await images.take(reference)
    else {
      const missing = await this.#missing(namespace, image, here, elsewhere)
      if (missing.length > 0) return { state: 'missing', layers: missing }
      await images.add(reference, image, this.#supply(namespace, elsewhere))
      await Promise.all(image.layers.map(({ digest }) => this.#layers.forget(namespace, digest)))
    }
    job.step = 'copying it to a second machine'
    const { holders, failures } = await copies.ensure(reference, imageCopies - 1, true)
    return { state: 'kept', reference, holders: [peers.self, ...holders], warnings: failures }
  }

  async #heldElsewhere(copies: Copies): Promise<readonly Held[]> {
    const slots = new Slots(holdingsAskedAtOnce)
    const heldBy = async (peer: string): Promise<readonly Held[]> => {
      const holdings = await slots.run(() => copies.holdingsOf(peer))
      return holdings?.images.map((image) => ({ ...image, peer })) ?? []
    }
    return (await Promise.all(this.#deps.peers.alive().map(heldBy))).flat()
  }

  /** The layers that the user must send, which are awaited from now on. */
  async #missing(
    namespace: string,
    image: DescribedImage,
    here: ReadonlySet<string>,
    elsewhere: readonly Held[],
  ): Promise<readonly MissingLayer[]> {
    const { images } = this.#deps
    const lacking = image.layers.filter(({ digest }) => !here.has(digest))
    const nowhere = lacking.filter(({ digest }) => holderOf(digest, elsewhere) === undefined)
    const begun = await Promise.all(
      nowhere.map(async (layer) => ({ ...layer, offset: await this.#layers.arrived(namespace, layer.digest) })),
    )
    const missing = begun.filter(({ offset, size }) => offset < size)
    if (missing.length === 0) return []
    await images.checkRoom(lacking.reduce((sum, { size }) => sum + size, 0))
    this.#layers.expect(namespace, nowhere)
    return missing.map(({ digest, offset }) => ({ digest, offset }))
  }

  #supply(namespace: string, elsewhere: readonly Held[]): LayerSupply {
    return async (layer, file) => {
      const holder = holderOf(layer.digest, elsewhere)
      if (holder === undefined) return this.#layers.supply(namespace, layer.digest, file)
      return receiveLayer(holder.name, layer, await this.#deps.peers.read(holder.peer, holder.name, layer.digest), file)
    }
  }

  /** As the API says it. What may pass, such as a peer that died on the way, is 503: the sender tries again. */
  #explain(error: unknown): ApiError {
    if (error instanceof ApiError) return error
    if (badImage.is(error)) return badRequest(error.message)
    const { self } = this.#deps.peers
    if (kubeletRefused.is(error)) return failure(507, 'InsufficientStorage', `on ${self} ${error.details.reason}`)
    const reason = imageLoadFailed.is(error) ? error.details.reason : messageOf(error)
    return serviceUnavailable(`${self} could not store the image: ${reason}`)
  }
}

const holderOf = (layer: string, held: readonly Held[]): Held | undefined =>
  held.find(({ layers }) => layers?.includes(layer))

function checkLabel(what: string, value: string): void {
  const [mistake] = dnsLabel(value)
  if (mistake !== undefined) throw badRequest(`the ${what} of an image is invalid: ${mistake}`)
}
