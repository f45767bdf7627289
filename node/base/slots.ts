// Lets a number of things happen at the same time; further ones wait in order, behind those that may go ahead. The number may change while they run.
// It has no queue limit of its own: who waits here is bounded by its caller.

export class Slots {
  #slots: number
  #taken = 0
  readonly #ahead: (() => void)[] = []
  readonly #waiting: (() => void)[] = []

  constructor(slots: number) {
    this.#slots = slots
  }

  get slots(): number {
    return this.#slots
  }

  /** Whether somebody waits for a slot. */
  get isCrowded(): boolean {
    return this.#ahead.length + this.#waiting.length > 0
  }

  /** From now on so many. With fewer than before, those that run go on, and the next ones wait longer. */
  resize(slots: number): void {
    this.#slots = slots
    this.#fill()
  }

  /** Runs when a slot is free; the slot is free again when the answer is there. One that goes ahead waits only for others that do. */
  async run<T>(task: () => Promise<T>, goesAhead = false): Promise<T> {
    await new Promise<void>((resolve) => {
      (goesAhead ? this.#ahead : this.#waiting).push(resolve)
      this.#fill()
    })
    try {
      return await task()
    } finally {
      this.#taken--
      this.#fill()
    }
  }

  #fill(): void {
    while (this.#taken < this.#slots) {
      const next = this.#ahead.shift() ?? this.#waiting.shift()
      if (next === undefined) return
      this.#taken++
      next()
    }
  }
}
