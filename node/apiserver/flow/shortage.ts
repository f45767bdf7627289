// Whether processors are short. Then it pays to let work wait for more of its kind; otherwise the wait would only make answers later.
import type { Clock } from '../../base/clock.ts'
import { shortageShare, shortageSpanMs } from '../limits.ts'

/** Makes the question. `waitedMs`: how long this thread has waited for a processor in all its life. */
export function shortageOf(clock: Pick<Clock, 'bootMs'>, waitedMs: () => number): () => boolean {
  let last = { atMs: clock.bootMs(), waitedMs: waitedMs(), isShort: false }
  return () => {
    const atMs = clock.bootMs()
    if (atMs - last.atMs < shortageSpanMs) return last.isShort
    const waited = waitedMs()
    last = { atMs, waitedMs: waited, isShort: waited - last.waitedMs > (atMs - last.atMs) * shortageShare }
    return last.isShort
  }
}
