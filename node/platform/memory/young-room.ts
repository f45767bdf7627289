// How much room a worker thread has for young objects. V8 looks through a whole heap as soon as it could not take all
// of them, so a small heap with much of that room is never collected the cheap way: a busy peer thread looked through
// its 17 MiB every two seconds.
import type { ResourceLimits } from 'node:worker_threads'

/** V8 gives a third each to its two halves for young objects and to large ones. */
const parts = 3

/** For `resourceLimits` of a worker whose young objects are collected each time that they fill so many MiB. */
export const youngRoom = (mebibytes: number): ResourceLimits => ({ maxYoungGenerationSizeMb: parts * mebibytes })
