// Measures the proxy's load, and carries out what plan.ts decides: adds and retires threads, and gives memory back.
import { availableParallelism } from 'node:os'
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'
import type { Logger } from '../../../base/logger.ts'
import { expecting } from '../../../platform/failures.ts'
import { idleCpuMs } from '../../../platform/kernel/run-queue.ts'
import { memoryCapacityBytes } from '../../../platform/memory/capacity.ts'
import { collectGarbage, trimAllocator } from '../../../platform/memory/release.ts'
import { type Footprint, keptLoads, type Load, maxThreadsFor, shouldCollect, wantedThreads } from './plan.ts'
import type { ThreadPool } from './pool.ts'

const checkEveryMs = 1_000
const maxThreads = maxThreadsFor(availableParallelism(), memoryCapacityBytes())
/** By then the workers have collected too, and V8 has freed the buffers. */
const trimAfterMs = 2_000

/** These figures are read from files, and a flood of connections may leave no descriptor for that. */
function readOr(otherwise: number, read: () => number): number {
  try {
    return read()
  } catch (error) {
    return expecting(['EMFILE', 'ENFILE'], otherwise)(error)
  }
}

/** Runs from its creation until `stop`. It is for a process that does little else. */
export class Scaler {
  readonly #pool: ThreadPool
  readonly #logger: Logger
  readonly #timer = setInterval(() => this.#check(), checkEveryMs).unref()
  #loads: readonly Load[] = []
  #before = performance.eventLoopUtilization()
  #cpuBefore = process.cpuUsage()
  #idleMsBefore = Number.NaN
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
    const load = { busy: this.#takeBusyThreads(), idleCores: this.#takeIdleCores() }
    this.#loads = [...this.#loads, load].slice(-keptLoads)
    pool.resize(wantedThreads(this.#loads, pool.size, maxThreads))
    pool.check()
    if (this.#settled !== undefined && shouldCollect(this.#loads, this.#settled, this.#footprint()))
      void this.#collect()
  }

  /** Time spent waiting for a CPU or for swap does not count, because another thread would wait too. */
  #takeBusyThreads(): number {
    const { user, system } = process.cpuUsage(this.#cpuBefore)
    this.#cpuBefore = process.cpuUsage()
    const { active, idle } = performance.eventLoopUtilization(this.#before)
    this.#before = performance.eventLoopUtilization()
    const busyMs = this.#pool.workers.reduce((sum, worker) => sum + worker.takeBusyMs(), active)
    return Math.min(busyMs, (user + system) / 1_000) / (active + idle)
  }

  #takeIdleCores(): number {
    const before = this.#idleMsBefore
    this.#idleMsBefore = readOr(Number.NaN, idleCpuMs)
    return (this.#idleMsBefore - before) / checkEveryMs
  }

  #footprint(): Footprint {
    const { connections, workers } = this.#pool
    const residentBytes = readOr(0, () => process.memoryUsage.rss())
    return { residentBytes, bufferBytes: getHeapStatistics().external_memory, connections, threads: workers.length }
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
      const { residentBytes, bufferBytes } = this.#footprint()
      // Load that has begun meanwhile must not become the new normal.
      this.#settled = { ...before, bufferBytes, residentBytes: Math.min(before.residentBytes, residentBytes) }
    }
  }
}
