// What a watch wakes up for besides changes: the time for a bookmark, and its end. What it then tells its client is the
// business of watching.ts.
import { afterAbout, type Clock, type Timer } from '../../base/clock.ts'
import { bookmarkIntervalMs, lastBookmarkMs } from '../limits.ts'

/** Which bookmarks a watch gets; `last` is the one just before its end. */
export type Bookmarks = 'none' | 'last' | 'regular'

/** When a watch ends, and which bookmarks it gets until then. */
export interface WakesOptions {
  readonly lifeMs: number
  readonly bookmarks: Bookmarks
  readonly bookmark: () => void
  readonly end: () => void
}

/** Sets the timers of one watch. */
export function startWakes(clock: Clock, { lifeMs, bookmarks, bookmark, end }: WakesOptions): Timer {
  const ending = clock.after(lifeMs, end)
  const last =
    bookmarks !== 'none' && lifeMs > lastBookmarkMs ? clock.after(lifeMs - lastBookmarkMs, bookmark) : undefined
  let regular: Timer | undefined
  const repeat = (): void => {
    // Many watches need not wake the daemon one by one.
    regular = afterAbout(clock, bookmarkIntervalMs, () => {
      repeat()
      bookmark()
    })
  }
  if (bookmarks === 'regular') repeat()
  return {
    cancel: () => {
      for (const timer of [ending, last, regular]) timer?.cancel()
    },
  }
}
