// Returns unused memory to the system. V8 collects garbage only while a thread allocates, and glibc returns only the
// ends of its arenas, so a process would otherwise keep the size of its highest load.
import { getHeapStatistics } from 'node:v8'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'

const checkEveryMs = 5_000
/** Of one core. A process that uses more may have clients, who would notice a pause. */
const idleCpuShare = 0.05
/** A shorter rest may be a gap between two bursts. */
const idleChecks = 4
/** The pause of a collection grows with the heap, so the garbage must too. */
const worthwhileGrowth = 1.2

/** Runs a full collection in this thread and shrinks its heap. Without `--expose-gc`, that is left to V8. */
export function collectGarbage(): void {
  globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' })
}

let glibc: Promise<{ trim(): void } | void> | undefined

/** Returns the free pages of glibc's arenas. If the native package cannot be loaded, the log says so once. */
export async function trimAllocator(logger: Logger): Promise<void> {
  glibc ??= import('./glibc.ts').catch((error: unknown) => {
    logger.warn('free memory cannot be returned to the system', { error })
  })
  const loaded = await glibc
  loaded?.trim()
}

/** Decides when a forced collection is worth its pause. */
export class IdleCollection {
  #idleChecks = 0
  /** Since the last collection. */
  #lowestBytes = 0

  /** Call at each check, with the cores used since the last one and the size of heap and buffers. */
  isDue(cpuShare: number, sizeBytes: number): boolean {
    this.#idleChecks = cpuShare > idleCpuShare ? 0 : this.#idleChecks + 1
    this.#lowestBytes = Math.min(this.#lowestBytes, sizeBytes)
    if (this.#idleChecks < idleChecks || sizeBytes < this.#lowestBytes * worthwhileGrowth) return false
    this.#lowestBytes = Infinity
    return true
  }
}

/** Trims the allocator at intervals, and collects this thread's garbage while the process is idle. */
export function releaseMemory(clock: Clock, logger: Logger): Timer {
  const collection = new IdleCollection()
  let cpuBefore = process.cpuUsage()
  return every(clock, checkEveryMs, () => {
    const { user, system } = process.cpuUsage(cpuBefore)
    const cpuShare = (user + system) / 1_000 / checkEveryMs
    const heap = getHeapStatistics()
    if (collection.isDue(cpuShare, heap.total_physical_size + heap.external_memory)) collectGarbage()
    cpuBefore = process.cpuUsage()
    void trimAllocator(logger)
  })
}
