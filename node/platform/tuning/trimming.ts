// Has glibc give back what is free between the pieces that are in use, see malloc_trim(3). By itself it gives back only
// the ends of its arenas, and V8's compilers leave 10 to 16 MiB of holes in them, a burst of writes about 100. Node has
// no call for that, so a package makes it.
import { setTimeout } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'

/** V8 frees the memory of buffers in another thread, some time after it has collected them. */
const sweepMs = 1_000
/** A smaller process has hardly more holes than the package takes in a thread that stays, which is up to 8 MiB. */
const smallProcessBytes = 180 * 1024 * 1024
const trimEveryMs = 5 * 60_000

const warn = (logger: Logger, error: unknown): void =>
  logger.warn('free memory could not be given back to the system', { error })

/** Each thread that loads the package leaves up to 50 KiB behind for good. */
const maxTrimThreads = 20
let trimThreads = 0

const trimInThisThread = (logger: Logger): Promise<void> =>
  import('./glibc.ts').then(({ trim }) => trim()).catch((error: unknown) => warn(logger, error))

/**
 * Call when the start is over. The first calls run in a thread that ends at once: in one that stays, the package takes
 * a part of what it saves. From then on the process gets no pages of 2 MiB. Resolves when it is done; if it cannot be
 * done the log says why, and the process keeps that memory.
 */
export function trimAllocator(logger: Logger): Promise<void> {
  if (++trimThreads > maxTrimThreads) return trimInThisThread(logger)
  // No flags of the main program: some are refused for a file.
  const worker = new Worker(new URL('./trim-worker.ts', import.meta.url), { name: 'trim', execArgv: [] })
  worker.on('error', (error) => warn(logger, error))
  return new Promise((resolve) => worker.once('exit', () => resolve()))
}

/** The same after the garbage of a burst was collected, unless the process is small. */
export async function trimAfterBurst(logger: Logger): Promise<void> {
  await setTimeout(sweepMs)
  if (process.memoryUsage.rss() < smallProcessBytes) return
  await trimInThisThread(logger)
}

/** The same at intervals: a daemon that never rests would otherwise keep the memory of its highest load. */
export const trimRegularly = (clock: Clock, logger: Logger): Timer =>
  every(clock, trimEveryMs, () => void trimAfterBurst(logger))
