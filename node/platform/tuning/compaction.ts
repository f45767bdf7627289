// Whether V8 moves old objects together when it collects a heap. It can do that only while the thread stands still, and
// does it most when it finds a thread calm, which one with a thousand watchers may be. Who has clients is the business
// of heap-growth.ts.
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/** So many bytes of holes are not worth a pause, however small the heap is. */
const harmlessBytes = 64 * 1024 * 1024

/** Whether the holes between old objects are worth a pause even to clients. */
export const isFragmented = (sizeBytes: number, usedBytes: number): boolean =>
  sizeBytes - usedBytes > Math.max(harmlessBytes, usedBytes)

/** V8's own rule, for all threads. */
export function allowCompaction(): void {
  setFlagsFromString('--compact')
}

/**
 * No thread moves objects until that is allowed again, unless this one's heap is mostly holes. Call it again and again:
 * the holes change.
 */
export function deferCompaction(): void {
  const old = getHeapSpaceStatistics().find((space) => space.space_name === 'old_space')
  if (old === undefined || isFragmented(old.space_size, old.space_used_size)) allowCompaction()
  else setFlagsFromString('--no-compact')
}
