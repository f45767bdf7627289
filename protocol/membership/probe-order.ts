// Whom to probe next: everybody once in each round (SWIM, section 4.3). The order is drawn once and then kept, so that a silent
// peer waits at most one round: with a new order for each it would be two. It holds names only and does not know how they are.
import type { PeerId } from '../base/ids.ts'
import type { Random } from '../base/random.ts'

/** Rounds over a changing set of peers. */
export class ProbeOrder {
  readonly #random: Random
  #round: PeerId[] = []
  #done = new Set<PeerId>()

  constructor(random: Random) {
    this.#random = random
  }

  /** The next of `peers`; undefined when there is none. A peer that came during a round waits for the next one. */
  next(peers: ReadonlySet<PeerId>): PeerId | undefined {
    for (let begun = 0; begun < 2; begun++) {
      for (let peer = this.#round.pop(); peer !== undefined; peer = this.#round.pop()) {
        if (!peers.has(peer)) continue
        this.#done.add(peer)
        return peer
      }
      const newcomers = this.#random.shuffle([...peers].filter((peer) => !this.#done.has(peer)))
      this.#round = [...newcomers, ...[...this.#done].reverse()]
      this.#done = new Set()
    }
    return undefined
  }
}
