// Whether processors are short. Then it pays to let work wait for more of its kind; otherwise the wait would only make
// answers later.
import type { Clock } from './clock.ts'

/** The answer is about a span of at least this length, since each one asks the kernel. */
export const shortageSpanMs = 100

/**
 * Makes the question: has a thread waited for a processor for more than `share` of its time? `waitedMs` says how long
 * it has in all its life.
 */
export function shortageOf(clock: Pick<Clock, 'bootMs'>, waitedMs: () => number, share: number): () => boolean {
  let last = { atMs: clock.bootMs(), waitedMs: waitedMs(), isShort: false }
  return () => {
    const atMs = clock.bootMs()
    if (atMs - last.atMs < shortageSpanMs) return last.isShort
    const waited = waitedMs()
    last = { atMs, waitedMs: waited, isShort: waited - last.waitedMs > (atMs - last.atMs) * share }
    return last.isShort
  }
}
