// How much room this process's heaps get. V8's own rule is a tenth more than is in use before it looks through all of a
// heap, which for an idle peer is right: its memory is missed elsewhere. One that is written to all the time would look
// through everything every second or two, and that was a fifth of what a write cost. So a peer with many objects or
// much to do gets more, and gives it back when it rests.
import { type EventLoopUtilization, performance } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import { deferCompaction } from './compaction.ts'
import { collectAfterBurst, largeHeapBytes } from './settling.ts'

const largePercent = 30
/**
 * What a busy thread's heap may grow by. With a third of it a write took a tenth more processor time, and a peer with
 * 10,000 Pods 20 MiB less.
 */
const busyBytes = 90 * 1024 * 1024
const busyMostPercent = 150
const lookEveryMs = 1_000
/** The main thread is busy if it has worked for more than this share of so many looks. */
const busyShare = 0.2
const looksOfWork = 10
/** So many looks without much to do: a burst is over, and the next one does not follow at once. */
const looksOfRest = 20

/** By how many percent of what is in use a heap may grow; 0 leaves it to V8. */
export function heapGrowth(usedBytes: number, isInBurst: boolean): number {
  if (isInBurst) return Math.max(largePercent, Math.min(busyMostPercent, Math.round((100 * busyBytes) / usedBytes)))
  return usedBytes >= largeHeapBytes ? largePercent : 0
}

/**
 * Tells when a burst of work begins and ends. A pause does not end it: V8 collects in pauses, and sets its next limit
 * by the rule of that moment. By its own rule it would meet the next requests with a collection every second.
 */
export class Bursts {
  readonly #latest: number[] = []
  readonly #looksOfMemory: number
  #calmLooks = Number.POSITIVE_INFINITY

  /** `looksOfMemory`: for how many looks after a burst is over something of it is still in use. */
  constructor(looksOfMemory = 0) {
    this.#looksOfMemory = looksOfMemory
  }

  /** `utilization`: how busy the thread was since the last look. A burst is `over` once, and later `forgotten` once. */
  look(utilization: number): 'on' | 'over' | 'forgotten' | 'none' {
    if (this.#latest.push(utilization) > looksOfWork) this.#latest.shift()
    const isBusy = this.#latest.reduce((sum, one) => sum + one, 0) > busyShare * looksOfWork
    this.#calmLooks = isBusy ? 0 : this.#calmLooks + 1
    if (this.#calmLooks <= looksOfRest) return this.#calmLooks === looksOfRest ? 'over' : 'on'
    return this.#calmLooks === looksOfRest + this.#looksOfMemory ? 'forgotten' : 'none'
  }
}

/** What follows a burst. */
export interface AfterBurst {
  /**
   * For so long the process remembers what the burst has changed. Then that is garbage too, and a resting thread would
   * never collect it.
   */
  readonly rememberedMs: number
  /** Called each time that its garbage was collected. */
  readonly collected: () => void
}

/**
 * Lets heaps grow as is right for the size of this thread's and for what it does, until it is called off. V8 has one
 * rule for all threads.
 */
export function adaptHeapGrowth(clock: Clock, after?: AfterBurst): Timer {
  const bursts = new Bursts(Math.ceil((after?.rememberedMs ?? 0) / lookEveryMs))
  let before: EventLoopUtilization = performance.eventLoopUtilization()
  let looks = 0
  let percent = 0
  let isCollecting = false
  return every(clock, lookEveryMs, () => {
    const burst = bursts.look(performance.eventLoopUtilization(before).utilization)
    // With a flag that is not as usual, V8 refuses the compiled code that a start loads and keeps.
    const wanted = ++looks < looksOfWork ? 0 : heapGrowth(getHeapStatistics().used_heap_size, burst === 'on')
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`)
    percent = wanted
    if ((burst === 'over' || burst === 'forgotten') && !isCollecting) {
      isCollecting = true
      collectAfterBurst(() => {
        isCollecting = false
        after?.collected()
      })
    }
    // The collection after the burst allows it again.
    if (looks >= looksOfWork && (burst === 'on' || isCollecting)) deferCompaction()
    before = performance.eventLoopUtilization()
  })
}
