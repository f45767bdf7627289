// Layers on their way from a user to this peer: files that grow piece by piece. Each namespace has its own, so that
// nobody spoils the upload of another. Only layers that an offer has announced are taken, and none is handed on before
// its digest was checked.
import { constants, link, mkdir, open, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { badRequest, failure, tooManyRequests } from '../apiserver/status.ts'
import type { Clock, Timer } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Descriptor } from '../objects/images/documents.ts'
import { hashOf } from '../objects/images/reference.ts'
import { fileDigest } from '../platform/digests.ts'
import { ifMissing } from '../platform/failures.ts'
import { awaitedLayers, uploadIdleMs } from './limits.ts'

interface Awaited {
  readonly namespace: string
  readonly size: number
  readonly expiry: Timer
}

export class ArrivingLayers {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #directory: string
  /** By their files. */
  readonly #awaited = new Map<string, Awaited>()

  /** Namespaces must be DNS labels, and digests well formed. */
  constructor(deps: { readonly clock: Clock; readonly logger: Logger }, directory: string) {
    this.#clock = deps.clock
    this.#logger = deps.logger
    this.#directory = directory
  }

  /** Pieces of these layers are taken from now on. Throws 429 if the namespace has too many. */
  expect(namespace: string, layers: readonly Descriptor[]): void {
    const known = [...this.#awaited.values()].filter((awaited) => awaited.namespace === namespace)
    const added = layers.filter(({ digest }) => !this.#awaited.has(this.#fileOf(namespace, digest)))
    if (known.length + added.length > awaitedLayers)
      throw tooManyRequests(`${known.length} layers of the namespace ${namespace} are on their way already`)
    for (const { digest, size } of layers) this.#await(namespace, digest, size)
  }

  /** How many bytes of a layer are here. */
  async arrived(namespace: string, digest: string): Promise<number> {
    const found = await stat(this.#fileOf(namespace, digest)).catch(ifMissing(undefined))
    return found?.size ?? 0
  }

  /** Writes a piece, which may repeat what is here. Throws 409 if the sender must offer its image again, and 400. */
  async write(namespace: string, digest: string, offset: number, piece: Uint8Array): Promise<void> {
    const path = this.#fileOf(namespace, digest)
    const size = this.#awaited.get(path)?.size
    const isExpected = size !== undefined && offset <= (await this.arrived(namespace, digest))
    if (!isExpected)
      throw failure(
        409,
        'Conflict',
        `this node does not wait for byte ${offset} of that layer, so its image must be offered again`,
      )
    if (offset + piece.length > size)
      throw badRequest(`the layer ${digest} was offered with ${size} bytes, and this piece goes beyond them`)
    this.#await(namespace, digest, size)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600)
    try {
      await file.write(piece, 0, piece.length, offset)
    } finally {
      await file.close()
    }
  }

  /** Gives a layer that has arrived a second name. Throws 400 if its content has another digest, and forgets it. */
  async supply(namespace: string, digest: string, file: string): Promise<void> {
    await link(this.#fileOf(namespace, digest), file)
    const found = await fileDigest(file)
    if (found === digest) return
    await this.forget(namespace, digest)
    throw badRequest(`what was sent as the layer ${digest} has the digest ${found}`)
  }

  /** Removes what has arrived of a layer. */
  forget(namespace: string, digest: string): Promise<void> {
    const path = this.#fileOf(namespace, digest)
    this.#awaited.get(path)?.expiry.cancel()
    this.#awaited.delete(path)
    return rm(path, { force: true })
  }

  /** The files stay: a daemon that starts removes them. */
  stop(): void {
    for (const { expiry } of this.#awaited.values()) expiry.cancel()
    this.#awaited.clear()
  }

  #await(namespace: string, digest: string, size: number): void {
    const path = this.#fileOf(namespace, digest)
    this.#awaited.get(path)?.expiry.cancel()
    const expiry = this.#clock.after(uploadIdleMs, () => {
      this.forget(namespace, digest).catch((error: unknown) =>
        this.#logger.warn('what is left of an upload could not be removed', { path, error }),
      )
    })
    this.#awaited.set(path, { namespace, size, expiry })
  }

  #fileOf(namespace: string, digest: string): string {
    return join(this.#directory, `${namespace}.${hashOf(digest)}`)
  }
}
