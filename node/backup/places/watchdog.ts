// Gives every step of a backup a deadline for progress. It sees each request to the place and each chunk of bytes,
// reports a step that has stalled, and gives it up later. A system call on a dead share cannot be cancelled, so the
// step is left behind, and whatever follows it fails.
import { isAbsolute } from 'node:path'
import { Readable } from 'node:stream'
import { type Clock, every } from '../../base/clock.ts'
import { placeFailed } from '../errors.ts'
import { localStepMs, partBytes, progressDeadlineMs, stalledAfterMs, uploadLeastBytesPerMs } from '../limits.ts'
import type { Place } from './types.ts'

const lookMs = 1_000

/**
 * The folders in which a step that was left behind has not returned. Each such step occupies one of the few threads
 * that the daemon has for files, so these folders get no further one.
 */
const hungFolders = new Set<string>()

/** What the owner of a watchdog wants to know. Both are called every second. */
export interface Watching {
  /** Throws if the work is no longer wanted. */
  readonly check?: (() => void) | undefined
  /** Gets the step that has stalled, in words, or undefined. */
  readonly report?: ((stalled: string | undefined) => void) | undefined
}

interface Step {
  readonly doing: string
  /** On the boot clock. It lies ahead while bytes may be on a slow line, or this node is working. */
  silentFromMs: number
  readonly ended: Promise<unknown>
}

/** Watches one piece of work in one place. */
export class Watchdog {
  readonly #clock: Clock
  readonly #place: Place
  readonly #watching: Watching
  readonly #steps = new Set<Step>()
  readonly #stopped = new AbortController()
  #progressMs: number

  constructor(clock: Clock, place: Place, watching: Watching = {}) {
    this.#clock = clock
    this.#place = place
    this.#watching = watching
    this.#progressMs = clock.bootMs()
  }

  /**
   * Runs the work with the watched place. Work that waits by a deadline of its own calls `proceed` meanwhile, which
   * throws once it has been given up. Throws SHOAL_BACKUP_PLACE_FAILED, and what `check` throws.
   */
  async run<T>(work: (place: Place, proceed: () => void) => Promise<T>): Promise<T> {
    if (hungFolders.has(this.#place.address))
      throw this.#failure('start a backup', 'an earlier request to this folder has still not returned')
    const { signal } = this.#stopped
    const stopping = Promise.withResolvers<never>()
    signal.addEventListener('abort', () => stopping.reject(signal.reason))
    const timer = every(this.#clock, lookMs, () => {
      try {
        this.#look()
      } catch (error) {
        this.#stopped.abort(error)
      }
    })
    try {
      return await Promise.race([work(this.#watched(), () => this.#proceed()), stopping.promise])
    } finally {
      timer.cancel()
    }
  }

  #proceed(): void {
    this.#stopped.signal.throwIfAborted()
    this.#watching.check?.()
    this.#progressMs = this.#clock.bootMs()
  }

  #failure(doing: string, reason: string): Error {
    return placeFailed.make({ address: this.#place.address, doing, reason })
  }

  #look(): void {
    const { address } = this.#place
    const [step] = [...this.#steps].sort((a, b) => a.silentFromMs - b.silentFromMs)
    const { doing, silentFromMs } = step ?? { doing: 'make a backup', silentFromMs: this.#progressMs + localStepMs }
    const silentMs = this.#clock.bootMs() - silentFromMs
    const isStalled = silentMs >= stalledAfterMs
    try {
      this.#watching.check?.()
      if (silentMs >= progressDeadlineMs)
        throw this.#failure(doing, `there was no progress for ${progressDeadlineMs / 60_000} minutes`)
    } catch (error) {
      if (isStalled && step !== undefined && isAbsolute(address)) {
        hungFolders.add(address)
        void step.ended.then(() => hungFolders.delete(address))
      }
      throw error
    }
    this.#watching.report?.(isStalled ? `the attempt to ${doing} in ${address} makes no progress` : undefined)
  }

  /** `allow` gives the step so much time from now on, before its silence counts. */
  async #step<T>(doing: string, act: (allow: (ms: number) => void) => Promise<T>): Promise<T> {
    this.#proceed()
    const ended = Promise.withResolvers<void>()
    const step: Step = { doing, silentFromMs: this.#clock.bootMs(), ended: ended.promise }
    this.#steps.add(step)
    try {
      return await act((ms) => (step.silentFromMs = this.#clock.bootMs() + ms))
    } finally {
      this.#steps.delete(step)
      this.#progressMs = this.#clock.bootMs()
      ended.resolve()
    }
  }

  /** A bucket collects a part before it sends it, and every place reads the whole file back at the end. */
  async *#sent(content: AsyncIterable<Uint8Array>, allow: (ms: number) => void): AsyncGenerator<Uint8Array> {
    let sizeBytes = 0
    allow(localStepMs)
    for await (const chunk of content) {
      this.#proceed()
      sizeBytes += chunk.length
      allow(Math.min(sizeBytes, partBytes) / uploadLeastBytesPerMs)
      yield chunk
      allow(localStepMs)
    }
    this.#proceed()
    allow((Math.min(sizeBytes, partBytes) + sizeBytes) / uploadLeastBytesPerMs)
  }

  async *#received(name: string, source: Readable): AsyncGenerator<Uint8Array> {
    const chunks: AsyncIterator<Uint8Array> = source[Symbol.asyncIterator]()
    for (;;) {
      const next = await this.#step(`read ${name}`, () => chunks.next())
      if (next.done === true) return
      yield next.value
    }
  }

  #watched(): Place {
    const place = this.#place
    const listing = 'list files'
    return {
      address: place.address,
      get warning() {
        return place.warning
      },
      save: (name, content) => this.#step(`save ${name}`, (allow) => place.save(name, this.#sent(content, allow))),
      keepsDeleted: () => this.#step('read the settings', async () => (await place.keepsDeleted?.()) === true),
      copy: (from, to) => this.#step(`copy ${from}`, () => place.copy(from, to)),
      open: async (name, range) => {
        const source = await this.#step(`read ${name}`, () => place.open(name, range))
        return Readable.from(this.#received(name, source), { objectMode: false }).once('close', () => source.destroy())
      },
      list: (prefix) => this.#step(listing, () => place.list(prefix)),
      listBelow: (folder) => this.#step(listing, () => place.listBelow(folder)),
      folders: (folder) => this.#step(listing, () => place.folders(folder)),
      remove: (name) => this.#step(`remove ${name}`, () => place.remove(name)),
      removeBelow: (folder) => this.#step(`remove ${folder}`, () => place.removeBelow(folder)),
    }
  }
}
