// Counts the work of a search for devices, which may grow exponentially with the claims: one Pod must not hold up the
// scheduler.
import { attemptStepsMost, nodeShareOfSteps, nodeStepsMost } from './limits.ts'

/** The steps that one attempt to place a Pod may take. */
export class Effort {
  #leftOfAttempt = attemptStepsMost
  #leftOfNode = nodeStepsMost

  /** The search goes on to another Node. */
  nextNode(): void {
    this.#leftOfNode = Math.min(nodeStepsMost, this.#leftOfAttempt * nodeShareOfSteps)
  }

  spend(steps: number): void {
    this.#leftOfAttempt -= steps
    this.#leftOfNode -= steps
  }

  /** Whether the search on this Node must end. */
  get isOver(): boolean {
    return this.#leftOfNode <= 0
  }
}
