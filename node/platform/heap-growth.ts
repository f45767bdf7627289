// How much room this process's heaps get. V8's own rule is a tenth more than is in use before it looks through all of a heap, which for an
// idle peer is right: its memory is missed elsewhere. One that is written to all the time would look through everything every second or
// two, and that was a fifth of what a write cost. So a peer with many objects or much to do gets more, and gives it back when it rests.
import { type EventLoopUtilization, performance } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { type Clock, every, type Timer } from '../base/clock.ts'
import { collectGarbage, largeHeapBytes } from './settling.ts'

const largePercent = 30
/** What a busy thread's heap may grow by. With a third of it a write took a tenth more processor time, and a peer with 10,000 Pods 20 MiB less. */
const busyBytes = 90 * 1024 * 1024
const busyMostPercent = 150
/** The main thread works for more than this share of its time. */
const busyShare = 0.2
const lookEveryMs = 10_000
/** So many looks without much to do: a burst is over, and the next one does not follow at once. */
const looksOfRest = 3

/** By how many percent of what is in use a heap may grow; 0 leaves it to V8. */
export function heapGrowth(usedBytes: number, utilization: number): number {
  if (utilization > busyShare) return Math.max(largePercent, Math.min(busyMostPercent, Math.round((100 * busyBytes) / usedBytes)))
  return usedBytes >= largeHeapBytes ? largePercent : 0
}

/** Tells when a burst of work is over: once, after a while of rest. */
export class Bursts {
  #looksLeft = 0

  /** How busy the thread was since the last look. */
  isOver(utilization: number): boolean {
    if (utilization > busyShare) this.#looksLeft = looksOfRest
    else if (this.#looksLeft > 0) return --this.#looksLeft === 0
    return false
  }
}

/** Lets heaps grow as is right for the size of this thread's and for what it does, until it is called off. V8 has one rule for all threads. */
export function adaptHeapGrowth(clock: Clock): Timer {
  const bursts = new Bursts()
  let before: EventLoopUtilization = performance.eventLoopUtilization()
  return every(clock, lookEveryMs, () => {
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, before)
    before = now
    setFlagsFromString(`--heap-growing-percent=${heapGrowth(getHeapStatistics().used_heap_size, utilization)}`)
    if (bursts.isOver(utilization)) collectGarbage()
  })
}
