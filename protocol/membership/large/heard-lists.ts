// Whom each holder hears. Only a holder changes its own list, and gives it a higher version then; so a list may be
// taken from anybody who has a newer one, and two holders that cannot reach each other still learn the other's. It
// sends nothing and judges nobody.
import type { PeerId } from '../../base/ids.ts'
import type { HeardList, ListVersion } from '../../message/attachment.ts'
import { paceField, paceIn } from './heartbeat-pace.ts'

interface Kept {
  readonly list: HeardList
  readonly heard: ReadonlySet<PeerId>
  readonly left: ReadonlySet<PeerId>
}

export class HeardLists {
  readonly #others = new Map<PeerId, Kept>()
  readonly #heard = new Set<PeerId>()
  readonly #left = new Set<PeerId>()
  /** The own list as the others were told it. */
  #published: HeardList
  #isStale = true
  #pace = 1

  constructor(self: PeerId, firstVersion: number) {
    this.#published = { holder: self, version: firstVersion, heard: [], left: [] }
  }

  /** Whom this holder hears. */
  get own(): ReadonlySet<PeerId> {
    return this.#heard
  }

  /** Whether the others have an older list of this holder. */
  get isStale(): boolean {
    return this.#isStale
  }

  /** Changes the own list. */
  note(peer: PeerId, as: 'heard' | 'left' | 'unheard'): void {
    if (this.#heard.has(peer) === (as === 'heard') && this.#left.has(peer) === (as === 'left')) return
    this.#heard[as === 'heard' ? 'add' : 'delete'](peer)
    this.#left[as === 'left' ? 'add' : 'delete'](peer)
    this.#isStale = true
  }

  /** Changes the pace of the own list. */
  notePace(pace: number): void {
    if (pace !== this.#pace) this.#isStale = true
    this.#pace = pace
  }

  /** The slowest pace of any holder. One that has just started learns of overload by it. */
  get slowestPace(): number {
    let pace = this.#pace
    for (const { list } of this.#others.values()) pace = Math.max(pace, paceIn(list))
    return pace
  }

  /** The pace of another holder's machines. */
  paceOf(holder: PeerId): number {
    return paceIn(this.#others.get(holder)?.list ?? {})
  }

  /** The own list under a new version. */
  publish(): HeardList {
    const { holder, version } = this.#published
    const machines = { heard: [...this.#heard], left: [...this.#left] }
    this.#published = { holder, version: version + 1, ...machines, ...paceField(this.#pace) }
    this.#isStale = false
    return this.#published
  }

  isHeard(peer: PeerId): boolean {
    return this.#heard.has(peer) || this.#others.values().some(({ heard }) => heard.has(peer))
  }

  hasLeft(peer: PeerId): boolean {
    return this.#left.has(peer) || this.#others.values().some(({ left }) => left.has(peer))
  }

  /** Takes a list if it is newer. Returns whom it has otherwise than the one before. */
  take(list: HeardList): readonly PeerId[] {
    if (list.holder === this.#published.holder) return this.#outbid(list)
    const before = this.#others.get(list.holder)
    if (before !== undefined && list.version <= before.list.version) return []
    const kept = { list, heard: new Set(list.heard), left: new Set(list.left) }
    this.#others.set(list.holder, kept)
    if (before === undefined) return [...list.heard, ...list.left]
    return [...kept.heard.symmetricDifference(before.heard).union(kept.left.symmetricDifference(before.left))]
  }

  /** An earlier life of this holder may have counted further. */
  #outbid({ version }: HeardList): readonly PeerId[] {
    if (version <= this.#published.version) return []
    this.#published = { ...this.#published, version }
    this.#isStale = true
    return []
  }

  /** A holder's list counts no more. Returns whom it had. */
  drop(holder: PeerId): readonly PeerId[] {
    const { heard = [], left = [] } = this.#others.get(holder)?.list ?? {}
    this.#others.delete(holder)
    return [...heard, ...left]
  }

  versions(): readonly ListVersion[] {
    return this.#all().map(({ holder, version }) => ({ holder, version }))
  }

  /** The lists that somebody lacks who has these versions. */
  newerThan(versions: readonly ListVersion[]): readonly HeardList[] {
    const known = new Map(versions.map(({ holder, version }) => [holder, version]))
    return this.#all().filter(({ holder, version }) => version > (known.get(holder) ?? -1))
  }

  #all(): readonly HeardList[] {
    return [this.#published, ...this.#others.values().map(({ list }) => list)]
  }
}
