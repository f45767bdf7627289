// Exponential back-off: how long to wait before the next attempt. Pure; whoever waits counts the failures.

/** The wait after `failures` failures in a row: nothing after none, `firstMs` after one, doubling up to `maxMs`. */
export function backOffMs(failures: number, firstMs: number, maxMs: number): number {
  if (failures <= 0) return 0
  return Math.min(maxMs, firstMs * 2 ** Math.min(failures - 1, 30))
}
