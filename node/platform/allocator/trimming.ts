// Has glibc give back what is free between the pieces that are in use, see malloc_trim(3). By itself it gives back only the ends of its arenas,
// and V8's compilers leave 10 to 16 MiB of holes in them. Node has no call for that, so a package makes it, in a thread that ends
// at once: in a thread that stays, the package would take a part of what it saves.
import { Worker } from 'node:worker_threads'
import type { Logger } from '../../base/logger.ts'

/**
 * Call once, when the start is over: each call leaves 50 KiB behind. From then on the process gets no pages of 2 MiB. Resolves when it is done; if it
 * cannot be done the log says why, and the process keeps that memory.
 */
export function trimAllocator(logger: Logger): Promise<void> {
  // No flags of the main program: some are refused for a file.
  const worker = new Worker(new URL('./trim-worker.ts', import.meta.url), { name: 'trim', execArgv: [] })
  worker.on('error', (error) => logger.warn('free memory could not be given back to the system', { error }))
  return new Promise((resolve) => worker.once('exit', () => resolve()))
}
