// Lets what concerns one thing happen one after the other, in the order in which it was asked for, while others go on
// meanwhile.

export class InOrder {
  readonly #last = new Map<string, Promise<unknown>>()

  /** Runs when all that was asked for this key before has ended, however it ended. */
  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key) ?? Promise.resolve()
    const mine = before.then(task, task)
    this.#last.set(key, mine)
    try {
      return await mine
    } finally {
      if (this.#last.get(key) === mine) this.#last.delete(key)
    }
  }
}
