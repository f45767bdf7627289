// Keeps an idle daemon at the size that it has after settling. Left alone it grows by about 15 MiB: V8 lets 8 MiB of
// garbage pile up between full collections, and its compilers leave free pages inside glibc's arenas.
import { getHeapStatistics } from 'node:v8'
import type { Logger } from '../../base/logger.ts'
import { collectHeap, idleProcessShare, isMachineBusy } from './settling.ts'

const checkEveryMs = 15_000
/** A minute, in which an idle daemon makes 2 to 3 MiB of old garbage. */
const checksPerCollection = 4
/** A larger heap is left to V8: the pause grows with the heap, and the saving does not. */
const maxHeapBytes = 64 * 1024 * 1024

/** What one check finds. */
export interface IdleCheck {
  /** The processors that the process has used since the last check. */
  readonly processShare: number
  readonly heapBytes: number
  /** Whether threads wait for a processor, which would lengthen a pause. */
  readonly isCrowded: boolean
}

/** Decides how memory is released at each check. */
export class IdleRelease {
  #idleChecks = 0

  /** A collection is followed by a trim. */
  next({ processShare, heapBytes, isCrowded }: IdleCheck): 'nothing' | 'trim' | 'collect' {
    if (processShare > idleProcessShare || heapBytes > maxHeapBytes) {
      this.#idleChecks = 0
      return 'nothing'
    }
    if (++this.#idleChecks < checksPerCollection || isCrowded) return 'trim'
    this.#idleChecks = 0
    return 'collect'
  }
}

function startChecks(trim: () => void): void {
  const release = new IdleRelease()
  let usedBefore = process.cpuUsage()
  setInterval(() => {
    const { user, system } = process.cpuUsage(usedBefore)
    const step = release.next({
      processShare: (user + system) / 1_000 / checkEveryMs,
      heapBytes: getHeapStatistics().used_heap_size,
      isCrowded: isMachineBusy(),
    })
    if (step === 'collect') collectHeap('regular')
    if (step !== 'nothing') trim()
    usedBefore = process.cpuUsage()
  }, checkEveryMs).unref()
}

/** Call once, in the main thread, when it has settled. It goes on until the process ends. */
export function releaseWhileIdle(logger: Logger): Promise<void> {
  return import('./glibc.ts').then(
    ({ trim }) => startChecks(trim),
    (error: unknown) => logger.warn('free memory cannot be given back while the daemon is idle', { error }),
  )
}
