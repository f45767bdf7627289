// Rumours that are fresh, and are told with the next tick instead of waiting for a probe to ride on. It knows who has
// to tell them, and sends nothing.
import type { PeerId } from '../base/ids.ts'
import type { Rumour } from '../message/membership.ts'
import { maxRumoursPerMessage } from './limits.ts'

/** A fresh rumour. */
export interface Fresh {
  readonly rumour: Rumour
  /** Whoever claims it tells everybody, so that nobody has to pass it on. */
  readonly isToldAll: boolean
}

/** What is to be told now. */
export interface Telling {
  readonly newest: readonly Rumour[]
  /** This peer's own claims, for everybody. */
  readonly own: readonly Rumour[]
  /** Some of it may not have reached everybody. */
  readonly isPassedOn: boolean
}

export class News {
  readonly #self: PeerId
  #fresh: Fresh[] = []

  constructor(self: PeerId) {
    this.#self = self
  }

  get isEmpty(): boolean {
    return this.#fresh.length === 0
  }

  add(fresh: Fresh): void {
    this.#fresh.push(fresh)
  }

  /** Drops everything about a peer. */
  forget(peer: PeerId): void {
    this.#fresh = this.#fresh.filter(({ rumour }) => rumour.peer !== peer)
  }

  /** All since the last call. */
  take(): Telling {
    const fresh = this.#fresh.splice(0)
    const own = fresh.filter(({ rumour, isToldAll }) => isToldAll && rumour.by === this.#self)
    return { newest: newestOf(fresh), own: newestOf(own), isPassedOn: fresh.some(({ isToldAll }) => !isToldAll) }
  }
}

const newestOf = (fresh: readonly Fresh[]): readonly Rumour[] =>
  fresh.slice(-maxRumoursPerMessage).map(({ rumour }) => rumour)
