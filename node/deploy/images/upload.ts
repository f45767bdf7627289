// Sends an image through the API: the user's side of node/images/model/upload.ts. After any failure that may pass it
// offers the image again, and the answer says where to go on.
import { open } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { required } from '../../../protocol/base/assert.ts'
import { retryWaitMs } from '../../base/back-off.ts'
import { messageOf } from '../../base/errors.ts'
import { ApiError, unreachableServers } from '../../client/errors.ts'
import type { ApiRequest } from '../../client/types.ts'
import { layerPieceBytes } from '../../objects/images/limits.ts'
import {
  imagesPath,
  type MissingLayer,
  type Offer,
  type OfferAnswer,
  type Platforms,
  platformsName,
} from '../../images/model/upload.ts'
import { mayNotUpload, takesNoImages, uploadFailed } from './errors.ts'
import { uploadProgressMs, uploadRetries } from './limits.ts'
import { fileOf, type PackedImage } from './packing.ts'
import type { SenderDeps } from './types.ts'

/** An image that the cluster keeps, and what had to be sent of it. */
export type Uploaded = Extract<OfferAnswer, { readonly state: 'kept' }> & {
  readonly sentLayers: number
  readonly sentBytes: number
}

type UploadDeps = Pick<SenderDeps, 'transport' | 'progress' | 'signal'>

const deflate = promisify(gzip)

const megabytes = (bytes: number): string => (Math.ceil(bytes / 100_000) / 10).toFixed(1)

/**
 * Answers to a peer that restarts or is busy, to a piece that came too late, and to a piece that went to another peer
 * than its offer.
 */
const passingCodes = [409, 429, 503, 504]

/** Counts failures in a row, and waits after each. */
class Retries {
  #failures = 0

  succeeded(): void {
    this.#failures = 0
  }

  /** Resolves when it is time to try again; throws what the user is told if that is of no use. */
  async after(error: unknown, name: string, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    if (uploadFailed.is(error)) throw error
    const isAnswer = error instanceof ApiError
    if (isAnswer && error.code === 404) throw takesNoImages.make({}, error)
    if (isAnswer && error.code === 403) throw mayNotUpload.make({ reason: error.message }, error)
    const mayPass = isAnswer ? passingCodes.includes(error.code) : unreachableServers.is(error)
    const mayRetry = mayPass && this.#failures < uploadRetries.most
    if (!mayRetry) throw uploadFailed.make({ name, reason: messageOf(error) }, error)
    const waitMs = retryWaitMs({ jitter: Math.random }, uploadRetries, this.#failures++, error)
    await pause(waitMs, undefined, { signal })
  }
}

/** What the API answers to a request of this protocol. Pieces of a layer must all reach the same peer. */
export const sendImageRequest = <T>(
  { transport, signal }: Omit<UploadDeps, 'progress'>,
  request: ApiRequest,
): Promise<T> => transport.send({ ...request, isSticky: true }, signal) as Promise<T>

/**
 * The processors of the cluster's machines. It is the first request, so it also tells whether this user can upload at
 * all.
 */
export async function clusterArchitectures(
  deps: UploadDeps,
  namespace: string,
  name: string,
): Promise<readonly string[]> {
  const retries = new Retries()
  for (;;) {
    try {
      const { architectures } = await sendImageRequest<Platforms>(deps, {
        method: 'GET',
        path: `${imagesPath(namespace)}/${platformsName}`,
      })
      return architectures
    } catch (error) {
      // A wrong address is told at once.
      if (unreachableServers.is(error)) throw error
      await retries.after(error, name, deps.signal)
    }
  }
}

/** The upload of one image. */
export class Upload {
  readonly #deps: UploadDeps
  readonly #path: string
  readonly #name: string
  readonly #image: PackedImage
  readonly #retries = new Retries()
  /**
   * By layer: how far it has ever come. Only what goes beyond counts as success, or a peer that forgets would be sent
   * to for ever.
   */
  readonly #reached = new Map<string, number>()
  #sentBytes = 0
  #said = ''
  #saidMs = 0

  constructor(deps: UploadDeps, namespace: string, name: string, image: PackedImage) {
    this.#deps = deps
    this.#path = imagesPath(namespace)
    this.#name = name
    this.#image = image
  }

  /** Throws uploadFailed, mayNotUpload, takesNoImages. */
  async run(): Promise<Uploaded> {
    const offer: Offer = { name: this.#name, documents: this.#image.documents }
    for (;;) {
      try {
        const answer = await sendImageRequest<OfferAnswer>(this.#deps, {
          method: 'POST',
          path: this.#path,
          body: offer,
        })
        if (answer.state === 'kept') return { ...answer, sentLayers: this.#reached.size, sentBytes: this.#sentBytes }
        if (answer.state === 'working') this.#say(answer.step)
        else await this.#sendLayers(answer.layers)
      } catch (error) {
        await this.#retries.after(error, this.#name, this.#deps.signal)
        this.#say(`trying again: ${messageOf(error)}`)
      }
    }
  }

  async #sendLayers(missing: readonly MissingLayer[]): Promise<void> {
    const layers = missing.map(({ digest, offset }) => ({
      ...required(this.#image.layers.get(digest), 'the missing layer'),
      offset,
    }))
    const totalBytes = layers.reduce((sum, { size, offset }) => sum + size - offset, 0)
    this.#say(
      `sending ${layers.length} of ${this.#image.layers.size} layers, ${megabytes(totalBytes)} MB before compression`,
    )
    let doneBytes = 0
    for (const layer of layers) {
      const { digest, size, offset } = layer
      for await (const piece of piecesOf(await fileOf(layer), offset, size)) {
        const query = { offset: String(piece.offset) }
        await sendImageRequest(this.#deps, {
          method: 'PUT',
          path: `${this.#path}/${digest}`,
          query,
          contentType: 'application/gzip',
          body: piece.compressed,
        })
        this.#sentBytes += piece.compressed.length
        this.#note(digest, piece.end)
        doneBytes += piece.end - piece.offset
        if (performance.now() >= this.#saidMs + uploadProgressMs)
          this.#say(`${megabytes(doneBytes)} of ${megabytes(totalBytes)} MB sent`)
      }
    }
  }

  #note(digest: string, end: number): void {
    if (end <= (this.#reached.get(digest) ?? 0)) return
    this.#reached.set(digest, end)
    this.#retries.succeeded()
  }

  #say(text: string): void {
    if (text === this.#said) return
    this.#said = text
    this.#saidMs = performance.now()
    this.#deps.progress(`${this.#name}: ${text}`)
  }
}

interface Piece {
  readonly offset: number
  readonly end: number
  readonly compressed: Uint8Array
}

/** The next piece is compressed while one is sent. */
async function* piecesOf(path: string, from: number, size: number): AsyncGenerator<Piece> {
  await using file = await open(path)
  const pieceAt = async (offset: number): Promise<Piece> => {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(layerPieceBytes), 0, layerPieceBytes, offset)
    return { offset, end: offset + bytesRead, compressed: await deflate(buffer.subarray(0, bytesRead), { level: 3 }) }
  }
  let piece = await pieceAt(from)
  while (piece.offset < size) {
    const next = pieceAt(piece.end)
    try {
      yield piece
    } finally {
      piece = await next
    }
  }
}
