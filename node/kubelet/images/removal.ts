// Makes room on a disk that fills: removes images that no container uses, the longest unused first. Images that were loaded by
// hand or uploaded stay, since no registry could give them again, and so does the sandboxes' own. Source: Kubernetes documentation, Garbage
// Collection of unused images.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { runtimeError } from '../errors.ts'
import { imageCheckMs, imageLeastAgeMs, imageRemovalFromShare, imageRemovalToShare } from '../limits.ts'
import type { MachineUse } from '../machine.ts'
import type { Runtime, RuntimeImage } from '../runtime/types.ts'
import { isIrreplaceable } from './names.ts'

export interface ImageRemovalDeps {
  readonly runtime: Pick<Runtime, 'listImages' | 'usedImages' | 'removeImage' | 'imageFilesystem'>
  readonly clock: Clock
  readonly logger: Logger
  /** The disk that holds the folder; without one, the daemon's own. */
  readonly disk: (folder: string | undefined) => Promise<Pick<MachineUse, 'diskBytes' | 'diskAvailableBytes'>>
  /** Whether a deployed project names this digest. Its registry may have deleted it, so it goes only to avoid evictions, and last. */
  readonly isPinned: (name: string) => boolean
  /** Tells people that there is too little to remove; false when it could not yet. */
  readonly onShort: (message: string) => boolean
}

const isSandboxImage = (image: RuntimeImage): boolean => image.tags.some((tag) => /\/pause:[^/]*$/.test(tag))

export class ImageRemoval {
  readonly #deps: ImageRemovalDeps
  /** By id: when the image was in use for the last time, or was first seen. */
  readonly #usedMs = new Map<string, number>()
  #lookedMs = Number.NEGATIVE_INFINITY
  /** People know that there is too little to remove: its numbers change, so each further word would be an Event of its own. */
  #isTold = false
  #isShort = false

  constructor(deps: ImageRemovalDeps) {
    this.#deps = deps
  }

  /** Whether the disk was nearly full at the last look. */
  get isShort(): boolean {
    return this.#isShort
  }

  /** Looks, unless it has lately. Rejects with runtimeError. */
  async look(isUrgent = false): Promise<void> {
    const { clock, runtime } = this.#deps
    const nowMs = clock.bootMs()
    if (nowMs < this.#lookedMs + imageCheckMs) return
    this.#lookedMs = nowMs
    const [images, used] = await Promise.all([runtime.listImages(), runtime.usedImages()])
    const isUsed = (image: RuntimeImage): boolean => [image.id, ...image.tags, ...image.digests].some((name) => used.has(name))
    for (const image of images) if (isUsed(image) || !this.#usedMs.has(image.id)) this.#usedMs.set(image.id, nowMs)
    for (const id of this.#usedMs.keys()) if (!images.some((image) => image.id === id)) this.#usedMs.delete(id)
    const toFreeBytes = await this.#toFree()
    this.#isShort = toFreeBytes > 0
    if (toFreeBytes <= 0) return
    const unusedMs = (image: RuntimeImage): number => nowMs - (this.#usedMs.get(image.id) ?? nowMs)
    const removable = images.filter((image) => !isIrreplaceable(image) && !isSandboxImage(image) && !isUsed(image) && unusedMs(image) >= imageLeastAgeMs)
    removable.sort((a, b) => unusedMs(b) - unusedMs(a))
    const pinned = removable.filter(({ digests }) => digests.some((name) => this.#deps.isPinned(name)))
    const others = removable.filter((image) => !pinned.includes(image))
    await this.#remove(isUrgent ? [...others, ...pinned] : others, toFreeBytes)
  }

  /** Looks at once, because Pods are about to be evicted. Answers false: a second look would find no more. Rejects with runtimeError. */
  async makeRoom(): Promise<false> {
    this.#lookedMs = Number.NEGATIVE_INFINITY
    await this.look(true)
    return false
  }

  async #toFree(): Promise<number> {
    // Images may lie on another disk than the daemon's data: to remove them would not help there.
    const { diskBytes, diskAvailableBytes } = await this.#deps.disk((await this.#deps.runtime.imageFilesystem())?.mountpoint)
    const inUseBytes = diskBytes - diskAvailableBytes
    const toFreeBytes = Math.ceil(inUseBytes - diskBytes * imageRemovalToShare)
    if (toFreeBytes <= 0) this.#isTold = false
    return inUseBytes < diskBytes * imageRemovalFromShare ? 0 : toFreeBytes
  }

  async #remove(images: readonly RuntimeImage[], toFreeBytes: number): Promise<void> {
    let freedBytes = 0
    for (const image of images) {
      if (freedBytes >= toFreeBytes) return
      try {
        await this.#deps.runtime.removeImage(image.id)
      } catch (error) {
        if (!runtimeError.is(error)) throw error
        this.#deps.logger.warn('an unused image could not be removed', { image: image.tags[0] ?? image.id, error })
        continue
      }
      this.#deps.logger.info('the disk is nearly full: an unused image was removed', { image: image.tags[0] ?? image.id, bytes: image.sizeBytes })
      freedBytes += image.sizeBytes
      // If it is pulled again before the next look, it must count as new.
      this.#usedMs.delete(image.id)
    }
    if (freedBytes >= toFreeBytes || this.#isTold) return
    this.#isTold = this.#deps.onShort(`Failed to garbage collect required amount of images. Attempted to free ${toFreeBytes} bytes, but only found ${freedBytes} bytes eligible to free.`)
  }
}
