// Divides among many what there is a limited number of. Whoever has much finds no more room while others still do: one
// may take as long as it has no more than twice what is then free. So one alone gets two thirds, two get two fifths
// each, and some is always left for a newcomer. This needs neither queues nor a list of who may come. Pure.

export class Shares {
  readonly #all: number
  readonly #ofEach: number
  readonly #taken = new Map<string, number>()
  #sum = 0
  /** What is taken beyond everybody's own room. */
  #shared = 0

  /**
   * `mostForOne` is what one alone may take; there is half as much again for all together. Each has `ofEach` besides,
   * for itself.
   */
  constructor(mostForOne: number, ofEach = 0) {
    this.#ofEach = ofEach
    this.#all = mostForOne * 1.5
  }

  /** How much is taken. */
  get taken(): number {
    return this.#sum
  }

  /** Takes an amount for somebody; false if there is no room for it. */
  take(holder: string, amount = 1): boolean {
    const before = this.#taken.get(holder) ?? 0
    const shared = this.#sharedOf(before + amount)
    const more = shared - this.#sharedOf(before)
    if (shared > 2 * (this.#all - this.#shared - more)) return false
    this.#taken.set(holder, before + amount)
    this.#sum += amount
    this.#shared += more
    return true
  }

  /** Gives back what was taken. */
  give(holder: string, amount = 1): void {
    const before = this.#taken.get(holder) ?? 0
    const left = before - amount
    if (left > 0) this.#taken.set(holder, left)
    else this.#taken.delete(holder)
    this.#sum -= amount
    this.#shared -= this.#sharedOf(before) - this.#sharedOf(left)
  }

  /** Whether somebody has taken anything. */
  has(holder: string): boolean {
    return this.#taken.has(holder)
  }

  #sharedOf(taken: number): number {
    return Math.max(0, taken - this.#ofEach)
  }
}
