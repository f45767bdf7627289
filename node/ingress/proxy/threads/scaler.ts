// Measures the proxy's load, and carries out what plan.ts decides: adds and retires threads, and gives memory back.
import { availableParallelism } from 'node:os'
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from '../../../base/logger.ts'
import { collectGarbage } from '../../../platform/tuning/settling.ts'
import { trimAllocator } from '../../../platform/tuning/trimming.ts'
import { type Footprint, keptLoads, shouldCollect, wantedThreads } from './plan.ts'
import type { ThreadPool } from './pool.ts'

const checkEveryMs = 1_000
/** The main thread accepts all connections, and could not keep more threads busy. */
const maxThreads = Math.min(availableParallelism(), 8)
/** By then the workers have collected too, and V8 has freed the buffers. */
const trimAfterMs = 2_000

/** Runs from its creation until `stop`. It is for a process that does little else. */
export class Scaler {
  readonly #pool: ThreadPool
  readonly #logger: Logger
  readonly #timer = setInterval(() => this.#check(), checkEveryMs).unref()
  #loads: readonly number[] = []
  #before = performance.eventLoopUtilization()
  /** Undefined during a collection. */
  #settled: Footprint | undefined

  constructor(pool: ThreadPool, logger: Logger) {
    this.#pool = pool
    this.#logger = logger
    this.#settled = this.#footprint()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  #check(): void {
    const pool = this.#pool
    this.#loads = [...this.#loads, this.#takeLoad()].slice(-keptLoads)
    pool.resize(wantedThreads(this.#loads, pool.size, maxThreads))
    pool.check()
    if (this.#settled !== undefined && shouldCollect(this.#loads, this.#settled, this.#footprint()))
      void this.#collect()
  }

  #takeLoad(): number {
    const { active, idle } = performance.eventLoopUtilization(this.#before)
    this.#before = performance.eventLoopUtilization()
    return this.#pool.workers.reduce((sum, worker) => sum + worker.takeBusyMs(), active) / (active + idle)
  }

  #footprint(): Footprint {
    const { connections, workers } = this.#pool
    // Resident memory is read from a file, and a flood of connections may leave no descriptor for that.
    try {
      return { residentBytes: process.memoryUsage.rss(), connections, threads: workers.length }
    } catch {
      return { residentBytes: 0, connections, threads: workers.length }
    }
  }

  async #collect(): Promise<void> {
    const before = this.#footprint()
    this.#settled = undefined
    try {
      this.#pool.tellAll({ kind: 'collect' })
      collectGarbage()
      await sleep(trimAfterMs)
      await trimAllocator(this.#logger)
    } finally {
      // Load that has begun meanwhile must not become the new normal.
      this.#settled = { ...before, residentBytes: Math.min(before.residentBytes, this.#footprint().residentBytes) }
    }
  }
}
