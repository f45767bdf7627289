// Measures how much the folders of this peer's volumes hold, one after the other and in the background. A volume that
// takes long to measure is measured seldom.
import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { runCommand } from '../../../platform/processes.ts'
import { sizeAgainMs, sizeChangeShare, sizeRest, sizeRestMostMs, sizesMost, sizeTimeoutMs } from './limits.ts'
import { hasFolder } from './notes.ts'

export class FolderSizes {
  readonly #clock: Pick<Clock, 'bootMs'>
  readonly #directory: string
  readonly #bytes = new Map<string, number>()
  readonly #dueMs = new Map<string, number>()
  readonly #ended = new AbortController()

  constructor(clock: Pick<Clock, 'bootMs'>, volumesDirectory: string) {
    this.#clock = clock
    this.#directory = volumesDirectory
  }

  /** The sizes of these volumes; where this daemon has not measured one yet, what `earlier` says. */
  of(volumes: readonly string[], earlier: ReadonlyMap<string, number> | undefined): ReadonlyMap<string, number> {
    const sizes = new Map<string, number>()
    for (const volume of volumes.slice(0, sizesMost)) {
      const bytes = this.#bytes.get(volume) ?? earlier?.get(volume)
      if (bytes !== undefined) sizes.set(volume, bytes)
    }
    return sizes
  }

  /** Measures those that are due, and forgets all others. Of `deleted` ones a single measure is enough. */
  async measure(living: readonly string[], deleted: readonly string[]): Promise<void> {
    const wanted = new Set([...living, ...deleted].slice(0, sizesMost))
    for (const known of [this.#bytes, this.#dueMs]) {
      for (const volume of known.keys()) if (!wanted.has(volume)) known.delete(volume)
    }
    const isDeleted = new Set(deleted)
    for (const volume of wanted) {
      const dueMs = this.#dueMs.get(volume) ?? 0
      const isFinal = dueMs === Number.POSITIVE_INFINITY
      const isDue = isDeleted.has(volume) ? !isFinal : isFinal || dueMs <= this.#clock.bootMs()
      if (!isDue || this.#ended.signal.aborted || !(await hasFolder(this.#directory, volume))) continue
      const restMs = await this.#measureOne(volume)
      this.#dueMs.set(volume, isDeleted.has(volume) ? Number.POSITIVE_INFINITY : this.#clock.bootMs() + restMs)
    }
  }

  /** Ends the measure that runs, and begins no other. */
  stop(): void {
    this.#ended.abort()
  }

  /** Answers how long the next measure has to wait. */
  async #measureOne(volume: string): Promise<number> {
    const startedMs = this.#clock.bootMs()
    const limits = { timeoutMs: sizeTimeoutMs, signal: this.#ended.signal }
    // Files that vanish meanwhile make du fail, and its sum is good all the same.
    const { stdout } = await runCommand('du', ['-s', '-x', '-B1', '--', join(this.#directory, volume)], limits)
    const bytes = Number.parseInt(stdout, 10)
    const before = this.#bytes.get(volume)
    const isNews = before === undefined || Math.abs(bytes - before) > before * sizeChangeShare
    if (!Number.isNaN(bytes) && isNews) this.#bytes.set(volume, bytes)
    const tookMs = this.#clock.bootMs() - startedMs
    return Math.min(sizeRestMostMs, Math.max(sizeAgainMs, tookMs * sizeRest))
  }
}
