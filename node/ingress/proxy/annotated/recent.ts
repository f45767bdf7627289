// A map of bounded size that forgets what was not written for longest.

/** Keeps at least the last `most / 2` entries, and never more than `most`. */
export class Recent<T> {
  readonly #most: number
  #newer = new Map<string, T>()
  #older = new Map<string, T>()

  constructor(most: number) {
    this.#most = most
  }

  get(key: string): T | undefined {
    return this.#newer.get(key) ?? this.#older.get(key)
  }

  set(key: string, value: T): void {
    this.#newer.set(key, value)
    if (this.#newer.size < this.#most / 2) return
    this.#older = this.#newer
    this.#newer = new Map()
  }
}
