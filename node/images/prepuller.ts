// Pulls the pinned images of deployed projects before this full peer needs them, so that a service can fail over after
// its registry has deleted the digest. Each peer decides for itself; nothing is stored, and no workload is changed.
import { randomUUID } from 'node:crypto'
import { retryWaitMs } from '../base/back-off.ts'
import { afterAbout, type Clock, type Timer } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Images } from '../kubelet/images/images.ts'
import type { PullCredentials } from '../kubelet/images/pull-rights.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import type { StateReader, StoredValue } from '../store/types.ts'
import { imageLookMs, prepullBackOff, prepullLookMs } from './limits.ts'
import { type PinnedImage, pinnedImagesIn, workloadPrefixes } from './model/pinned.ts'
import type { Holders } from './peers.ts'
import { prepullingNodes, unpackedBytes } from './plan.ts'

/** What pre-pulling uses of the daemon. */
export interface PrepullerDeps {
  readonly images: Pick<Images, 'ensure' | 'presentFor' | 'pinned' | 'checkRoom'>
  readonly peers: Pick<Holders, 'self' | 'alive'>
  readonly state: Pick<StateReader, 'range'>
  readonly nodes: () => readonly Node[]
  readonly credentials: (namespace: string, image: string) => Promise<readonly PullCredentials[]>
  readonly clock: Clock
  readonly logger: Logger
}

interface Attempt {
  readonly failures: number
  readonly againAtMs: number
}

/** Each project has its own right to an image. */
const keyOf = ({ name, pod }: PinnedImage): string => `${pod.metadata.namespace} ${name}`

/** Pulls one image at a time. */
export class Prepuller implements Startable {
  readonly #deps: PrepullerDeps
  /** Stored rows never change, so each is read once. */
  readonly #read = new WeakMap<StoredValue, readonly PinnedImage[]>()
  readonly #attempts = new Map<string, Attempt>()
  #timer: Timer | undefined
  #isStopped = false

  constructor(deps: PrepullerDeps) {
    this.#deps = deps
  }

  start(): Promise<void> {
    this.#schedule()
    return Promise.resolve()
  }

  /** Does not wait for a pull, which may take minutes. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    return Promise.resolve()
  }

  /** Pulls what this peer should have and lacks. */
  async look(): Promise<void> {
    const { images, peers, state, nodes } = this.#deps
    const pinned = workloadPrefixes.flatMap((prefix) => state.range(prefix).items).flatMap((row) => this.#imagesOf(row))
    images.pinned = new Set(pinned.map(({ name }) => name))
    const keys = new Set(pinned.map(keyOf))
    for (const key of this.#attempts.keys()) if (!keys.has(key)) this.#attempts.delete(key)
    if (pinned.length === 0) return
    const alive = new Set([peers.self, ...peers.alive()])
    const candidates = nodes().filter(({ metadata }) => alive.has(metadata.name ?? ''))
    for (const image of pinned) {
      if (this.#isStopped) return
      if (prepullingNodes(image, candidates).includes(peers.self)) await this.#attempt(image)
    }
  }

  #schedule(): void {
    const { clock, logger } = this.#deps
    if (this.#isStopped) return
    this.#timer = afterAbout(clock, prepullLookMs, () => {
      void this.look()
        .catch((error: unknown) => logger.warn('the images of projects could not be listed', { error }))
        .finally(() => this.#schedule())
    })
  }

  #imagesOf(row: StoredValue): readonly PinnedImage[] {
    return this.#read.getOrInsertComputed(row, () => pinnedImagesIn(new TextDecoder().decode(row.value)))
  }

  async #attempt(image: PinnedImage): Promise<void> {
    const { clock, logger } = this.#deps
    const last = this.#attempts.get(keyOf(image))
    if (last !== undefined && clock.bootMs() < last.againAtMs) return
    const reason = await this.#pull(image).catch(messageOf)
    const failures = reason === undefined ? 0 : (last?.failures ?? 0) + 1
    const waitMs = reason === undefined ? imageLookMs : retryWaitMs(clock, prepullBackOff, failures)
    this.#attempts.set(keyOf(image), { failures, againAtMs: clock.bootMs() + waitMs })
    if (reason !== undefined) logger.warn('an image could not be pulled for failover', { image: image.name, reason })
  }

  /** Answers why the image is not here, if it is not. */
  async #pull({ name, pod }: PinnedImage): Promise<string | undefined> {
    const { images, nodes } = this.#deps
    const credentials = await this.#deps.credentials(pod.metadata.namespace ?? '', name)
    if ((await images.presentFor(name, credentials)) !== undefined) return undefined
    await images.checkRoom(unpackedBytes(name, nodes()))
    const result = await images.ensure(randomUUID(), { image: name }, credentials, () => undefined)
    return result.ok ? undefined : result.message
  }
}
