// How long a thread has waited for a processor, as Linux counts it: ready to run, and others ran instead, or its
// control group had used up its time.
import { openSync, readSync } from 'node:fs'
import { ifMissing } from './failures.ts'

const sizeBytes = 128

/** Of the main thread; any thread of the process may ask. */
export const mainThreadWait = (): (() => number) => waitIn('/proc/self/schedstat')

/** Of the thread that calls this. */
export const ownThreadWait = (): (() => number) => waitIn('/proc/thread-self/schedstat')

/** Answers the milliseconds since the thread began; always 0 where the kernel does not count them. */
function waitIn(file: string): () => number {
  const open = (): number | undefined => {
    try {
      return openSync(file, 'r')
    } catch (error) {
      return ifMissing(undefined)(error)
    }
  }
  const handle = open()
  if (handle === undefined) return () => 0
  const buffer = Buffer.alloc(sizeBytes)
  // Nanoseconds that it ran, nanoseconds that it waited, and how often it ran
  // (Documentation/scheduler/sched-stats.rst).
  return () => Number(buffer.toString('latin1', 0, readSync(handle, buffer, 0, sizeBytes, 0)).split(' ')[1]) / 1e6
}
