// Whom a peer probes when there are many: those that come after it in the order of their names, as on a ring. So each
// peer is watched by a few others in turn, and found silent as soon as if all probed by chance, which takes twice as
// many probes. It keeps names only; who is silent is not decided here.
import type { PeerId } from '../base/ids.ts'
import { neighboursMost, ringFrom, suspectNeighbours } from './limits.ts'

/** The present peers in the order of the ring, beginning behind this one. */
export class Neighbours {
  readonly #self: PeerId
  /** Who may keep silent about whom it misses: nobody relies on its watch. */
  readonly #isGuest: (peer: PeerId) => boolean
  #ring: readonly PeerId[] | undefined
  /** So many on the ring, up to the second that is no guest, count on this peer: so two that are none watch each. */
  #reach = 0

  constructor(self: PeerId, isGuest: (peer: PeerId) => boolean = () => false) {
    this.#self = self
    this.#isGuest = isGuest
  }

  /** Somebody came or went. */
  changed(): void {
    this.#ring = undefined
  }

  /**
   * Whom to probe in turn. `isSpared`: whom somebody else watches. A suspect is probed by more, whose word counts. Who
   * misses somebody itself (`missesSome`) asks everybody: more may have gone at once, or its own link.
   */
  of(
    present: ReadonlySet<PeerId>,
    isSpared: (peer: PeerId) => boolean,
    isSuspect: (peer: PeerId) => boolean,
    missesSome: boolean,
  ): readonly PeerId[] {
    if (present.size < ringFrom || missesSome) return [...present].filter((peer) => !isSpared(peer))
    const ring = this.#ordered(present)
    const near = ring.slice(0, suspectNeighbours)
    const suspects = near.filter(isSuspect)
    const others = near.filter((peer) => !isSuspect(peer) && !isSpared(peer)).slice(0, neighboursMost)
    if (this.#reach <= neighboursMost) return [...suspects, ...others]
    return [...new Set([...suspects, ...others, ...ring.slice(0, this.#reach).filter((peer) => !isSpared(peer))])]
  }

  /** The guests that count on this peer for news, as on one other; none count on a guest. */
  guests(present: ReadonlySet<PeerId>): readonly PeerId[] {
    return this.#ordered(present)
      .slice(0, this.#reach)
      .filter((peer) => this.#isGuest(peer))
  }

  #ordered(present: ReadonlySet<PeerId>): readonly PeerId[] {
    this.#ring ??= this.#order(present)
    return this.#ring
  }

  #order(present: ReadonlySet<PeerId>): readonly PeerId[] {
    const names = [...present].sort()
    const next = names.findIndex((name) => name > this.#self)
    const from = next === -1 ? 0 : next
    const ring = [...names.slice(from), ...names.slice(0, from)]
    const second = ring.filter((peer) => !this.#isGuest(peer))[neighboursMost - 1]
    this.#reach = this.#isGuest(this.#self) ? 0 : second === undefined ? ring.length : ring.indexOf(second) + 1
    return ring.slice(0, Math.max(suspectNeighbours, this.#reach))
  }
}
