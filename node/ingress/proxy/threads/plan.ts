// Decides how many threads the proxy has, and when it gives memory back. Loads are measured once a second, and
// the newest is last. Pure.

/** One second. */
export interface Load {
  /** The proxy's work, in threads that were fully busy. */
  readonly busy: number
  /** What the machine had to spare. */
  readonly idleCores: number
}

const holdsFor = (seconds: number, loads: readonly Load[], holds: (load: Load) => boolean): boolean =>
  loads.length >= seconds && loads.slice(-seconds).every(holds)

/** A thread is added if all were this busy for so many seconds. Without idle CPU time, it would slow all down. */
const growing = { share: 0.8, seconds: 3, idleCores: 0.5 }
/** Threads are retired if the others would have been at most this busy for so many seconds. */
const shrinking = { share: 0.5, seconds: 20 }
/** A collection pauses requests, so it waits for a lull. */
const resting = { load: 0.1, seconds: 10 }

/** How many loads these decisions look at. */
export const keptLoads = shrinking.seconds

/** The main thread accepts all connections, and could not keep more threads busy. */
const usefulThreads = 8
/** A busy thread takes about a tenth of this. */
const machineBytesPerThread = 512 * 2 ** 20

/** The most threads that a machine gets, including the main one. */
export function maxThreadsFor(cores: number, memoryBytes: number): number {
  return Math.min(cores, usefulThreads, Math.ceil(memoryBytes / machineBytesPerThread))
}

/** The number of threads that should take connections, including the main one. */
export function wantedThreads(loads: readonly Load[], active: number, maxThreads: number): number {
  const needsMore = ({ busy, idleCores }: Load): boolean =>
    busy > growing.share * active && idleCores >= growing.idleCores
  if (holdsFor(growing.seconds, loads, needsMore)) return Math.min(active + 1, maxThreads)
  const needed = Math.ceil(Math.max(...loads.map(({ busy }) => busy)) / shrinking.share)
  return Math.max(1, Math.min(active, needed))
}

/** What the process holds. */
export interface Footprint {
  readonly residentBytes: number
  /** Of the main thread. */
  readonly bufferBytes: number
  readonly connections: number
  readonly threads: number
}

/** More than the young generation, which light traffic fills again and again. */
const worthwhileBytes = 24 * 2 ** 20
const worthwhileConnections = 200

/** Whether to collect garbage now. `settled` is the footprint after the last collection. */
export function shouldCollect(loads: readonly Load[], settled: Footprint, now: Footprint): boolean {
  // Paused downloads are quiet too, so their buffers may have outlived the last collection.
  const fewConnections = settled.bufferBytes > worthwhileBytes ? 0 : worthwhileConnections
  const hasGarbage =
    now.residentBytes > settled.residentBytes + worthwhileBytes ||
    now.connections < settled.connections - fewConnections ||
    now.threads < settled.threads
  return hasGarbage && holdsFor(resting.seconds, loads, ({ busy }) => busy < resting.load)
}
