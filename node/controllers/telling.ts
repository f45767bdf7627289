// Tells people what holds back an object, but not at every look: the same words again only after a while, for Events do
// not live for ever. What no longer holds is forgotten, and told anew when it is so again.
import type { Clock } from '../base/clock.ts'
import { volumeRetellMs } from './limits.ts'

/** One thing to tell. */
export interface Tellable {
  /** What is told of whom; equal texts are the same news. */
  readonly text: string
  readonly say: () => void
}

export class Telling {
  readonly #clock: Clock
  /** By key: when each text was told last. */
  readonly #told = new Map<string, ReadonlyMap<string, number>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** What is to be told of this key now, and nothing else. */
  tell(key: string, news: readonly Tellable[]): void {
    const [before, nowMs] = [this.#told.get(key), this.#clock.bootMs()]
    const told = new Map<string, number>()
    for (const { text, say } of news) {
      const atMs = before?.get(text)
      const isLately = atMs !== undefined && nowMs - atMs < volumeRetellMs
      told.set(text, isLately ? atMs : nowMs)
      if (!isLately) say()
    }
    if (told.size === 0) this.#told.delete(key)
    else this.#told.set(key, told)
  }
}
