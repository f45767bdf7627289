// Keeps the images that no registry has. Each machine looks after those that it holds: one that an object names gets a
// copy on another full peer, and an uploaded one that nothing has named for long is removed. Nothing of this is agreed
// or stored: who holds what is asked anew each time. Two peers that decide at once make a copy too many, never one too
// few.
import { retryWaitMs } from '../base/back-off.ts'
import { afterAbout } from '../base/clock.ts'
import type { Clock, Timer } from '../base/clock.ts'
import { CoalescedRun } from '../base/coalesced-run.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Holdings, ImageStore } from '../kubelet/images/types.ts'
import { imageCopies } from '../objects/images/limits.ts'
import { isUploaded } from '../objects/images/reference.ts'
import { peerHoldsImages } from './errors.ts'
import { imageLookAfterChangeMs, imageLookMs } from './limits.ts'
import { Copies } from './copies.ts'
import type { Holders } from './peers.ts'

/** The images that objects name. */
export interface NamedImages {
  readonly images: ReadonlySet<string>
  /** False if this machine may have missed objects, as without a quorum. */
  readonly isCurrent: boolean
}

export interface KeeperDeps {
  readonly store: Pick<ImageStore, 'holdings' | 'collect'>
  readonly peers: Holders
  readonly named: () => Promise<NamedImages>
  readonly clock: Clock
  readonly logger: Logger
}

export interface KeeperOptions {
  /** A guest does not: it has only what its Pods need, and what it sends is not trusted. */
  readonly makesCopies: boolean
  /** How long an uploaded image stays that nothing names. */
  readonly unusedMs: number
}

const namedOf = ({ images }: Holdings, named: NamedImages): readonly string[] =>
  images.map(({ name }) => name).filter((name) => named.images.has(name))

export class ImageKeeper implements Startable {
  readonly #deps: KeeperDeps
  readonly #options: KeeperOptions
  readonly #looks: CoalescedRun
  readonly #periodMs: number
  #failures = 0
  #next: { readonly timer: Timer; readonly atMs: number } | undefined
  #unfollow: (() => void) | undefined
  #isStopped = false

  constructor(deps: KeeperDeps, options: KeeperOptions) {
    this.#deps = deps
    this.#options = options
    this.#periodMs = Math.min(imageLookMs, options.unusedMs / 2)
    const failed = (error: unknown): void =>
      deps.logger.warn('the images of this machine could not be looked after', { error })
    this.#looks = new CoalescedRun({ clock: deps.clock, run: () => this.#look(), failed }, this.#periodMs)
  }

  start(): Promise<void> {
    const { peers } = this.#deps
    this.#lookWithin(this.#periodMs)
    if (!this.#options.makesCopies) return Promise.resolve()
    const alive = (): string => peers.alive().toSorted().join()
    let known = alive()
    this.#unfollow = peers.onChange(() => {
      if (alive() === known) return
      known = alive()
      this.#failures = 0
      this.#lookWithin(imageLookAfterChangeMs)
    })
    // A holder may have died while this daemon was away.
    this.#lookWithin(imageLookAfterChangeMs)
    return Promise.resolve()
  }

  /** Does not wait for a copy that is under way: the other peer takes it, and may need minutes. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#unfollow?.()
    this.#next?.timer.cancel()
    void this.#looks.stop()
    return Promise.resolve()
  }

  /**
   * Before this peer leaves: has others keep all copies of its images. Throws peerHoldsImages if an uploaded one would
   * be lost.
   */
  async handOver(): Promise<void> {
    const { store, peers, logger } = this.#deps
    // A machine whose runtime is broken must be able to leave, and has nothing to give.
    const own = await store
      .holdings()
      .catch((error: unknown) => logger.warn('the images of this machine could not be handed over', { error }))
    if (own === undefined) return
    const copies = new Copies(peers, own)
    const lost: string[] = []
    let reason = 'no suitable node is alive'
    for (const image of namedOf(own, await this.#deps.named())) {
      const { holders, failures } = await copies.ensure(image, imageCopies)
      // One that was loaded by hand went to all peers, and those of older versions do not say that they have it.
      if (holders.length > 0 || !isUploaded(image)) continue
      lost.push(image)
      reason = failures[0] ?? reason
    }
    if (lost.length > 0) throw peerHoldsImages.make({ peer: peers.self, images: lost, reason })
  }

  #lookWithin(delayMs: number): void {
    const { clock } = this.#deps
    const atMs = clock.bootMs() + delayMs
    if (this.#isStopped || (this.#next !== undefined && this.#next.atMs <= atMs)) return
    this.#next?.timer.cancel()
    const timer = afterAbout(clock, delayMs, () => {
      this.#next = undefined
      this.#looks.changed()
    })
    this.#next = { timer, atMs }
  }

  async #look(): Promise<void> {
    let isDone = false
    try {
      isDone = await this.#lookAfter(await this.#deps.store.holdings())
    } finally {
      this.#failures = isDone ? 0 : this.#failures + 1
      const limits = { firstMs: imageLookAfterChangeMs, maxMs: Math.min(imageLookMs, this.#periodMs) }
      this.#lookWithin(isDone ? this.#periodMs : retryWaitMs(this.#deps.clock, limits, this.#failures))
    }
  }

  /** False if a copy is missing that a live peer should have taken. */
  async #lookAfter(own: Holdings): Promise<boolean> {
    const { store, logger } = this.#deps
    // To learn what is named takes a search of all objects, which most machines are spared.
    if (own.images.length === 0) return true
    const named = await this.#deps.named()
    // An image that cannot be removed must not keep the others from their second copy.
    const failed = (error: unknown): void => logger.warn('images that nothing names could not be removed', { error })
    if (named.isCurrent) await store.collect(named.images, this.#options.unusedMs).catch(failed)
    return !this.#options.makesCopies || this.#copy(own, named)
  }

  async #copy(own: Holdings, named: NamedImages): Promise<boolean> {
    const { peers, logger } = this.#deps
    const copies = new Copies(peers, own)
    let isDone = true
    for (const image of namedOf(own, named)) {
      if (this.#isStopped) break
      const { failures } = await copies.ensure(image, imageCopies - 1)
      if (failures.length === 0) continue
      logger.warn('an image that no registry has is on this machine only', { image, failures })
      isDone = false
    }
    return isDone
  }
}
