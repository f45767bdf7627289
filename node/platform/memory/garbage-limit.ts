// Limits the garbage of a busy thread on a small node. V8 lets each thread gather 32 to 64 MiB of unused buffers
// before it collects, whatever the machine's size, and has no flag to lower that.
import { getHeapStatistics } from 'node:v8'
import { isSmallNode } from './capacity.ts'

const checkEveryMs = 100
/** More than the young generation holds, which V8 collects by itself. */
const minGrowthBytes = 8 * 2 ** 20
/** The pause of a collection grows with the heap, so the garbage must too. */
const growthShare = 0.2
/** A buffer's memory stays with the allocator for a while after it is freed, so it counts more. */
const bufferWeight = 2

/**
 * Call once in each thread. It does not keep the thread alive, and does nothing on a larger node. `onFreed` is called
 * shortly after each collection.
 */
export function limitGarbage(onFreed?: () => void, isNeeded = isSmallNode()): void {
  if (!isNeeded) return
  let lowestBytes = Infinity
  const check = (): void => {
    if (lowestBytes === Infinity) onFreed?.()
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    const sizeBytes = heapBytes + bufferWeight * bufferBytes
    lowestBytes = Math.min(lowestBytes, sizeBytes)
    if (sizeBytes - lowestBytes < Math.max(minGrowthBytes, heapBytes * growthShare)) return
    globalThis.gc?.()
    // Buffers are freed in the background, so the new size is known only at the next check.
    lowestBytes = Infinity
  }
  setInterval(check, checkEveryMs).unref()
}
