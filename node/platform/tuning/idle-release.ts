// Keeps an idle daemon at the size that it has after settling. Left alone it grows by about 15 MiB: V8 lets 8 MiB of
// garbage pile up between full collections, and its compilers leave free pages inside glibc's arenas.
import { getHeapStatistics } from 'node:v8'
import type { Logger } from '../../base/logger.ts'
import { expecting } from '../failures.ts'
import { collectHeap, idleProcessShare, isMachineBusy } from './settling.ts'

const checkEveryMs = 15_000
/** A minute, in which an idle daemon with Pods makes 2 to 3 MiB of old garbage. */
const checksPerCollection = 4
/** Less growth is not worth the CPU time of a collection. */
const minGrowthBytes = 2 * 1024 * 1024
/** A larger heap is left to V8: the pause grows with the heap, and the saving does not. */
const maxHeapBytes = 64 * 1024 * 1024

/** What one check finds. */
export interface IdleCheck {
  /** The processors that the process has used since the last check. */
  readonly processShare: number
  readonly heapBytes: number
  /** How far resident memory is above its lowest value since the last collection. */
  readonly growthBytes: number
  /** Whether threads wait for a processor, which would lengthen a pause. */
  readonly isCrowded: boolean
}

/** Decides how memory is released at each check. */
export class IdleRelease {
  #idleChecks = 0

  /** A collection is followed by a trim. */
  next({ processShare, heapBytes, growthBytes, isCrowded }: IdleCheck): 'nothing' | 'trim' | 'collect' {
    if (processShare > idleProcessShare || heapBytes > maxHeapBytes) {
      this.#idleChecks = 0
      return 'nothing'
    }
    if (++this.#idleChecks < checksPerCollection || growthBytes < minGrowthBytes || isCrowded) return 'trim'
    this.#idleChecks = 0
    return 'collect'
  }
}

/** 0 if no file descriptor is left to read it. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss()
  } catch (error) {
    return expecting(['EMFILE', 'ENFILE'], 0)(error)
  }
}

function startChecks(trim: () => void): void {
  trim()
  let lowestBytes = residentBytes()
  const release = new IdleRelease()
  let usedBefore = process.cpuUsage()
  setInterval(() => {
    const { user, system } = process.cpuUsage(usedBefore)
    const step = release.next({
      processShare: (user + system) / 1_000 / checkEveryMs,
      heapBytes: getHeapStatistics().used_heap_size,
      growthBytes: residentBytes() - lowestBytes,
      isCrowded: isMachineBusy(),
    })
    // After a regular collection V8 keeps the empty pages for itself.
    if (step === 'collect') collectHeap('last-resort')
    if (step !== 'nothing') trim()
    lowestBytes = step === 'collect' ? residentBytes() : Math.min(lowestBytes, residentBytes())
    usedBefore = process.cpuUsage()
  }, checkEveryMs).unref()
}

/** Call once, in the main thread, when it has settled. It trims at once, and goes on until the process ends. */
export function releaseWhileIdle(logger: Logger): Promise<void> {
  return import('./glibc.ts').then(
    ({ trim }) => startChecks(trim),
    (error: unknown) => logger.warn('free memory cannot be given back while the daemon is idle', { error }),
  )
}
