// Has other full peers keep copies of images that this one holds. One object is one round: it asks each peer at most
// once what it holds.
import type { Holdings } from '../kubelet/images/types.ts'
import { otherPeerFailed } from '../kubelet/remote/errors.ts'
import type { Holders } from './peers.ts'
import { canKeep, holds } from './plan.ts'

/** Which other peers have an image now, and why those that should have taken it did not. */
export interface Copied {
  readonly holders: readonly string[]
  readonly failures: readonly string[]
}

export class Copies {
  readonly #peers: Holders
  readonly #own: Holdings
  readonly #answers = new Map<string, Promise<Holdings | undefined>>()

  constructor(peers: Holders, own: Holdings) {
    this.#peers = peers
    this.#own = own
  }

  /** What a peer holds; undefined if it does not say it. */
  holdingsOf(peer: string): Promise<Holdings | undefined> {
    return this.#answers.getOrInsertComputed(peer, () => this.#peers.holdings(peer))
  }

  /**
   * Sees to it that so many others have the image, as far as there are others. With `renews`, their time for an unused
   * image begins anew.
   */
  async ensure(image: string, count: number, renews = false): Promise<Copied> {
    const having: string[] = []
    const lacking: string[] = []
    const failures: string[] = []
    for (const peer of this.#peers.candidates(image)) {
      if (having.length === count && !renews) break
      const holdings = await this.holdingsOf(peer)
      if (holdings === undefined)
        failures.push(`${peer} does not say which images it has: it is starting, or runs an older version`)
      else if (holds(holdings, image)) having.push(peer)
      else if (canKeep(image, this.#own, holdings)) lacking.push(peer)
    }
    const holders = renews ? [] : having
    for (const peer of renews ? [...having, ...lacking] : lacking) {
      if (holders.length >= count) break
      try {
        await this.#peers.keep(peer, image)
        holders.push(peer)
      } catch (error) {
        if (!otherPeerFailed.is(error)) throw error
        failures.push(error.message.trim())
      }
    }
    return { holders, failures: holders.length >= count ? [] : failures }
  }
}
