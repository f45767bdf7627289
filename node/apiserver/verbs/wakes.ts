// What a watch wakes up for: changes, the time for a bookmark, or its end. What it then tells its client is the business of watching.ts.
import { afterAbout, type Clock, type Timer } from '../../base/clock.ts'
import type { StateWatch, WatchBatch } from '../../store/types.ts'
import { bookmarkIntervalMs, lastBookmarkMs } from '../limits.ts'

/** Which bookmarks a watch gets; `last` is the one just before its end. */
export type Bookmarks = 'none' | 'last' | 'regular'

type Wake = WatchBatch | 'bookmark' | 'end'

/** When a watch ends, and which bookmarks it gets until then. */
export interface WakesOptions {
  readonly lifeMs: number
  readonly bookmarks: Bookmarks
  readonly signal: AbortSignal
}

/** The reasons of one watch to go on, for one consumer. It closes the store's watch at its end. */
export class Wakes {
  readonly #clock: Clock
  readonly #watch: StateWatch
  readonly #signal: AbortSignal
  readonly #timers = new Set<Timer>()
  #due: 'bookmark' | 'end' | undefined
  /** The question to the store whose answer the consumer has not had yet. It outlives bookmarks. */
  #asked: Promise<WatchBatch> | undefined
  #isAnswered = false
  #wake: ((wake: Wake | Promise<Wake>) => void) | undefined

  constructor(clock: Clock, watch: StateWatch, { lifeMs, bookmarks, signal }: WakesOptions) {
    this.#clock = clock
    this.#watch = watch
    this.#signal = signal
    this.#timers.add(clock.after(lifeMs, this.end))
    if (bookmarks !== 'none' && lifeMs > lastBookmarkMs) this.#timers.add(clock.after(lifeMs - lastBookmarkMs, () => this.#ring('bookmark')))
    if (bookmarks === 'regular') this.#repeat()
    signal.addEventListener('abort', this.end)
    if (signal.aborted) this.end()
  }

  /** Resolves with what comes next; after the end always with the end. Rejects as the store's watch does. */
  next(): Promise<Wake> {
    if (this.#asked === undefined && this.#due !== 'end') {
      this.#asked = this.#watch.next()
      this.#asked.then(this.#answered, this.#failed)
    }
    return new Promise((resolve) => {
      this.#wake = resolve
      this.#tell()
    })
  }

  /** Frees everything at once: a client that is gone may never ask for its next event. Safe to call twice. */
  readonly end = (): void => {
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
    this.#signal.removeEventListener('abort', this.end)
    this.#ring('end')
    this.#watch.close()
  }

  readonly #answered = (batch?: WatchBatch): void => {
    this.#isAnswered = true
    this.#tell(batch)
  }

  /** The consumer gets the error with the question's own promise. */
  readonly #failed = (): void => this.#answered()

  #repeat(): void {
    // Many watches need not wake the daemon one by one.
    const timer = afterAbout(this.#clock, bookmarkIntervalMs, () => {
      this.#timers.delete(timer)
      this.#ring('bookmark')
      this.#repeat()
    })
    this.#timers.add(timer)
  }

  #ring(due: 'bookmark' | 'end'): void {
    if (this.#due !== 'end') this.#due = due
    this.#tell()
  }

  /** Wakes the consumer, if it waits and there is a reason. */
  #tell(batch?: WatchBatch): void {
    const wake = this.#due ?? (this.#isAnswered ? batch ?? this.#asked : undefined)
    if (wake === undefined || this.#wake === undefined) return
    this.#wake(wake)
    this.#wake = undefined
    if (wake === 'bookmark') this.#due = undefined
    else {
      this.#asked = undefined
      this.#isAnswered = false
    }
  }
}
