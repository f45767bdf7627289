// Decides how many threads the proxy has, and when it gives memory back. Loads are measured once a second, in threads
// that were fully busy; the newest is last. Pure.

/** A thread is added if all were this busy for so many seconds. */
const growing = { share: 0.8, seconds: 2 }
/** Threads are retired if the others would have been at most this busy for so many seconds. */
const shrinking = { share: 0.5, seconds: 20 }
/** A collection pauses requests, so it waits for a lull. */
const resting = { load: 0.1, seconds: 10 }

/** How many loads these decisions look at. */
export const keptLoads = shrinking.seconds

/** The number of threads that should take connections, including the main one. */
export function wantedThreads(loads: readonly number[], active: number, maxThreads: number): number {
  const busy = loads.slice(-growing.seconds).filter((load) => load > growing.share * active)
  if (busy.length === growing.seconds) return Math.min(active + 1, maxThreads)
  const needed = Math.ceil(Math.max(...loads) / shrinking.share)
  return Math.max(1, Math.min(active, needed))
}

/** What the process holds. */
export interface Footprint {
  readonly residentBytes: number
  readonly connections: number
  readonly threads: number
}

/** More than the young generation, which light traffic fills again and again. */
const worthwhileBytes = 24 * 2 ** 20
const worthwhileConnections = 200

/** Whether to collect garbage now. `settled` is the footprint after the last collection. */
export function shouldCollect(loads: readonly number[], settled: Footprint, now: Footprint): boolean {
  const hasGarbage =
    now.residentBytes > settled.residentBytes + worthwhileBytes ||
    now.connections < settled.connections - worthwhileConnections ||
    now.threads < settled.threads
  return hasGarbage && loads.slice(-resting.seconds).filter((load) => load < resting.load).length === resting.seconds
}
