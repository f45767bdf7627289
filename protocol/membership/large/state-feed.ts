// The states of all members as a holder tells them to its machines: changes are numbered, and each machine says up to which it has
// them. So an idle cluster's answers are empty, and a lost message is made up for by the next. It sends nothing.
import type { PeerId } from '../../base/ids.ts'
import type { MemberStates, StateOf } from '../../message/attachment.ts'

type Told = Pick<MemberStates, 'from' | 'to' | 'states'>

export class StateFeed {
  /** The last change of each member. */
  readonly #changes = new Map<PeerId, StateOf & { readonly version: number }>()
  readonly #firstVersion: number
  #version: number

  /** Numbers from before `firstVersion` are those of an earlier life. */
  constructor(firstVersion: number) {
    this.#firstVersion = firstVersion
    this.#version = firstVersion
  }

  get version(): number {
    return this.#version
  }

  note({ peer, state }: StateOf): void {
    if (state === (this.#changes.get(peer)?.state ?? 'alive')) return
    this.#version++
    this.#changes.set(peer, { peer, state, version: this.#version })
  }

  /** A member is removed. */
  forget(peer: PeerId): void {
    this.#changes.delete(peer)
  }

  /** What somebody lacks who has all changes up to `seen`: those since, or else all members that are not alive. */
  since(seen: number): Told {
    const to = this.#version
    if (seen === to) return { from: seen, to, states: [] }
    const isOurs = seen >= this.#firstVersion && seen < to
    const changes = this.#changes.values().filter(({ state, version }) => (isOurs ? version > seen : state !== 'alive'))
    return { from: isOurs ? seen : 0, to, states: changes.map(({ peer, state }) => ({ peer, state })).toArray() }
  }
}
