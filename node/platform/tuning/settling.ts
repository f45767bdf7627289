// What is due when a thread has started: to keep the compiled form of its sources for the next start, and to give
// memory back. V8 leaves what starting has used there for as long as little is made anew, which in an idle daemon is
// for good.
import { performance } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { allowCompaction } from './compaction.ts'
import { expecting } from '../failures.ts'
import { threadsWait } from '../kernel/run-queue.ts'
import { keepCompiledCode } from '../linked/kept-code.ts'

/** By then it has run what a start runs. Later: a daemon that is killed so soon comes back more slowly. */
export const keepAfterMs = 4_000

/**
 * By then a peer has served its first requests, and has the state. Sooner: more garbage comes after it; later: memory
 * is missed for longer.
 */
const settledAfterMs = 30_000

/**
 * A thread that worked for more than this share of the last seconds is looked at again later. Everybody would wait for
 * it: with 100,000 objects it takes 200 ms. And as long as it works, V8 collects by itself, little by little.
 */
const restfulShare = 0.05
/**
 * The same for all threads together, in processors: every write waits for the peer thread and the log's, however little
 * these have to do.
 */
const restfulProcessShare = 0.2
const lookMs = 5_000

/**
 * Whether a pause would be noticed, by the share of the last seconds that this thread has worked, and all threads of
 * the process.
 */
export const isAtWork = (threadShare: number, processShare: number): boolean =>
  threadShare > restfulShare || processShare > restfulProcessShare

/**
 * So many looks without work are a rest, and no pause between two bursts. Collecting also drops compiled code that the
 * next burst needs.
 */
const restLooks = 4
/** A process that takes more may have clients, who would notice a pause. */
export const idleProcessShare = 0.05
/** A daemon that always has a little to do gives its memory back after so many looks. */
const patienceLooks = 60

/** Tells when a thread may stand still to give memory back. */
export class Calm {
  #looks: number

  /** `looks`: for how many it is known to have been calm. */
  constructor(looks = 0) {
    this.#looks = looks
  }

  /** Whether now is the time, by the shares since the last look. */
  look(threadShare: number, processShare: number): boolean {
    this.#looks = isAtWork(threadShare, processShare) ? 0 : this.#looks + 1
    return this.#looks >= (processShare > idleProcessShare ? patienceLooks : restLooks)
  }
}

/** From here on a heap has many objects that stay. */
export const largeHeapBytes = 100 * 1024 * 1024

/** Call once, when the thread has what it runs. `collected` is called when it has given its memory back. */
export function settle(collected?: () => void): void {
  setTimeout(keepCompiledCode, keepAfterMs).unref()
  setTimeout(() => collectIf(new Calm(), collectStart, collected), settledAfterMs - restLooks * lookMs).unref()
}

/** Gives back what a burst has left that ended some time ago, as soon as nobody would notice. */
export function collectAfterBurst(collected: () => void): void {
  collectIf(new Calm(restLooks), collectGarbage, collected)
}

/** Whether threads wait for a processor. Also true if the process has no file descriptor left to find that out. */
export function isMachineBusy(): boolean {
  try {
    return threadsWait()
  } catch (error) {
    return expecting(['EMFILE', 'ENFILE'], true)(error)
  }
}

function collectIf(calm: Calm, collect: () => void, collected: (() => void) | undefined): void {
  const before = performance.eventLoopUtilization()
  const usedBefore = process.cpuUsage()
  setTimeout(() => {
    const { user, system } = process.cpuUsage(usedBefore)
    const isCalm = calm.look(performance.eventLoopUtilization(before).utilization, (user + system) / 1000 / lookMs)
    // Peers of one machine come to rest together. If all collected at once, the leader would be silent for long enough
    // to be replaced.
    if (!isCalm || isMachineBusy()) return collectIf(calm, collect, collected)
    collect()
    collected?.()
  }, lookMs).unref()
}

/**
 * Takes as long as what is in use is large: some 50 ms for the main thread of an idle peer. Only the last resort, as V8
 * calls it, also gives back the room for young objects, which work has filled. It takes twice as long, so a large heap
 * keeps that.
 */
export function collectGarbage(): void {
  allowCompaction()
  collectHeap(getHeapStatistics().used_heap_size < largeHeapBytes ? 'last-resort' : 'regular')
}

/** V8's `gc` function. It is kept, because getting it takes a new context. */
let gc: unknown

/** Runs a full collection of this thread's heap. */
export function collectHeap(flavor: 'regular' | 'last-resort'): void {
  // By default V8 never flushes a function that has baseline code, which takes only some dozen calls. The flag must
  // stay on, because another thread may be in the middle of a collection that relies on it.
  setFlagsFromString('--flush-baseline-code')
  setFlagsFromString('--expose-gc')
  gc ??= runInNewContext('gc')
  if (typeof gc === 'function') gc({ type: 'major', execution: 'sync', flavor })
}

/**
 * V8's own number: it drops the bytecode of a function that has not run during so many collections of the whole heap.
 */
const usualCodeAge = 6

/**
 * Collects the code of the start too, 12 MiB in the main thread: an idle daemon never collects often enough for V8 to
 * find it old. Optimized functions stay, and any other function is compiled again when it is next called.
 */
export function collectStart(): void {
  setFlagsFromString('--bytecode-old-age=1')
  collectGarbage()
  setFlagsFromString(`--bytecode-old-age=${usualCodeAge}`)
}
